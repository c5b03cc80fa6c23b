"""Follows the manual's recovery procedures with a tiered topic whose first records are only in the bucket."""

import datetime
import functools
import json
import os
import shutil
from collections.abc import Callable
from typing import Any

from cluster.procedures import Procedure, procedures
from cluster.recovery_cluster import SETTINGS, SMALL_SEGMENTS, WAIT, RecoveryCluster, flip_bit, numbered, segments, stop
from cluster.test_full_disk import documented
from cluster.test_recovery import NAMES, RECORDS, TESTS, await_ready, with_records
from harness.checks import check, equal
from harness.minio import TieredSites
from harness.process import start_together
from harness.suite import Suite
from harness.wait import until
from tiered.backups import PROMPT, await_backup

HISTORY = numbered(3, "history")
OLDER = "is older than its backup"
CONTROLLERS = "Back up and restore the controllers"
UNCLEAN = ("A segment is missing", "All replicas are damaged or lost", "Force an unclean leader election",
           "Committed records were truncated")


class TieredCluster(RecoveryCluster):
    """Its topics begin with HISTORY, which `consume` checks and leaves out."""

    first_offset = len(HISTORY)

    def create(self, topic: str, *configs: str) -> None:
        super().create(topic, *configs)
        self.produce(topic, HISTORY)
        self.move_to_bucket(topic)

    def consume(self, topic: str, *options: str) -> list[str]:
        values = super().consume(topic, *options)
        if options:
            return values
        equal(values[:len(HISTORY)], HISTORY, "the records that were only in the bucket")
        return values[len(HISTORY):]

    def move_to_bucket(self, topic: str) -> None:
        """Afterwards, closed segments are uploaded and also stay on the disks."""
        self.moldau("topic", "alter", topic, "-c", "remote.storage.enable=true", "-c", "local.retention.ms=1")
        until("no broker has a record", WAIT, retry_on=(FileNotFoundError,), condition=lambda: not any(
            os.path.getsize(path) for broker in self.brokers for path in segments(broker, topic)))
        self.moldau("topic", "alter", topic, "-c", "local.retention.ms=-2")

    def await_healthy(self) -> None:
        """Restored controllers and unclean elections report a loss, which `follow` checks at the end."""
        until("the cluster is healthy", WAIT, lambda: self.is_healthy() or (
            self.findings() == ["records-lost"]
            and all(OLDER in loss["message"] or loss["kind"] == "unclean" for loss in self.losses())))

    def losses(self) -> list[dict[str, Any]]:
        return list(json.loads(self.attempt("loss", "list", "--json").stdout)["losses"])


class TieredSite:
    """It replaces the `Site` of the procedures' own tests."""

    def __init__(self, sites: TieredSites) -> None:
        self.sites, self.minio = sites, sites.start_minio()
        self.folder, self.binaries = sites.new_folder(), str(sites.binaries)
        self.clusters: list[TieredCluster] = []

    def cluster(self, brokers: int = 3, controllers: int = 1, settings: dict[str, Any] | None = None) -> TieredCluster:
        made = TieredCluster(f"{self.folder}/cluster-{len(self.clusters)}", self.binaries, brokers, controllers, {
            **SETTINGS, **PROMPT, **self.minio.settings(f"prod{len(self.clusters)}"),
            "moldau.s3.owner.timeout.ms": 3000, "moldau.remote.upload.max.ms": -1, **(settings or {})})
        self.clusters.append(made)
        self.sites.made += made.members()
        made.start()
        return made


def take_over(procedure: Procedure, site: TieredSite) -> None:
    """The controllers are lost. Some records are only in the bucket, some only on the disk, and some in both."""
    source = with_records(site, brokers=1)
    await_backup(source.broker(1))
    stop(source.brokers + source.controllers)
    cluster = site.cluster(settings={**site.minio.settings("prod0"), "moldau.s3.restore": "latest"}, brokers=1)
    check(len(cluster.consume("orders")) < len(RECORDS), "the bucket should lack the last records")
    del procedure.blocks[0]  # The restore has created the topic.
    procedure.run(cluster, TOPIC="orders", PARTITIONS="1", SOURCE=source.broker(1).logs)
    cluster.broker(1).await_ready()
    cluster.moldau("loss", "acknowledge", "--all")
    cluster.produce("orders", ["later"])
    equal(cluster.consume("orders"), [*RECORDS, "later"], "the records")


