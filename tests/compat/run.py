#!/usr/bin/env python3
"""Nothing that a release had is missing, it behaves as it did, and whatever is new in stored or exchanged formats has
a later level.

released/COMMIT.txt lists a release: its newest level, then one thing a line. released/COMMIT/ has recordings of its
commands and HTTP calls. --write makes both from the release's programs."""

import argparse
import functools
import pathlib
import re
import subprocess
import sys
import tempfile

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from compat import recordings
from compat.surface import Surface, surface
from harness import releases
from harness.checks import check
from harness.suite import Suite

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[1]
SLOW = "cli-cluster"  # These recordings wait for timeouts.


def problems(released: list[str], level: int, now: Surface, level_max: int) -> list[str]:
    found = [f"missing: {name}" for name in released if name not in now]
    for name in sorted(now.keys() - set(released)):
        if (needs := now[name]) is not None and not level < needs <= level_max:
            found.append(f"new, so it needs a level above {level} and up to kLevelMax beside its definition: {name}")
    return found


def level_max_of(tree: pathlib.Path) -> int:
    return int(re.findall(r"kLevelMax = (\d+)", (tree / "common/base/level.h").read_text())[0])


def write_names(commit: str, binaries: pathlib.Path) -> None:
    with tempfile.TemporaryDirectory(prefix="moldau-compat-") as folder:
        archive = subprocess.run(["git", "-C", ROOT, "archive", commit], check=True, stdout=subprocess.PIPE)
        subprocess.run(["tar", "-x", "-C", folder], input=archive.stdout, check=True)
        tree = pathlib.Path(folder)
        lines = [f"level {level_max_of(tree)}", *sorted(surface(tree, binaries)), ""]
    (HERE / f"released/{commit}.txt").write_text("\n".join(lines))


def check_names(binaries: pathlib.Path) -> str:
    now, wrong, counts = surface(ROOT, binaries), [], []
    for commit in releases.RELEASED:
        first, *released = (HERE / f"released/{commit}.txt").read_text().splitlines()
        wrong += [f"{commit}: {each}" for each in problems(released, int(first.split()[1]), now, level_max_of(ROOT))]
        counts.append(f"{len(released)} of {commit}")
        check(any(HERE.glob(f"released/{commit}/*.jsonl")), f"{commit} has no recordings")
    check(not wrong, "\n".join(["these differ:", *wrong]))
    return ", ".join(counts)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--binaries", type=pathlib.Path, default=ROOT / "build/release/bin")
    parser.add_argument("--only", default="", help="run or write only those whose names contain one of these words")
    parser.add_argument("--long", action="store_true", help="also replay the transcripts that wait for timeouts")
    parser.add_argument("--write", metavar="COMMIT", choices=releases.RELEASED)
    arguments = parser.parse_args()
    with Suite("compat", arguments.only) as suite:
        if arguments.write:
            programs = pathlib.Path(releases.programs_of(arguments.write)).resolve()
            if suite.wants("names"):
                write_names(arguments.write, programs)
            recordings.record(arguments.write, programs, arguments.only)
            return 0
        binaries = arguments.binaries.resolve()
        paths = [path for path in sorted(HERE.glob("released/*/*.jsonl")) if arguments.long or path.stem != SLOW]
        distinct = {path.read_bytes(): path for path in paths if suite.wants(f"compat: {path.parent.name}/{path.stem}")}
        replays = [(f"compat: {path.parent.name}/{path.stem}", functools.partial(recordings.replay, path, binaries))
                   for path in distinct.values()]
        suite.run_all([("compat: names", functools.partial(check_names, binaries)), *replays], 6)
    return suite.finish()


if __name__ == "__main__":
    sys.exit(main())
