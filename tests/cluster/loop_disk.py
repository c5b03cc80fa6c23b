"""Provides file systems in image files, and the requests that the disk tests share."""

import errno
import os
import shutil
import struct
import tempfile
from collections.abc import Callable
from pathlib import Path
from typing import Any

from harness import machines, wire
from harness.process import kill_all

# These are the smallest sizes that the mkfs programs accept, in MiB.
MEGABYTES = {"ext4": 48, "xfs": 300, "btrfs": 256}
DELETE_RECORDS = 21


class LoopDisk:
    """This creates a file system and mounts it at `path`."""

    def __init__(self, path: Path, kind: str) -> None:
        self.path, self.image = path, path.with_suffix(".img")
        path.mkdir()
        with self.image.open("wb") as file:
            file.truncate(MEGABYTES[kind] << 20)
        machines.sh(f"mkfs.{kind}", "-q", str(self.image))
        machines.sh("mount", "-o", "loop", str(self.image), str(path))
        (path / "rest").touch()  # A full disk may refuse a new file before its last block is taken.

    def free_bytes(self) -> int:
        status = os.statvfs(self.path)
        return status.f_bavail * status.f_frsize

    def leave_free(self, megabytes: int) -> None:
        with (self.path / "ballast").open("wb") as file:
            os.posix_fallocate(file.fileno(), 0, max(1, self.free_bytes() - (megabytes << 20)))

    def take_the_rest(self) -> None:
        """Writes to the last block, as another process would."""
        machines.sh("sync", "-f", str(self.path))
        for size in (1 << 20, 4096):
            try:
                with (self.path / "rest").open("ab", buffering=0) as file:
                    while True:
                        file.write(bytes(size))
            except OSError as error:
                if error.errno != errno.ENOSPC:
                    raise

    def after_power_loss(self, path: Path) -> None:
        """Mounts at `path` what the device has now, without what is only in the page cache."""
        copy = path.with_suffix(".img")
        machines.sh("cp", "--sparse=always", str(self.image), str(copy))
        path.mkdir()
        machines.sh("mount", "-o", "loop", str(copy), str(path))


def why_not(kind: str, programs: tuple[str, ...], folder: Path) -> str | None:
    if os.geteuid() != 0:
        return "it needs root"
    for program in (f"mkfs.{kind}", *programs):
        if not shutil.which(program):
            return f"{program} is not installed"
    try:
        machines.sh("umount", str(LoopDisk(folder / "probe", kind).path))
    except RuntimeError as refused:
        return f"{kind} cannot be mounted here: {refused}"
    return None


def run_on_disks(suite: Any, tests: list[tuple[str, str, tuple[str, ...], Callable[[Path], str | None]]]) -> None:
    """Runs tests in parallel, each in a new folder. A test is a name, a file system, required programs and a
    function."""
    folders, possible = [], []
    try:
        for name, kind, programs, test in tests:
            if not suite.wants(name):
                continue
            folders.append(folder := Path(tempfile.mkdtemp(prefix="moldau-disks-")))
            if why := why_not(kind, programs, folder):
                print(f"skip  {name}: {why}")
            else:
                possible.append((name, lambda test=test, folder=folder: test(folder)))
        suite.run_all(possible, max(1, len(possible)))
    finally:
        kill_all()
        for folder in folders:
            machines.remove(str(folder))


def delete_records(node: Any, topic: str, offset: int) -> int:
    """Deletes the records of partition 0 below `offset`, or all for -1. Returns the error code."""
    partition = struct.pack(">iq", 0, offset)
    body = wire.array([wire.string(topic) + wire.array([partition])]) + struct.pack(">i", 15000)
    with wire.Connection(node) as connection:
        return int(struct.unpack(">h", connection.ask(DELETE_RECORDS, 1, body)[-2:])[0])
