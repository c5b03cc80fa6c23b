"""Runs the commands of one step on a thread, shows their output, and counts the result."""

import contextlib
import os
import shlex
import signal
import subprocess
import threading
import time
from pathlib import Path

import sanitizers
from plan import Step
from report import Count, Row, count_of

CLEANUP_SECONDS = 20
_output_lock = threading.Lock()


def say(text: str) -> None:
    with _output_lock:
        print(text, flush=True)


def wait_for_cpu_seconds(process: "subprocess.Popen[bytes]") -> float:
    """Waits for the process. Returns its CPU time, with that of the descendants that it has waited for."""
    _, status, usage = os.wait4(process.pid, 0)
    process.returncode = os.waitstatus_to_exitcode(status)
    return usage.ru_utime + usage.ru_stime


class Running(threading.Thread):
    """A step that has started. `row` is its result when the thread has ended. `prefix` goes before each line."""

    def __init__(self, step: Step, logs: Path, prefix: str) -> None:
        super().__init__(daemon=True)
        self.step, self.prefix = step, prefix
        self.log, self.reports = logs / f"{step.name}.log", logs.resolve() / f"{step.name}.reports"
        self.process: subprocess.Popen[bytes] | None = None
        self.cpu_seconds = 0.0
        self.row = Row(step.name, 0, 0, step.budget, Count(failed=1, note="the driver failed"))
        self.start()

    def run(self) -> None:
        began = time.monotonic()
        self.log.write_text("")
        try:
            count = self.run_commands()
        except OSError as error:
            count = Count(failed=1, note=str(error))
        self.row = Row(self.step.name, time.monotonic() - began, self.cpu_seconds, self.step.budget, count)

    def run_commands(self) -> Count:
        *before, last = self.step.commands
        for command in before:
            if status := self.execute(command, {}):
                return Count(failed=1, note=f"{shlex.join(command)} exited with status {status}")
        status = self.execute(last, sanitizers.prepare(self.step.preset, self.step.kind, self.reports))
        count = count_of(self.log.read_text(errors="replace"), status)
        if reports := sanitizers.reports_in(self.reports):
            self.show(sanitizers.summary(reports))
            return Count(count.passed, count.failed + len(reports), count.skipped)
        return count

    def execute(self, command: list[str], variables: dict[str, str]) -> int:
        priority = ["nice", "-n", "10"] if self.step.kind.computes else []
        self.process = process = subprocess.Popen([*priority, *command], env=os.environ | variables,
                                                  stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                                  stderr=subprocess.STDOUT)
        assert process.stdout
        with process.stdout:
            for line in process.stdout:
                self.show(line.decode(errors="replace"))
        self.cpu_seconds += wait_for_cpu_seconds(process)
        return process.returncode

    def show(self, text: str) -> None:
        with open(self.log, "a", encoding="utf-8") as log:
            for line in text.splitlines():
                print(line, file=log)
                say(self.prefix + line)


def stop_all(steps: list[Running]) -> None:
    """A signal to the process group has reached the suites too, and a second one would interrupt their cleanup. So
    only those that do not end by themselves get one."""
    deadline = time.monotonic() + CLEANUP_SECONDS
    for step in steps:
        step.join(max(0, deadline - time.monotonic()))
        if step.process and step.process.returncode is None:
            with contextlib.suppress(ProcessLookupError):
                os.kill(step.process.pid, signal.SIGTERM)
    for step in steps:
        step.join()
