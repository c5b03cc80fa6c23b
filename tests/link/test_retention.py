"""The source deletes records before they are copied."""

import functools
import json
import os
import shutil
from typing import Any

from confluent_kafka import Producer

from client.storage import SmallDisk
from harness.checks import check, equal
from harness.link import TIMEOUT, Sites, batches, end_offsets, offsets
from harness.process import start_together
from harness.suite import Suite
from link.clients import check_exactly_once, commit, read_all, write
from link.steps import await_problems, await_verified, create_topic, mirror_all, run_tests, two_nodes


def losses(sites: Sites, bootstrap: str) -> Any:
    return json.loads(sites.commands(bootstrap).run("loss", "list", "--json"))["losses"]


def delete_all(sites: Sites, bootstrap: str, topic: str) -> None:
    end = end_offsets(bootstrap, topic)[0]
    sites.commands(bootstrap).run("topic", "delete-records", topic, "--before", str(end), "--yes")


def skip_deleted_records(sites: Sites, from_kafka: bool = False) -> None:
    """The skipped offsets of `table` have a tombstone and an abort marker for records that the mirror has."""
    source, target = sites.new_kafka() if from_kafka else sites.new_moldau(), sites.new_moldau()
    start_together([source, target])
    a, b, topics = source.bootstrap, target.bootstrap, ["purged", "table", "unread"]
    for topic in topics:
        create_topic(sites, a, topic, 1, "cleanup.policy=" + ("compact,delete" if topic == "table" else "delete"))
    write(a, ["purged", "unread"], 10)
    commit(a, "streams", "purged", [5])
    producer = Producer({"bootstrap.servers": a, "transactional.id": "table", "retry.backoff.ms": 10})
    producer.list_topics("table", TIMEOUT)
    producer.init_transactions(TIMEOUT)

    def put(key: str, value: str | None, commits: bool = True) -> None:
        producer.begin_transaction()
        producer.produce("table", value, key)
        (producer.commit_transaction if commits else producer.flush)(TIMEOUT)

    put("deleted", "value")
    put("aborted", "value", commits=False)
    link = mirror_all(sites, a, b)
    link.await_same_logs(a, topics)

    target.stop()
    producer.abort_transaction(TIMEOUT)
    put("deleted", None)
    write(a, ["purged", "unread"], 20, "missed")
    commit(a, "streams", "purged", [30])
    commit(a, "slow", "unread", [17])
    for topic in topics:
        delete_all(sites, a, topic)
    put("kept", "value")
    kept = write(a, ["purged", "unread"], 5, "kept")
    target.start()
    link.await_same_logs(a, topics)
    check_exactly_once(read_all(b, ["purged", "unread"]), kept, "a consumer")
    equal([record.key for record in link.until("the commit", lambda: read_all(b, ["table"]))], [b"kept"], "the keys")
    loss, = losses(sites, b)
    equal([loss[key] for key in ("kind", "topic", "start_offset", "end_offset")], ["not-mirrored", "unread", 17, 30],
          "the loss")
    check("slow" in loss["message"], loss)
    link.until("the status counts the skip", lambda: link.json("status")["topics"][0]["skipped_offsets"] == 20)
    if sites.long:
        sites.commands(b).run("loss", "acknowledge", "--all")
        before = losses(sites, b)
        target.stop()
        write(a, ["unread"], 5, "again")
        delete_all(sites, a, "unread")
        target.start()
        link.until("the next skip", lambda: end_offsets(b, "unread") == end_offsets(a, "unread"))
        equal(losses(sites, b), before, "the losses after a skip that concerns only the abandoned group")
        await_verified(link)
        link.run("promote", "--yes")


def copy_at_the_retention_limit(sites: Sites) -> None:
    """Retention overtakes a throttled first copy several times."""
    source, cluster = sites.new_moldau({"log.retention.check.interval.ms": 200}), sites.new_cluster(
        settings={"default.replication.factor": 3})
    start_together([source, *cluster.members()])
    a = source.bootstrap
    create_topic(sites, a, "events", 12, "retention.bytes=20000", "segment.ms=100")
    link = mirror_all(sites, a, cluster.bootstrap, "--throttle", "20KB")

    def has_skipped() -> bool:
        write(a, ["events"], 200, "x" * 500)
        return any(topic["skipped_offsets"] > 2000 for topic in link.json("status", code=None)["topics"])

    link.until("retention overtakes the copy", has_skipped)
    link.run("update", "--throttle", "100MB")
    link.await_same_logs(a, ["events"])
    await_verified(link)
    equal(losses(sites, cluster.bootstrap), [], "the losses")
    cluster.stop_cleanly()


