"""Gives clusters a bucket that lacks manifests or segments. Nothing may be skipped unless a person gives it up."""

import functools
import json
import time
from pathlib import Path
from typing import Any

from confluent_kafka import Consumer, Producer

from harness import link
from harness.checks import check, equal
from harness.cluster import Commands
from harness.minio import Minio, TieredSites
from harness.node import Moldau
from harness.suite import Suite
from harness.wait import until, until_equal
from tiered.backups import TIERED, await_backup, await_bucket, consume, lines, lose, new_node, output, reported
from tiered.prefixes import copy_prefix, fill, keys_of, problems
from tiered.raw_topic import EARLIEST_LOCAL, LATEST, NOT_READY, RawTopic, RawTransactions
from tiered.test_restore import expect_refusal
from tiered.test_undo import INCOMPLETE, missing, now, restore

RETRIES = {"remote.log.manager.task.retry.backoff.ms": "50", "remote.log.manager.task.retry.backoff.max.ms": "200"}
SWEEPS = {"moldau.s3.orphan.interval.ms": "200", "moldau.s3.orphan.grace.ms": "1", "moldau.s3.delete.grace.ms": "0",
          "moldau.s3.cleanup.interval.ms": "200", "moldau.s3.deleted.retention.ms": "0"}
KAFKA_STORAGE_ERROR, OFFSET_NOT_AVAILABLE = 56, 78


def start(sites: TieredSites, minio: Minio, *flags: str) -> tuple[Moldau, Commands]:
    node = new_node(sites, minio, *flags, settings=RETRIES)
    node.start()
    return node, sites.commands(node.bootstrap)


def gaps(commands: Commands) -> list[Any]:
    return [each for each in json.loads(output(commands, "loss", "list", "--json"))["losses"] if each["kind"] == "gap"]


def expect_gap(node: Moldau, commands: Commands, offset: int) -> Any:
    """Returns the gap at this offset, once it is a health finding. Consumers must wait there."""
    topic = RawTopic(node, "orders")

    def fetch_nothing() -> None:
        answer = topic.fetch(offset)
        waits = (answer["HighWatermark"] > offset if answer["ErrorCode"] == 0
                 else answer["ErrorCode"] in {*NOT_READY, KAFKA_STORAGE_ERROR, OFFSET_NOT_AVAILABLE})
        check(waits and not answer["Records"], f"a consumer should wait at offset {offset}: {answer}")

    def reported() -> list[Any]:
        fetch_nothing()
        return [gap for gap in gaps(commands) if gap["start_offset"] <= offset]

    gap = until("the gap is reported", link.TIMEOUT, reported)[0]
    equal((gap["topic"], gap["partition"]), ("orders", 0), "the partition of the gap")
    until("health shows the gap", link.TIMEOUT,
          lambda: "records-lost" in commands.run("cluster", "health", "--json", code=None))
    fetch_nothing()
    return gap


def expect_records(sites: TieredSites, node: Moldau, minio: Minio, records: str, end: int) -> None:
    """The gap closes, copying continues at `end`, and the prefix is intact afterwards."""
    commands = sites.commands(node.bootstrap)
    until_equal("the open gaps", link.TIMEOUT, lambda: gaps(commands), [])
    equal(consume(commands, "orders"), records, "the records")
    fill(sites, node, end, end + 10)
    equal(consume(commands, "orders"), records + lines(end, end + 10), "the records after another upload")
    equal(problems(sites, minio, "--read-all"), [], "the problems of the prefix")


def give_up(commands: Commands, gap: Any) -> None:
    commands.run("loss", "acknowledge", str(gap["id"]), code=1)
    equal(gaps(commands), [gap], "the gaps after a plain acknowledgement")
    commands.run("loss", "acknowledge", str(gap["id"]), "--give-up")


