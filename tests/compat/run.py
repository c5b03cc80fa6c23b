#!/usr/bin/env python3
"""Nothing that a release had is missing, and whatever is new in stored or exchanged formats has a later level.

released/COMMIT.txt lists a release: its newest level, then one thing a line. --write makes such a list."""

import argparse
import pathlib
import re
import sys

sys.dont_write_bytecode = True
from surface import Surface, surface

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[1]


def problems(released: list[str], level: int, now: Surface, level_max: int) -> list[str]:
    found = [f"missing: {name}" for name in released if name not in now]
    for name in sorted(now.keys() - set(released)):
        if (needs := now[name]) is not None and not level < needs <= level_max:
            found.append(f"new, so it needs a level above {level} and up to kLevelMax beside its definition: {name}")
    return found


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--binaries", type=pathlib.Path, default=ROOT / "build/release/bin")
    parser.add_argument("--tree", type=pathlib.Path, default=ROOT, help="the source of those programs")
    parser.add_argument("--write", metavar="COMMIT")
    arguments = parser.parse_args()
    now = surface(arguments.tree, arguments.binaries)
    level_max = int(re.findall(r"kLevelMax = (\d+)", (arguments.tree / "common/base/level.h").read_text())[0])
    if arguments.write:
        (HERE / f"released/{arguments.write}.txt").write_text("\n".join([f"level {level_max}", *sorted(now), ""]))
        return 0
    results = []
    for path in sorted(HERE.glob("released/*.txt")):
        first, *released = path.read_text().splitlines()
        wrong = problems(released, int(first.split()[1]), now, level_max)
        print(f"{'FAIL' if wrong else 'ok  '}  compat: {len(released)} names of {path.stem}", *wrong, sep="\n      ")
        results.append(not wrong)
    print(f"{results.count(True)} passed, {results.count(False)} failed")
    return 0 if results and all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
