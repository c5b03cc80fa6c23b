"""Runs programs: `run` waits for one to exit, and `Process` starts, probes and stops one in the background."""

import contextlib
import ctypes
import os
import signal
import subprocess
import threading
import time
from collections.abc import Callable, Iterable, Mapping, Sequence
from pathlib import Path
from typing import Any, NamedTuple

from harness.checks import Failed
from harness.sanitizer import TIMEOUT_FACTOR, scaled
from harness.wait import poll, until

_LIBC = ctypes.CDLL(None)
_PR_SET_PDEATHSIG = 1
_spawned: list["subprocess.Popen[Any]"] = []
_spawned_lock = threading.Lock()
interrupted = threading.Event()  # Once it is set, tests on other threads can leave no new process behind.


class CommandFailed(Failed):
    """A program exited by itself with a status other than 0."""


class StartFailed(Failed):
    """A process exited before it was ready, or did not become ready in time."""


class Result(NamedTuple):
    command: Sequence[object]
    status: int | str
    out: str
    err: str

    def text(self) -> str:
        out = "\n".join(line[:400] for line in self.out.splitlines() if not line.startswith("read\t"))
        command = " ".join(map(str, self.command))
        return f"$ {command}\nexit status {self.status}\n{out[-4000:]}\n{self.err[-4000:]}".rstrip()


class Exit(NamedTuple):
    seconds: float
    status: int | str  # It is a text if the process had to be killed.


def run(
    command: Sequence[object],
    timeout: float = 90,
    stdin: str | None = None,
    ok: bool = True,
    env: Mapping[str, str] | None = None,
    cwd: str | Path | None = None,
) -> Result:
    """Raises Failed if the program does not exit in time. With `ok`, any status other than 0 raises CommandFailed."""
    process = subprocess.Popen(
        [str(word) for word in command], stdin=subprocess.DEVNULL if stdin is None else subprocess.PIPE,
        stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, errors="replace", cwd=cwd, start_new_session=True,
        env={**os.environ, **(env or {})})
    try:
        out, err = process.communicate(stdin, timeout=scaled(timeout))
    except subprocess.TimeoutExpired:
        os.killpg(process.pid, signal.SIGKILL)
        out, err = process.communicate()
        killed = Result(command, "killed", out, err)
        raise Failed(f"it did not exit in {scaled(timeout):g} s\n{killed.text()}") from None
    result = Result(command, process.returncode, out, err)
    if ok and process.returncode:
        raise CommandFailed("failed\n" + result.text())
    return result


def spawn(command: Sequence[Any], **options: Any) -> "subprocess.Popen[Any]":
    """Starts a program in a session of its own, which `kill_all` kills. The options are those of Popen."""
    process = subprocess.Popen(command, start_new_session=True, **{"stdin": subprocess.DEVNULL, **options})
    with _spawned_lock:
        _spawned.append(process)
    if interrupted.is_set():
        kill_sessions([process])
        raise KeyboardInterrupt
    return process


def die_with_parent() -> None:
    """As a preexec_fn, this has the child killed when the thread that started it exits."""
    _LIBC.prctl(_PR_SET_PDEATHSIG, signal.SIGKILL)


def stat_fields(pid: int | str) -> list[str]:
    """Returns the fields of /proc/PID/stat from the state on, or none if the process is gone."""
    try:
        return Path(f"/proc/{pid}/stat").read_bytes().rsplit(b")", 1)[1].decode().split()
    except OSError:
        return []


def has_exited(pid: int) -> bool:
    """A process keeps its ports and file locks until its last thread exits, even if it already shows as a zombie."""
    fields = stat_fields(pid)
    return not fields or (fields[0] in "ZX" and int(fields[17]) <= 1)


def cpu_seconds(pid: int) -> float:
    """Returns the user and system time of a process, including that of threads that have exited."""
    fields = stat_fields(pid)
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def kill_sessions(leaders: Iterable["subprocess.Popen[Any]"]) -> None:
    """Kills processes of `spawn` and their children, and returns when none of them can touch a file or a port."""
    living = {leader.pid: leader for leader in leaders if leader.poll() is None}
    if not living:
        return

    # The leaders are reaped last, so that the kernel cannot give their IDs to the sessions of other programs.
    def kill_members() -> list[int]:
        pids = [int(name) for name in os.listdir("/proc") if name.isdigit()]
        members = [pid for pid in pids if (fields := stat_fields(pid)) and int(fields[3]) in living]
        for pid in members:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
        return [pid for pid in members if not has_exited(pid)]

    until("the killed processes exit", 30, lambda: not kill_members(), every=0.01)
    for leader in living.values():
        leader.wait(scaled(30))


