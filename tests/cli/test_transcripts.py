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
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness.checks import check
from harness.node import DEV_CLIENT_PORTS
from harness.ports import free_port
from harness.process import kill_sessions, spawn
from harness.suite import Suite

HERE = Path(__file__).resolve().parent

SOON = 'soon() { until eval "$@" >/dev/null 2>&1; do ((SECONDS < 40)) || return; sleep 0.1; done; }\n'


def matches(wanted, got):
    """Compares output with a transcript, ignoring the spaces that only align columns."""
    wanted, got = (re.sub(" +", " ", text.strip()) for text in (wanted, got))
    return re.fullmatch(".*".join(map(re.escape, wanted.split("..."))), got, re.S)


def stop(running):
    kill_sessions(running)
    running.clear()


def play(path, binaries):
    # A cluster's other brokers take the ports after $P1.
    ports = {f"P{number}": str(free_port(DEV_CLIENT_PORTS if number == 1 else 1)) for number in range(1, 7)}
    steps = re.findall(r"^([$&]) (.*)\n((?:(?![$&#] ).*\n)*)", path.read_text(), re.M)
    running, wrong = [], []
    with tempfile.TemporaryDirectory(prefix="moldau-cli-") as folder, open(f"{folder}/log", "a") as log:
        shutil.copytree(HERE / "given", folder, dirs_exist_ok=True)
        variables = {
            "PATH": f"{binaries}:/usr/bin:/bin",
            "HOME": folder,
            "MOLDAU_BROKERS": f"127.0.0.1:{ports['P1']}",
            **ports,
        }
        how = {"cwd": folder, "env": variables, "stdin": subprocess.DEVNULL, "stderr": subprocess.STDOUT}
        try:
            for sign, command, wanted in steps:
                if (sign, command) == ("&", "stop"):
                    stop(running)
                elif sign == "&":
                    running.append(spawn(["bash", "-c", f"exec env {command}"], stdout=log, **how))
                else:
                    done = subprocess.run(
                        ["timeout", "60", "bash", "-c", SOON + command], stdout=subprocess.PIPE, **how
                    )
                    got = done.stdout.decode(errors="replace") + (f"[{done.returncode}]\n" if done.returncode else "")
                    if not matches(re.sub(r"\$(P\d)", lambda name: ports[name[1]], wanted), got):
                        wrong.append(f"$ {command}\n{got}")
        finally:
            stop(running)
        check(not wrong, f"the nodes said:\n{Path(log.name).read_text()[-1000:]}\nthese differ:\n" + "".join(wrong))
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
