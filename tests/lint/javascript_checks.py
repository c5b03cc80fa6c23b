"""Checks JavaScript: oxlint reads the console, its tests and the gateway's test clients, and tsc checks
the console's JSDoc types.

The folder javascript/ has the tools' pinned versions and their configuration."""

import os
from collections.abc import Iterator

from python_checks import lines_of

from harness import deps

TOOLS = os.path.join(os.path.dirname(os.path.abspath(__file__)), "javascript")
FOLDERS = ("gateway/console/", "tests/console/", "tests/gateway/clients/")


def check(root: str, files: list[str]) -> Iterator[tuple[str, list[str] | None]]:
    """As every check of run.py, it yields a name with what is wrong, or with None if the check could not run."""
    lint, types = "javascript: oxlint finds nothing", "javascript: the console's types fit"
    try:
        node, folder = deps.npm_packages("lint-js", TOOLS)
    except (deps.Missing, RuntimeError) as error:
        missing = [f"oxlint and tsc cannot be installed: {error}"] if os.environ.get("CI") else None
        yield lint, missing
        yield types, missing
        return
    programs = os.path.join(folder, "node_modules/.bin")
    scripts = [path for path in files if path.startswith(FOLDERS) and path.endswith((".js", ".mjs"))]
    yield lint, lines_of([node, f"{programs}/oxlint", "--config", f"{TOOLS}/oxlint.json", "--deny-warnings",
                          "--format=unix", *scripts], root)
    yield types, lines_of([node, f"{programs}/tsc", "--project", TOOLS, "--pretty", "false"], root)
