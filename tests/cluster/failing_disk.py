"""An ext4 file system that a test can fill up or shut down. It needs root."""

import contextlib
import fcntl
import os
import shutil
import struct
import subprocess

from harness.deps import Missing

EXT4_IOC_SHUTDOWN = 0x8004587D
NO_LOG_FLUSH = 2


def run_or_skip(*command: str) -> None:
    result = subprocess.run(command, capture_output=True, text=True)
    if result.returncode:
        raise Missing(f"{' '.join(command)}: {result.stderr.strip()}")


class FailingDisk:
    def __init__(self, folder: str, megabytes: int) -> None:
        if os.geteuid() != 0 or not shutil.which("mkfs.ext4"):
            raise Missing("a separate file system needs root and mkfs.ext4")
        self.where, self.image = os.path.join(folder, "disk"), os.path.join(folder, "disk.img")
        os.makedirs(self.where)
        with open(self.image, "wb") as file:
            file.truncate(megabytes << 20)
        run_or_skip("mkfs.ext4", "-q", "-F", "-m", "0", self.image)
        self.mount()

    def mount(self) -> None:
        run_or_skip("mount", "-o", "loop", self.image, self.where)

    def unmount(self) -> None:
        subprocess.run(["umount", "-l", self.where], capture_output=True)

    def die(self) -> None:
        """Every later read and write fails with EIO, as on a disk that was pulled out."""
        descriptor = os.open(self.where, os.O_RDONLY)
        try:
            fcntl.ioctl(descriptor, EXT4_IOC_SHUTDOWN, struct.pack("I", NO_LOG_FLUSH))
        finally:
            os.close(descriptor)

    def revive(self) -> None:
        """Mounts the data of a dead disk again.

        A mount namespace that any program created meanwhile keeps the dead file system alive, and mounting the same
        image would return that one. So this mounts a copy."""
        self.unmount()
        dead, self.image = self.image, self.image + ".revived"
        run_or_skip("cp", "--sparse=always", dead, self.image)
        self.mount()

    def fill(self) -> None:
        with open(os.path.join(self.where, "ballast"), "wb", buffering=0) as file:
            for size in (1 << 20, 4096, 1):
                with contextlib.suppress(OSError):
                    while file.write(bytes(size)) == size:
                        pass

    def empty(self) -> None:
        os.remove(os.path.join(self.where, "ballast"))
