"""Data directories that earlier releases or Apache Kafka wrote, opened by this one: every record, offset and
configuration is there, and the same clients go on.

usage: test_stored.py --release DIR --name COMMIT    writes new ones into tests/cluster/stored/"""

import argparse
import functools
import json
import os
import shutil
import subprocess
import sys
import tarfile
import tempfile
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import deps, node as nodes
from harness.checks import equal
from harness.cluster import Cluster, Commands
from harness.process import kill_all
from harness.wait import until

HERE = os.path.dirname(os.path.abspath(__file__))

STORED = os.path.join(HERE, "stored")
# Years may pass before they are opened.
SETTINGS = {"offsets.retention.minutes": "2147483647", "transactional.id.expiration.ms": "2147483647"}
SIZES = {"one": 1, "three": 3}
FIRST = "50d14e5"  # This release has no users or quotas.
SHARE_LEVEL = 8  # This feature version enables share groups and Streams groups.
# These settings are only in the brokers' files. Topics inherit the configs below from them.
NOT_DEFAULT = {"min.insync.replicas": "3", "log.retention.ms": "0", "log.segment.bytes": "2097152"}
INHERITED = {"min.insync.replicas": "3", "retention.ms": "0", "segment.bytes": "2097152"}
SMALL_JOURNAL = {"moldau.journal.bytes": "1048576"}


def client(*words: str) -> None:
    command = [deps.python(), os.path.join(HERE, "stored_data.py"), *words]
    result = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=120)
    equal(result.returncode, 0, f"{words[0]}: {result.stderr[-2000:]}")


def cluster_in(folder: str, binaries: str, size: int, settings: dict[str, str] | None = None) -> Cluster:
    settings = {**SETTINGS, **(settings or {})}
    return Cluster(folder, os.path.abspath(binaries), brokers=size, controllers=size, settings=settings)


def write(binaries: str, commit: str, name: str) -> None:
    """Writes an archive. A single broker is stopped by kill -9, and three brokers are stopped cleanly."""
    with tempfile.TemporaryDirectory(prefix="moldau-stored-") as folder:
        cluster = cluster_in(folder, binaries, SIZES[name], {"min.insync.replicas": "3", **SMALL_JOURNAL})
        cluster.start()
        commands = Commands(binaries, cluster.bootstrap)
        commands.run("user", "create", "stored-user", lines="not a secret, only a test\n")
        commands.run("quota", "set", "--user", "stored-user", "producer_byte_rate=54321")
        commands.run("config", "set", "broker", "1", "log.cleaner.backoff.ms=54321")
        client("write", cluster.bootstrap, str(SIZES[name]))
        if name == "one":
            for member in cluster.members():
                member.kill()
        else:
            cluster.stop()
        with tarfile.open(os.path.join(STORED, f"{commit}-{name}.tar.xz"), "w:xz") as archive:
            for member in cluster.members():
                archive.add(member.data, os.path.relpath(member.data, folder),
                            filter=lambda entry: None if entry.name.endswith(".moldau-reserve") else entry)


def check_and_stop(cluster: Cluster) -> None:
    try:
        client("check", cluster.bootstrap)
        cluster.stop_cleanly()
    except Exception:
        print(cluster.logs())
        raise


def open_again(binaries: str, archive: str, finalize: bool, folder: str) -> None:
    with tarfile.open(os.path.join(STORED, archive)) as packed:
        packed.extractall(folder)
    cluster = cluster_in(folder, binaries, SIZES[archive.split("-")[-1].split(".")[0]], NOT_DEFAULT)
    cluster.start()
    commands = Commands(binaries, cluster.bootstrap)
    if finalize:
        def is_finalized() -> bool:
            commands.run("cluster", "upgrade", "finalize", "--yes", code=None)
            status = json.loads(commands.run("cluster", "upgrade", "status", "--json"))
            return bool(status["level"] == status["newest"])
        until("the feature version is finalized", 30, is_finalized)
    status = json.loads(commands.run("cluster", "upgrade", "status", "--json"))
    equal([status["kafka_features"][name] for name in ("share.version", "streams.version")],
          [2, 1] if finalize or status["level"] >= SHARE_LEVEL else [0, 0], "the versions that finalizing enables")
    shown = json.loads(commands.run("config", "get", "topic", "compacted", *INHERITED, "--json"))
    equal({each["name"]: each["value"] for each in shown}, INHERITED, "what a topic inherits from the brokers' files")
    equal("log.retention.ms" in cluster.broker(1).log(), True, "whether the broker warns of a retention of 0")
    if not archive.startswith(FIRST):
        for words, want in ((["user", "list"], "stored-user"), (["quota", "list"], "54321"),
                            (["config", "get", "broker", "1", "log.cleaner.backoff.ms"], "54321")):
            equal(want in commands.run(*words, "--json"), True, f"whether `{' '.join(words)}` shows {want}")
    check_and_stop(cluster)


def take_over(binaries: str, folder: str) -> None:
    """Moves Kafka's data onto one broker and onto three, as docs/operations/recovery.md describes."""
    coordinators = {"__consumer_offsets": "7", "__transaction_state": "5"}
    kafka = nodes.Kafka(folder, deps.kafka_lib(True),
                        {"offsets.topic.num.partitions": "7", "transaction.state.log.num.partitions": "5"})
    kafka.start()
    client("write", kafka.bootstrap, "1", "kafka")
    kafka.stop()
    for name, size in SIZES.items():
        cluster = cluster_in(os.path.join(folder, name), binaries, size)
        cluster.start()
        client("create", cluster.bootstrap, str(size))
        for topic, count in coordinators.items():
            Commands(binaries, cluster.bootstrap).run("topic", "create", topic, "-p", count, "-r", str(size),
                                                      "-c", "cleanup.policy=compact")
        cluster.stop()
        for broker in cluster.brokers:
            for partition in [each for each in os.scandir(broker.logs) if each.is_dir()]:
                shutil.rmtree(partition)
                shutil.copytree(os.path.join(kafka.logs, partition.name), partition,
                                ignore=shutil.ignore_patterns("partition.metadata"))
        cluster.start()
        check_and_stop(cluster)


def run_stored(suite: Any, binaries: str) -> None:
    tests = {"all of Apache Kafka's is taken over": functools.partial(take_over, binaries)}
    for archive in sorted(os.listdir(STORED)):
        name = archive.removesuffix(".tar.xz")
        tests[f"{name} opens whole"] = functools.partial(open_again, binaries, archive, False)
        tests[f"{name} is finalized"] = functools.partial(open_again, binaries, archive, True)
    for name, test in tests.items():
        suite.run_in_folder(f"stored data: {name}, and its clients go on", test)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--release", required=True)
    parser.add_argument("--name", required=True)
    given = parser.parse_args()
    os.makedirs(STORED, exist_ok=True)
    try:
        for size in SIZES:
            write(given.release, given.name, size)
    finally:
        kill_all()
