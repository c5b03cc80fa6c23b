"""Checks JavaScript: oxlint reads the console, its tests and the gateway's test clients, and tsc checks
the console's JSDoc types.

The folder javascript/ has the tools' pinned versions and their configuration."""

import os
from collections.abc import Iterator

from baseline import Baseline
from python_checks import lines_of
from result import Result

from harness import deps

TOOLS = os.path.join(os.path.dirname(os.path.abspath(__file__)), "javascript")
FOLDERS = ("gateway/console/", "tests/console/", "tests/gateway/clients/")
TYPED = "gateway/console/static/"  # tsconfig.json names this folder.
LINT, TYPES = "javascript: oxlint finds nothing", "javascript: the console's types fit"


def run(root: str, name: str, command: list[str], covered: int, checked: int) -> Result:
    """The tools are installed only if there is something to check."""
    if not checked:
        return Result(name, [], covered, 0)
    try:
        node, folder = deps.npm_packages("lint-js", TOOLS)
    except (deps.Missing, RuntimeError) as error:
        return Result(name, missing=f"oxlint and tsc cannot be installed: {error}")
    problems = lines_of([node, os.path.join(folder, "node_modules/.bin", command[0]), *command[1:]], root)
    return Result(name, problems, covered, checked)


def check(root: str, files: list[str], baseline: Baseline) -> Iterator[Result]:
    """A script may import others, so each tool checks all of its files or none."""
    def count_unchecked(paths: list[str], *folders: str) -> int:
        patterns = [f"{folder}*js" for folder in folders]
        return 0 if baseline.is_same_matching("tests/lint/javascript/*", *patterns) else len(paths)

    scripts = [path for path in files if path.startswith(FOLDERS) and path.endswith((".js", ".mjs"))]
    oxlint = ["oxlint", "--config", f"{TOOLS}/oxlint.json", "--deny-warnings", "--format=unix", *scripts]
    yield run(root, LINT, oxlint, len(scripts), count_unchecked(scripts, *FOLDERS))
    typed = [path for path in scripts if path.startswith(TYPED)]
    yield run(root, TYPES, ["tsc", "--project", TOOLS, "--pretty", "false"], len(typed), count_unchecked(typed, TYPED))
