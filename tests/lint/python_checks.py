"""ruff on every new Python file, mypy on those that are no tests. What stood here before these checks is listed in
old_python.txt and left alone."""

import importlib.util
import os
import subprocess
import sys
import venv
from collections.abc import Iterator

TOOLS = ["mypy==2.5.0", "ruff==0.17.8", "types-PyYAML==6.0.12.20250915"]
OLD = "tests/lint/old_python.txt"


def new_files(root: str, files: list[str]) -> list[str]:
    with open(os.path.join(root, OLD), encoding="utf-8") as listed:
        old = {line.strip() for line in listed}
    return [path for path in files if path.endswith(".py") and path not in old]


def is_test(path: str) -> bool:
    name = os.path.basename(path)
    return name.startswith("test_") or name.endswith("_test.py")


def tools() -> str | None:
    """A folder with the programs, made once; None where they cannot be had."""
    cache = os.environ.get("MOLDAU_TESTS_CACHE", os.path.expanduser("~/.cache/moldau-tests"))
    folder = os.path.join(cache, "lint-" + "-".join(tool.split("==")[1] for tool in TOOLS))
    done = os.path.join(folder, "installed")
    if not os.path.exists(done):
        if not importlib.util.find_spec("ensurepip"):
            return None
        venv.create(folder, with_pip=True, clear=True)
        install = [os.path.join(folder, "bin/python"), "-m", "pip", "install", "--quiet", *TOOLS]
        if subprocess.run(install, capture_output=True).returncode != 0:
            return None
        with open(done, "w", encoding="utf-8"):
            pass
    return os.path.join(folder, "bin")


def lines_of(command: list[str], root: str) -> list[str]:
    result = subprocess.run(command, cwd=root, capture_output=True, text=True)
    return (result.stdout + result.stderr).strip().splitlines() if result.returncode else []


def check(root: str, files: list[str]) -> Iterator[tuple[str, list[str] | None]]:
    """As every check of run.py: its name and what is wrong; None: it could not run."""
    lint, types = "python: ruff finds nothing in new files", "python: types of new sources fit"
    found = new_files(root, files)
    folder = tools() if found else ""
    if folder is None:
        missing = ["ruff and mypy cannot be installed"] if os.environ.get("CI") else None
        yield lint, missing
        yield types, missing
        return
    ruff = [os.path.join(folder, "ruff"), "check", "--no-cache", "--line-length=120", "--select=E,F,W,B,UP",
            "--ignore=E402", "--output-format=concise"]
    yield lint, lines_of([*ruff, *found], root) if found else []
    sources = [path for path in found if not is_test(path)]
    mypy = [os.path.join(folder, "mypy"), "--strict", "--no-error-summary", "--follow-imports=silent",
            "--ignore-missing-imports", "--allow-untyped-calls", "--no-warn-return-any",
            f"--python-executable={sys.executable}"]
    # The packages under tests/ share one run. Folders of scripts have files of the same name, so each has its own.
    runs: dict[str, list[str]] = {}
    for path in sources:
        is_package = os.path.exists(os.path.join(root, os.path.dirname(path), "__init__.py"))
        runs.setdefault("" if is_package else os.path.dirname(path), []).append(path)
    problems = [line for paths in runs.values() for line in lines_of([*mypy, *paths], root)]
    yield types, problems