def rebuild_replicas(procedure: Procedure, site: TieredSite) -> None:
    cluster = with_records(site)
    procedure.run(cluster, RIGHT="2", ALL="1,2,3", **NAMES)
    equal(cluster.consume("orders"), RECORDS, "the records")


def miss_a_copied_segment(procedure: Procedure, site: TieredSite) -> None:
    cluster = with_records(site)
    until("a further segment is copied", WAIT,
          lambda: sum(each.metric("moldau_tier_remote_bytes") for each in cluster.brokers) > 800)
    stop(cluster.brokers)
    *others, last = cluster.brokers
    os.remove(segments(last, "orders")[0])
    last.start()
    cluster.await_offline("orders")
    Procedure("Force an unclean leader election").run(cluster, **NAMES)
    procedure.run(cluster, blocks=1, KEPT=str(last.id), **NAMES)
    start_together(others)
    procedure.run(cluster, ALL="1,2,3", **NAMES)
    equal(cluster.consume("orders"), RECORDS, "the records")


def lose_all_disks(_: Procedure, site: TieredSite) -> None:
    cluster = with_records(site, brokers=2)
    cluster.move_to_bucket("orders")
    stop(cluster.brokers)
    for broker in cluster.brokers:
        shutil.rmtree(broker.logs)
    start_together(cluster.brokers)
    cluster.await_offline("orders")
    Procedure("All replicas are damaged or lost").run(cluster, **NAMES)
    cluster.produce("orders", ["later"])
    equal(cluster.consume("orders"), [*RECORDS, "later"], "the records")


def controllers_forget_the_tiering(forgets_bucket: bool, procedure: Procedure, site: TieredSite) -> None:
    cluster = site.cluster(brokers=1, settings=dict.fromkeys(site.minio.settings("x"), "") if forgets_bucket else {})
    broker = cluster.broker(1)
    RecoveryCluster.create(cluster, "orders")
    procedure.run(cluster, blocks=2)
    broker.settings |= site.minio.settings("prod0")
    broker.restart()
    await_ready(cluster)
    cluster.produce("orders", HISTORY)
    cluster.move_to_bucket("orders")
    cluster.produce("orders", RECORDS)
    broker.settings["moldau.s3.restore.force"] = str(forgets_bucket).lower()
    procedure.run(cluster)
    broker.await_ready()
    cluster.moldau("topic", "alter", "orders", "-c", "remote.storage.enable=true")
    equal(cluster.consume("orders"), RECORDS, "the records")


def controllers_forget_the_topic(procedure: Procedure, site: TieredSite) -> None:
    cluster = site.cluster(brokers=1)
    await_backup(cluster.broker(1))
    procedure.run(cluster, blocks=2)
    await_ready(cluster)
    cluster.create("orders")
    await_backup(cluster.broker(1))
    before = datetime.datetime.now(datetime.UTC).isoformat(timespec="milliseconds")
    procedure.run(cluster)
    cluster.broker(1).await_ready()
    until("the difference is reported", WAIT, lambda: "has the topic orders" in str(cluster.losses()))
    restored = cluster.attempt("topic", "restore", "orders", "--time", before)
    check("offsets from 3" in restored.stdout + restored.stderr, f"later records should count as missing: {restored}")
    cluster.moldau("loss", "acknowledge", "--all")
    equal(cluster.consume("orders"), [], "the records after those of the bucket")


