"""Writes numbered records with worker.py, and checks that each acknowledged one is stored once and in order."""

import itertools
import subprocess
import tempfile
from pathlib import Path

from harness import deps
from harness.checks import check, equal
from harness.implicit_acks import with_all_offsets
from harness.process import run, spawn

WORKER = str(Path(__file__).with_name("worker.py"))
TOPIC, PARTITIONS = "crash", 4
Acknowledged = list[dict[int, int]]  # Each partition has the offsets of its records, by their numbers.


def worker(phase: str, bootstrap: str) -> list[str]:
    return [deps.python(), WORKER, phase, bootstrap, TOPIC, str(PARTITIONS)]


class Writer:
    """An idempotent producer that writes until `end` is called."""

    def __init__(self, bootstrap: str) -> None:
        self.out = tempfile.TemporaryFile("w+")
        self.process = spawn(worker("write", bootstrap), stdin=subprocess.PIPE, stdout=self.out,
                             stderr=subprocess.STDOUT)

    def end(self) -> Acknowledged:
        try:
            self.process.communicate(timeout=90)
        finally:
            self.process.kill()
            self.process.wait()
        with self.out:
            self.out.seek(0)
            lines = [line.rstrip("\n").split("\t") for line in self.out]
        failed = [line for line in lines if line[0] != "acked"]
        equal(failed[:5], [], f"{len(failed)} records the producer could not deliver")
        reported: list[dict[int, int | None]] = [{} for _ in range(PARTITIONS)]
        for _, partition, number, offset in lines:
            reported[int(partition)][int(number)] = None if offset == "None" else int(offset)
        return [with_all_offsets(each) for each in reported]


def check_all_there(bootstrap: str, acked: Acknowledged) -> str:
    """Reads the topic and returns a summary. A record that was never acknowledged may be stored too."""
    lines = [line.split("\t") for line in run(worker("read", bootstrap), timeout=120).out.splitlines()]
    equal([line for line in lines if line[0] != "record"], [], "reading everything")
    records = [(int(partition), int(offset), int(number)) for _, partition, offset, number in lines]
    for partition in range(PARTITIONS):
        offsets = [offset for each, offset, _ in records if each == partition]
        numbers = [number for each, _, number in records if each == partition]
        equal(offsets, list(range(len(offsets))), f"offsets of partition {partition}")
        repeated = [(a, b) for a, b in itertools.pairwise(numbers) if b <= a]
        equal(repeated, [], f"numbers of partition {partition} that do not rise")
        stored = dict(zip(numbers, offsets, strict=True))
        for number, offset in acked[partition].items():
            equal(stored.get(number), offset, f"the offset of acknowledged record {number} of partition {partition}")
    total = sum(map(len, acked))
    check(total > 0, "nothing was acknowledged")
    return f"{total} records acknowledged, {len(records) - total} more kept"
