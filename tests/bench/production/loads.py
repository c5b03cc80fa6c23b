"""The workloads of `./dev bench production`, and their targets as ratios to Apache Kafka."""

import contextlib
import json
import os
import signal
import subprocess
import time
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from bench import pages
from bench.production.clusters import Certificates, Cluster
from bench.workloads import Metric, Workload
from harness import deps
from harness.process import run, spawn

Figures = dict[str, Any]

SIZE = 1024
BULK_PARTITIONS, SMALL_PARTITIONS, IDLE_PARTITIONS = 30, 100, 10_000
BULK_RECORDS = 600_000
TAIL_RECORDS = 200_000  # These fit into the page cache of a broker's cgroup.
TAIL_PASSES = 6
BACKLOG_RECORDS = pages.CYCLE // SIZE
FIRST_RECORDS = 1000
DURABLE = ("acks=all", "enable.idempotence=true")
# Memory that a virtual machine touches for the first time is expensive, so the producer's queue is short.
BULK = (*DURABLE, "queue.buffering.max.kbytes=65536")
SMALL = (*DURABLE, "batch.num.messages=4", "queue.buffering.max.messages=2000")
# librdkafka pauses fetching for a second when its queue is full.
EAGER = ("fetch.wait.max.ms=10", "queued.max.messages.kbytes=1000000", "queued.min.messages=1000000")


