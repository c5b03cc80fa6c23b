"""What the checks that parse C++ share: the compiler's options, and a record of the files that passed."""

import concurrent.futures
import glob
import hashlib
import json
import os
import re
import shlex
import subprocess
from collections.abc import Callable, Iterable
from pathlib import Path
from typing import TypeVar

from baseline import Baseline

INCLUDE = re.compile(r'^\s*#\s*include\s*"([^"]+)"', re.M)
Item = TypeVar("Item")


def cpp_files(files: list[str]) -> set[str]:
    return {path for path in files if path.endswith((".cc", ".h")) and "testdata/" not in path}


def generator_inputs(root: str, header: str) -> list[str]:
    """Returns patterns for the files from which the build makes a header. If it is not known here, all files match."""
    if header == "proto/levels.pb.h":
        return ["proto/levels.py", "proto/records.proto"]
    if header.endswith(".pb.h"):
        return [header.removesuffix(".pb.h") + ".proto"]
    if header.startswith("common/wire/"):
        name = re.sub(r"_(request|response|key|value)$", "", Path(header).stem)
        schemas = glob.glob(f"common/wire/schema/*/*{name}.txt", root_dir=root)
        return ["common/wire/*.py", *(schemas or ["common/wire/schema/*"])]
    return ["*"]


def newest_build(root: str) -> str | None:
    """Returns the build folder with the newest generated headers. Those of another preset may be of an older tree."""
    times = {}
    for folder in glob.glob(os.path.join(root, "build/*")):
        if os.path.exists(os.path.join(folder, "gen/proto/controller.pb.h")):  # Some builds generate only a part.
            times[folder] = max(map(os.path.getmtime, glob.glob(os.path.join(folder, "gen/**/*.h"), recursive=True)))
    return max(times, key=lambda folder: times[folder]) if times else None


def in_parallel(check: Callable[[Item], list[str]], items: Iterable[Item]) -> list[str]:
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        return list(dict.fromkeys(problem for problems in pool.map(check, items) for problem in problems))


class Sources:
    """The C++ files of a tree, as one build sees them."""

    def __init__(self, root: str, build: str) -> None:
        self.root = root
        self.folders = [root, os.path.join(build, "gen")]
        self.parsed: dict[str, tuple[str, list[str]]] = {}
        # The macros and include folders of all targets serve every file, also a header or a fuzz target.
        commands = json.loads(Path(build, "compile_commands.json").read_text())
        words = {word for each in commands for word in shlex.split(each["command"].replace("-isystem ", "-isystem"))}
        words.add("-DMOLDAU_MUTANTS")  # A build with sanitizers has no target with seeded defects.
        self.macros = sorted(word for word in words if word.startswith("-D") and "FORTIFY" not in word)
        self.options = ["-std=c++23", *self.macros, *sorted(w for w in words if w.startswith(("-I", "-isystem")))]

    def text(self, path: str) -> str:
        found = [file for folder in self.folders if (file := Path(folder, path)).is_file()]
        return found[0].read_text(encoding="utf-8") if found else ""

    def parse(self, path: str) -> tuple[str, list[str]]:
        """Returns the hash of a file and the project's headers that it includes."""
        if path not in self.parsed:
            text = self.text(path)
            self.parsed[path] = hashlib.sha256(text.encode()).hexdigest(), INCLUDE.findall(text)
        return self.parsed[path]

    def with_includes(self, paths: Iterable[str]) -> set[str]:
        seen, waiting = set(), list(paths)
        while waiting:
            if (path := waiting.pop()) not in seen:
                seen.add(path)
                waiting += self.parse(path)[1]
        return seen

    def affected(self, paths: set[str], baseline: Baseline) -> set[str]:
        """Returns the files that differ from the baseline, or include a header that does."""
        generated = {path for path in self.with_includes(paths) if Path(self.folders[1], path).is_file()}
        regenerated = {path for path in generated if not baseline.is_same_matching(*generator_inputs(self.root, path))}
        return {path for path in paths
                if not baseline.is_same(included := self.with_includes([path])) or included & regenerated}


class Passes:
    """Remembers which files passed a check, by their content and that of every project header that they include. All
    clones on a machine share the record. Another version of the tool or other `settings` start a new one."""

    def __init__(self, sources: Sources, tool: str, *settings: str) -> None:
        self.sources = sources
        version = subprocess.run([tool, "--version"], check=True, capture_output=True, text=True).stdout
        name = hashlib.sha256("\0".join([version, *sources.macros, *settings]).encode()).hexdigest()[:16]
        self.folder = Path(os.environ.get("MOLDAU_TESTS_CACHE") or Path.home() / ".cache/moldau-tests", "passes", name)
        self.folder.mkdir(parents=True, exist_ok=True)

    def entry(self, path: str) -> Path:
        hashes = [f"{each} {self.sources.parse(each)[0]}" for each in sorted(self.sources.with_includes([path]))]
        return self.folder / hashlib.sha256("\n".join([path, *hashes]).encode()).hexdigest()

    def unchecked(self, paths: Iterable[str]) -> list[str]:
        return [path for path in sorted(paths) if not self.entry(path).exists()]

    def add(self, path: str) -> None:
        self.entry(path).touch()
