"""Parses transcripts of shell commands, and runs their steps. tests/cli/test_transcripts.py describes the format."""

import contextlib
import re
import subprocess
import tempfile
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import IO, Any, NamedTuple

from harness.node import DEV_CLIENT_PORTS
from harness.ports import free_port
from harness.process import kill_sessions, spawn
from harness.sanitizer import sanitizer_variables, scaled

SOON = f'soon() {{ until eval "$@" >/dev/null 2>&1; do ((SECONDS < {scaled(40):.0f})) || return; sleep 0.1; done; }}\n'


class Step(NamedTuple):
    sign: str
    command: str
    wanted: str


def steps_of(text: str, signs: str = "$&") -> list[Step]:
    return [Step(*each) for each in re.findall(rf"^([{signs}]) (.*)\n((?:(?![{signs}#] ).*\n)*)", text, re.M)]


class Shell:
    """Runs commands in a folder that is also their home, with the programs of `binaries`."""

    def __init__(self, folder: Path, binaries: str | Path, log: IO[str]) -> None:
        self.folder, self.log = folder, log
        # A cluster's other brokers take the ports after $P1.
        self.ports = {f"P{number}": str(free_port(DEV_CLIENT_PORTS if number == 1 else 1)) for number in range(1, 7)}
        variables = {"PATH": f"{binaries}:/usr/bin:/bin", "HOME": str(folder),
                     "MOLDAU_BROKERS": f"127.0.0.1:{self.ports['P1']}", **self.ports, **sanitizer_variables()}
        self.how: dict[str, Any] = {"cwd": folder, "env": variables, "stdin": subprocess.DEVNULL}
        self.running: list[subprocess.Popen[bytes]] = []

    def start(self, command: str) -> None:
        """Starts a command in the background. The command `stop` kills those that have been started."""
        if command == "stop":
            kill_sessions(self.running)
            self.running.clear()
        else:
            self.running.append(spawn(["bash", "-c", f"exec env {command}"], stdout=self.log, stderr=self.log,
                                      **self.how))

    def run(self, command: str, stdout: Any, stderr: Any) -> "subprocess.CompletedProcess[bytes]":
        return subprocess.run(["timeout", str(scaled(60)), "bash", "-c", SOON + command], stdout=stdout, stderr=stderr,
                              **self.how)

    def end_of_log(self) -> str:
        return Path(self.log.name).read_text(errors="replace")[-1000:]


@contextlib.contextmanager
def new_shell(binaries: str | Path, files: Mapping[str, str]) -> Iterator[Shell]:
    """The folder begins with `files`, which maps names to contents."""
    with tempfile.TemporaryDirectory(prefix="moldau-cli-") as folder, open(f"{folder}/log", "a") as log:
        for name, text in files.items():
            Path(folder, name).write_text(text)
        shell = Shell(Path(folder), binaries, log)
        try:
            yield shell
        finally:
            shell.start("stop")
