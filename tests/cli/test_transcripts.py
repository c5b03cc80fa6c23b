#!/usr/bin/env python3
"""Plays the transcripts of this folder, each in an empty directory with the files of given/.

    # a remark
    & a command that runs until the transcript ends, or until the line `& stop`
    $ a command
    what it prints, errors too; ... stands for anything, also for several lines
    [its exit code, unless 0]

$P1 to $P6 are free ports, and commands go to $P1. `soon COMMAND` repeats a command until it succeeds."""

import argparse
import os
import re
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness.checks import check
from harness.suite import Suite
from harness.transcript import new_shell, steps_of

HERE = Path(__file__).resolve().parent


def matches(wanted, got):
    """Compares output with a transcript, ignoring the spaces that only align columns."""
    wanted, got = (re.sub(" +", " ", text.strip()) for text in (wanted, got))
    return re.fullmatch(".*".join(map(re.escape, wanted.split("..."))), got, re.S)


def play(path, binaries):
    steps, wrong = steps_of(path.read_text()), []
    with new_shell(binaries, {each.name: each.read_text() for each in (HERE / "given").iterdir()}) as shell:
        for sign, command, wanted in steps:
            if sign == "&":
                shell.start(command)
                continue
            done = shell.run(command, subprocess.PIPE, subprocess.STDOUT)
            got = done.stdout.decode(errors="replace") + (f"[{done.returncode}]\n" if done.returncode else "")
            if not matches(re.sub(r"\$(P\d)", lambda name: shell.ports[name[1]], wanted), got):
                wrong.append(f"$ {command}\n{got}")
        check(not wrong, f"the nodes said:\n{shell.end_of_log()}\nthese differ:\n" + "".join(wrong))
    return f"{len(steps)} commands"


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--binaries", default="build/release/bin", type=os.path.abspath)
    parser.add_argument("--only")
    arguments = parser.parse_args()
    with Suite("cli", arguments.only) as suite:
        paths = sorted(HERE.glob("*.txt"))
        suite.run_all([(f"cli: {path.stem}", lambda path=path: play(path, arguments.binaries)) for path in paths], 3)
    return suite.finish()


if __name__ == "__main__":
    sys.exit(main())
