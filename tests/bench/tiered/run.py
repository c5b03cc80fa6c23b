#!/usr/bin/env python3
"""Measures tiered storage on one node, with MinIO behind a proxy that adds 30 ms to each request.

All load goes to processes that this script starts on 127.0.0.1. docs/reference/benchmarks.md has the method."""

import argparse
import json
import math
import shutil
import statistics
import sys
import tempfile
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from bench import report
from bench.tiered.readers import Downloader, reading
from harness import wire
from harness.checks import check, equal
from harness.minio import TieredSites
from harness.node import Moldau
from harness.process import cpu_seconds, kill_all, run
from harness.suite import exit_on_sigterm
from harness.tree import ROOT
from harness.wait import until

DELAY, RECORD_SIZE, SEGMENTS, PATIENCE = 0.030, 1000, 8, 1800
HOT_RATE, COLD_BYTES_PER_SECOND = 2000, 50e6
# Every record is uploaded and leaves the disk within seconds.
TIERED = {"remote.storage.enable": "true", "local.retention.ms": "1000", "moldau.remote.upload.max.ms": "1000"}
TIERED_OPTIONS = [word for key, value in TIERED.items() for word in ("-c", f"{key}={value}")]
PROMPT = {"remote.log.manager.task.interval.ms": "500", "log.retention.check.interval.ms": "500",
          "log.segment.delete.delay.ms": "0", "moldau.s3.backup.interval.ms": "500"}
COLD_READ = "cold read of one partition, relative to a plain download"
FIRST_BYTE = "first records of a cold read, round trips"
HOT_P99 = "p99 of a hot consumer beside a cold one at 50 MB/s, relative to its p99 alone"
UPLOAD_CPU = "CPU time for uploading, relative to that for producing"
MEMORY = "added memory after a year of these partitions, MB"
IDLE = "PUT and LIST requests of three idle brokers in a day"
RESTORE = "restore of these partitions until the first read, s"
TARGETS = {COLD_READ: ">= 0.8", FIRST_BYTE: "<= 3", HOT_P99: "<= 1.2", UPLOAD_CPU: "<= 1", MEMORY: "<= 200",
           RESTORE: "<= 60", IDLE: "<= 10,000"}
Figures = dict[str, float]


def say(text: str) -> None:
    print(f"bench: {text}", file=sys.stderr, flush=True)


def timed(action: Callable[[], Any]) -> tuple[float, Any]:
    began = time.monotonic()
    result = action()
    return time.monotonic() - began, result


class Bench:
    """The bucket, and the nodes that use it."""

    def __init__(self, sites: TieredSites, arguments: argparse.Namespace) -> None:
        self.sites, self.arguments = sites, arguments
        self.minio = sites.start_minio()
        self.proxy = sites.start_proxy(self.minio)

    def start_node(self, prefix: str, settings: dict[str, str]) -> Moldau:
        # This is the checksum that brokers choose for Amazon S3.
        settings = {"moldau.s3.checksum": "crc32c", **settings}
        node = self.sites.new_moldau({**self.minio.settings(prefix, through=self.proxy), **settings})
        node.ready_within = PATIENCE
        node.start()
        return node

    def restore(self, prefix: str) -> Moldau:
        return self.start_node(prefix, {"moldau.s3.restore": "latest", "moldau.s3.restore.force": "true"})

    def create_topic(self, node: Moldau, topic: str, partitions: int, configs: dict[str, str]) -> None:
        with wire.Connection(node, timeout=PATIENCE) as connection:
            error = wire.create_topic(connection, topic, partitions, {"retention.ms": "-1", **configs})
            check(error in (0, 7), f"CreateTopics has failed with the error {error}")  # 7 is REQUEST_TIMED_OUT.
            until(f"the leaders of {topic}", PATIENCE,
                  lambda: wire.fetch(connection, topic, 0, partition=partitions - 1, wait_ms=0)[0] == 0)

    def load(self, verb: str, node: Moldau, topic: str, *words: object) -> Any:
        command = [self.sites.binaries / "bench_load", verb, "--bootstrap", node.bootstrap, "--topic", topic, "--size",
                   RECORD_SIZE, "--set", "enable.idempotence=true", "--set", "batch.size=65536", *words]
        return json.loads(run(list(map(str, command)), timeout=PATIENCE).out.splitlines()[-1])

    def fill_bucket(self, prefix: str, partitions: int) -> None:
        """Leaves the backup of a lost cluster, whose topic `wide` has one record in each partition."""
        self.proxy.set()
        node = self.start_node(prefix, PROMPT)
        self.create_topic(node, "wide", partitions, TIERED)
        with wire.Connection(node, timeout=PATIENCE) as connection:
            for partition in range(partitions):
                equal(wire.produce(connection, "wide", wire.batch(), partition=partition)[0], 0, "the error of Produce")
        until("the uploads", PATIENCE, lambda: node.metric("moldau_tier_remote_segments") >= partitions, every=1)
        uploaded = time.monotonic()
        until("a backup", PATIENCE, lambda: node.metric("moldau_backup_bytes") > 0
              and node.metric("moldau_backup_age_seconds") + 1 < time.monotonic() - uploaded)
        discard(node)
        self.proxy.set(delay=DELAY)


