#!/usr/bin/env python3
"""A broker starts on the metadata of a million partitions, which takes more than one message may have.

The partitions belong to brokers that do not run. The controller creates no such partitions, so the test adds them to
its snapshot (docs/internals/metadata.md). One of those brokers is then fenced, which changes every partition."""

import argparse
import functools
import os
import struct
import sys
from collections.abc import Iterator
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import wire
from harness.checks import check, equal
from harness.cluster import Broker, Cluster, Controller
from harness.ports import free_port
from harness.suite import Suite
from harness.wait import until
from harness.wire import array, string

TOPICS, PARTITIONS_PER_TOPIC = 1000, 1000
ABSENT = (101, 102, 103)
MESSAGE_BYTES_MAX = 64 << 20
INCREMENTAL_ALTER_CONFIGS, GROUP, SET, DELETE = 44, 32, 0, 1
REQUEST_TIMED_OUT, POLICY_VIOLATION = 7, 44


def unsigned(value: int) -> bytes:
    return bytes([value]) if value < 0x80 else bytes([value & 0x7F | 0x80]) + unsigned(value >> 7)


def field(number: int, value: int | bytes) -> bytes:
    """Encodes a Protobuf field. The numbers in this file are those of proto/records.proto."""
    if isinstance(value, int):
        return unsigned(number << 3) + unsigned(value)
    return unsigned(number << 3 | 2) + unsigned(len(value)) + value


def uuid(number: int) -> bytes:
    return struct.pack("<BQBQ", 0x09, 1, 0x11, number)


def absent_records() -> Iterator[bytes]:
    """Yields the records of the absent brokers and their topics. Only the first broker owes heartbeats."""
    for id_ in ABSENT:
        listener = field(3, field(1, b"PLAINTEXT") + field(2, b"127.0.0.1") + field(3, free_port()))
        yield field(2, field(1, id_) + listener + field(6, 1) + field(9, int(id_ == ABSENT[0])) + field(10, uuid(id_)))
    state = field(3, bytes(ABSENT)) + field(4, bytes(ABSENT)) + field(5, ABSENT[0])
    state += b"".join(field(12, field(1, id_) + field(2, uuid(id_))) for id_ in ABSENT)
    for topic in range(1, TOPICS + 1):
        yield field(3, field(1, f"absent-{topic}".encode()) + field(2, uuid(topic)))
        topic_id = field(1, uuid(topic))
        for partition in range(PARTITIONS_PER_TOPIC):
            yield field(4, topic_id + field(2, partition) + state)


@functools.cache  # The controllers usually have the same snapshot, and the checksum is slow.
def with_checksum(content: bytes) -> bytes:
    return content + struct.pack(">I", wire.crc32c(content))


def extend_snapshot(controller: Controller, records: bytes) -> None:
    path, = Path(controller.data).glob("metadata/*.snapshot")
    path.write_bytes(with_checksum(path.read_bytes()[:-4] + records))


def alter_groups(connection: wire.Connection, batch: int, operation: int) -> int:
    """Changes a config of 100 groups with long IDs, and returns the first error code.

    A busy machine can cause an election. The outcome is then unknown, and a client repeats the request."""
    config = string("consumer.session.timeout.ms") + bytes([operation]) + string("50000")
    groups = [bytes([GROUP]) + string(f"{batch}-{each}-".ljust(32_000, "g")) + array([config]) for each in range(100)]
    for _ in range(3):
        error = int.from_bytes(connection.ask(INCREMENTAL_ALTER_CONFIGS, 0, array(groups) + b"\0")[8:10], "big")
        if error != REQUEST_TIMED_OUT:
            break
    return error


def has_failed_over(broker: Broker) -> bool:
    """Returns whether the broker names the second replica as the leader of the partition that changes last."""
    with wire.Connection(broker, timeout=120) as connection:
        return struct.pack(">ii", PARTITIONS_PER_TOPIC - 1, ABSENT[1]) in wire.metadata(connection, ["absent-999"])


def start_on_large_metadata(folder: str, binaries: str) -> str:
    cluster = Cluster(folder, binaries, brokers=1)
    broker = cluster.broker(1)
    cluster.start()
    with wire.Connection(broker) as connection:
        equal(wire.create_topic(connection, "kept"), 0, "CreateTopics")
        equal(wire.produce(connection, "kept", wire.batch(), acks=-1), (0, 0), "the first record")
        equal([alter_groups(connection, batch, SET) for batch in range(11)], [0] * 10 + [POLICY_VIOLATION],
              "group configs up to their limit and beyond")
        equal([alter_groups(connection, batch, DELETE) for batch in range(10)], [0] * 10, "deleting them")
    cluster.stop_cleanly()

    records = b"".join(field(3, each) for each in absent_records())
    check(len(records) > MESSAGE_BYTES_MAX, f"the partitions take only {len(records)} bytes")
    for controller in cluster.controllers:
        extend_snapshot(controller, records)
    for member in cluster.members():
        member.ready_within = 180
    cluster.start()
    until("the absent broker is fenced", 180, lambda: has_failed_over(broker))
    seconds = broker.restart()
    check(has_failed_over(broker), "the restarted broker has older metadata")
    with wire.Connection(broker) as connection:
        until("the first record is served", 60, lambda: wire.fetch(connection, "kept", 0)[:2] == (0, 1))
    memory = broker.memory("VmHWM")
    cluster.stop_cleanly()
    return f"{len(records) >> 20} MiB of metadata; the broker restarted in {seconds:.1f} s with {memory >> 20} MiB"


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument("--binaries", default="build/release/bin")
    binaries = os.path.abspath(parser.parse_args().binaries)
    with Suite("large-metadata", "") as suite:
        suite.run_in_folder("a broker starts on a million partitions",
                            lambda folder: start_on_large_metadata(folder, binaries))
    return suite.finish()


if __name__ == "__main__":
    sys.exit(main())
