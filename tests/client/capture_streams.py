#!/usr/bin/env python3
"""Saves what Apache Kafka writes to __consumer_offsets for a Streams group that is in the middle of a rebalance.

    tests/client/capture_streams.py OUT_FILE

The member "a" has four stateful tasks and commits an offset. Then "b" joins, and "a" is told to give up two tasks. The
file has the format of capture_groups.py, and broker/group/streams/streams_group_test.cc reads it."""

import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from client.capture_groups import save
from client.streams_requests import StreamsMember, subtopology
from harness import deps, node as nodes, wire
from harness.checks import equal
from harness.process import kill_all
from harness.wait import until
from security.peer import Peer

SETTINGS = {"offsets.topic.num.partitions": "1", "group.streams.initial.rebalance.delay.ms": "0"}


def main(path: str) -> None:
    with tempfile.TemporaryDirectory(prefix="moldau-capture-") as scratch:
        node = nodes.Kafka(scratch, deps.kafka_lib(False), SETTINGS)
        try:
            node.start()
            with wire.Connection(node) as connection:
                equal(wire.create_topic(connection, "t", 4), 0, "creating the topic")
            topology = [subtopology("0", ["t"], [{"Name": "log"}])]
            a, b = (StreamsMember(Peer(node.port), "g", topology, name) for name in "ab")
            a.await_tasks()
            a.commit("t", 7)
            until("the revocation", 60, lambda: b.beat() and len(a.await_tasks()[0]["Partitions"]) == 2)
            save(node, path)
        finally:
            kill_all()


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    main(sys.argv[1])
