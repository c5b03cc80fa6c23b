"""The loads of `./dev bench production`. Each runs once against one side, and returns its figures."""

import os
import shutil
import tempfile
import time
from pathlib import Path

from bench import pages
from bench.production import clusters, rules
from bench.production.client import SIZE, Client, Figures, per_record
from bench.production.volume import Limits
from harness import deps
from harness.checks import check
from harness.dev import Dev
from harness.process import run

BULK_PARTITIONS, KEYED_PARTITIONS, IDLE_PARTITIONS = 30, 100, 10_000
TAIL_RECORDS = 200_000  # These fit into the page cache of a broker's cgroup.
BACKLOG_RECORDS = pages.CYCLE // SIZE
FIRST_RECORDS, KEYS = 1000, 100_000
KEYED_RATE = 5000
LEAD_IN_SECONDS = 3
DURABLE = ("acks=all", "enable.idempotence=true")
AT_ONCE = (*DURABLE, "linger.ms=0")
# Memory that a virtual machine touches for the first time is expensive, so the producer's queue is short.
BULK = (*DURABLE, "queue.buffering.max.kbytes=65536")
SMALL = (*DURABLE, "batch.num.messages=4", "queue.buffering.max.messages=2000")
# librdkafka pauses fetching for a second when its queue is full.
EAGER = ("fetch.wait.max.ms=10", "queued.max.messages.kbytes=1000000", "queued.min.messages=1000000")
# By default, librdkafka may take a second to ask for the new leader.
WATCHFUL = (*AT_ONCE, "topic.metadata.refresh.interval.ms=100", "metadata.max.age.ms=900000")


def prepare(client: Client, topic: str, *more: object) -> None:
    run(client.command("produce", topic, BULK, *more), timeout=300)


def fetched_topic(client: Client) -> str:
    """Once every partition has acknowledged a record, all followers are fetching the new topic."""
    topic = client.new_topic(BULK_PARTITIONS)
    prepare(client, topic, "--records", FIRST_RECORDS, "--keys", FIRST_RECORDS)
    return topic


def flood(client: Client, topic: str, lead_in_records: int) -> Figures:
    """Ends early if the replicas would fill more than two thirds of the free space."""
    free = shutil.disk_usage(client.cluster.brokers[0].data).free
    records_max = free * 2 // 3 // SIZE // (1 if client.cluster.site.volumes else clusters.REPLICAS)
    figures = client.load("produce", topic, BULK, "--warm", lead_in_records, "--records", records_max,
                          "--seconds", client.seconds)
    busy_s = figures["client_cpu_s"] + figures["other_cpu_s"]
    return figures | {"lead_in_records": lead_in_records,
                      "machine_busy_percent": 100 * busy_s / figures["seconds"] / (os.cpu_count() or 1)}


