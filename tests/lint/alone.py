"""Compiles files alone, because a batch hides an include that one of its sources lacks.

The files are those that changed last, and the headers that no source includes first. A header that its own source
includes first is compiled alone whenever that source is."""

import os
import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path

from compiling import INCLUDE, Passes, Sources, in_parallel, newest_build
from history import History

TOOL = "clang++-19"
WARNINGS = ["-Wall", "-Wextra", "-Werror", "-Wno-missing-field-initializers"]
# Each file takes about three seconds. `run.py --compiling --all` has no limit.
CHANGED_MAX = 48


def is_included_first(root: str, header: str, files: set[str]) -> bool:
    stem = header.removesuffix(".h")
    sources = files & {stem + ".cc", stem + "_test.cc"}
    return any(INCLUDE.findall(Path(root, source).read_text(encoding="utf-8"))[:1] == [header] for source in sources)


def problems_of(sources: Sources, paths: set[str]) -> list[str]:
    passes = Passes(sources, TOOL, *WARNINGS)

    def compile_alone(path: str) -> list[str]:
        command = [TOOL, *sources.options, *WARNINGS, "-fsyntax-only", "-xc++", "-"]
        result = subprocess.run(command, input=f'#include "{path}"\n', capture_output=True, text=True, cwd=sources.root)
        if result.returncode == 0:
            passes.add(path)
            return []
        errors = [line for line in result.stderr.splitlines() if "error:" in line] or [result.stderr.strip()[:200]]
        return [f"{path}: {errors[0]}"]

    return in_parallel(compile_alone, passes.unchecked(paths))


def check(root: str, files: list[str], everything: bool = False) -> Iterator[tuple[str, list[str] | None]]:
    """Yields the name of the check and its problems, or None if it cannot run."""
    name = f"alone: {'all' if everything else 'changed'} sources and headers compile alone"
    build = newest_build(root)
    if not shutil.which(TOOL) or build is None:
        yield name, [f"{TOOL} or a build folder is missing"] if os.environ.get("CI") else None
        return
    history = History(root, files)
    paths = {path for path in history.code if path.endswith(".h") and not is_included_first(root, path, history.code)}
    paths |= {path for path in history.code if path.endswith(".cc")} if everything else set()
    yield name, problems_of(Sources(root, build), paths | set(history.changed_last(CHANGED_MAX)))