def follow(heading: str, test: Callable[..., None], sites: TieredSites) -> None:
    """Whatever the procedure has kept must then reach the bucket, and be read from there."""
    site = TieredSite(sites)
    test(Procedure(heading), site)
    cluster = site.clusters[-1]
    start_together([each for each in cluster.members() if not each.alive()])
    if "orders" not in cluster.moldau("topic", "list"):
        return
    cluster.await_in_sync("orders", cluster.brokers)
    kept = cluster.consume("orders")
    cluster.move_to_bucket("orders")
    equal(cluster.consume("orders"), kept, "the records in the bucket")
    if heading == CONTROLLERS and test is not lose_all_disks:
        for loss in cluster.losses():
            check(OLDER in loss["message"], str(loss))
    else:
        is_unclean = heading in UNCLEAN or test is lose_all_disks
        equal([loss["kind"] for loss in cluster.losses()], ["unclean"] if is_unclean else [], "the losses")


def damaged_batch_is_uploaded(sites: TieredSites) -> None:
    cluster = TieredSite(sites).cluster(brokers=1)
    cluster.create("orders", SMALL_SEGMENTS)
    cluster.moldau("topic", "alter", "orders", "-c", "remote.log.copy.disable=true")
    cluster.produce("orders", RECORDS)
    stop(cluster.brokers)
    flip_bit(segments(cluster.broker(1), "orders")[0], RECORDS[1])
    start_together(cluster.brokers)
    cluster.moldau("topic", "alter", "orders", "-c", "remote.log.copy.disable=false")
    cluster.move_to_bucket("orders")
    equal(cluster.consume("orders", "-o", str(len(HISTORY) + 2)), RECORDS[2:], "the records behind the damage")


def unreadable_batch_is_deleted(sites: TieredSites) -> None:
    """The checksum of a batch does not cover its offset."""
    cluster = TieredSite(sites).cluster(brokers=1)
    cluster.create("orders", SMALL_SEGMENTS)
    cluster.moldau("topic", "alter", "orders", "-c", "remote.log.copy.disable=true")
    cluster.produce("orders", RECORDS)
    first, second, *_ = segments(cluster.broker(1), "orders")
    with open(first, "r+b") as file:
        file.write(b"\x01")
    cluster.moldau("topic", "alter", "orders", "-c", "remote.log.copy.disable=false")
    until("health reports it", WAIT, lambda: "tier-failing" in cluster.findings())
    equal(cluster.consume("orders", "--count", str(len(HISTORY))), HISTORY, "the older records")
    end = int(os.path.basename(second).removesuffix(".log"))
    equal(cluster.client("delete", "orders", str(end)), "deleted", "DeleteRecords")
    cluster.move_to_bucket("orders")
    equal(cluster.consume("orders", "-o", "beginning"), (HISTORY + RECORDS)[end:], "the later records")


def disk_is_freed(sites: TieredSites) -> None:
    cluster = TieredSite(sites).cluster(brokers=1)
    cluster.create("archive", "segment.bytes=1048576")
    values = [os.urandom(50_000).hex() for _ in range(40)]
    cluster.moldau("produce", "archive", lines=values)
    first = segments(cluster.broker(1), "archive")[0]
    documented(sites.commands(cluster.bootstrap), "config set topic archive")
    until("the first segment is freed", WAIT, lambda: not os.path.exists(first))
    check(cluster.consume("archive") == values, "records are missing")


def run_recovery(suite: Suite, sites: TieredSites) -> None:
    tests: dict[str, Any] = {**TESTS, "Take over another cluster's data": take_over,
                             "Replicas differ": rebuild_replicas, "A segment is missing": miss_a_copied_segment}
    for heading in procedures():
        sites.run(suite, f"recovery: {heading}", functools.partial(follow, heading, tests[heading]), long=True)
    tests = {"all disks of the brokers are lost": lose_all_disks,
             "the controllers forget a topic": controllers_forget_the_topic,
             "the controllers forget the tiering": functools.partial(controllers_forget_the_tiering, False),
             "the controllers forget the bucket": functools.partial(controllers_forget_the_tiering, True)}
    for name, test in tests.items():
        sites.run(suite, f"recovery: {name}", functools.partial(follow, CONTROLLERS, test), long=True)
    sites.run(suite, "recovery: a damaged batch is uploaded as it is", damaged_batch_is_uploaded, long=True)
    sites.run(suite, "recovery: an unreadable batch is deleted", unreadable_batch_is_deleted, long=True)
    sites.run(suite, "recovery: a disk is freed without a loss", disk_is_freed, long=True)
