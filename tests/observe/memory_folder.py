"""Gives the observed clusters a file system in memory.

Their alerts and panels report a disk that is nearly full or slow, so the host's disk must play no part."""

import contextlib
import tempfile
from collections.abc import Iterator

from harness import machines


@contextlib.contextmanager
def memory_folder(prefix: str) -> Iterator[str]:
    """Mounts a tmpfs of its own. Without the right to mount, the folder is in /dev/shm."""
    with tempfile.TemporaryDirectory(prefix=prefix, dir="/dev/shm") as folder:
        is_mounted = machines.sh("mount", "-t", "tmpfs", "-o", "size=4g", "none", folder, check=False).returncode == 0
        try:
            yield folder
        finally:
            if is_mounted:
                machines.sh("umount", "--lazy", folder)
