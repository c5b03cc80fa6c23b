"""Real control groups, v1 or v2, which are created below the cgroup of the test."""

import contextlib
import os
from pathlib import Path

from harness.deps import Missing

MOUNTS = Path("/sys/fs/cgroup")
IS_V2 = (MOUNTS / "cgroup.controllers").exists()
PERIOD_US = 100_000


def own_directory(controller: str) -> Path:
    lines = [line.split(":", 2) for line in Path("/proc/self/cgroup").read_text().splitlines()]
    paths = [path for _, names, path in lines if ("" if IS_V2 else controller) in names.split(",")]
    if not paths:
        raise FileNotFoundError(f"no hierarchy has the controller {controller}")
    mount = MOUNTS if IS_V2 else MOUNTS / controller
    # A container may have its own cgroup as the root of the mount.
    return own if (own := mount / paths[0].lstrip("/")).is_dir() else mount


def parent_in_v2(controllers: list[str]) -> Path:
    """In v2, a cgroup with processes cannot limit its children. The nearest one that can takes its place."""
    directory = own_directory("")
    while not set(controllers) <= set((directory / "cgroup.subtree_control").read_text().split()):
        if directory == MOUNTS:
            raise FileNotFoundError(f"no cgroup passes {' and '.join(controllers)} on to its children")
        directory = directory.parent
    return directory


class Cgroup:
    """Limits memory, without swap, and CPU time. It raises Missing if it cannot be created.

    Remove it after its processes have exited."""

    def __init__(self, name: str, memory: int, cpus: float | None = None) -> None:
        controllers = ["memory", "cpu"] if cpus else ["memory"]
        self.directories: dict[str, Path] = {}
        try:
            for controller in controllers:
                directory = (parent_in_v2(controllers) if IS_V2 else own_directory(controller)) / name
                directory.mkdir(exist_ok=True)
                self.directories[controller] = directory
            self.write("memory.max" if IS_V2 else "memory.limit_in_bytes", memory)
            with contextlib.suppress(FileNotFoundError, PermissionError):  # The kernel does not account for swap.
                self.write(*(("memory.swap.max", 0) if IS_V2 else ("memory.memsw.limit_in_bytes", memory)))
            if cpus and IS_V2:
                self.write("cpu.max", f"{int(cpus * PERIOD_US)} {PERIOD_US}")
            elif cpus:
                self.write("cpu.cfs_period_us", PERIOD_US)
                self.write("cpu.cfs_quota_us", int(cpus * PERIOD_US))
        except OSError as error:
            self.remove()
            raise Missing(f"creating a cgroup needs root and a writable {MOUNTS}: {error}") from None

    def file(self, name: str) -> Path:
        return self.directories[name.split(".")[0]] / name

    def write(self, name: str, value: object) -> None:
        self.file(name).write_text(str(value))

    def counter(self, name: str, key: str) -> int:
        return int(dict(line.split() for line in self.file(name).read_text().splitlines())[key])

    def oom_kills(self) -> int:
        return self.counter("memory.events" if IS_V2 else "memory.oom_control", "oom_kill")

    def enter(self, pid: int | None = None) -> None:
        """Moves a process into it. The default is the calling one, which suits a preexec_fn."""
        for directory in self.directories.values():
            (directory / "cgroup.procs").write_text(str(pid or os.getpid()))

    def remove(self) -> None:
        for directory in set(self.directories.values()):
            directory.rmdir()
        self.directories = {}
