"""The system that a program was built for: this machine, or the root file system of a cross build."""

import platform
import struct
from dataclasses import dataclass
from pathlib import Path

# These are the names of Debian and OCI, and of the kernel, by the ELF header's e_machine.
NAMES = {62: ("amd64", "x86_64"), 183: ("arm64", "aarch64")}
HERE = Path("/")


@dataclass(frozen=True)
class Target:
    architecture: str
    machine: str
    root: Path  # The libraries and their dpkg database are below this folder.

    def command(self, *words: str | Path) -> list[str]:
        """Returns the command that runs a program of this system on this machine."""
        emulator = [f"/usr/bin/qemu-{self.machine}", "-cpu", "neoverse-n1", "-L", str(self.root)]
        return (emulator if self.root != HERE else []) + [str(word) for word in words]

    def ldd(self, program: str | Path) -> list[str]:
        if self.root == HERE:
            return ["ldd", str(program)]
        return self.command(self.path("/lib/ld-linux-aarch64.so.1"), "--list", Path(program).resolve())

    def path(self, absolute: str) -> Path:
        return self.root / absolute.lstrip("/")

    @property
    def database(self) -> Path:
        return self.path("/var/lib/dpkg")


def target_of(program: str | Path) -> Target:
    """A cross build has its programs in FOLDER/bin, and its root file system in FOLDER/root (cmake/sysroot.sh)."""
    with open(program, "rb") as file:
        (number,) = struct.unpack("<18xH", file.read(20))
    if number not in NAMES:
        raise OSError(f"{program} is not a program for x86-64 or 64-bit Arm")
    architecture, machine = NAMES[number]
    is_native = machine == platform.machine()
    return Target(architecture, machine, HERE if is_native else Path(program).resolve().parents[1] / "root")
