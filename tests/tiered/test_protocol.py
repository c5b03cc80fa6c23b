"""Checks the responses about tiered topics. Every step passes against Moldau and against Apache Kafka.

The records have timestamps a minute apart, and segment.ms closes a segment after every third batch."""

import functools
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

from client.compare import messages
from harness.checks import check, equal
from harness.minio import TieredSites
from harness.node import Node
from harness.suite import Suite
from harness.wait import until_equal
from tiered.prompt_nodes import start_kafka, start_moldau
from tiered.raw_topic import (
    EARLIEST,
    EARLIEST_LOCAL,
    EARLIEST_PENDING,
    LATEST,
    LATEST_TIERED,
    MAX_TIMESTAMP,
    WAIT,
    RawTopic,
    RawTransactions,
    Values,
)

MINUTE = 60_000
BEGIN = int(time.time() * 1000) - 600 * MINUTE
BATCHES = 9
END = 2 * BATCHES
PLAIN = {"retention.ms": "-1", "segment.ms": str(5 * MINUTE // 2)}
TIERED = {"remote.storage.enable": "true"}
OUT_OF_RANGE, UNSUPPORTED_VERSION, INVALID_CONFIG = 1, 35, 40


def filled(node: Node, name: str) -> RawTopic:
    """Returns a topic whose batch n has the offsets 2n and 2n + 1, and whose records are only in the bucket."""
    topic = RawTopic(node, name)
    equal(topic.create(PLAIN), 0, f"creating {name}")
    for n in range(BATCHES):
        topic.produce({"records": [[None, str(2 * n)], [None, str(2 * n + 1)]], "time": BEGIN + n * MINUTE})
    topic.move_to_bucket()
    return topic


def values_from(topic: RawTopic, start: int, version: int = 12) -> list[int]:
    found: list[int] = []
    while start < END:
        for batch in topic.fetch_some(start, version)["Records"]:
            found += [int(value) for _, value in batch["Records"]]
            start = int(batch["Offsets"].split("-")[1]) + 1
    return found


def every_version_reads(node: Node) -> None:
    topic = filled(node, "versions")
    first, last = messages.versions("Fetch")
    for version in range(first, last + 1):
        equal(values_from(topic, 0, version), list(range(END)), f"the values of Fetch {version}")
    answer = topic.fetch_some(9, bytes_max=1)
    equal([batch["Offsets"] for batch in answer["Records"]], ["8-9"], "the batch that exceeds the limit")
    equal([answer[name] for name in ("LogStartOffset", "LastStableOffset", "HighWatermark")], [0, END, END], "bounds")
    equal(topic.fetch(END + 1)["ErrorCode"], OUT_OF_RANGE, "the error past the end")
    # Kafka has no earliest pending offset if it equals the end, and finds the largest timestamp only in local segments.
    pending, largest = (-1, -1) if node.name == "kafka" else (END, END - 2)
    special = {LATEST: (1, END), EARLIEST: (1, 0), EARLIEST_LOCAL: (8, END), LATEST_TIERED: (9, END - 1),
               EARLIEST_PENDING: (11, pending), MAX_TIMESTAMP: (7, largest)}
    for version in range(1, 12):
        for timestamp, (since, offset) in special.items():
            answer = topic.list_offset(timestamp, version)
            expected = (0, offset) if version >= since else (UNSUPPORTED_VERSION, -1)
            equal((answer["ErrorCode"], answer["Offset"]), expected, f"ListOffsets {version} for {timestamp}")
        equal([topic.offset(BEGIN + n * MINUTE - 1, version) for n in (0, 4, 6, BATCHES)], [0, 8, 12, -1],
              f"the offsets of times in version {version}")
    answer = topic.list_offset(BEGIN + 4 * MINUTE)
    equal((answer["Timestamp"], answer["LeaderEpoch"]), (BEGIN + 4 * MINUTE, 0), "the time and epoch of offset 8")
    equal([topic.list_offset(each)["LeaderEpoch"] for each in (EARLIEST, LATEST_TIERED)], [0, 0], "the epochs")


def untiered_topic_has_no_remote_offsets(node: Node) -> None:
    topic = RawTopic(node, "untiered")
    equal(topic.create(PLAIN), 0, "creating the topic")
    topic.produce({"records": [[None, "0"]], "time": BEGIN})
    equal([topic.offset(each) for each in (EARLIEST_LOCAL, LATEST_TIERED, EARLIEST_PENDING)], [0, -1, -1], "offsets")


def committed_values(topic: RawTopic, start: int, end: int) -> list[str]:
    """Reads one batch at a time, and drops aborted records as a consumer does."""
    found = []
    for offset in range(start, end):
        answer = topic.fetch_some(offset, bytes_max=1, IsolationLevel=1)
        batch: Values = answer["Records"][0]
        is_aborted = any(each["ProducerId"] == batch["ProducerId"] and each["FirstOffset"] <= offset
                         for each in answer["AbortedTransactions"] or [])
        if "Control" not in batch and not is_aborted:
            found.append(batch["Records"][0][1])
    return found


def aborted_records_are_hidden(node: Node) -> None:
    """The abort marker is several segments after the transaction's first record."""
    topic = RawTopic(node, "transactions")
    equal(topic.create(PLAIN), 0, "creating the topic")
    aborting, committing = RawTransactions(topic, "aborting"), RawTransactions(topic, "committing")
    for n in range(BATCHES):
        (committing if n % 2 else aborting).write(str(n), BEGIN + n * MINUTE)
    committing.end(commits=True)
    equal(topic.alter({**TIERED, "local.retention.ms": "1"}), 0, "tiering the topic")
    equal(topic.offset(LATEST_TIERED), -1, "the last copied offset, while a transaction is open")
    aborting.end(commits=False)
    topic.move_to_bucket()
    equal(committed_values(topic, 0, BATCHES + 2), ["1", "3", "5", "7"], "the committed values")


def records_are_deleted(node: Node) -> None:
    topic = filled(node, "deleted")
    answer = topic.peer.ask("DeleteRecords", 2, TimeoutMs=20000,
                            Topics=[{"Name": topic.name, "Partitions": [{"Offset": 8}]}])["Topics"][0]["Partitions"][0]
    equal((answer["ErrorCode"], answer["LowWatermark"]), (0, 8), "the result of DeleteRecords")
    equal([topic.offset(each) for each in (EARLIEST, BEGIN, EARLIEST_LOCAL)], [8, 8, END], "the starts")
    equal(topic.fetch(7)["ErrorCode"], OUT_OF_RANGE, "the error below the start")
    equal(values_from(topic, 8), list(range(8, END)), "the remaining values")
    equal(topic.alter({"retention.ms": "1000"}), 0, "shortening the retention")
    until_equal("the start after retention", WAIT, lambda: topic.offset(EARLIEST), END)


def tiering_is_turned_off(node: Node) -> None:
    topic = filled(node, "off")
    equal(topic.alter({"remote.log.copy.disable": "true", "local.retention.ms": "-2"}), 0, "disabling the copying")
    equal(values_from(topic, 0), list(range(END)), "the values of a read-only tier")
    equal(topic.alter({"remote.storage.enable": "false"}), INVALID_CONFIG, "leaving without delete.on.disable")
    equal(topic.alter({"remote.storage.enable": "false", "remote.log.delete.on.disable": "true"}), 0, "leaving")
    until_equal("the start without the bucket", WAIT, lambda: topic.offset(EARLIEST), END)
    equal(topic.fetch(0)["ErrorCode"], OUT_OF_RANGE, "the error below the start")


def wrong_configs_are_refused(node: Node) -> None:
    cases = [
        ({"cleanup.policy": "compact"}, INVALID_CONFIG),
        ({"cleanup.policy": "compact,delete"}, INVALID_CONFIG),
        ({"retention.ms": "1000", "local.retention.ms": "1001"}, INVALID_CONFIG),
        ({"retention.ms": "1000", "local.retention.ms": "-1"}, INVALID_CONFIG),
        ({"retention.bytes": "1000", "local.retention.bytes": "1001"}, INVALID_CONFIG),
        ({"retention.bytes": "1000", "local.retention.bytes": "-1"}, INVALID_CONFIG),
        ({"local.retention.ms": "-3"}, INVALID_CONFIG),
        ({"remote.log.copy.disable": "true", "local.retention.ms": "1000"}, INVALID_CONFIG),
        ({"retention.ms": "1000", "local.retention.ms": "1000"}, 0),
        ({"retention.ms": "-1", "local.retention.ms": "-1"}, 0),
        ({"remote.log.copy.disable": "true"}, 0),
    ]
    for number, (configs, error) in enumerate(cases):
        equal(RawTopic(node, f"configs-{number}").create({**TIERED, **configs}), error, f"creating with {configs}")


STEPS = [every_version_reads, untiered_topic_has_no_remote_offsets, aborted_records_are_hidden, records_are_deleted,
         tiering_is_turned_off, wrong_configs_are_refused]


def all_steps(start: Callable[[TieredSites], Node], sites: TieredSites) -> None:
    """The steps use different topics, so they run at the same time."""
    node = start(sites)
    with ThreadPoolExecutor(len(STEPS)) as pool:
        results = {step.__name__: pool.submit(step, node) for step in STEPS}
    failures = [f"{name}: {result.exception()!r}" for name, result in results.items() if result.exception()]
    check(not failures, "\n".join(failures))


def run_protocol(suite: Suite, sites: TieredSites) -> None:
    sites.run(suite, "protocol: Moldau answers as expected", functools.partial(all_steps, start_moldau))
    sites.run(suite, "protocol: Apache Kafka answers alike", functools.partial(all_steps, start_kafka), long=True)
