"""Compiles what the kinds of a run need, in their order, while earlier kinds are already running."""

import contextlib
import os
import shutil
import signal
import subprocess
import threading
import time
from pathlib import Path

from plan import Build
from running import wait_for_cpu_seconds


class Builder:
    """Runs one build at a time on its own thread. All builds but the first use only CPU time that tests leave idle."""

    def __init__(self, builds: list[Build], logs: Path) -> None:
        self.done = {build: threading.Event() for build in builds}
        self.logs = {build: logs / f"build-{build[0]}-{build[-1]}.log" for build in builds}
        self.seconds = self.cpu_seconds = 0.0
        self.succeeded: set[Build] = set()
        self.lock = threading.Lock()  # Guards the next two.
        self.process: subprocess.Popen[bytes] | None = None
        self.stopped = False
        for log in self.logs.values():
            log.write_text("")
        self.thread = threading.Thread(target=self.build_all, daemon=True)
        self.thread.start()

    def build_all(self) -> None:
        priority: list[str] = []
        for build, done in self.done.items():
            # After an edit or a commit, building a program again would remove it while a suite uses it.
            built = {target for earlier in self.succeeded if earlier[0] == build[0] for target in earlier[1:]}
            targets = [target for target in build[1:] if target not in built]
            try:
                if not targets or self.run([*priority, "./dev", "build", build[0], *targets], self.logs[build]):
                    self.succeeded.add(build)
            except OSError as error:
                print(f"The build cannot start: {error}", flush=True)
            done.set()
            priority = lowest_priority()

    def run(self, command: list[str], log: Path) -> bool:
        with self.lock, open(log, "w") as out:
            if self.stopped:
                return False
            self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=out, stderr=out, process_group=0)
        began = time.monotonic()
        self.cpu_seconds += wait_for_cpu_seconds(self.process)
        self.seconds += time.monotonic() - began
        return self.process.returncode == 0

    def progress(self) -> list[str]:
        """Returns the last line of the running build, if there is one."""
        logs = [self.logs[build] for build, done in self.done.items() if not done.is_set()]
        return logs[0].read_text(errors="replace").splitlines()[-1:] if logs else []

    def errors(self, build: Build) -> str:
        lines = self.logs[build].read_text(errors="replace").splitlines()[-60:]
        return "\n".join([*lines, f"The build failed; see {self.logs[build]}."])

    def stop(self) -> None:
        with self.lock:
            self.stopped = True
            if self.process and self.process.returncode is None:
                with contextlib.suppress(ProcessLookupError):
                    os.killpg(self.process.pid, signal.SIGTERM)
        self.thread.join()


def lowest_priority() -> list[str]:
    """Returns the words to put before a command. Some containers do not allow the idle scheduling class."""
    idle = ["chrt", "--idle", "0"]
    if shutil.which("chrt") and subprocess.run([*idle, "true"], capture_output=True).returncode == 0:
        return idle
    return ["nice", "-n", "19"]
