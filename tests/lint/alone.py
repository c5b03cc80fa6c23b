"""Compiles files alone, because a batch hides an include that one of its sources lacks.

The files are the sources that were edited since the baseline, and the headers that changed or include one that did.
A source that relied on an include which a header has dropped is found only when everything is checked."""

import shutil
import subprocess
from collections.abc import Iterator

import precompiling
from baseline import Baseline
from compiling import Passes, Sources, cpp_files, in_parallel, newest_build
from result import Result

NAME = "alone: sources and headers compile alone"
TOOL = "clang++-19"
WARNINGS = ["-Wall", "-Wextra", "-Werror", "-Wno-missing-field-initializers"]


def problems_of(sources: Sources, passes: Passes, paths: list[str]) -> list[str]:
    options = [*sources.options, *WARNINGS]

    def first_error(path: str, shared: list[str]) -> str | None:
        command = [TOOL, *options, *shared, "-fsyntax-only", "-xc++", "-"]
        result = subprocess.run(command, input=f'#include "{path}"\n', capture_output=True, text=True, cwd=sources.root)
        errors = [line for line in result.stderr.splitlines() if "error:" in line] or [result.stderr.strip()[:200]]
        return errors[0] if result.returncode else None

    def check_file(path: str, shared: list[str]) -> list[str]:
        error = first_error(path, shared)
        if error is not None and shared:  # The precompiled header may be at fault, as after an upgrade of a package.
            error = first_error(path, [])
        if error is not None:
            return [f"{path}: {error}"]
        passes.add(path)
        return []

    def check_group(group: tuple[frozenset[str], list[str]]) -> list[str]:
        with precompiling.precompiled(TOOL, options, group[0]) as shared:
            return [problem for path in group[1] for problem in check_file(path, shared)]

    includes = precompiling.Includes(sources)
    return sorted(in_parallel(check_group, precompiling.plan({path: includes.of(path) for path in paths})))


def check(root: str, files: list[str], baseline: Baseline) -> Iterator[Result]:
    build = newest_build(root)
    if not shutil.which(TOOL) or build is None:
        yield Result(NAME, missing=f"it needs {TOOL} and a build")
        return
    sources, covered = Sources(root, build), cpp_files(files)
    paths = covered
    if baseline.has_settings("tests/lint/alone.py", WARNINGS):
        paths = {path for path in covered if not baseline.is_same([path])}
        paths |= sources.affected({path for path in covered if path.endswith(".h")}, baseline)
    passes = Passes(sources, TOOL, *WARNINGS)
    unchecked = passes.unchecked(paths)
    yield Result(NAME, problems_of(sources, passes, unchecked), len(covered), len(unchecked))
