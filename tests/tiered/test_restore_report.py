"""Restores under other settings and from incomplete buckets, and checks what consumers get and what is reported."""

import functools
import os
import time

from confluent_kafka import Consumer, Producer, TopicPartition

from harness import link
from harness.checks import Failed, check, equal
from harness.cluster import Commands
from harness.minio import Minio, TieredSites
from harness.node import Moldau, Settings
from harness.suite import Suite
from harness.wait import until
from tiered.backups import (
    PROMPT,
    TIERED,
    await_backup,
    await_bucket,
    await_retention,
    consume,
    lines,
    lose,
    new_node,
    output,
    reported,
    restore,
    stop_uploads,
)

MONTH_MS = 30 * 86_400_000


def start(sites: TieredSites, settings: Settings | None = None) -> tuple[Minio, Moldau, Commands]:
    minio = sites.start_minio()
    node = new_node(sites, minio, settings=settings)
    node.start()
    return minio, node, sites.commands(node.bootstrap)


def produce_old(node: Moldau, topic: str, values: list[str]) -> None:
    producer = Producer({"bootstrap.servers": node.bootstrap})
    for key, value in enumerate(values):
        producer.produce(topic, value, str(key), timestamp=int(time.time() * 1000) - MONTH_MS)
    equal(producer.flush(link.TIMEOUT), 0, "the undelivered records")


def read_as(commands: Commands, group: str, topic: str) -> str:
    return output(commands, "consume", topic, "-g", group, "-e")


def seek(commands: Commands, group: str, topic: str, offset: int, *words: str) -> None:
    commands.run("group", "seek", group, "--topic", topic, "--to", str(offset), "--execute", *words)


def other_rules_lose_nothing(sites: TieredSites) -> None:
    minio, old, before = start(sites, {"log.retention.ms": "-1"})
    before.run("topic", "create", "orders", *TIERED)
    before.run("topic", "create", "_schemas", "-c", "cleanup.policy=compact")
    schemas = [os.urandom(50_000).hex() for _ in range(3)]
    produce_old(old, "orders", lines(0, 10).split())
    produce_old(old, "_schemas", schemas)
    consumer = Consumer({"bootstrap.servers": old.bootstrap, "group.id": "wordy"})
    consumer.commit(offsets=[TopicPartition("orders", 0, 7, metadata="x" * 100)], asynchronous=False)
    consumer.close()
    before.run("config", "set", "broker", "default", "log.message.timestamp.before.max.ms=604800000",
               "message.max.bytes=5000")
    before.run("quota", "set", "--user", "ANONYMOUS", "producer_byte_rate=100")
    await_bucket([old])
    lose(old)

    new, after = restore(sites, minio, {"offset.metadata.max.bytes": "10", "log.retention.ms": "1"})
    await_retention(new, after)
    equal(consume(after, "orders"), lines(0, 10), "the old records")
    check(consume(after, "_schemas").split() == schemas, "the old and large schemas should be back")
    equal(read_as(after, "wordy", "orders"), lines(7, 10), "what the group reads")
    check("without their metadata" in reported(after, application="wordy")[0]["message"], "the report of the group")
    refusal = after.run("produce", "orders", lines=os.urandom(6000).hex() + "\n", code=None)
    check("MESSAGE_TOO_LARGE" in refusal, f"the limit should apply to clients again: {refusal}")


def pipelines_refill_their_output(sites: TieredSites) -> None:
    settings = {"moldau.s3.backup.topics": "prices"}
    minio, old, before = start(sites, settings)
    for topic in ("input", "output"):
        before.run("topic", "create", topic, *TIERED)
    before.run("topic", "create", "prices", "-c", "cleanup.policy=compact")
    before.run("produce", "prices", "-K", ":", lines="read:0\n" + "".join(f"{n % 10}:{n}\n" for n in range(1, 100)))
    seek(before, "cache", "prices", 50)
    before.run("produce", "input", lines=lines(0, 100))

    def copy(first: int, end: int) -> None:
        before.run("produce", "output", lines=lines(first, end))
        seek(before, "copy", "input", end)
        seek(before, "workers", "input", end, "--type", "share")

    copy(0, 40)
    await_bucket([old])
    stop_uploads(before, "output")
    copy(40, 100)
    await_backup(old)
    backups = minio.objects("prod/moldau/backups/")
    await_backup(old)
    equal(minio.objects("prod/moldau/backups/"), backups, "the backups of an idle cluster")
    lose(old)

    new, after = restore(sites, minio, settings)
    if sites.long:  # A second restore keeps the offsets and the report of the first.
        await_backup(new)
        lose(new)
        new, after = restore(sites, minio, settings)
    equal(consume(after, "output") + read_as(after, "copy", "input"), lines(0, 100), "the output and what follows")
    equal(output(after, "consume", "input", "-g", "workers", "--queue", "-n", "1"), "40\n", "the next job")
    equal(read_as(after, "cache", "prices"), lines(90, 100), "the unread values of the compacted topic")
    missing = reported(after, kind="not-restored", topic="output", partition=0, start_offset=40)
    check(any("There were 60 " in loss["message"] for loss in missing), f"the report of the output: {missing}")
    equal({loss["application"] for loss in reported(after, kind="application")}, {"copy", "workers"}, "the groups")
    check("missing records of output-0" in new.log(), f"the log should have the report:\n{new.log()}")


