"""The producer and the consumers of one zone, as programs: `clients.py produce|consume FOLDER BOOTSTRAP ARGUMENTS...`.

Each prints `ready`, waits for its orders in FOLDER, and leaves its results there before it exits."""

import functools
import gc
import os
import pickle
import random
import sys
import time
from pathlib import Path
from typing import Any

from confluent_kafka import Consumer, Producer

from harness.checks import check, equal
from harness.process import Process, die_with_parent
from harness.tree import ROOT
from harness.wait import until

TOPIC, PARTITIONS, GROUPS = "zones", 9, 3
KEY_SIZE, RECORD_SIZE = 8, 1024  # The size of a record is that of its key and its value.
TIMEOUT = 60
# With idempotence, librdkafka waits for each batch of a partition before it sends the next.
PRODUCER = {"acks": "all", "enable.idempotence": False, "linger.ms": 50, "batch.size": 1_000_000,
            "socket.nagle.disable": True, "message.timeout.ms": 30_000, "queue.buffering.max.messages": 0}
Write = tuple[int, float, float]  # These are a record's key, when it was due, and the seconds until its answer.


class Client(Process):
    """Runs one of the programs, as the benchmark sees it."""

    ready_within = TIMEOUT
    before_exec = staticmethod(die_with_parent)

    def __init__(self, folder: str, verb: str, *arguments: object) -> None:
        super().__init__(os.path.join(folder, "client.log"))
        self.name, self.folder, self.words = f"the program {verb}", Path(folder), [verb, folder, *map(str, arguments)]
        self.environment["PYTHONPATH"] = str(ROOT / "tests")

    def command(self) -> list[str]:
        return [sys.executable, "-m", "bench.zones.clients", *self.words]

    def is_ready(self) -> bool:
        return "ready\n" in self.log()

    def order(self, orders: object) -> None:
        (self.folder / "unfinished").write_bytes(pickle.dumps(orders))
        (self.folder / "unfinished").rename(self.folder / "orders")

    def result(self) -> Any:
        equal(self.process.wait(2 * TIMEOUT), 0, f"the exit status of {self.name}:\n{self.log()[-2000:]}")
        return load(self.folder / "result")


def load(path: Path) -> Any:
    return pickle.loads(path.read_bytes()) if path.exists() else None


def produce(orders: Path, bootstrap: str, number: str, in_flight_max: str) -> tuple[list[Write], list[str]]:
    """Sends on a fixed schedule. Returns the acknowledged writes, and the error of each other one."""
    producer = Producer({"bootstrap.servers": bootstrap, "max.in.flight": in_flight_max, "log_level": 0, **PRODUCER})
    producer.list_topics(TOPIC, TIMEOUT)
    print("ready", flush=True)
    start, end, rate = until("the schedule", TIMEOUT, lambda: load(orders))
    writes: list[Write] = []
    errors: list[str] = []
    noise = random.Random(number).randbytes(16 << 20)  # No batch has the same part of it twice.

    def delivered(key: int, due: float, error: Any, _: Any) -> None:
        if error:
            errors.append(str(error))
        else:
            writes.append((key, due, time.monotonic() - due))

    for index in range(int((end - start) * rate)):
        key, due, at = int(number) << 32 | index, start + index / rate, index * RECORD_SIZE % len(noise)
        while time.monotonic() < due:
            time.sleep(0.002)
            producer.poll(0)
        producer.produce(TOPIC, noise[at:at + RECORD_SIZE - KEY_SIZE], key.to_bytes(KEY_SIZE),
                         on_delivery=functools.partial(delivered, key, due))
    errors += ["no answer"] * producer.flush(TIMEOUT)
    return writes, errors


def consume(orders: Path, bootstrap: str, rack: str, seconds_max: str) -> list[list[int]]:
    """Runs a member of each group until it has reached the end offsets of its orders. Returns the keys of each."""
    members = [Consumer({"bootstrap.servers": bootstrap, "group.id": f"group-{group}", "client.rack": rack,
                         "auto.offset.reset": "earliest", "log_level": 0}) for group in range(GROUPS)]
    keys: list[list[int]] = [[] for _ in members]
    for member in members:
        member.subscribe([TOPIC])
    deadline, is_ready, ends = time.monotonic() + float(seconds_max), False, None

    def is_behind(member: Consumer) -> bool:
        return not ends or any(each.offset < ends[each.partition] for each in member.position(member.assignment()))

    while any(map(is_behind, members)):
        check(time.monotonic() < deadline, "the consumers have not reached the end of the topic")
        time.sleep(0.05)
        for member, read in zip(members, keys, strict=True):
            read.extend(int.from_bytes(each.key() or b"") for each in member.consume(100_000, 0) if not each.error())
        if not is_ready and all(len(member.assignment()) == PARTITIONS // 3 for member in members):
            is_ready = True
            print("ready", flush=True)
        ends = load(orders)
    return keys


def main() -> None:
    gc.disable()  # A collection would count as latency.
    verb, folder, *arguments = sys.argv[1:]
    result = (produce if verb == "produce" else consume)(Path(folder, "orders"), *arguments)
    Path(folder, "result").write_bytes(pickle.dumps(result))


if __name__ == "__main__":
    main()
