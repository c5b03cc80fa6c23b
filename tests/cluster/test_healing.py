"""Batches that are damaged on a running broker's disk are repaired from another replica, and never stop writes.

A coordinator partition that does not load keeps the feature version from being finalized."""

import functools
import glob
import json
import os
import struct
import tarfile

from harness import wire
from harness.checks import check, equal
from harness.cluster import Cluster, Commands
from harness.wait import until

HERE = os.path.dirname(os.path.abspath(__file__))

SCRUB = {"moldau.scrub.interval.ms": "300", "log.cleaner.backoff.ms": "100"}
RECORDS = 6
OFFSETS = "__consumer_offsets"


def segments(broker, partition="t-0"):
    return sorted(glob.glob(os.path.join(broker.logs, partition, "*.log")))


def content(path):
    with open(path, "rb") as file:
        return file.read()


def flip(path):
    """Flips a bit in the records of the segment's first batch. A second call flips it back."""
    with open(path, "r+b") as file:
        at = 12 + struct.unpack_from(">i", file.read(12), 8)[0] - 2
        byte = os.pread(file.fileno(), 1, at)[0]
        os.pwrite(file.fileno(), bytes([byte ^ 1]), at)


def state(commands):
    return json.loads(commands.run("partition", "list", "t", "--json"))[0]


def write(cluster, commands, key=b"k", now=None):
    with wire.Connection(cluster.broker(state(commands)["leader"])) as connection:
        equal(wire.produce(connection, "t", wire.batch([(key, b"value")], now=now), acks=-1)[0], 0, "acks=all")


def with_segments(cluster, binaries, *configs):
    """Starts the cluster, with a topic that has one batch in each segment."""
    cluster.start()
    commands = Commands(binaries, cluster.bootstrap)
    commands.run("topic", "create", "t", "-p", "1", "-r", "3", "-c", "segment.ms=1000", *configs)
    until("all are in sync", 30, lambda: len(state(commands)["in_sync"]) == 3)
    for i in range(RECORDS):
        write(cluster, commands, now=1_700_000_000_000 + 5000 * i)
    until("all have every segment", 30, lambda: all(len(segments(each)) == RECORDS for each in cluster.brokers))
    return commands


def repair_each_other(binaries, folder):
    cluster = Cluster(folder, binaries, controllers=1, settings=SCRUB)
    commands = with_segments(cluster, binaries, "-c", "retention.ms=-1")
    intact = [content(path) for path in segments(cluster.broker(1))]
    for broker in cluster.brokers:
        flip(segments(broker)[broker.id])
    cluster.broker(1).kill()
    cluster.broker(2).stop()
    cluster.broker(1).start()
    cluster.broker(2).start()
    until("every replica is intact", 60,
          lambda: all([content(path) for path in segments(each)] == intact for each in cluster.brokers))
    # The repaired bytes can be read before they are synced, and the broker logs only after that.
    until("broker 3 logs its repair", 30, lambda: "repaired from another replica" in cluster.broker(3).log())
    equal(glob.glob(os.path.join(cluster.broker(3).logs, "*-stray")), [], "replicas that were set aside")
    equal(len(commands.run("consume", "t", "--exit-at-end").split()), RECORDS, "records")
    cluster.stop_cleanly()


def write_on_with_the_same_damage(binaries, folder):
    cluster = Cluster(folder, binaries, controllers=1, settings=SCRUB)
    commands = with_segments(cluster, binaries, "-c", "retention.ms=-1", "-c", "min.insync.replicas=3")
    intact = content(segments(cluster.broker(1))[1])
    for broker in cluster.brokers:
        broker.pause()
    for broker in cluster.brokers:
        flip(segments(broker)[1])
    for broker in cluster.brokers:
        broker.resume()
    until("each broker has tried the others", 60,
          lambda: all("cannot be repaired at present" in each.log() for each in cluster.brokers))
    write(cluster, commands)

    # A broker that comes back with an empty disk gets past the batch.
    follower = next(each for each in cluster.brokers if each.id != state(commands)["leader"])
    follower.stop()
    os.rename(follower.logs, follower.logs + ".lost")
    follower.start()
    # The leader refuses acks=all until its own metadata has the whole ISR.
    on_leader = Commands(binaries, cluster.broker(state(commands)["leader"]).bootstrap)
    until("the new replica is in sync", 60, lambda: len(state(on_leader)["in_sync"]) == 3)
    write(cluster, commands)

    flip(segments(cluster.broker(state(commands)["leader"]))[1])
    until("the others repair theirs from it", 120,
          lambda: all(content(segments(each)[1]) == intact for each in cluster.brokers))
    cluster.stop_cleanly()


