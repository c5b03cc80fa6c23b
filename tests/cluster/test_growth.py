"""A short request takes little memory, however often it names the same item, and coordinators are bounded."""

import os
import struct

from harness import node as nodes, wire
from harness.checks import check, equal
from harness.sanitizer import check_memory
from harness.wait import until
from harness.wire import array, string

OFFSET_COMMIT, OFFSET_FETCH, FIND_COORDINATOR, DESCRIBE_GROUPS, DESCRIBE_CONFIGS = 8, 9, 10, 15, 32
INVALID_COMMIT_OFFSET_SIZE = 28
JOIN_GROUP, INIT_PRODUCER_ID = 11, 22
POLICY_VIOLATION, GROUP_MAX_SIZE_REACHED = 44, 81


def commit(connection, group, times):
    """Commits to one partition `times` times in one request, and returns the last error code."""
    partitions = array([struct.pack(">iq", 0, 1) + string("")] * times)
    body = string(group) + struct.pack(">i", -1) + string("") + struct.pack(">q", -1)
    body += array([string("t") + partitions])
    return struct.unpack(">h", connection.ask(OFFSET_COMMIT, 2, body)[-2:])[0]


def answer_repeats_once(binaries, folder):
    node = nodes.Moldau(folder, os.path.join(binaries, "moldau"), {"offsets.topic.num.partitions": "1"})
    node.start()
    with wire.Connection(node) as connection:
        equal(wire.create_topic(connection, "t", partitions=3), 0, "CreateTopics")
        connection.ask(FIND_COORDINATOR, 0, string("g"))
        until("an offset is committed", 30, lambda: commit(connection, "g", 1) == 0)
        requests = {
            "Metadata": (wire.METADATA, 1, lambda n: array([string("t")] * n)),
            "DescribeConfigs": (DESCRIBE_CONFIGS, 1, lambda n: array([b"\4" + string("1") + array([])] * n) + b"\0"),
            "DescribeGroups": (DESCRIBE_GROUPS, 0, lambda n: array([string("g")] * n)),
            "OffsetFetch": (OFFSET_FETCH, 2, lambda n: string("g") + array([string("t") + array([bytes(4)] * n)] * n)),
        }
        for name, (key, version, body) in requests.items():
            once, often = (connection.ask(key, version, body(times)) for times in (1, 50))
            check(once == often, f"{name}: {len(often)} bytes answer 50 repeats, and {len(once)} bytes answer one")

        # Each record of a commit repeats the group id: these would be 60 MB.
        before = node.memory("VmHWM")
        equal(commit(connection, "g" * 30_000, 2000), INVALID_COMMIT_OFFSET_SIZE, "a commit that is too large")
        grown = node.memory("VmHWM") - before
        check_memory(grown, 20 << 20, "the memory that the refused commit took")
    node.stop()


def bound_coordinators(binaries: str, folder: str) -> None:
    key = "moldau.coordinator.partition.max.bytes"
    node = nodes.Moldau(folder, os.path.join(binaries, "moldau"), {
        "offsets.topic.num.partitions": "1", "transaction.state.log.num.partitions": "1", key: "100000"})
    node.start()
    with wire.Connection(node) as connection:
        equal(wire.create_topic(connection, "t"), 0, "CreateTopics")
        connection.ask(FIND_COORDINATOR, 0, string("g"))
        until("an offset is committed", 30, lambda: commit(connection, "g", 1) == 0)
        equal({commit(connection, f"g{i}", 1) for i in range(120)}, {0, INVALID_COMMIT_OFFSET_SIZE}, "new groups")
    node.stop()
    node.start()
    with wire.Connection(node) as connection:
        until("an existing group commits", 30, lambda: commit(connection, "g", 1) == 0)
        join = string("new") + struct.pack(">i", 10_000) + string("") + string("x") + array([string("p") + bytes(4)])
        equal(connection.ask(JOIN_GROUP, 0, join)[:2], struct.pack(">h", GROUP_MAX_SIZE_REACHED), "JoinGroup")
        connection.ask(FIND_COORDINATOR, 1, string("x") + b"\1")
        init = string("x" * 20_000) + struct.pack(">i", 10_000)
        until("a long transactional ID is refused", 30,
              lambda: connection.ask(INIT_PRODUCER_ID, 0, init)[4:6] == struct.pack(">h", POLICY_VIOLATION))
    equal(node.metric("moldau_coordinator_limit_refusals_total"), 2, "the refusals since the restart")
    node.stop()
    for advice in ("Delete unused groups", "shorter IDs"):
        check(f"{advice}, or raise {key}" in node.log(), f"the log lacks '{advice}'")


def run_growth(suite, binaries):
    suite.run_in_folder("growth: coordinators are bounded", lambda folder: bound_coordinators(binaries, folder))
    suite.run_in_folder("growth: repeated items are answered once",
                        lambda folder: answer_repeats_once(binaries, folder))