def incomplete_copy(part: str, gives_up: bool, sites: TieredSites) -> None:
    minio, old, before = start(sites)
    before.run("topic", "create", "orders", *TIERED)
    before.run("produce", "orders", lines=lines(0, 100))
    seek(before, "billing", "orders", 70)
    await_bucket([old])
    lose(old)
    left_out = {key: minio.get(key) for key in minio.objects("prod/orders-") if part in key}
    for key in left_out:
        minio.delete(key)

    _, after = restore(sites, minio)
    check(reported(after, kind="gap", topic="orders", start_offset=0, end_offset=100), f"{reported(after)}")
    for key in () if gives_up else left_out:
        minio.put(key, left_out[key])

    def is_mended() -> bool:
        if gives_up:
            after.run("loss", "acknowledge", "--all", "--give-up", code=None)
        return link.end_offsets(after.bootstrap, "orders") == [100] and not reported(after, kind="gap")

    until("the partition is available", link.TIMEOUT, is_mended, retry_on=(Failed,))
    after.run("produce", "orders", lines=lines(100, 110))
    # This consumer would skip the new records if its offset were outside the log.
    consumer = Consumer({"bootstrap.servers": after.bootstrap, "group.id": "billing", "auto.offset.reset": "error"})
    consumer.assign([TopicPartition("orders", 0)])
    first = consumer.poll(link.TIMEOUT)
    consumer.close()
    equal(first and first.value(), b"100" if gives_up else b"70", "the group's next record")


def stuck_parts_block_nothing(sites: TieredSites) -> None:
    """One partition's folder cannot be read, and a compacted topic is below its minimum ISR."""
    minio = sites.start_minio()
    old = sites.new_cluster(2, 1, {**PROMPT, **minio.settings("prod")})
    old.start()
    before = sites.commands(old.bootstrap)
    before.run("topic", "create", "stuck", "-r", "2", *TIERED)
    before.run("topic", "create", "_schemas", "-r", "2", "-c", "cleanup.policy=compact", "-c", "min.insync.replicas=2")
    before.run("produce", "_schemas", "-K", ":", lines="a:1\n")
    await_bucket(old.brokers)
    lose(*old.members())

    proxy = sites.start_proxy(minio)
    proxy.set(denied=["LIST"], only="stuck-")
    new = sites.new_cluster(2, 1, {**PROMPT, **minio.settings("prod", proxy), "moldau.s3.restore": "latest",
                                   "moldau.s3.restore.brokers": "2"})
    for member in new.members():
        member.ready_within = 300
        member.launch()
    until("the topics are created", link.TIMEOUT, explain=new.logs,
          condition=lambda: any("stuck-0" in broker.log() for broker in new.brokers))
    new.brokers[1].kill()
    new.brokers[0].await_ready()
    after = sites.commands(new.bootstrap)
    check("unavailable" in reported(after, topic="stuck", kind="not-restored")[0]["message"], f"{reported(after)}")
    check("Too few replicas" in reported(after, topic="_schemas")[0]["message"], f"{reported(after)}")
    new.brokers[1].start()
    until("the schema is readable", link.TIMEOUT, lambda: consume(after, "_schemas") == "1\n")


def run_restore_report(suite: Suite, sites: TieredSites) -> None:
    sites.run(suite, "report: other defaults and stricter limits lose nothing", other_rules_lose_nothing)
    sites.run(suite, "report: pipelines refill their output", pipelines_refill_their_output)
    sites.run(suite, "report: stuck parts block nothing", stuck_parts_block_nothing, long=True)
    for what, part in (("folder", "/0/"), ("manifest", "/manifests/")):
        for ending, gives_up in (("comes back", False), ("is given up", True)):
            sites.run(suite, f"report: a missing {what} {ending}", functools.partial(incomplete_copy, part, gives_up),
                      long=True)
