"""Moves a busy Apache Kafka to a Moldau cluster with the commands of the manual."""

from confluent_kafka import KafkaError

from harness.checks import check, equal
from harness.link import TIMEOUT, Link, Sites, batches, end_offsets, leaders
from harness.suite import Suite
from harness.wait import until
from link.clients import (
    Reader,
    Record,
    Transactor,
    Writer,
    check_exactly_once,
    check_in_order,
    read_all,
    refusal,
)
from link.steps import await_caught_up, check_prefix, create_topic, run_tests, states

PROTOCOLS = ("classic", "consumer")
CONSUMED = ("orders", "payments")
COMPACTED = ("cleanup.policy=compact", "segment.ms=100", "min.cleanable.dirty.ratio=0.01")
CLEANER = {"log.cleaner.backoff.ms": "200"}


def create_topics(sites: Sites, source: str) -> None:
    """Both clusters keep compacting `sessions`. `profiles` has been compacted and then stays as it is."""
    create_topic(sites, source, "orders", 3, "retention.ms=86400000")
    create_topic(sites, source, "payments", 2)
    create_topic(sites, source, "sessions", 2, *COMPACTED)
    create_topic(sites, source, "profiles", 1, *COMPACTED)
    writer = Writer("profile", source, ["profiles"])

    def has_lost_records() -> bool:
        writer.write(10)
        return batches(source, "profiles", 0)[0].offset > 0

    until("the source compacts a topic", TIMEOUT, has_lost_records)
    sites.commands(source).run("topic", "alter", "profiles", "-c", "min.compaction.lag.ms=86400000")


def latest_values(records: list[Record]) -> dict[bytes | None, Record]:
    return {record.key: record for record in sorted(records, key=lambda record: record.offset)}


def check_refusals(link: Link) -> None:
    refused = link.json("promote", "--yes", code=1)
    check("refused" in [topic["outcome"] for topic in refused["topics"]], f"no topic is refused in {refused}")
    equal(set(states(link).values()), {"mirroring"}, "the states after a refused promotion")
    equal(refusal(link.bootstrap, "orders").code(), KafkaError.POLICY_VIOLATION, "the error of a write to a mirror")


def migrate(sites: Sites) -> str:
    kafka, cluster = sites.new_kafka(CLEANER), sites.new_cluster(settings={**CLEANER, "default.replication.factor": 3})
    kafka.launch()
    cluster.start()
    kafka.await_ready()
    source, target = kafka.bootstrap, cluster.bootstrap
    create_topics(sites, source)
    readers = [Reader(protocol, source, CONSUMED, protocol).start() for protocol in PROTOCOLS]
    direct = Writer("direct", source, ["orders", "sessions"], {"compression.type": "lz4"}).start()
    transactor = Transactor("before", source, ["payments"], "billing").start()

    link = sites.link(target, "old")
    link.run("create", "--source", source, "--topics", "*", "--groups", "*")
    for reader in readers:
        reader.await_partitions(5)
    await_caught_up(link)
    link.run("status")
    link.run("verify")
    check_refusals(link)

    # The consumers stop in the middle of their topics, and the producers write on.
    read_before = [reader.stop() for reader in readers]
    link.run("update", "--forward-writes")
    transactor.await_more()
    transactor.stop()
    check(transactor.begin(), "no transaction is open")
    # A broker that knows of a topic from after the update also knows of the update.
    create_topic(sites, source, "refunds", 1)
    link.until("a new topic is mirrored", lambda: all(leaders(each.bootstrap, "refunds") for each in cluster.brokers))
    moved = Writer("moved", target, ["orders", "sessions"], {"compression.type": "zstd"}).start()
    moved.await_more()
    direct.stop()

    link.run("promote", "--yes", "--abort-transactions")
    equal(states(link), dict.fromkeys((*CONSUMED, "profiles", "refunds", "sessions"), "promoted"), "the states")
    source_ends = end_offsets(source, "orders")
    readers = [Reader(protocol, target, CONSUMED, protocol, continues=True).start() for protocol in PROTOCOLS]
    successor = Transactor("after", target, ["payments"], "billing").start()
    successor.await_more(16)
    moved.await_more()
    written = [*direct.records, *moved.stop(), *transactor.records, *successor.stop()]
    check_in_order(moved)
    equal(end_offsets(source, "orders"), source_ends, "the source's end offsets after the promotion")
    forwarded = sum(record.offset < source_ends[record.partition] for record in moved.records if record[0] == "orders")
    check(forwarded, "no write was forwarded")

    consumed = [record for record in written if record.topic in CONSUMED]
    for reader, before in zip(readers, read_before, strict=True):
        check_exactly_once(before + reader.stop_after(len(consumed) - len(before)), consumed, reader.name)
    check_prefix(source, target, [*CONSUMED, "profiles"])
    equal(latest_values(read_all(target, ["sessions"])),
          latest_values([record for record in written if record.topic == "sessions"]), "the compacted topic")
    link.run("delete", "--yes")
    cluster.stop_cleanly()
    return f"{len(written)} records, {forwarded} of them forwarded orders"


def run_migration(suite: Suite, sites: Sites) -> None:
    run_tests(suite, sites, {"migration: a busy Apache Kafka moves to a Moldau cluster": migrate})