def keep_the_only_copy(sites: Sites) -> None:
    """The source has lost records of the mirror, and later deletes the offsets that showed this."""
    source, target = two_nodes(sites)
    a, b = source.bootstrap, target.bootstrap
    create_topic(sites, a, "orders", 1)
    written = write(a, ["orders"], 10)
    source.stop()
    backup = shutil.copytree(source.data, f"{source.data}-backup")
    source.start()
    written += write(a, ["orders"], 10, "lost")
    link = mirror_all(sites, a, b)
    link.await_same_logs(a, ["orders"])
    source.stop()
    shutil.rmtree(source.data)
    shutil.move(backup, source.data)
    source.start()
    await_problems(link, {"orders-0": "truncated"})
    link.until("the loss", lambda: losses(sites, b))
    target.stop()
    source.restart()  # The new records get a later leader epoch, as after an election.
    source.restart()
    write(a, ["orders"], 30, "new")
    delete_all(sites, a, "orders")
    target.start()
    await_problems(link, {"orders-0": "truncated"})
    check_exactly_once(read_all(b, ["orders"]), written, "a consumer")
    link.run("resync", "--yes")
    write(a, ["orders"], 5)
    link.await_same_logs(a, ["orders"])

    target.stop()
    write(a, ["orders"], 5)
    delete_all(sites, a, "orders")
    target.start()
    link.until("the next skip needs no resync", lambda: offsets(b, "orders") == [(50, 50)])


def pause_beyond_tombstones(sites: Sites) -> None:
    """The link's own pause outlasts a short delete.retention.ms."""
    source, target = sites.new_moldau({"log.cleaner.backoff.ms": 50}), sites.new_moldau()
    start_together([source, target])
    a = source.bootstrap
    create_topic(sites, a, "table", 1, "cleanup.policy=compact", "delete.retention.ms=3000", "segment.ms=50",
                 "min.cleanable.dirty.ratio=0")
    producer = Producer({"bootstrap.servers": a})

    def put(key: str, value: str | None) -> bool:
        producer.produce("table", value, key)
        return producer.flush(TIMEOUT) == 0

    def is_paused() -> bool:
        return put("filler", "value") and (link.json("status")["lag_ms"] or 0) > 1000

    put("doomed", "value")
    link = mirror_all(sites, a, target.bootstrap)
    link.await_same_logs(a, ["table"])
    link.run("pause")
    link.until("the copy has stopped", is_paused)
    put("doomed", None)
    link.until("the compaction", lambda: put("filler", "value") and not any(
        b"doomed" in batch.data for batch in batches(a, "table", 0)))
    link.run("resume")
    await_problems(link, {"table-0": "missed-tombstones"})


def free_a_full_disk(sites: Sites) -> None:
    source, target = sites.new_moldau(), sites.new_cluster(1, 1)
    logs = target.brokers[0].logs
    disk = SmallDisk(f"{logs}-small", 48, 0)
    try:
        os.symlink(disk.folder, logs)
        start_together([source, *target.members()])
        a = source.bootstrap
        create_topic(sites, a, "large", 1, "segment.bytes=4194304")
        link = mirror_all(sites, a, target.bootstrap)
        producer = Producer({"bootstrap.servers": a})
        for _ in range(550):
            producer.produce("large", bytes(100_000))
        equal(producer.flush(TIMEOUT), 0, "the unwritten records")
        await_problems(link, {"large-0": "storage"})
        sites.commands(a).run("topic", "delete-records", "large", "--before", "300", "--yes")
        link.await_same_logs(a, ["large"])
    finally:
        disk.unmount()


def run_retention(suite: Suite, sites: Sites) -> None:
    run_tests(suite, sites, {"retention: a mirror skips deleted records, and names a loss": skip_deleted_records})
    run_tests(suite, sites, {
        "retention: the same from Apache Kafka": functools.partial(skip_deleted_records, from_kafka=True),
        "retention: a first copy that is overtaken goes on": copy_at_the_retention_limit,
        "retention: a mirror keeps records that the source has lost": keep_the_only_copy,
        "retention: the source's deletions free a full disk": free_a_full_disk,
        "retention: a pause outlasts short-lived tombstones": pause_beyond_tombstones}, long=True)
