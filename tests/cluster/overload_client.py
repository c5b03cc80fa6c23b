"""Overloads a broker with confluent-kafka's producers and consumers, and then reads back what was acknowledged.

It prints a line after each round, and a summary. The exit status is 1 if a client failed or a record is missing.

usage: overload_client.py BOOTSTRAP PRODUCERS CONSUMERS ROUNDS"""

import os
import sys
import time
from typing import Any

from confluent_kafka import Consumer, Producer, TopicPartition

TOPICS, PARTITIONS = ["large", "packed", "compacted"], 4
NOISE = os.urandom(900_000)
ZEROS = bytes(30 << 20)  # This is almost max.decompressed.message.bytes.
BOOTSTRAP = sys.argv[1]
PRODUCERS, CONSUMERS, ROUNDS = map(int, sys.argv[2:5])
Key = tuple[str, bytes]  # This is a topic and the key of a record.
acknowledged: dict[Key, int] = {}
errors: list[object] = []


def on_delivery(error: Any, message: Any) -> None:
    if error:
        errors.append(error)
    else:
        acknowledged[message.topic(), message.key()] = len(message)


def producer(**more: Any) -> Any:
    return Producer({"bootstrap.servers": BOOTSTRAP, "acks": "all", "log_level": 0, "on_delivery": on_delivery,
                     "request.timeout.ms": 120_000, "socket.timeout.ms": 120_000, **more})


def consumer(topics: list[str], **more: Any) -> Any:
    made = Consumer({"bootstrap.servers": BOOTSTRAP, "group.id": "unused", "enable.auto.commit": False, "log_level": 0,
                     "max.partition.fetch.bytes": 50 << 20, "check.crcs": True, **more})
    made.assign([TopicPartition(topic, index, 0) for topic in topics for index in range(PARTITIONS)])
    return made


def write(producers: list[Any], packer: Any, round_: int) -> None:
    for number, each in enumerate(producers):
        for record in range(2):
            each.produce("large", NOISE, f"{round_}-{number}-{record}", number % PARTITIONS)
    for topic in "packed", "compacted":
        for index in range(PARTITIONS):
            packer.produce(topic, ZEROS, f"zeros-{round_}-{index}", index)
    for number in range(20_000):
        packer.produce("compacted", b"v", f"{round_}-{number % 15_000}", number % PARTITIONS)


def read_back() -> list[Key]:
    reader = consumer(TOPICS, **{"enable.partition.eof": True, "fetch.queue.backoff.ms": 10})
    stored: dict[Key, int] = {}
    ended: set[tuple[str, int]] = set()
    deadline = time.monotonic() + 120
    while len(ended) < len(TOPICS) * PARTITIONS and time.monotonic() < deadline:
        for message in reader.consume(100, 0.1):
            if message.error():
                ended.add((message.topic(), message.partition()))
            elif message.topic() != "large" or message.value() == NOISE:
                stored[message.topic(), message.key()] = len(message)
    return [key for key, size in acknowledged.items() if stored.get(key) != size]


def main() -> str | None:
    producers = [producer() for _ in range(PRODUCERS)]
    packer = producer(**{"compression.type": "zstd", "message.max.bytes": 64 << 20, "enable.idempotence": True})
    readers = []
    for round_ in range(ROUNDS):
        write(producers, packer, round_)
        if round_ == 1:  # These fetch as much as they may, and never poll.
            readers = [consumer(["large"], **{"fetch.max.bytes": 8 << 20, "queued.max.messages.kbytes": 1,
                                              "socket.receive.buffer.bytes": 4096}) for _ in range(CONSUMERS)]
        for each in [*producers, packer]:
            if each.flush(120):
                errors.append("records are still not acknowledged")
            if errors:
                return f"{len(errors)} records failed: {errors[0]}"
        print(f"round {round_} is acknowledged", flush=True)
    missing = read_back()
    print(f"{len(acknowledged)} records were acknowledged beside {len(readers)} slow consumers", flush=True)
    return f"{len(missing)} acknowledged records are missing: {missing[:5]}" if missing else None


failure = main()
if failure:
    print(failure, flush=True)
os._exit(1 if failure else 0)  # Closing hundreds of clients one by one would take long.
