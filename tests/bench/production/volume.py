#!/usr/bin/env python3
"""Mounts ext4 on a model of a cloud's network volume, until Ctrl-C or the end of standard input. It needs root.

Every read or write of up to 256 KiB counts as one operation, and takes the latency. A completed write is durable, so
the kernel sends no flushes. The program prints the loop device. A line "IOPS MB/S LATENCY_MS" changes the limits."""

import argparse
import contextlib
import fcntl
import mmap
import os
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import NamedTuple

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from harness.checks import check
from harness.process import run
from harness.suite import exit_on_sigterm
from harness.tree import ROOT
from harness.wait import until

LOOP_CTL_ADD, LOOP_CTL_REMOVE = 0x4C80, 0x4C81
SIZE = 16 << 30
OPERATION_SIZE_MAX, BLOCK_SIZE = 256 << 10, 4096


class Limits(NamedTuple):
    iops: float = 3000
    mb_per_s: float = 125
    latency_ms: float = 1


class Counters(NamedTuple):
    operations: int
    bytes_read: int
    bytes_written: int


def counters(folder: Path) -> Counters | None:
    """Returns the kernel's totals for the block device that holds the folder, if it is on one."""
    device = folder.stat().st_dev
    try:
        fields = [*map(int, Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat").read_text().split())]
    except FileNotFoundError:
        return None
    return Counters(fields[0] + fields[4], fields[2] * 512, fields[6] * 512)


def why_unavailable() -> str | None:
    if os.geteuid() != 0:
        return "mounting a volume needs root"
    missing = [path for path in ("/dev/fuse", "/dev/loop-control") if not os.path.exists(path)]
    return f"there is no {missing[0]}" if missing else None


class Volume:
    """Runs this file as a program, which removes the mount and the device even if its parent is killed."""

    def __init__(self, folder: Path, server: Path) -> None:
        self.folder = folder
        self.process = subprocess.Popen([sys.executable, __file__, folder, "--server", server], stdin=subprocess.PIPE,
                                        stdout=subprocess.PIPE, text=True, bufsize=1, start_new_session=True)
        assert self.process.stdout
        check(self.process.stdout.readline(), f"the volume {folder} could not be mounted")

    def limit(self, limits: Limits) -> None:
        print(*limits, file=self.process.stdin)

    def trim(self) -> None:
        """Lets the server reuse the memory of deleted files."""
        run(["fstrim", self.folder])

    def close(self) -> None:
        self.process.communicate(timeout=120)


def measure(folder: Path, seconds: float = 1) -> dict[str, float]:
    """Measures the file system as a program sees it."""
    with tempfile.NamedTemporaryFile(dir=folder, buffering=0) as file, mmap.mmap(-1, OPERATION_SIZE_MAX) as aligned:
        def synced(write: Callable[[], object]) -> float:
            began = time.monotonic()
            write()
            os.fdatasync(file.fileno())
            return (time.monotonic() - began) * 1e3

        def writes_per_second(size: int, threads: int = 16) -> float:
            def repeat(thread: int) -> int:
                count = 0
                while time.monotonic() < began + seconds:
                    count += os.pwrite(direct, memoryview(aligned)[:size], 2 * thread * OPERATION_SIZE_MAX) // size
                return count

            began = time.monotonic()
            with ThreadPoolExecutor(threads) as pool:
                return sum(pool.map(repeat, range(threads))) / (time.monotonic() - began)

        appends = [synced(lambda: file.write(bytes(BLOCK_SIZE))) for _ in range(100)]
        synced(lambda: file.write(bytes(32 * OPERATION_SIZE_MAX)))
        overwrites = [synced(lambda: os.pwrite(file.fileno(), bytes(BLOCK_SIZE), 0)) for _ in range(100)]
        direct = os.open(file.name, os.O_WRONLY | os.O_DIRECT)
        try:
            return {"overwrite_sync_ms": statistics.median(overwrites), "append_sync_ms": statistics.median(appends),
                    "iops": writes_per_second(BLOCK_SIZE),
                    "mb_per_s": writes_per_second(OPERATION_SIZE_MAX) * OPERATION_SIZE_MAX / 1e6}
        finally:
            os.close(direct)


@contextlib.contextmanager
def new_loop_device() -> Iterator[str]:
    """An existing device would keep the settings of its queue for its next user."""
    with open("/dev/loop-control") as control:
        number = fcntl.ioctl(control, LOOP_CTL_ADD, -1)
        try:
            yield f"loop{number}"
        finally:
            until(f"loop{number} is unused", 100, lambda: fcntl.ioctl(control, LOOP_CTL_REMOVE, number) >= 0,
                  retry_on=(OSError,))


@contextlib.contextmanager
def mounted(folder: Path, program: Path) -> Iterator[tuple[str, Callable[[Limits], None]]]:
    """Yields the device, and a function that sets the limits."""
    with contextlib.ExitStack() as stack:
        file = stack.enter_context(tempfile.NamedTemporaryFile(prefix="moldau-volume-")).name
        server = stack.enter_context(subprocess.Popen([program, file, str(SIZE)], stdin=subprocess.PIPE, text=True,
                                                      stdout=subprocess.PIPE, bufsize=1, start_new_session=True))
        check(server.stdout and server.stdout.readline(), f"{program} did not start")
        stack.callback(run, ["umount", "--lazy", file])
        name = stack.enter_context(new_loop_device())
        device = f"/dev/{name}"
        run(["losetup", "--direct-io=on", device, file])
        stack.callback(run, ["losetup", "--detach", device])
        Path(f"/sys/block/{name}/queue/write_cache").write_text("write through")
        Path(f"/sys/block/{name}/queue/max_sectors_kb").write_text(str(OPERATION_SIZE_MAX >> 10))
        run(["mkfs.ext4", "-q", "-m", "0", "-E", "lazy_itable_init=0,lazy_journal_init=0", device])
        folder.mkdir(parents=True, exist_ok=True)
        run(["mount", device, folder])
        stack.callback(run, ["umount", "--lazy", folder])

        def limit(limits: Limits) -> None:
            print(limits.iops, limits.mb_per_s * 1e6, limits.latency_ms * 1e3, file=server.stdin)

        stack.callback(limit, Limits(1e9, 1e9, 0))  # Unmounting writes all dirty pages.
        yield device, limit


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", type=Path)
    parser.add_argument("--server", type=Path, default=ROOT / "build/release/bin/bench_volume")
    parser.add_argument("--check", action="store_true", help="measure the volume and exit")
    args = parser.parse_args()
    if reason := why_unavailable():
        sys.exit(f"volume: {reason}")
    exit_on_sigterm()
    signal.signal(signal.SIGHUP, signal.getsignal(signal.SIGTERM))
    with contextlib.suppress(KeyboardInterrupt), mounted(args.folder, args.server) as (device, limit):
        limit(Limits())
        print(measure(args.folder) if args.check else device, flush=True)
        for line in () if args.check else sys.stdin:
            limit(Limits(*map(float, line.split())))


if __name__ == "__main__":
    main()