def restore_without_manifest(fault: str, behind: int, sites: TieredSites) -> None:
    minio, copy = sites.start_minio(), sites.start_minio()
    old, before = start(sites, minio)
    fill(sites, old, 0, 30)
    before.run("group", "seek", "billing", "--topic", "orders", "--to", "25", "--execute")
    await_backup(old)
    manifests = keys_of(minio, ".manifest")
    lacking = manifests[:behind] if behind else manifests
    copy_prefix(minio, copy, lambda key: key in lacking)
    if fault == "damaged":
        copy.put(manifests[0], minio.get(manifests[0])[:-1])
    lose(old)
    equal(problems(sites, copy), [f"{fault}-manifest"], "the problems of the copy")

    new, after = start(sites, copy, "--restore")
    expect_gap(new, after, 30 - 10 * behind if behind else 0)
    equal(problems(sites, copy, "--rebuild"), [], "the problems after the rebuild")
    expect_records(sites, new, copy, lines(0, 30), 30)
    equal(output(after, "consume", "orders", "-g", "billing", "-e"), lines(25, 40), "what the group reads")


def await_sweep(minio: Minio, commands: Commands) -> None:
    """Waits until the sweep has twice deleted an orphan of another topic, and so has visited `orders` in between."""
    commands.run("topic", "create", "witness", "-c", "remote.storage.enable=true")
    commands.run("produce", "witness", lines="x\n")
    log = until("the witness is copied", link.TIMEOUT,
                lambda: [key for key in minio.objects("prod/witness-") if key.endswith(".log")])[0]
    orphan = log[:-7] + ("A" if log[-7] != "A" else "B") + log[-6:]
    for _ in range(2):
        minio.put(orphan, b"x")
        until_equal("the orphan", link.TIMEOUT, lambda: minio.objects(orphan), {})


def bucket_is_moved(remedy: str, sites: TieredSites) -> None:
    minio, moved = sites.start_minio(), sites.start_minio()
    node, commands = start(sites, minio)
    fill(sites, node, 0, 20)
    copy_prefix(minio, moved)
    fill(sites, node, 20, 40)
    node.stop()
    node.settings.update({**moved.settings("prod"), **SWEEPS})
    node.start()
    commands.run("produce", "orders", lines=lines(40, 50))
    gap = expect_gap(node, commands, 20)
    equal((gap["start_offset"], gap["end_offset"]), (20, 40), "the offsets of the gap")
    if remedy == "given up":
        give_up(commands, gap)
        expect_records(sites, node, moved, lines(0, 20) + lines(40, 50), 50)
        return
    copy_prefix(minio, moved, lambda key: "/manifests/" in key)
    await_sweep(moved, commands)
    equal(keys_of(moved, ".log"), keys_of(minio, ".log"), "the segments after a sweep")
    expect_gap(node, commands, 20)
    if remedy == "rebuilt":
        equal(problems(sites, moved, "--rebuild"), [], "the problems after the rebuild")
    else:
        copy_prefix(minio, moved)
    expect_records(sites, node, moved, lines(0, 50), 50)
    until("the finding ends", link.TIMEOUT,
          lambda: "records-lost" not in commands.run("cluster", "health", "--json", code=None))


