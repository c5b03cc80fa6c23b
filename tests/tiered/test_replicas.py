"""Tests the local side of tiered topics: new replicas, restarts, leaving tiering, and disks that fill."""

import os
import time
from pathlib import Path
from typing import Any

from cluster.loop_disk import LoopDisk, why_not
from harness import link, machines, wire
from harness.checks import check, equal
from harness.cluster import Broker
from harness.minio import TieredSites
from harness.process import kill_all
from harness.suite import Suite
from harness.wait import until, until_equal
from tiered.backups import consume
from tiered.prompt_nodes import PROMPT_MOLDAU
from tiered.raw_topic import LATEST_TIERED, WAIT, RawTopic, RawTransactions
from tiered.test_outage import TIERED, Events, Reader

STORAGE_ERROR = 56
LARGE_BATCH = wire.batch([(None, os.urandom(256 << 10))])
KEPT_LOCALLY = ("-c", "remote.storage.enable=true", "-c", "segment.bytes=1048576")


def local_start(broker: Broker) -> int:
    path = Path(broker.logs, "events-0", ".moldau-local-start")
    return int(path.read_text().split()[2]) if path.exists() else 0


def new_replica_needs_no_bucket(sites: TieredSites) -> None:
    minio = sites.start_minio()
    cluster = sites.new_cluster(settings={**PROMPT_MOLDAU, **minio.settings()})
    cluster.start()
    commands = sites.commands(cluster.bootstrap)
    events = Events(commands, "events", "-r", "2", *TIERED)
    events.write(3000)
    replicas = events.partition()["replicas"]
    for id_ in replicas:
        until_equal(f"the local start of broker {id_}", WAIT, lambda at=id_: local_start(cluster.broker(at)), 3000)

    minio.kill()
    events.write(100)
    verified = commands.run("cluster", "verify", "events")
    check("left out: 3,000 offsets" in verified and "equal in 100 offsets" in verified, verified)
    new, = (broker for broker in cluster.brokers if broker.id not in replicas)
    commands.run("partition", "move", "events", "0", "--to", str(new.id))
    until_equal("the replicas", WAIT, lambda: events.partition()["replicas"], [new.id])
    equal(local_start(new), 3000, "the local start of the new replica")
    new.kill()
    new.start()
    events.write(100)  # The producer goes on with its sequence.
    minio.start()
    Reader(cluster.bootstrap, events=0).read(events)

    until_equal("the local start", WAIT, lambda: local_start(new), 3200)
    commands.run("topic", "alter", "events", "-c", "remote.storage.enable=false",
                 "-c", "remote.log.delete.on.disable=true")
    until_equal("the offsets without tiering", WAIT, lambda: link.offsets(cluster.bootstrap, "events"), [(3200, 3200)])


def last_replica_loses_segments(sites: TieredSites) -> None:
    """The bucket has the first of the lost segments, and only a stopped follower has the second."""
    minio = sites.start_minio()
    cluster = sites.new_cluster(brokers=2, settings={**PROMPT_MOLDAU, **minio.settings()})
    cluster.start()
    events = Events(sites.commands(cluster.bootstrap), "events", "-r", "2", *KEPT_LOCALLY)
    events.write(2500)
    until("a segment is copied", WAIT, lambda: events.tiers().get("copied_offset"))
    minio.kill()
    events.write(4000)
    for broker in cluster.brokers:
        broker.stop()
    follower, last = cluster.brokers
    for path in sorted(Path(last.logs, "events-0").glob("*.log"))[:-2]:
        for each in path.parent.glob(path.stem + ".*"):
            each.unlink()
    minio.start()
    last.start()
    until("the leader waits for the follower alone", WAIT, lambda: 'why="broker 1: its replica is' in last.log())
    reader = Reader(last.bootstrap, events=0)
    follower.start()
    reader.read(events)
    events.commands.run("topic", "alter", "events", "-c", "local.retention.ms=1")
    events.await_upload()
    Reader(cluster.bootstrap, events=0).read(events)


