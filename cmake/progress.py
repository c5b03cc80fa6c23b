"""Runs Ninja, and puts an estimate of the remaining time before each line of progress.

usage: progress.py BUILD_FOLDER JOBS TARGET...

Ninja counts commands, of which some take a hundred times as long as others. So the estimate weighs each missing object
by the size of its sources, and assumes that the rest is built as fast as what is done."""

import os
import re
import shlex
import subprocess
import sys
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
STATUS = re.compile(r"\[(\d+/\d+)\] (.*)")
# Every object costs as much for its headers as so many bytes of source do.
HEADER_BYTES = 8_000
# Generated code has few templates, and optimizing for speed takes twice as long as optimizing for size.
GENERATED_SHARE, OPTIMIZED_FACTOR = 0.1, 2
DONE_SHARE_MIN = 0.05  # An earlier estimate would be a guess.


def size_of(source: Path, build: Path) -> float:
    """Returns the size of a source, or of the sources that a batch includes."""
    text = source.read_text(encoding="utf-8") if source.exists() else ""
    size = float(len(text))
    for name in re.findall(r'^#include "(.*\.cc)"', text, re.M):
        for path, share in ((ROOT / name, 1), (build / "gen" / name, GENERATED_SHARE)):
            size += share * path.stat().st_size if path.exists() else 0
    return size


def missing_objects(commands: str, build: Path) -> dict[str, float]:
    """Returns the weight of each object that the commands make and that does not exist yet."""
    weights = {}
    for line in commands.splitlines():
        if (found := re.search(r" -o (\S+\.o) -c (.*)", line)) and not (build / found[1]).exists():
            factor = OPTIMIZED_FACTOR if re.findall(r" -O(\w)", line)[-1:] in (["1"], ["2"]) else 1
            weights[found[1]] = HEADER_BYTES + factor * size_of(build / shlex.split(found[2])[0], build)
    return weights


def estimate(done: float, left: float, seconds: float) -> str:
    if not left or done < DONE_SHARE_MIN * (done + left):
        return ""
    minutes = seconds * left / done / 60
    return f", about {minutes:.0f} min left" if minutes > 1 else ", less than 1 min left"


def main(build: Path, jobs: str, targets: list[str]) -> int:
    ninja = ["ninja", "-C", str(build)]
    # The sizes of generated sources are known only when they exist.
    subprocess.run([*ninja, "generated"], capture_output=True)
    commands = subprocess.run([*ninja, "-t", "commands", *targets], capture_output=True, text=True).stdout
    left = missing_objects(commands, build)
    done, began = 0.0, time.monotonic()
    with subprocess.Popen([*ninja, "-j", jobs, *targets], env=os.environ | {"NINJA_STATUS": "[%f/%t] "},
                          stdout=subprocess.PIPE, text=True, errors="replace") as process:
        for line in process.stdout or []:
            if status := STATUS.fullmatch(line.rstrip("\n")):
                done += left.pop(status[2].rpartition(" ")[2], 0)
                seconds = time.monotonic() - began
                step = re.sub(r"^Building CXX object \S*CMakeFiles/(\S+)\.dir/\S*", r"Compiling \1", status[2])
                line = f"[{status[1]}, {seconds:.0f} s{estimate(done, sum(left.values()), seconds)}] {step}\n"
            print(line, end="", flush=True)
    return process.returncode


if __name__ == "__main__":
    try:
        sys.exit(main(Path(sys.argv[1]), sys.argv[2], sys.argv[3:]))
    except KeyboardInterrupt:
        sys.exit(130)