def pass_a_large_batch(binaries, folder):
    cluster = Cluster(folder, binaries, brokers=2, controllers=1)
    cluster.start()
    commands = Commands(binaries, cluster.bootstrap)
    commands.run("topic", "create", "t", "-p", "1", "-r", "2", "-c", "max.message.bytes=20000000")
    until("both are in sync", 30, lambda: len(state(commands)["in_sync"]) == 2)
    leader = cluster.broker(state(commands)["leader"])
    large = wire.batch([(b"k", bytes((16 << 20) + 1))])
    with wire.Connection(leader) as connection:
        equal(wire.produce(connection, "t", large, acks=-1)[0], 0, "the large batch")
    write(cluster, commands)
    follower = cluster.broker(3 - leader.id)
    follower.stop()
    flip(segments(leader)[0])
    os.rename(follower.logs, follower.logs + ".lost")
    follower.start()
    until("the new replica has both batches", 60,
          lambda: [content(path) for path in segments(follower)] == [content(segments(leader)[0])])
    until("the new replica is in sync", 60, lambda: len(state(commands)["in_sync"]) == 2)
    cluster.stop_cleanly()


def copy_what_was_compacted_differently(binaries, folder):
    cluster = Cluster(folder, binaries, controllers=1, settings=SCRUB)
    behind = cluster.broker(3)
    behind.settings["log.cleaner.enable"] = "false"
    # The first round leaves out a segment that is not durable yet. That alone has a dirty ratio of only 0.5.
    commands = with_segments(cluster, binaries, "-c", "cleanup.policy=compact", "-c", "min.cleanable.dirty.ratio=0",
                             "-c", "min.compaction.lag.ms=3000000000000")
    commands.run("topic", "alter", "t", "--delete-config", "min.compaction.lag.ms")
    until("the others are compacted", 60, lambda: all(len(segments(each)) == 2 for each in cluster.brokers[:2]))
    flip(segments(behind)[1])
    until("the replica is copied again", 60, lambda: glob.glob(os.path.join(behind.logs, "t-0.*-stray"))
          and len(segments(behind)) in (1, 2) and len(state(commands)["in_sync"]) == 3)
    write(cluster, commands)
    cluster.stop_cleanly()


def refuse_to_finalize(binaries, folder):
    with tarfile.open(os.path.join(HERE, "stored", "50d14e5-one.tar.xz")) as packed:
        packed.extractall(folder)
    cluster = Cluster(folder, binaries, brokers=1, controllers=1, settings={"offsets.retention.minutes": "2147483647"})
    cluster.start()
    commands = Commands(binaries, cluster.bootstrap)
    broker = cluster.broker(1)
    broker.stop()
    path = max(segments(broker, OFFSETS + "-*"), key=os.path.getsize)
    partition = os.path.basename(os.path.dirname(path))
    flip(path)
    broker.start()

    def finalize():
        return " ".join(commands.run("cluster", "upgrade", "finalize", "--yes", code=None).split())

    def health():
        return json.loads(commands.run("cluster", "health", "--json", code=None))

    check("is finalized" not in finalize(), "the version was finalized")
    until("the refusal names the partition", 30, lambda: f"{partition} cannot be loaded on broker 1" in finalize())
    check(not health()["healthy"] and f"{partition} cannot be loaded" in json.dumps(health()), f"health: {health()}")

    # Without a backup, the segment is truncated at the position that the broker logs.
    until("the broker names the place", 30, lambda: f"{path}: at 0: " in broker.log())
    broker.stop()
    os.truncate(path, 0)
    broker.start()
    until("the version is finalized", 60, lambda: commands.run("partition", "recover", OFFSETS, "--yes", code=None)
          and "is finalized" in finalize())
    broker.kill()
    broker.start()
    until("the cluster is healthy", 60, lambda: health()["healthy"])
    cluster.stop_cleanly()


def run_healing(suite, binaries):
    tests = {"replicas repair each other, across kill -9 and SIGTERM": repair_each_other,
             "the same damage on every replica stops no writes": write_on_with_the_same_damage,
             "a new replica gets past a damaged batch of more than 16 MiB": pass_a_large_batch,
             "a replica that was compacted differently is copied again": copy_what_was_compacted_differently,
             "finalizing is refused while a coordinator partition does not load": refuse_to_finalize}
    for name, test in tests.items():
        suite.run_in_folder(f"healing: {name}", functools.partial(test, binaries))
