"""Data directories that earlier releases or Apache Kafka wrote, opened by this one: every record, offset and
configuration is there, and the same clients go on.

usage: test_stored.py --release DIR --name COMMIT    writes new ones into tests/cluster/stored/"""

import argparse
import functools
import os
import shutil
import subprocess
import sys
import tarfile
import tempfile
from typing import Any

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.append(os.path.join(os.path.dirname(HERE), "client"))
from harness import deps, node as nodes  # noqa: E402
from harness.suite import equal  # noqa: E402

from cluster import Cluster  # noqa: E402
from test_dev import until  # noqa: E402
from test_quorum import Commands  # noqa: E402

STORED = os.path.join(HERE, "stored")
# Years may pass before they are opened.
SETTINGS = {"offsets.retention.minutes": "2147483647", "transactional.id.expiration.ms": "2147483647"}
SIZES = {"one": 1, "three": 3}


def client(*words: str) -> None:
    command = [deps.python(), os.path.join(HERE, "stored_data.py"), *words]
    result = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=120)
    equal(result.returncode, 0, f"{words[0]}: {result.stderr[-2000:]}")


def cluster_in(folder: str, binaries: str, size: int) -> Cluster:
    return Cluster(folder, os.path.abspath(binaries), brokers=size, controllers=size, settings=SETTINGS)


def write(binaries: str, commit: str, name: str) -> None:
    """The one of a single broker ends by kill -9, that of three in order."""
    with tempfile.TemporaryDirectory(prefix="moldau-stored-") as folder:
        cluster = cluster_in(folder, binaries, SIZES[name])
        cluster.start()
        client("write", cluster.bootstrap, str(SIZES[name]))
        if name == "one":
            for member in cluster.members():
                member.kill()
        else:
            cluster.stop()
        with tarfile.open(os.path.join(STORED, f"{commit}-{name}.tar.xz"), "w:xz") as archive:
            for member in cluster.members():
                archive.add(member.data, os.path.relpath(member.data, folder))


def check_and_stop(cluster: Cluster) -> None:
    try:
        client("check", cluster.bootstrap)
        equal([each for each in cluster.stop() if each[2] != 0], [], "members that did not end well")
    except Exception:
        print(cluster.logs())
        raise


def open_again(binaries: str, archive: str, finalize: bool, folder: str) -> None:
    with tarfile.open(os.path.join(STORED, archive)) as packed:
        packed.extractall(folder)
    cluster = cluster_in(folder, binaries, SIZES[archive.split("-")[-1].split(".")[0]])
    cluster.start()
    if finalize:
        commands = Commands(binaries, cluster.bootstrap)
        until("the level is finalized", 30,
              lambda: "is finalized" in commands.run("cluster", "upgrade", "finalize", "--yes", code=None))
    check_and_stop(cluster)


def take_over(binaries: str, folder: str) -> None:
    """As docs/log_format.md tells it, onto one broker and onto three."""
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
        with tempfile.TemporaryDirectory(prefix="moldau-stored-") as folder:
            suite.run(f"stored data: {name}, and its clients go on", functools.partial(test, folder))
            nodes.end_all()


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
        nodes.end_all()
