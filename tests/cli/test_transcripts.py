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
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path[:0] = [str(HERE.parent / "client"), str(HERE.parent / "cluster")]
from harness.suite import Suite, check  # noqa: E402
from test_dev import lasting_port  # noqa: E402

SOON = 'soon() { until eval "$@" >/dev/null 2>&1; do ((SECONDS < 40)) || return; sleep 0.1; done; }\n'


def matches(wanted, got):
    """Blanks that only align do not count."""
    wanted, got = (re.sub(" +", " ", text.strip()) for text in (wanted, got))
    return re.fullmatch(".*".join(map(re.escape, wanted.split("..."))), got, re.S)


def stop(running):
    while running:
        process = running.pop()
        process.kill()
        process.wait()


def play(path, binaries):
    ports = {f"P{number}": str(lasting_port()) for number in range(1, 7)}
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
                    running.append(subprocess.Popen(["bash", "-c", f"exec env {command}"], stdout=log, **how))
                else:
                    done = subprocess.run(
                        ["timeout", "60", "bash", "-c", SOON + command], stdout=subprocess.PIPE, **how
                    )
                    got = done.stdout.decode(errors="replace") + (f"[{done.returncode}]\n" if done.returncode else "")
                    for name, port in ports.items():
                        got = re.sub(rf"\b{port}\b", f"${name}", got)
                    if not matches(wanted, got):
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
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    suite = Suite(arguments.only, True, os.path.abspath("build/test-logs/cli"))
    suite.run_all(
        [
            (f"cli: {path.stem}", lambda path=path: play(path, arguments.binaries))
            for path in sorted(HERE.glob("*.txt"))
        ],
        3,
    )
    print(suite.summary())
    sys.exit(suite.failed != 0)


if __name__ == "__main__":
    main()
