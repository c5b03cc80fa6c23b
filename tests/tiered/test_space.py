"""Tests which records leave a broker's disk: by retention, and when the disk fills."""

import functools
import time
from collections.abc import Callable
from pathlib import Path

from cluster.loop_disk import LoopDisk, why_not
from harness import link, machines, wire
from harness.checks import Failed, check, equal
from harness.minio import TieredSites
from harness.process import kill_all
from harness.suite import Suite
from harness.wait import until, until_equal
from tiered.backups import consume
from tiered.prompt_nodes import PROMPT_MOLDAU
from tiered.raw_topic import EARLIEST, LATEST_TIERED, WAIT, RawTopic, RawTransactions
from tiered.test_outage import findings, losses
from tiered.test_replicas import KEPT_LOCALLY

STORAGE_ERROR = 56
LARGE_BATCH = wire.batch([(None, b"x" * (256 << 10))])
DROP_OLDEST = ("topic", "alter", "events", "-c", "moldau.remote.when.full=drop-oldest")


def retention_goes_on(sites: TieredSites) -> None:
    """Each topic has one record in the bucket, and an old one on the disk. One of the former is from the future."""
    minio = sites.start_minio()
    node = sites.new_moldau({**PROMPT_MOLDAU, **minio.settings()})
    node.start()
    now = int(time.time() * 1000)
    future, past = RawTopic(node, "future"), RawTopic(node, "past")
    for topic, stamp in (future, now + 3_000_000), (past, now - 60_000):
        equal(topic.create({}), 0, "creating the topic")
        topic.produce({"records": [[None, "copied"]], "time": stamp})
        topic.move_to_bucket()
    minio.kill()
    for topic in future, past:
        topic.produce({"records": [[None, "local"]], "time": now - 60_000})
    node.stop()
    node.start()
    for topic in future, past:
        topic.reconnect()
        topic.offset(EARLIEST)
        equal(topic.alter({"retention.ms": "1000"}), 0, "shortening the retention")
    until_equal("the start behind the expired records", WAIT, lambda: past.offset(EARLIEST), 2)
    equal(future.offset(EARLIEST), 0, "the start of the topic whose remote record has not expired")


class SmallBroker:
    """Its disk has less than 48 MiB, and local retention alone would keep everything."""

    def __init__(self, sites: TieredSites, disk: LoopDisk) -> None:
        self.sites, self.minio = sites, sites.start_minio()
        cluster = sites.new_cluster(brokers=1, settings={
            **PROMPT_MOLDAU, **self.minio.settings(), "log.dirs": f"{disk.path}/logs",
            "moldau.s3.cache.dir": sites.new_folder()})
        cluster.start()
        self.broker, self.commands = cluster.broker(1), sites.commands(cluster.bootstrap)
        self.commands.run("topic", "create", "events", "-p", "1", *KEPT_LOCALLY)

    def produce(self) -> int:
        with wire.Connection(self.broker) as connection:
            return int(wire.produce(connection, "events", LARGE_BATCH, -1)[0])

    def write(self, count: int) -> None:
        for _ in range(count):
            until_equal("the error of a write", WAIT, self.produce, 0)

    def fill(self) -> None:
        until("the disk is full of records that are not copied", WAIT, lambda: self.produce() == STORAGE_ERROR
              and self.broker.metric("moldau_tier_uncopied_bytes") > 24 << 20, every=0)

    def await_uploads(self) -> None:
        until("the closed segments are copied", WAIT,
              lambda: self.broker.metric("moldau_tier_uncopied_bytes") <= 1 << 20)

    def missing_offsets(self) -> list[int]:
        end, = link.end_offsets(self.commands.bootstrap, "events")
        return sorted(set(range(end)) - {each.offset for each in link.batches(self.commands.bootstrap, "events", 0)})


def on_small_disk(test: Callable[[SmallBroker], None], sites: TieredSites) -> None:
    folder = Path(sites.new_folder())
    if why := why_not("ext4", (), folder):
        print(f"skip  a tiered topic on a small disk: {why}")
        return
    try:
        test(SmallBroker(sites, LoopDisk(folder / "disk", "ext4")))
    finally:
        kill_all()
        machines.remove(str(folder))


def disk_fills_during_an_outage(small: SmallBroker) -> None:
    small.write(200)
    small.await_uploads()
    check(small.broker.metric("moldau_tier_freed_early_bytes_total") > 0, "no copied segment was freed early")
    equal(small.missing_offsets(), [], "the offsets that are in neither tier")

    small.minio.kill()
    small.fill()
    equal(losses(small.commands), [], "the losses while writes are refused")
    small.commands.run(*DROP_OLDEST)
    small.write(40)
    check("records-lost" in findings(small.commands), "the cluster's health lacks the loss")

    small.minio.start()
    small.await_uploads()
    (kind, start, end), = losses(small.commands)
    missing = small.missing_offsets()
    equal((kind, start), ("dropped", 198), "the loss, which begins at the end of the bucket's records")
    # The bucket may have returned just before the last drop.
    check(missing and missing == list(range(start, end))[:len(missing)], f"the loss ends at {end}: {missing}")
    equal(small.broker.metric("moldau_tier_dropped_records_total"), len(missing), "the metric")


