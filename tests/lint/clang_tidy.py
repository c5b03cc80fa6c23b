"""Runs clang-tidy on every source and header that is not in old_cpp.txt, tests too. That list has the files of the
first release, in which it reports only the lines that were written since the baseline.

Most of clang-tidy's time goes into included headers, so the sources of a folder are joined into batches, and batches
share precompiled headers. Findings in those headers are reported all the same."""

import bisect
import os
import re
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

import precompiling
from baseline import Baseline
from compiling import Passes, Sources, cpp_files, in_parallel, newest_build
from result import Result
from tree import ROOT

sys.path.append(os.path.join(ROOT, "cmake"))
import batches  # noqa: E402

NAME = "clang: clang-tidy finds nothing in new sources and headers"
# Version 22 does not search system headers, which saves a third of the time. Some distributions have only 19.
TOOL = "clang-tidy-22" if shutil.which("clang-tidy-22") else "clang-tidy-19"
COMPILER = TOOL.replace("clang-tidy", "clang++")  # Only the same version makes precompiled headers that it can read.
BATCH_SIZE = 32
OLD = "tests/lint/old_cpp.txt"
ENABLED = re.compile(r"^ +([a-z][\w.*-]+),?\n", re.M)
FINDING = re.compile(r"^(\S+):(\d+):\d+: error: (.*)$", re.M)
Batch = tuple[str, ...]
Finding = tuple[str, int, str]  # The file, the line and the message.


def finds_no_more(config: str, earlier: str) -> bool:
    """Returns whether a .clang-tidy differs from an earlier one only in comments and in checks that it lacks."""
    config, earlier = (re.sub(r"(?m)^#.*\n", "", text) for text in (config, earlier))
    has_same_options = ENABLED.sub("", config).split() == ENABLED.sub("", earlier).split()
    return has_same_options and set(ENABLED.findall(config)) <= set(ENABLED.findall(earlier))


class Analysis:
    def __init__(self, sources: Sources, code: set[str], baseline: Baseline) -> None:
        self.sources, self.baseline = sources, baseline
        old = baseline.exempt_files(OLD)
        self.new_files, self.new_lines = code - old, baseline.new_lines()
        self.covered = self.new_files | code & {path for path, _ in self.new_lines}
        self.options = ["-w", *sources.options]
        self.config = Path(sources.root, ".clang-tidy")
        self.passes = Passes(sources, TOOL, self.config.read_text(), baseline.commit, *sorted(old))

    def unchecked(self) -> list[str]:
        """Leaves out the headers that are checked with a source."""
        sources = {path for path in self.covered if path.endswith(".cc")}
        paths = sources | self.covered - self.sources.with_includes(sources)
        if finds_no_more(self.config.read_text(), self.baseline.text(".clang-tidy")):
            paths = self.sources.affected(paths, self.baseline)
        return self.passes.unchecked(paths)

    def problems_of(self, paths: list[str]) -> list[str]:
        root = self.sources.root
        joined = batches.plan([os.path.join(root, path) for path in paths if path.endswith(".cc")], BATCH_SIZE)
        units = [tuple(os.path.relpath(path, root) for path in batch) for batch in joined]
        units += [(path,) for path in paths if path.endswith(".h")]
        includes = precompiling.Includes(self.sources)
        groups = precompiling.plan({unit: frozenset[str]().union(*map(includes.of, unit)) for unit in units})
        return sorted(in_parallel(self.check_group, groups))

    def check_group(self, group: tuple[frozenset[str], list[Batch]]) -> list[str]:
        with precompiling.precompiled(COMPILER, self.options, group[0]) as shared:
            return [problem for batch in group[1] for problem in self.check_batch(batch, shared)]

    def check_batch(self, paths: Batch, shared: list[str]) -> list[str]:
        findings = self.run(paths, shared)
        errors = [each for each in findings if each[2].endswith("[clang-diagnostic-error]")]
        if errors and len(paths) > 1:  # The sources may only conflict with each other.
            return self.check_batch(paths[:len(paths) // 2], shared) + self.check_batch(paths[len(paths) // 2:], shared)
        if errors and shared:  # The precompiled header may be at fault, as after an upgrade of a package.
            return self.check_batch(paths, [])
        findings = errors or [each for each in findings if each[0] in self.new_files or each[:2] in self.new_lines]
        for path in paths:
            if not errors and not self.sources.with_includes([path]) & {each[0] for each in findings}:
                self.passes.add(path)
        return [f"{path}:{line}: {message}" for path, line, message in findings]

    def run(self, paths: Batch, shared: list[str]) -> list[Finding]:
        """The sources are copied into one file and not included, because some checks look only at the main file."""
        root, text, starts = self.sources.root, "", []
        for path in paths:
            starts.append(text.count("\n"))
            text += f'#include "{path}"\n' if path.endswith(".h") else Path(root, path).read_text(encoding="utf-8")
        with tempfile.TemporaryDirectory(prefix="moldau-tidy-") as folder:
            batch = Path(folder, "batch.cc")
            batch.write_text(text, encoding="utf-8")
            command = [TOOL, "--quiet", f"--config-file={self.config}", str(batch), "--", *self.options, *shared]
            result = subprocess.run(command, capture_output=True, text=True, errors="replace")
        findings = []
        for file, line, message in FINDING.findall(result.stdout):
            if file == str(batch):
                index = bisect.bisect_left(starts, int(line)) - 1
                findings.append((paths[index], int(line) - starts[index], message))
            else:
                findings.append((file.removeprefix(root + "/"), int(line), message))
        if result.returncode and not findings:
            return [(paths[0], 1, f"{TOOL} failed: {result.stderr.strip()[:300]} [clang-diagnostic-error]")]
        return findings


def check(root: str, files: list[str], baseline: Baseline) -> Iterator[Result]:
    build = newest_build(root)
    if not shutil.which(TOOL) or build is None:
        yield Result(NAME, missing=f"it needs {TOOL} and a build")
        return
    analysis = Analysis(Sources(root, build), cpp_files(files), baseline)
    paths = analysis.unchecked()
    checked = analysis.sources.with_includes(paths) & analysis.covered
    yield Result(NAME, analysis.problems_of(paths), len(analysis.covered), len(checked))
