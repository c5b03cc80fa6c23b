"""Tests the local side of tiered topics: new replicas, restarts, leaving tiering, and lost segments."""

import time
from pathlib import Path

from harness import link
from harness.checks import check, equal
from harness.cluster import Broker
from harness.minio import TieredSites
from harness.suite import Suite
from harness.wait import until, until_equal
from tiered.backups import consume
from tiered.prompt_nodes import PROMPT_MOLDAU
from tiered.raw_topic import LATEST_TIERED, WAIT, RawTopic, RawTransactions
from tiered.test_outage import TIERED, Events, Reader, losses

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
    equal(losses(sites.commands(node.bootstrap)), [("skipped", 1, 4)], "the losses")


def run_replicas(suite: Suite, sites: TieredSites) -> None:
    sites.run(suite, "replicas: a new replica needs no bucket", new_replica_needs_no_bucket, long=True)
    sites.run(suite, "replicas: lost segments come from the bucket and a follower", last_replica_loses_segments,
              long=True)
    sites.run(suite, "replicas: a copied transaction whose marker is lost stays aborted",
              lost_marker_of_copied_transaction, long=True)
