"""clang-tidy on what changed last: the sources that the newest commits and the work tree touch, and in them the lines
that are younger than the first release. It compiles each of them once more, so there is a bound; --all takes every
source there is, and every line.

usage: clang_tidy.py [--all | FILE...]"""

import concurrent.futures
import os
import re
import shutil
import subprocess
import sys
from collections.abc import Iterator

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from headers import generated_folder  # noqa: E402
from tree import ROOT  # noqa: E402

FILES_MAX = 16
RELEASED = "50d14e5"
TOOL = "clang-tidy-19"


def git(*arguments: str) -> list[str]:
    command = ["git", "-C", ROOT, "-c", f"safe.directory={ROOT}", *arguments]
    return subprocess.run(command, check=True, capture_output=True, text=True).stdout.splitlines()


def is_source(path: str) -> bool:
    return path.endswith(".cc") and "testdata/" not in path and os.path.isfile(os.path.join(ROOT, path))


def base() -> str:
    """What the newest commits are compared with: the first release, or the oldest commit that a shallow clone has."""
    known = subprocess.run(["git", "-C", ROOT, "-c", f"safe.directory={ROOT}", "merge-base", "--is-ancestor", RELEASED,
                            "HEAD"], capture_output=True)
    return RELEASED if known.returncode == 0 else git("rev-list", "--max-count=100", "HEAD")[-1]


def changed_last() -> list[str]:
    """The newest first, without repetition."""
    touched = git("diff", "--name-only", "HEAD")
    touched += git("log", "-n", "100", "--pretty=format:", "--name-only", f"{base()}..")
    return list(dict.fromkeys(path for path in touched if is_source(path)))[:FILES_MAX]


def new_lines() -> set[tuple[str, int]]:
    """Every (file, line) that is younger than base(). What only moved is not."""
    lines: set[tuple[str, int]] = set()
    path = ""
    for line in git("diff", "-M", "-U0", "--no-color", "--no-ext-diff", base()):
        if line.startswith("+++ "):
            path = line[len("+++ b/"):]
        elif hunk := re.match(r"@@ -\S+ \+(\d+)(?:,(\d+))? @@", line):
            first, count = int(hunk[1]), int(hunk[2] or 1)
            lines.update((path, number) for number in range(first, first + count))
    return lines


def is_new(problem: str, new: set[tuple[str, int]]) -> bool:
    """A problem that names no line counts too: the file could not be read."""
    place = re.match(r"(\S+?):(\d+):", problem)
    return place is None or (place[1], int(place[2])) in new


def build_folder() -> str | None:
    """The newest one that has all generated headers."""
    generated = generated_folder(ROOT)
    return os.path.dirname(generated) if generated else None


def look_at(folder: str, path: str) -> list[str]:
    command = [TOOL, "--quiet", "-p", folder, os.path.join(ROOT, path)]
    result = subprocess.run(command, capture_output=True, text=True, cwd=ROOT)
    found = [line.removeprefix(ROOT + "/") for line in result.stdout.splitlines() if ": error: " in line]
    if result.returncode and not found:
        found = [f"{path}: {result.stderr.strip()[:300]}"]
    return found


def problems_of(paths: list[str], folder: str) -> list[str]:
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        return [problem for found in pool.map(lambda path: look_at(folder, path), paths) for problem in found]


def check(root: str, files: list[str]) -> Iterator[tuple[str, list[str] | None]]:
    """As every check of run.py: its name and what is wrong; None: it could not run."""
    name = "clang: clang-tidy finds nothing in what changed last"
    folder = build_folder()
    if not shutil.which(TOOL) or folder is None:
        yield name, None if not os.environ.get("CI") else [f"{TOOL} or a build folder is missing"]
        return
    new = new_lines()
    yield name, [problem for problem in problems_of(changed_last(), folder) if is_new(problem, new)]


def main() -> None:
    folder = build_folder()
    if folder is None:
        sys.exit("clang_tidy.py: build first: it needs compile_commands.json")
    paths = [path for path in git("ls-files") if is_source(path)] if sys.argv[1:] == ["--all"] else sys.argv[1:]
    problems = problems_of(paths or changed_last(), folder)
    print("\n".join(problems))
    sys.exit(bool(problems))


if __name__ == "__main__":
    main()