def bulk(client: Client) -> Figures:
    """The lead-in fills the page cache of each broker's cgroup, so that the measured part reuses pages."""
    return flood(client, fetched_topic(client), FIRST_RECORDS if client.is_quick else pages.CACHE // SIZE)


def sustained_bulk(client: Client, limits: Limits) -> Figures:
    """The time lasts until all replicas are on the volumes, so that the page cache does not add to the rate."""
    topic = fetched_topic(client)
    with client.counting_writes() as figures:
        figures |= flood(client, topic, FIRST_RECORDS)
        ended = time.monotonic()
        client.cluster.await_in_sync(topic)
        os.sync()
        figures["sync_seconds"] = time.monotonic() - ended
        figures["rate"] = figures["records"] / (figures["seconds"] + figures["sync_seconds"])
    return figures | {"share_of_limit": figures["rate"] * SIZE / 1e6 / limits.mb_per_s}


def tail(client: Client) -> Figures:
    topic = client.new_topic(BULK_PARTITIONS)
    prepare(client, topic, "--records", TAIL_RECORDS)
    os.sync()
    return client.load("consume", topic, EAGER, "--partitions", BULK_PARTITIONS, "--records", TAIL_RECORDS,
                       "--warm-passes", 1, "--seconds", client.seconds)


def catch_up(client: Client) -> Figures:
    """The first pass is not measured, because it reads into pages that the virtual machine has not touched yet."""
    if not client.backlog:
        prepare(client, client.new_topic(BULK_PARTITIONS), "--records", BACKLOG_RECORDS)
        client.backlog = client.topics.pop()
    topic = client.backlog

    def read() -> Figures:
        client.cluster.evict(topic)
        return client.load("consume", topic, EAGER, "--partitions", BULK_PARTITIONS, "--records", BACKLOG_RECORDS,
                           "--warm-passes", 0)

    read()
    before, passes = client.cluster.synced_disks(), [read()]
    while sum(each["seconds"] for each in passes) < client.seconds:
        passes.append(read())
    figures = per_record({key: sum(each[key] for each in passes)
                          for key in ("records", "seconds", "cpu_s", "switches")})
    if before and (after := client.cluster.synced_disks()):
        figures["read_per_byte"] = (after.bytes_read - before.bytes_read) / (figures["records"] * SIZE)
    return figures


def small(client: Client, nagle_disabled: str, *prefix: str) -> Figures:
    topic = client.new_topic(KEYED_PARTITIONS)
    return client.run([*prefix, *client.command(
        "produce", topic, (*SMALL, f"socket.nagle.disable={nagle_disabled}"), "--keys", KEYS, "--warm", FIRST_RECORDS,
        "--records", 10**9, "--seconds", client.seconds)])


def small_old(client: Client) -> Figures:
    """This is the system's librdkafka. Releases before 2.10 leave Nagle's algorithm on."""
    return small(client, "false")


def small_current(client: Client) -> Figures:
    """This is the librdkafka of the confluent-kafka wheel that the client tests use."""
    library = next(Path(deps.python()).parents[1].glob("lib/*/site-packages/confluent_kafka.libs/librdkafka*"))
    return small(client, "true", "env", f"LD_PRELOAD={library}")


def java(*words: object) -> list[object]:
    return ["java", "-cp", deps.compiled(deps.kafka_lib(False), "bench-production", str(Path(__file__).parent)), *words]


def small_java(client: Client) -> Figures:
    assert client.cluster.site.certificates
    return client.run(java("SmallBatches", client.cluster.bootstrap, client.new_topic(KEYED_PARTITIONS),
                           client.cluster.site.certificates.ca / "ca.crt", client.seconds))


def paced(client: Client, verb: str, topic: str, settings: tuple[str, ...], rate: int, *more: object) -> Figures:
    lead_in = 1 if client.is_quick else LEAD_IN_SECONDS
    return on_schedule(client, rate * lead_in, client.command(
        verb, topic, settings, "--rate", rate, "--size", SIZE, "--warm-seconds", lead_in, "--seconds", client.seconds,
        *more))


def on_schedule(client: Client, lead_in_records: int, command: list[object]) -> Figures:
    """Latency counts from when a record was due."""
    with client.counting_writes() as figures:
        figures |= client.run(command) | {"lead_in_records": lead_in_records}
    figures.pop("lag", None)
    figures |= figures.pop("whole_way", {})
    sustained = rules.is_sustained(figures["first_p50_us"] / 1e3, figures["last_p50_us"] / 1e3)
    return figures | {"p50_ms": figures["p50_us"] / 1e3, "p99_ms": figures["p99_us"] / 1e3, "sustained": sustained}


def with_consumer(client: Client, partitions: int, settings: tuple[str, ...], rate: int) -> Figures:
    return paced(client, "lag", client.new_topic(partitions), settings, rate, "--partitions", partitions,
                 "--copy", client.cluster.bootstrap, *(f"--copy-set={each}" for each in client.security()))


def live(client: Client) -> Figures:
    return with_consumer(client, BULK_PARTITIONS, DURABLE, 10_000)


def single(client: Client) -> Figures:
    return with_consumer(client, 1, AT_ONCE, 1000)


def latency(client: Client) -> Figures:
    return with_consumer(client, BULK_PARTITIONS, AT_ONCE, 1000)


def keyed(client: Client) -> Figures:
    return paced(client, "openloop", client.new_topic(KEYED_PARTITIONS), DURABLE, KEYED_RATE, "--keys", KEYS)


def keyed_java(client: Client) -> Figures:
    """The client uses only the JVM's first compiler, which finishes during the lead-in."""
    lead_in = 1 if client.is_quick else 2 * LEAD_IN_SECONDS
    return on_schedule(client, KEYED_RATE * lead_in, java(
        "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "KeyedRecords", client.cluster.bootstrap,
        client.new_topic(KEYED_PARTITIONS), KEYED_RATE, lead_in, client.seconds))


def failover(client: Client) -> Figures:
    """The result is the longest wait of a record. The program goes on until every record is acknowledged."""
    topic, broker = client.new_topic(2 * clusters.REPLICAS), client.cluster.broker_to_kill()
    leaders = {each.leader for each in client.cluster.partitions(topic)}
    check(client.cluster.brokers.index(broker) + 1 in leaders, f"the broker to kill leads no partition of {topic}")
    figures = client.run(client.command("openloop", topic, WATCHFUL, "--rate", 300, "--size", SIZE, "--keys", KEYS,
                                        "--warm-seconds", LEAD_IN_SECONDS, "--seconds", 5), at_start=broker.kill)
    client.cluster.restart(broker)
    client.cluster.await_in_sync(topic)
    return {"pause_s": figures["max_us"] / 1e6}


def memory(client: Client) -> Figures:
    """The cluster has had no load yet."""
    cluster, figures, seconds = client.cluster, {}, min(client.seconds, 5)
    if isinstance(cluster, clusters.Moldau):
        node = Dev(tempfile.mkdtemp(dir=cluster.folder), cluster.binaries / "moldau")
        try:
            node.start()
            time.sleep(seconds)
            figures["node_mb"] = node.memory() / 1e6
        finally:
            node.kill()
    else:
        time.sleep(seconds)
    # Kafka's brokers are also its controllers.
    return figures | {"broker_mb": sum(member.memory() for member in cluster.members) / len(cluster.brokers) / 1e6}


def idle(client: Client) -> Figures:
    """The result is the quietest of twelve intervals, so that the work after the creation is not counted.

    The cluster ends afterwards, because that many partitions would take CPU time from the next side."""
    for _ in range(10):
        client.new_topic(IDLE_PARTITIONS // 10)
    shares, seconds = [], min(client.seconds, 5)
    for _ in range(12):
        with client.measuring() as figures:
            time.sleep(seconds)
        shares.append(figures["cpu_s"] / seconds)
    client.topics.clear()
    client.cluster.end()
    return {"cores_percent": 100 * min(shares)}