def disk_fills_behind_a_quota(small: SmallBroker) -> None:
    quota = "remote.log.manager.copy.max.bytes.per.second"
    small.commands.run(*DROP_OLDEST)
    small.write(10)
    small.await_uploads()
    small.commands.run("config", "set", "broker", "1", f"{quota}=1")
    small.fill()
    overdue = small.broker.metric("moldau_tier_copy_lag_seconds") + 3
    until("the uploads are long overdue", WAIT, lambda: small.broker.metric("moldau_tier_copy_lag_seconds") > overdue)
    small.commands.run("config", "set", "broker", "1", f"{quota}=1000000000")
    small.write(10)
    equal((small.missing_offsets(), losses(small.commands)), ([], []), "the missing offsets and the losses")


def marker_is_dropped(small: SmallBroker) -> None:
    """The bucket has a record whose abort marker is dropped, and its producer's next marker commits."""
    topic = RawTopic(small.broker, "events")
    first, second = RawTransactions(topic, "first"), RawTransactions(topic, "second")
    now = int(time.time() * 1000)

    def begin() -> bool:
        first.write("committed", now)
        return True

    first.write("aborted", now)
    small.write(4)
    second.write("dropped", now)
    first.end(commits=False)
    until_equal("the last copied offset", WAIT, lambda: topic.offset(LATEST_TIERED), 3)
    small.minio.kill()
    second.end(commits=True)
    small.commands.run(*DROP_OLDEST)
    small.write(200)
    small.minio.start()
    small.await_uploads()
    # The coordinator shares the disk, and may not have recovered yet.
    until("a transaction begins", WAIT, begin, retry_on=(Failed,))
    first.end(commits=True)

    mirror = small.sites.new_moldau()
    mirror.start()
    copy = small.sites.link(mirror.bootstrap, "copy")
    copy.run("create", "--source", small.commands.bootstrap, "--topics", "*")
    copy.await_same_logs(small.commands.bootstrap, ["events"])
    for commands in small.commands, small.sites.commands(mirror.bootstrap):
        values = consume(commands, "events", "--isolation", "committed").split()
        equal([each for each in values if len(each) < 20], ["committed"], "the records of transactions")


def mirror_has_some_dropped_records(small: SmallBroker) -> None:
    mirror = small.sites.new_moldau()
    mirror.start()
    copy = small.sites.link(mirror.bootstrap, "copy")
    copy.run("create", "--source", small.commands.bootstrap, "--topics", "*")
    small.write(10)
    small.await_uploads()
    copy.await_same_logs(small.commands.bootstrap, ["events"])
    small.minio.kill()
    small.write(11)
    until_equal("the mirror's end", WAIT, lambda: link.end_offsets(mirror.bootstrap, "events"), [21])
    copy.run("pause")
    small.commands.run(*DROP_OLDEST)
    small.write(200)
    small.minio.start()
    small.await_uploads()
    dropped = small.missing_offsets()
    check(20 in dropped and 21 in dropped, f"the mirror should end among the dropped records: {dropped}")

    copy.run("resume")
    until_equal("the mirror's end", WAIT, lambda: link.end_offsets(mirror.bootstrap, "events"), [221])
    equal([each.offset for each in link.batches(mirror.bootstrap, "events", 0)],
          [*range(21), *range(dropped[-1] + 1, 221)], "the mirror's offsets")
    (kind, start, end), = losses(small.sites.commands(mirror.bootstrap))
    check((kind, start) == ("skipped", 21) and end > dropped[-1], f"the mirror's loss: {kind} from {start} to {end}")


def run_space(suite: Suite, sites: TieredSites) -> None:
    sites.run(suite, "space: retention goes on despite future timestamps, and after a restart in an outage",
              retention_goes_on, long=True)
    sites.run(suite, "space: a disk that fills during an outage refuses, or drops what the bucket lacks",
              functools.partial(on_small_disk, disk_fills_during_an_outage), long=True)
    sites.run(suite, "space: nothing is dropped while the bucket works",
              functools.partial(on_small_disk, disk_fills_behind_a_quota), long=True)
    sites.run(suite, "space: a transaction whose marker is dropped stays aborted, also in a mirror",
              functools.partial(on_small_disk, marker_is_dropped), long=True)
    sites.run(suite, "space: a mirror keeps the dropped records that it has, and reports the others",
              functools.partial(on_small_disk, mirror_has_some_dropped_records), long=True)