@dataclass
class Client:
    """Runs loads against one cluster. With `profiles`, each measured load leaves a profile of the cluster there."""

    cluster: Cluster
    binaries: Path
    certificates: Certificates
    seconds: float
    profiles: Path | None = None
    created: int = 0
    topics: dict[str, list[str]] = field(default_factory=dict)  # By workload, the newest last.

    def new_topic(self, workload: str, partitions: int) -> str:
        self.created += 1
        topic = f"{workload}-{self.created}"
        self.cluster.create(topic, partitions)
        self.topics.setdefault(workload, []).append(topic)
        return topic

    def settle(self, kept: int = 1) -> None:
        """Frees the disk, and leaves no dirty pages for the kernel to write during the next load.

        Each workload keeps its newest topic, so that the next load reuses that topic's pages in the broker's cgroup."""
        for topics in self.topics.values():
            while len(topics) > kept:
                self.cluster.delete(topics.pop(0))
        os.sync()

    def tls(self) -> tuple[str, str]:
        return "security.protocol=ssl", f"ssl.ca.location={self.certificates.ca}/ca.crt"

    def load(self, command: str, topic: str, settings: tuple[str, ...], *more: object, preload: str = "") -> Figures:
        words = [self.binaries / "bench_load", command, "--bootstrap", self.cluster.bootstrap, "--topic", topic, *more]
        words += [f"--set={each}" for each in (*self.tls(), *settings)]
        return dict(json.loads(run(words, timeout=600, env={"LD_PRELOAD": preload}).out.splitlines()[-1]))

    @contextlib.contextmanager
    def measuring(self, name: str) -> Iterator[Figures]:
        """The caller adds its results. The cluster's CPU time is added at the end, also for each GB if it is known."""
        figures: Figures = {}
        profiler = self.profiles and spawn(
            ["perf", "record", "-q", "-F", "999", "-g", "-p", ",".join(map(str, self.cluster.pids())), "-o",
             self.profiles / f"{name}.data"], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        before = self.cluster.cpu_seconds()
        yield figures
        figures["cpu_s"] = self.cluster.cpu_seconds() - before
        if profiler:
            profiler.send_signal(signal.SIGINT)
            profiler.wait(60)
        if "records" in figures:
            figures["cpu_s_per_gb"] = figures["cpu_s"] / (figures["records"] * SIZE) * 1e9
            figures["rate"] = figures["records"] / figures["seconds"]


def bulk(client: Client) -> Figures:
    topic = client.new_topic("bulk", BULK_PARTITIONS)
    # Once every partition has acknowledged a record, all followers are fetching the new topic.
    client.load("produce", topic, DURABLE, "--records", FIRST_RECORDS, "--keys", FIRST_RECORDS)
    with client.measuring("bulk") as figures:
        figures |= client.load("produce", topic, BULK, "--warm", FIRST_RECORDS, "--records", BULK_RECORDS)
    return figures


def consume(client: Client, topic: str, records: int, passes: int) -> Figures:
    return client.load("consume", topic, EAGER, "--partitions", BULK_PARTITIONS, "--records", records,
                       "--warm-passes", 0, "--passes", passes)


def tail(client: Client) -> Figures:
    topic = client.new_topic("tail", BULK_PARTITIONS)
    client.load("produce", topic, BULK, "--records", TAIL_RECORDS)
    with client.measuring("tail") as figures:
        figures |= consume(client, topic, TAIL_RECORDS, TAIL_PASSES)
    return figures


def catch_up(client: Client) -> Figures:
    """The first pass is not measured, because it reads into pages that the virtual machine has not touched yet."""
    if "catch-up" not in client.topics:
        client.load("produce", client.new_topic("catch-up", BULK_PARTITIONS), BULK, "--records", BACKLOG_RECORDS)
    topic, = client.topics["catch-up"]
    client.cluster.evict(topic)
    consume(client, topic, BACKLOG_RECORDS, 1)
    client.cluster.evict(topic)
    with client.measuring("catch-up") as figures:
        figures |= consume(client, topic, BACKLOG_RECORDS, 1)
    return figures


def small(client: Client, name: str, nagle_disabled: str, preload: str = "") -> Figures:
    topic = client.new_topic(name, SMALL_PARTITIONS)
    settings = (*SMALL, f"socket.nagle.disable={nagle_disabled}")
    more = ("--keys", 100_000, "--warm", 1000, "--records", 10**9, "--seconds", client.seconds)
    with client.measuring(name) as figures:
        figures |= client.load("produce", topic, settings, *more, preload=preload)
    return figures


def small_old(client: Client) -> Figures:
    """This is the system's librdkafka. Releases before 2.10 leave Nagle's algorithm on."""
    return small(client, "small-old", "false")


def small_current(client: Client) -> Figures:
    """This is the librdkafka of the confluent-kafka wheel that the client tests use."""
    library = next(Path(deps.python()).parents[1].glob("lib/*/site-packages/confluent_kafka.libs/librdkafka*"))
    return small(client, "small-current", "true", str(library))


def small_java(client: Client) -> Figures:
    topic = client.new_topic("small-java", SMALL_PARTITIONS)
    class_path = deps.compiled(deps.kafka_lib(False), "bench-production", str(Path(__file__).parent))
    command = ["java", "-cp", class_path, "SmallBatches", client.cluster.bootstrap, topic,
               client.certificates.ca / "ca.crt", client.seconds]
    with client.measuring("small-java") as figures:
        figures |= json.loads(run(command, timeout=300).out.splitlines()[-1])
    return figures


def latency(client: Client) -> Figures:
    topic = client.new_topic("latency", BULK_PARTITIONS)
    more = ["--copy", client.cluster.bootstrap, *(f"--copy-set={each}" for each in client.tls()), "--partitions",
            BULK_PARTITIONS, "--rate", 1000, "--size", SIZE, "--warm-seconds", client.seconds, "--seconds",
            client.seconds]
    with client.measuring("latency") as figures:
        seen = client.load("lag", topic, (*DURABLE, "linger.ms=0"), *more)["whole_way"]
    return figures | {"p50_ms": seen["p50_us"] / 1e3, "p99_ms": seen["p99_us"] / 1e3}


def create_idle_partitions(client: Client) -> None:
    client.settle(kept=0)
    for number in range(10):
        client.cluster.create(f"idle-{number}", IDLE_PARTITIONS // 10)


def idle(client: Client) -> Figures:
    """The result is the quietest of six intervals, so that the work after the creation is not counted."""
    shares = []
    for _ in range(6):
        with client.measuring("idle") as figures:
            time.sleep(client.seconds)
        shares.append(figures["cpu_s"] / client.seconds)
    return {"cores_percent": 100 * min(shares)}


def cpu(target: float) -> Metric:
    return Metric("cpu_s_per_gb", "s/GB", "CPU of all nodes", target)


def rate(target: float) -> Metric:
    return Metric("rate", "1/s", "records", target, more_is_better=True)


IDLE = Workload("idle", "10,000 idle partitions", "", (Metric("cores_percent", "% of a core", "CPU", 0.1),), idle)
WORKLOADS = (
    Workload("bulk", "produce 1 KiB, 30 partitions", "", (cpu(0.25), rate(2)), bulk),
    Workload("tail", "consume from the page cache", "", (cpu(0.25),), tail),
    Workload("catch-up", "consume from the disk", "", (cpu(0.25),), catch_up),
    Workload("small-old", "small keyed batches, old librdkafka", "", (rate(3),), small_old),
    Workload("small-current", "small keyed batches, current librdkafka", "", (rate(3),), small_current),
    Workload("small-java", "small keyed batches, Java", "", (rate(3),), small_java),
    Workload("latency", "1,000 records/s with a consumer", "",
             (Metric("p50_ms", "ms", "end-to-end p50", 1), Metric("p99_ms", "ms", "end-to-end p99", 0.3)), latency),
    IDLE,
)