def segment_is_missing(lost: int, with_manifests: bool, remedy: str, sites: TieredSites) -> None:
    minio = sites.start_minio()
    node, commands = start(sites, minio)
    fill(sites, node, 0, 30)
    key = keys_of(minio, ".log")[lost // 10]
    body = minio.get(key)
    minio.delete(key)
    equal(problems(sites, minio, "--rebuild"), ["missing-object"], "the problems")
    if with_manifests:
        lose(node)
        for manifest in keys_of(minio, ".manifest"):
            minio.delete(manifest)
        equal(problems(sites, minio, "--rebuild"), ["missing-manifest", "hole"], "the problems of a refused rebuild")
        equal(problems(sites, minio, "--rebuild", "--with-holes"), ["hole"], "the problems after the rebuild")
        node, commands = start(sites, minio, "--restore")
    gap = expect_gap(node, commands, lost)
    equal((gap["start_offset"], gap["end_offset"]), (lost, lost + 10), "the offsets of the gap")
    if remedy == "given up":
        give_up(commands, gap)
        expect_records(sites, node, minio, lines(0, lost) + lines(lost + 10, 30), 30)
        return
    minio.put(key, body)
    if with_manifests:
        equal(problems(sites, minio, "--rebuild"), [], "the problems after the second rebuild")
    expect_records(sites, node, minio, lines(0, 30), 30)


def restore_a_group_in_a_gap(lost: int, sites: TieredSites) -> None:
    minio = sites.start_minio()
    node, commands = start(sites, minio)
    fill(sites, node, 0, 30)
    commands.run("group", "seek", "billing", "--topic", "orders", "--to", str(lost + 5), "--execute")
    minio.delete(keys_of(minio, ".log")[lost // 10])
    give_up(commands, expect_gap(node, commands, lost))
    expect_records(sites, node, minio, lines(0, lost) + lines(lost + 10, 30), 30)
    lose(node)
    node, _ = start(sites, minio, "--restore")
    consumer = Consumer({"bootstrap.servers": node.bootstrap, "group.id": "billing", "auto.offset.reset": "latest"})
    try:
        consumer.subscribe(["orders"])
        read = consumer.consume(30 - lost, link.TIMEOUT)
    finally:
        consumer.close()
    equal([record.offset() for record in read], list(range(lost + 10, 40)), "what the group reads")


def await_remote(topic: RawTopic) -> None:
    until_equal("the local start", link.TIMEOUT, lambda: topic.offset(EARLIEST_LOCAL), topic.offset(LATEST))


def begin_transaction(node: Moldau, commands: Commands) -> RawTransactions:
    """Leaves a transaction open, whose record at offset 0 has a segment of its own."""
    commands.run("topic", "create", "orders", *TIERED, "-c", "local.retention.ms=1")
    writer = RawTransactions(RawTopic(node, "orders"), "writer")
    writer.write("unwanted", int(time.time() * 1000))
    until("the segment is closed", link.TIMEOUT, Path(node.partition_folder("orders", 0), f"{1:020}.snapshot").exists)
    return writer


def expect_also_in_mirror(sites: TieredSites, node: Moldau, topic: str, records: str) -> None:
    equal(consume(sites.commands(node.bootstrap), topic), records, f"the committed records of {topic}")
    mirror = sites.new_moldau()
    mirror.start()
    copying = sites.link(mirror.bootstrap, "copying")
    copying.run("create", "--source", node.bootstrap, "--topics", topic)
    copying.await_same_logs(node.bootstrap, [topic])
    equal(consume(sites.commands(mirror.bootstrap), topic), records, f"the committed records of {topic}'s mirror")


def marker_is_missing(sites: TieredSites) -> None:
    minio = sites.start_minio()
    node, commands = start(sites, minio)
    writer = begin_transaction(node, commands)
    writer.write("lost", int(time.time() * 1000))
    writer.end(commits=False)
    await_remote(writer.topic)
    lost = keys_of(minio, ".log")[1:]
    for value in lines(0, 5).split():
        writer.write(value, int(time.time() * 1000))
        writer.end(commits=True)
    await_remote(writer.topic)
    await_bucket([node])
    for key in lost:
        minio.delete(key)
    equal(missing(restore(commands, "orders", now(), "copy", code=INCOMPLETE)), [(1, 3)], "the missing offsets")
    expect_also_in_mirror(sites, node, "copy", lines(0, 5))
    expect_gap(node, commands, 1)
    commands.run("topic", "delete", "orders", "--yes")
    until_equal("the gaps of a deleted topic", link.TIMEOUT, lambda: gaps(commands), [])


def abort_of_a_restore_is_missing(sites: TieredSites) -> None:
    minio = sites.start_minio()
    node, commands = start(sites, minio)
    writer = begin_transaction(node, commands)
    await_backup(node)
    moment = now()
    await_backup(node)
    writer.end(commits=True)
    await_remote(writer.topic)
    commands.run("topic", "delete", "orders", "--yes")
    originals = keys_of(minio, ".log")
    restore(commands, "orders", moment, "orders")
    topic = RawTopic(node, "orders")
    until_equal("the local start after the abort", link.TIMEOUT, lambda: topic.offset(EARLIEST_LOCAL), 2)
    fill(sites, node, 2, 12)
    minio.delete([key for key in keys_of(minio, ".log") if key not in originals][1])
    give_up(commands, expect_gap(node, commands, 1))
    expect_also_in_mirror(sites, node, "orders", lines(2, 12))
    check("outcome is unknown" in commands.run("loss", "list", code=None), "the abort is not reported")
    check('moldau_unacknowledged_losses{kind="aborted"} 1' in node.get("/metrics"), "the metric lacks the abort")


def indexes_are_lost(fault: str, sites: TieredSites) -> None:
    minio = sites.start_minio()
    node, commands = start(sites, minio)
    writer = begin_transaction(node, commands)
    writer.end(commits=False)
    await_remote(writer.topic)
    fill(sites, node, 2, 22)
    lose(node)
    for key in keys_of(minio, ".indexes"):
        if fault == "missing":
            minio.delete(key)
        else:
            minio.put(key, bytes(len(minio.get(key)) if fault == "damaged" else 3))
    node, _ = start(sites, minio, "--restore")
    expect_records(sites, node, minio, lines(2, 22), 22)


def deleted_topic_is_rebuilt(sites: TieredSites) -> None:
    minio = sites.start_minio()
    node, commands = start(sites, minio)
    fill(sites, node, 0, 30)
    moment = now()
    commands.run("topic", "delete", "orders", "--yes")
    for _ in range(2):
        await_backup(node)
    for key in keys_of(minio, ".manifest"):
        minio.put(key, minio.get(key)[:-1])
    commands.run("topic", "restore", "orders", "--time", moment, code=1)
    equal(problems(sites, minio, "--rebuild", "--topic", "orders"), [], "the problems after the rebuild")
    restore(commands, "orders", moment, "copy", code=INCOMPLETE)
    equal(consume(commands, "copy"), lines(0, 30), "the restored records")
    for key in keys_of(minio, ".log"):
        minio.delete(key)
    refusal = commands.run("topic", "restore", "orders", "--time", moment, "--as", "empty", code=1)
    check("orders-0" in refusal and "was restored" not in refusal, refusal)


def most_folders_are_missing(sites: TieredSites) -> None:
    """The metadata has no room for a gap of each partition."""
    minio, copy = sites.start_minio(), sites.start_minio()
    node, commands = start(sites, minio)
    commands.run("topic", "create", "orders", "-p", "1001", *TIERED)
    producer = Producer({"bootstrap.servers": node.bootstrap, "log_level": 0})
    for partition in range(1001):
        producer.produce("orders", b"x", partition=partition)
    equal(producer.flush(link.TIMEOUT), 0, "the unsent records")
    until("all are copied", 5 * link.TIMEOUT, lambda: node.metric("moldau_tier_remote_segments") == 1001)
    await_bucket([node])
    lose(node)
    copy_prefix(minio, copy, lambda key: key.startswith("prod/orders-"))
    node = new_node(sites, copy, "--restore", "--restore-force")
    expect_refusal(node, "lacks the manifests of 1001 partitions")
    node.settings["moldau.s3.restore.incomplete"] = "true"
    node.start()
    losses = reported(sites.commands(node.bootstrap), topic="orders")
    equal(len({loss["partition"] for loss in losses}), 1001, "the number of partitions with a loss")


def run_gaps(suite: Suite, sites: TieredSites) -> None:
    for name, test in (("a topic is restored across a missing marker", marker_is_missing),
                       ("the abort of a restore outlasts its marker", abort_of_a_restore_is_missing),
                       ("a restore that lacks most folders is refused", most_folders_are_missing),
                       ("a deleted topic's manifest is rebuilt", deleted_topic_is_rebuilt)):
        sites.run(suite, f"gaps: {name}", test, long=True)
    for fault in ("missing", "short", "damaged"):
        sites.run(suite, f"gaps: {fault} indexes are rebuilt", functools.partial(indexes_are_lost, fault), long=True)
    for fault, behind in (("missing", 0), ("damaged", 0), ("outdated", 1), ("outdated", 2)):
        sites.run(suite, f"gaps: a restored copy's manifest is {fault}" + (f" by {behind}" if behind else ""),
                  functools.partial(restore_without_manifest, fault, behind), long=fault != "missing")
    for lost in (0, 10):
        sites.run(suite, f"gaps: a restored group goes on behind the records that were given up at {lost}",
                  functools.partial(restore_a_group_in_a_gap, lost), long=True)
    for remedy in ("late", "rebuilt", "given up"):
        sites.run(suite, f"gaps: the remainder of a moved bucket is {remedy}",
                  functools.partial(bucket_is_moved, remedy), long=True)
    for remedy in ("put back", "given up"):
        sites.run(suite, f"gaps: a missing segment is {remedy}",
                  functools.partial(segment_is_missing, 10, False, remedy), long=True)
        for lost in (0, 10, 20):
            sites.run(suite, f"gaps: a rebuilt manifest's hole at {lost} is {remedy}",
                      functools.partial(segment_is_missing, lost, True, remedy), long=True)