def kill_all() -> None:
    """Kills every process that this run has spawned."""
    with _spawned_lock:
        processes, _spawned[:] = list(_spawned), []
    kill_sessions(processes)


class Process:
    """A background program that can be started again and again. All its output goes to one log file.

    One test at a time owns it. A subclass defines `command`, and `is_ready` if a start takes time."""

    name = "process"
    ready_within: float = 20
    before_exec: Callable[[], None] | None = None

    def __init__(self, log_path: str) -> None:
        self.log_path = log_path
        self.environment = dict(os.environ)
        self.popen: subprocess.Popen[bytes] | None = None
        self.log_start = 0
        self.launched_at = 0.0
        self.was_ready = False

    def command(self) -> list[str]:
        raise NotImplementedError

    def is_ready(self) -> bool:
        return True

    def pause_between_probes(self, elapsed: float) -> float:
        return 0.005 if elapsed < 1 else 0.1

    @property
    def process(self) -> "subprocess.Popen[bytes]":
        """The process of the latest start."""
        assert self.popen, f"{self.name} has not been started"
        return self.popen

    def start(self) -> float:
        """Starts the process and waits until it is ready. Returns the seconds that this took."""
        self.launch()
        return self.await_ready()

    def launch(self) -> None:
        """Starts the process and does not wait."""
        command = self.command()
        with open(self.log_path, "ab") as log:
            log.write(f"--- start {time.strftime('%H:%M:%S')}\n".encode())
            log.flush()
            self.log_start, self.launched_at, self.was_ready = log.tell(), time.monotonic(), False
            self.popen = spawn(command, stdout=log, stderr=log, env=self.environment, preexec_fn=self.before_exec)

    def await_ready(self) -> float:
        """Returns the seconds since the launch. Raises StartFailed if the process exits or `ready_within` passes.

        That time counts from the launch. For a process that has been ready before, it counts from this call."""
        def probe() -> bool:
            is_ready = self.is_ready()
            if not self.alive():
                raise StartFailed(f"{self.name} exited with status {self.process.returncode}:\n{self.log()[-3000:]}")
            return is_ready

        spent = 0 if self.was_ready else time.monotonic() - self.launched_at
        left = self.ready_within - spent / TIMEOUT_FACTOR  # poll scales it.
        if not poll(left, probe, bool, lambda waited: self.pause_between_probes(spent + waited)):
            self.kill()
            raise StartFailed(f"{self.name} was not ready in {scaled(self.ready_within):g} s:\n{self.log()[-3000:]}")
        self.was_ready = True
        return time.monotonic() - self.launched_at

    def alive(self) -> bool:
        return self.popen is not None and self.popen.poll() is None

    def stop(self, within: float = 30) -> Exit:
        """Sends SIGTERM, and kills the process if it does not exit in time."""
        if not self.alive():
            return Exit(0.0, self.popen.returncode if self.popen else 0)
        began = time.monotonic()
        self.process.terminate()
        status: int | str
        try:
            status = self.process.wait(scaled(within))
        except subprocess.TimeoutExpired:
            self.kill()
            status = "killed: it did not exit"
        return Exit(time.monotonic() - began, status)

    def kill(self) -> None:
        if self.alive():
            self.process.kill()
            self.process.wait(scaled(30))

    def restart(self) -> float:
        self.stop()
        return self.start()

    def pause(self) -> None:
        """Waits until all threads have stopped, unless one of them is blocked by a disk that hangs."""
        self.process.send_signal(signal.SIGSTOP)
        events = os.WSTOPPED | os.WNOHANG | os.WNOWAIT
        with contextlib.suppress(ChildProcessError):  # The process has exited.
            poll(5, lambda: os.waitid(os.P_PID, self.process.pid, events), bool, every=0.005)

    def resume(self) -> None:
        self.process.send_signal(signal.SIGCONT)

    def log(self) -> str:
        """Returns the output of the latest start only, so that no test mistakes an earlier start's line for new."""
        return self.whole_log(self.log_start)

    def whole_log(self, start: int = 0) -> str:
        if not self.popen:
            return ""
        with open(self.log_path, "rb") as file:
            file.seek(start)
            return file.read().decode(errors="replace")

    def memory(self, field: str = "VmRSS") -> int:
        """Returns the resident bytes, or another size in /proc/PID/status."""
        with open(f"/proc/{self.process.pid}/status") as file:
            for line in file:
                if line.startswith(field + ":"):
                    return int(line.split()[1]) * 1024
        raise Failed(f"{self.name} has exited:\n{self.log()[-3000:]}")


def start_together(processes: Iterable[Process]) -> None:
    """Launches all before it waits for any, because no member of a cluster is ready without a quorum."""
    processes = list(processes)
    for process in processes:
        process.launch()
    for process in processes:
        process.await_ready()