def discard(node: Moldau) -> None:
    node.kill()
    shutil.rmtree(node.folder)


def await_first_read(node: Moldau, partition: int) -> None:
    def has_records() -> bool:
        with wire.Connection(node, timeout=PATIENCE) as connection:
            return bool(wire.fetch(connection, "wide", 0, partition=partition)[2])

    until(f"the records of wide-{partition}", PATIENCE, has_records, every=0.02, retry_on=(OSError, wire.Closed),
          explain=lambda: node.log()[-3000:])


class ColdTopic:
    """A node whose topic `cold` has one partition, with all of its records in the bucket."""

    def __init__(self, bench: Bench) -> None:
        self.bench, self.runs = bench, range(bench.arguments.runs)
        size = bench.arguments.megabytes * 1_000_000
        self.records = size // RECORD_SIZE
        bench.proxy.set(delay=DELAY)
        # The cache holds only a part of the topic, so that a second pass is as cold as the first.
        self.node = bench.start_node("cold/", {**PROMPT, "moldau.s3.cache.bytes": str(size // 4)})
        bench.create_topic(self.node, "cold", 1, {"segment.bytes": str(size // SEGMENTS)})
        self.downloader = Downloader(bench.proxy.port, bench.minio.bucket)

    def objects(self) -> dict[str, int]:
        return {key: size for key, size in self.bench.minio.objects("cold/").items() if key.endswith(".log")}

    def upload(self) -> Figures:
        """The topic becomes tiered only after it was written, so that each step has its own CPU time."""
        say("producing and uploading")
        node, pid = self.node, self.node.process.pid
        began = cpu_seconds(pid)
        self.bench.load("produce", node, "cold", "--records", self.records)
        produced = cpu_seconds(pid)
        self.bench.sites.commands(node.bootstrap).run("topic", "alter", "cold", *TIERED_OPTIONS)
        until("the local segments are gone", PATIENCE, retry_on=(OSError,), explain=lambda: node.log()[-3000:],
              condition=lambda: not any(each.stat().st_size for each in Path(node.logs, "cold-0").glob("*.log")))
        uploaded, gigabytes = cpu_seconds(pid), sum(self.objects().values()) / 1e9
        return {"CPU time for producing, s/GB": (produced - began) / gigabytes,
                "CPU time for uploading, s/GB": (uploaded - produced) / gigabytes,
                UPLOAD_CPU: (uploaded - produced) / (produced - began)}

    def empty_caches(self) -> None:
        self.node.stop()
        self.node.start()
        until("the manifest", PATIENCE, lambda: self.node.metric("moldau_tier_remote_segments") > 0)

    def first_byte(self) -> Figures:
        """Each read is in the middle of another segment. They go backwards, so that none was read ahead."""
        say("seeking")
        self.empty_caches()
        key = next(iter(self.objects()))
        round_trip = statistics.median(timed(lambda: self.downloader.get(key, 0, 1))[0] for _ in range(9))
        with reading(self.node.port, "cold") as reader:
            waits = []
            for segment in reversed(range(SEGMENTS)):
                offset = int(self.records * (segment + 0.5) / SEGMENTS)
                waits.append(timed(lambda offset=offset: reader.fetch(offset))[0])  # type: ignore[misc]
        wait = statistics.median(waits)
        return {"round trip to the bucket, ms": round_trip * 1e3, "first records of a cold read, ms": wait * 1e3,
                FIRST_BYTE: wait / round_trip}

    def throughput(self) -> Figures:
        say("reading the partition, and downloading its objects")
        ours, plain, cpu, objects = [], [], [], self.objects()
        target = self.bench.sites.folder / "download"
        for _ in self.runs:
            seconds, size = timed(lambda: self.downloader.download(objects, target))
            target.unlink()
            plain.append(size / 1e6 / seconds)
            self.empty_caches()
            began = cpu_seconds(self.node.process.pid)
            with reading(self.node.port, "cold") as reader:
                seconds, read = timed(lambda reader=reader: reader.read_all(self.records))  # type: ignore[misc]
            equal(read, size, "the bytes that were read from the broker")
            ours.append(size / 1e6 / seconds)
            cpu.append((cpu_seconds(self.node.process.pid) - began) / (size / 1e9))
        return {"plain download, MB/s": statistics.median(plain), "cold read, MB/s": statistics.median(ours),
                "CPU time for a cold read, s/GB": statistics.median(cpu),
                COLD_READ: statistics.median(a / b for a, b in zip(ours, plain, strict=True))}

    def hot_p99(self, cold_bytes_per_second: float) -> float:
        """Returns milliseconds from when a record was due until its consumer had it."""
        stop = threading.Event()
        with reading(self.node.port, "cold") as reader, ThreadPoolExecutor(1) as pool:
            if not cold_bytes_per_second:
                stop.set()
            cold = pool.submit(reader.read_until, stop, self.records, cold_bytes_per_second)
            try:
                result = self.bench.load("lag", self.node, "hot", "--copy", self.node.bootstrap, "--rate", HOT_RATE,
                                         "--seconds", self.bench.arguments.seconds, "--warm-seconds", 3)
            finally:
                stop.set()
            cold.result()
        return float(result["whole_way"]["p99_us"]) / 1e3

    def beside_hot(self) -> Figures:
        say("consuming a hot topic")
        self.bench.create_topic(self.node, "hot", 1, {})
        rounds = [[self.hot_p99(rate) for rate in (0, COLD_BYTES_PER_SECOND, math.inf)] for _ in self.runs]
        alone, paced, unpaced = (statistics.median(each) for each in zip(*rounds, strict=True))
        return {"p99 of a hot consumer alone, ms": alone, "the same beside a cold one at 50 MB/s, ms": paced,
                "the same beside a cold one at full speed, ms": unpaced, HOT_P99: paced / alone}


def measure_reads(bench: Bench) -> Figures:
    topic = ColdTopic(bench)
    figures = topic.upload() | topic.first_byte() | topic.throughput() | topic.beside_hot()
    discard(topic.node)
    return figures


def grow_manifests(bench: Bench, prefix: str) -> None:
    """Adds a year's entries to the newest manifest of each partition. Their segments do not exist."""
    newest: dict[str, str] = {}
    indexes: dict[str, str] = {}
    for key in sorted(bench.minio.objects(prefix)):
        if key.endswith(".indexes"):
            indexes[key.rpartition("/")[0] + "/"] = key
        if "/manifests/" in key and key.endswith(".manifest"):
            newest.setdefault(key.partition("manifests/")[0], key)
    for partition, key in newest.items():
        folder = Path(bench.sites.new_folder())
        (folder / "manifest").write_bytes(bench.minio.get(key))
        last = run([str(bench.sites.binaries / "bench_manifest"), str(folder), "365"]).out.strip()
        bench.minio.put(partition + last, bench.minio.get(indexes[partition]))  # A restore reads its producers.
        for page in folder.glob("*.page"):
            bench.minio.put(partition + page.name, page.read_bytes())
        bench.minio.put(key, (folder / "manifest").read_bytes())


def measure_memory(bench: Bench) -> Figures:
    """Compares two restored nodes that differ only in the number of remote segments."""
    partitions = bench.arguments.slow_partitions

    def resident(prefix: str, is_grown: bool) -> tuple[float, float]:
        bench.fill_bucket(prefix, partitions)
        bench.proxy.set()
        if is_grown:
            grow_manifests(bench, prefix)
        node = bench.restore(prefix)
        for partition in range(partitions):
            await_first_read(node, partition)
        figures = node.memory() / 1e6, node.metric("moldau_tier_remote_segments")
        discard(node)
        return figures

    say(f"loading a year of {partitions:,} slow partitions")
    (grown, segments), (new, _) = resident("year/", True), resident("new/", False)
    return {"slow partitions": partitions, "their remote segments after a year": segments, MEMORY: grown - new}


def measure_idle(bench: Bench) -> Figures:
    """The cluster has the default configs, and a tiered topic whose records are in the bucket."""
    seconds = bench.arguments.idle_seconds
    say(f"counting the requests of three idle brokers for {seconds:g} s")
    cluster = bench.sites.new_cluster(settings=bench.minio.settings("idle/", through=bench.proxy))
    cluster.start()
    commands = bench.sites.commands(cluster.bootstrap)
    commands.run("topic", "create", "idle", "-p", "3", *TIERED_OPTIONS)
    commands.run("produce", "idle", lines="one\n")
    time.sleep(seconds / 4)  # The start, the upload and the backup after it do not count.
    before = bench.proxy.counts()
    time.sleep(seconds)
    counts = bench.proxy.counts() - before
    for member in cluster.members():
        member.kill()
    return {IDLE: (counts["PUT"] + counts["POST"] + counts["LIST"]) * 86400 / seconds,
            "their GET requests": counts["GET"] * 86400 / seconds}


def measure_restore(bench: Bench) -> Figures:
    partitions = bench.arguments.partitions
    say(f"uploading {partitions:,} partitions")
    bench.fill_bucket("restore/", partitions)
    say("restoring them")
    began = time.monotonic()
    node = bench.restore("restore/")
    await_first_read(node, partitions - 1)
    seconds = time.monotonic() - began
    check("no usable manifest" not in node.log(), "the restore of a complete bucket has reported gaps")
    discard(node)
    return {"restored partitions": partitions, RESTORE: seconds}


def main() -> None:
    parts = {"reads": measure_reads, "memory": measure_memory, "restore": measure_restore, "idle": measure_idle}
    parser = argparse.ArgumentParser(prog="./dev bench tiered", description=__doc__)
    parser.add_argument("--megabytes", type=int, default=1000, help="the size of the partition that is read")
    parser.add_argument("--seconds", type=float, default=10, help="how long each p99 is measured")
    parser.add_argument("--runs", type=int, default=3, help="how many measurements each median has")
    parser.add_argument("--slow-partitions", type=int, default=1000, help="how many partitions get a year's segments")
    parser.add_argument("--idle-seconds", type=float, default=600, help="how long idle requests are counted")
    parser.add_argument("--partitions", type=int, default=10_000, help="how many partitions are restored")
    parser.add_argument("--quick", action="store_true", help="use small sizes, which only show that it works")
    parser.add_argument("--only", nargs="+", choices=parts, default=list(parts))
    parser.add_argument("--binaries", type=Path, default=ROOT / "build/release/bin")
    if parser.parse_args().quick:
        parser.set_defaults(megabytes=64, seconds=1, runs=1, slow_partitions=5, idle_seconds=20, partitions=20)
    arguments = parser.parse_args()
    exit_on_sigterm()
    (ROOT / "build/bench").mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=ROOT / "build/bench") as folder:
        try:
            bench = Bench(TieredSites(Path(folder), arguments.binaries.resolve(), False), arguments)
            print("| Measurement | Result | Target |\n|---|---|---|")
            for name in arguments.only:
                for title, value in parts[name](bench).items():
                    print(f"| {title} | {report.number(value)} | {TARGETS.get(title, '')} |", flush=True)
        finally:
            kill_all()


if __name__ == "__main__":
    main()
