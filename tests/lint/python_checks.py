"""ruff on every new Python file, mypy on those that are no tests. What stood here before these checks is listed in
old_python.txt and left alone."""

import os
import subprocess
import sys
from collections.abc import Iterator

from baseline import Baseline
from result import Result

from harness import deps

TOOLS = ["mypy==2.5.0", "ruff==0.17.8", "types-PyYAML==6.0.12.20261230"]
OLD = "tests/lint/old_python.txt"
LINT, TYPES = "python: ruff finds nothing in new files", "python: types of new sources fit"


def is_test(path: str) -> bool:
    name = os.path.basename(path)
    return name.startswith("test_") or name.endswith("_test.py")


def lines_of(command: list[str], root: str) -> list[str]:
    result = subprocess.run(command, cwd=root, capture_output=True, text=True)
    return (result.stdout + result.stderr).strip().splitlines() if result.returncode else []


def type_problems(mypy: str, root: str, sources: list[str]) -> list[str]:
    # The packages under tests/ share one run. Folders of scripts have files of the same name, so each has its own.
    runs: dict[str, list[str]] = {}
    for path in sources:
        is_package = os.path.exists(os.path.join(root, os.path.dirname(path), "__init__.py"))
        runs.setdefault("" if is_package else os.path.dirname(path), []).append(path)
    command = [mypy, "--strict", "--no-error-summary", "--follow-imports=silent", "--ignore-missing-imports",
               "--allow-untyped-calls", "--no-warn-return-any", f"--python-executable={sys.executable}"]
    return [line for paths in runs.values() for line in lines_of([*command, *paths], root)]


def check(root: str, files: list[str], baseline: Baseline) -> Iterator[Result]:
    """Types cross files, so a change to any Python file has all of them checked."""
    old = baseline.exempt_files(OLD)
    found = [path for path in files if path.endswith(".py") and path not in old]
    sources = [path for path in found if not is_test(path)]
    if not found or baseline.is_same_matching("*.py"):  # The tools' versions and options are in this file.
        yield from (Result(LINT, [], len(found), 0), Result(TYPES, [], len(sources), 0))
        return
    try:
        folder = deps.venv("lint-py-" + "-".join(tool.split("==")[1] for tool in TOOLS), *TOOLS)
    except (deps.Missing, RuntimeError) as error:
        yield from (Result(name, missing=f"ruff and mypy cannot be installed: {error}") for name in (LINT, TYPES))
        return
    ruff = [f"{folder}/bin/ruff", "check", "--no-cache", "--line-length=120", "--select=E,F,W,B,UP", "--ignore=E402",
            "--output-format=concise"]
    yield Result(LINT, lines_of([*ruff, *found], root), len(found))
    yield Result(TYPES, type_problems(f"{folder}/bin/mypy", root, sources), len(sources))