def lost_marker_of_copied_transaction(sites: TieredSites) -> None:
    """Only the bucket knows that a transaction is open where the lost records begin."""
    minio = sites.start_minio()
    node = sites.new_moldau({**PROMPT_MOLDAU, **minio.settings()})
    node.start()
    topic = RawTopic(node, "events")
    equal(topic.create({"remote.storage.enable": "true", "internal.segment.bytes": "1000"}), 0, "creating the topic")
    first, second = RawTransactions(topic, "first"), RawTransactions(topic, "second")
    now = int(time.time() * 1000)
    first.write("aborted".ljust(560), now)
    second.write("lost".ljust(560), now)
    first.end(commits=False)
    until_equal("the last copied offset", WAIT, lambda: topic.offset(LATEST_TIERED), 0)
    minio.kill()
    second.end(commits=True)
    for value in "one", "two":
        first.write(value.ljust(560), now)
        first.end(commits=True)
    node.stop()
    for path in Path(node.partition_folder("events", 0)).glob("0" * 19 + "[01].*"):
        path.unlink()
    minio.start()
    node.start()
    until("the leader gives up the records", WAIT, lambda: "no replica has a missing segment" in node.log())
    check("aborted_producers=none" not in node.log(), "the open transaction gets no marker")
    read = consume(sites.commands(node.bootstrap), "events", "--isolation", "committed")
    equal(read.split(), ["one", "two"], "the committed records")


def disk_fills(sites: TieredSites) -> None:
    """The disk has less than 48 MiB, and local retention alone would keep everything."""
    folder = Path(sites.new_folder())
    if why := why_not("ext4", (), folder):
        print(f"skip  a tiered topic on a small disk: {why}")
        return
    try:
        write_more_than_fits(sites, LoopDisk(folder / "disk", "ext4"))
    finally:
        kill_all()
        machines.remove(str(folder))


def write_more_than_fits(sites: TieredSites, disk: LoopDisk) -> None:
    minio = sites.start_minio()
    cluster = sites.new_cluster(brokers=1, settings={
        **PROMPT_MOLDAU, **minio.settings(), "log.dirs": f"{disk.path}/logs",
        "moldau.s3.cache.dir": sites.new_folder()})
    cluster.start()
    broker, commands = cluster.broker(1), sites.commands(cluster.bootstrap)
    commands.run("topic", "create", "events", "-p", "1", *KEPT_LOCALLY)

    def produce() -> Any:
        with wire.Connection(broker) as connection:
            return wire.produce(connection, "events", LARGE_BATCH, -1)[0]

    def write(count: int) -> None:
        for _ in range(count):
            until_equal("the error of a write", WAIT, produce, 0)

    write(200)
    check(broker.metric("moldau_tier_freed_early_bytes_total") > 0, "no copied segment was freed early")
    equal(len(link.batches(cluster.bootstrap, "events", 0)), 200, "the number of batches in both tiers")

    minio.kill()
    until("the disk is full of records that are not copied", WAIT, lambda: produce() == STORAGE_ERROR
          and broker.metric("moldau_tier_uncopied_bytes") > 24 << 20, every=0)
    equal(link.offsets(cluster.bootstrap, "events")[0][0], 0, "the log start offset while writes are refused")
    commands.run("topic", "alter", "events", "-c", "moldau.remote.when.full=drop-oldest")
    write(40)
    start, _ = link.offsets(cluster.bootstrap, "events")[0]
    check(start >= 200, f"the log starts at {start}")
    check(broker.metric("moldau_tier_dropped_records_total") >= start, "the metric lacks dropped records")
    check("first_offset=0" in broker.whole_log(), "the log does not name the dropped offsets")

    minio.start()
    until("the copier has gone on behind the dropped records", WAIT,
          lambda: broker.metric("moldau_tier_uncopied_bytes") <= 1 << 20)


def run_replicas(suite: Suite, sites: TieredSites) -> None:
    sites.run(suite, "replicas: a new replica needs no bucket", new_replica_needs_no_bucket, long=True)
    sites.run(suite, "replicas: lost segments come from the bucket and a follower", last_replica_loses_segments,
              long=True)
    sites.run(suite, "replicas: a copied transaction whose marker is lost stays aborted",
              lost_marker_of_copied_transaction, long=True)
    sites.run(suite, "replicas: a full disk frees copied segments, and then refuses or drops", disk_fills, long=True)
