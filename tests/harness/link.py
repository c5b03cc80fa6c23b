"""The two ends of a cluster link, the commands of `moldau link`, and a comparison of logs that uses neither."""

import functools
import json
import os
import struct
import tempfile
import types
from collections.abc import Callable, Iterable, Sequence
from pathlib import Path
from typing import Any, NamedTuple

from harness import deps, wire
from harness.checks import Failed, check, equal
from harness.cluster import Cluster, Commands
from harness.node import FAST_GROUPS, Kafka, Moldau, Node, Settings
from harness.process import Process, kill_all, run
from harness.suite import Suite
from harness.wait import until

TIMEOUT = 90  # This many seconds only end a wait that is stuck.
EARLIEST, LATEST = -2, -1


class QuickKafka(Kafka):
    """It starts sooner, because its JVM compiles less."""

    jvm_flags = ("-Xmx512M", "-XX:TieredStopAtLevel=1")


class MirrorMaker(Process):
    """MirrorMaker 2 as a process of its own. It copies from the first of two clusters to the second under the same
    topic names, and nothing else."""

    name = "MirrorMaker"

    def __init__(self, folder: str, clusters: dict[str, str], settings: Settings,
                 jvm_flags: Sequence[str] = QuickKafka.jvm_flags) -> None:
        super().__init__(os.path.join(folder, "mirror-maker.log"))
        self.properties, self.jvm_flags = os.path.join(folder, "mm2.properties"), jvm_flags
        source, target = clusters
        replicated = ("replication.factor",
                      *(f"{topic}.topic.replication.factor" for topic in ("offset-syncs", "heartbeats", "checkpoints")),
                      *(f"{store}.storage.replication.factor" for store in ("offset", "status", "config")))
        lines = {
            "clusters": f"{source},{target}", **{f"{name}.bootstrap.servers": each for name, each in clusters.items()},
            f"{source}->{target}.enabled": "true", "emit.heartbeats.enabled": "false",
            "emit.checkpoints.enabled": "false", "plugin.discovery": "service_load",
            "replication.policy.class": "org.apache.kafka.connect.mirror.IdentityReplicationPolicy",
            **dict.fromkeys(replicated, 1), **settings}
        with open(self.properties, "w") as file:
            file.writelines(f"{key}={value}\n" for key, value in lines.items())

    def command(self) -> list[str]:
        return ["java", *self.jvm_flags, f"-Dlog4j2.configurationFile={deps.CLIENTS}/kafka/log4j2.yaml", "-cp",
                os.path.join(deps.ecosystem_lib(True), "*"), "org.apache.kafka.connect.mirror.MirrorMaker",
                self.properties]


class Sites:
    """Makes the clusters of a test. The methods `new_*` return them not yet started."""

    def __init__(self, folder: Path, binaries: Path, long: bool) -> None:
        self.folder, self.binaries, self.long = folder, binaries, long
        self.made: list[Node] = []

    def new_folder(self) -> str:
        return tempfile.mkdtemp(dir=self.folder)

    def new_moldau(self, settings: Settings | None = None) -> Moldau:
        node = Moldau(self.new_folder(), self.binaries / "moldau", settings)
        self.made.append(node)
        return node

    def new_cluster(self, brokers: int = 3, controllers: int = 1, settings: Settings | None = None) -> Cluster:
        cluster = Cluster(self.new_folder(), self.binaries, brokers, controllers, {**FAST_GROUPS, **(settings or {})})
        self.made += cluster.members()
        return cluster

    def new_kafka(self, settings: Settings | None = None) -> Kafka:
        return QuickKafka(self.new_folder(), deps.kafka_lib(True), settings)

    def commands(self, bootstrap: str) -> Commands:
        """Most `moldau` commands also work against Apache Kafka."""
        return Commands(str(self.binaries), bootstrap)

    def link(self, bootstrap: str, name: str) -> "Link":
        return Link(self.binaries, bootstrap, name)

    def run(self, suite: Suite, name: str, test: Callable[["Sites"], object], long: bool = False) -> None:
        """Runs a test, and then kills every process. The report of a failure has the ends of Moldau's logs."""
        if (long and not self.long) or not suite.wants(name):
            return
        self.made = []
        try:
            if not suite.run(name, functools.partial(test, self)):
                logs = "".join(f"--- {node.name} {node.bootstrap}\n{node.whole_log()[-20000:]}" for node in self.made)
                suite.logs.mkdir(parents=True, exist_ok=True)
                (suite.logs / (name.replace(" ", "_").replace(":", "") + ".nodes.log")).write_text(logs)
        finally:
            kill_all()


class Link:
    """Runs `moldau link VERB NAME` against the cluster at `bootstrap`, which has the mirrors."""

    def __init__(self, binaries: Path, bootstrap: str, name: str) -> None:
        self.program, self.bootstrap, self.name = binaries / "moldau", bootstrap, name

    def attempt(self, verb: str, *words: str) -> Any:
        return run([self.program, "link", verb, self.name, *words], timeout=2 * TIMEOUT, ok=False,
                   env={"MOLDAU_BROKERS": self.bootstrap})

    def run(self, verb: str, *words: str, code: int | None = 0) -> str:
        """Returns standard output and then standard error. A `code` of None accepts any exit status."""
        result = self.attempt(verb, *words)
        check(code in (None, result.status), f"the exit status should be {code}\n{result.text()}")
        return result.out + result.err

    def json(self, verb: str, *words: str, code: int | None = 0) -> Any:
        result = self.attempt(verb, *words, "--json")
        check(code in (None, result.status) and result.out, f"the exit status should be {code}\n{result.text()}")
        return json.loads(result.out)

    def describe(self) -> str:
        return self.run("status", "--wide", code=None)

    def until(self, what: str, condition: Callable[[], Any]) -> Any:
        """Waits as `until` does. A failure shows the link's status."""
        return until(what, TIMEOUT, condition, explain=self.describe, retry_on=(Failed, OSError, wire.Closed))

    def await_same_logs(self, source: str, topics: Iterable[str]) -> None:
        """Waits until the mirrors have the batches of the cluster at `source`, byte for byte."""
        for topic in topics:
            self.until(f"the mirror of {topic}", functools.partial(check_same_logs, source, self.bootstrap, topic))


class Batch(NamedTuple):
    offset: int
    last_offset: int
    leader_epoch: int
    producer_id: int
    is_marker: bool
    data: bytes


def connect(address: str) -> wire.Connection:
    return wire.Connection(types.SimpleNamespace(port=int(address.rsplit(":", 1)[1])))


def leaders(bootstrap: str, topic: str) -> list[str]:
    """Returns the address of each partition's leader, as the first broker that answers knows them."""
    for address in bootstrap.split(","):
        try:
            with connect(address) as connection:
                return leaders_in(connection.ask(wire.METADATA, 4, wire.array([wire.string(topic)]) + b"\0"), topic)
        except (OSError, wire.Closed):
            continue
    raise Failed(f"no broker of {bootstrap} answers")


def leaders_in(answer: bytes, topic: str) -> list[str]:
    at = 4

    def take(layout: str) -> Any:
        nonlocal at
        value, = struct.unpack_from(">" + layout, answer, at)
        at += struct.calcsize(">" + layout)
        return value

    def text() -> str:
        return take(f"{max(take('h'), 0)}s").decode()

    brokers = {}
    for _ in range(take("i")):
        number, host, port, _ = take("i"), text(), take("i"), text()
        brokers[number] = f"{host}:{port}"
    _, _, _, error, _, _ = text(), take("i"), take("i"), take("h"), text(), take("?")
    equal(error, 0, f"the error in the metadata of {topic}")
    found = {}
    for _ in range(take("i")):
        _, index, leader = take("h"), take("i"), take("i")
        take(f"{4 * take('i')}s")  # These are the replicas, and then the in-sync replicas.
        take(f"{4 * take('i')}s")
        check(leader in brokers, f"{topic}-{index} has no leader")
        found[index] = brokers[leader]
    return [found[index] for index in sorted(found)]


def list_offsets(connection: wire.Connection, topic: str, partitions: Sequence[int], which: int) -> list[int]:
    """`which` is EARLIEST or LATEST."""
    wanted = wire.string(topic) + wire.array([struct.pack(">iq", partition, which) for partition in partitions])
    answer = connection.ask(wire.LIST_OFFSETS, 1, struct.pack(">i", -1) + wire.array([wanted]))
    found = {}
    for partition, error, _, offset in struct.iter_unpack(">ihqq", answer[-22 * len(partitions):]):
        equal(error, 0, f"the error of ListOffsets for {topic}-{partition}")
        found[partition] = offset
    return [found[partition] for partition in partitions]


def offsets(bootstrap: str, topic: str) -> list[tuple[int, int]]:
    """Returns each partition's log start offset and high watermark."""
    addresses = leaders(bootstrap, topic)
    found: dict[int, tuple[int, int]] = {}
    for leader in set(addresses):
        led = [partition for partition, address in enumerate(addresses) if address == leader]
        with connect(leader) as connection:
            starts, ends = (list_offsets(connection, topic, led, which) for which in (EARLIEST, LATEST))
        found.update(zip(led, zip(starts, ends, strict=True), strict=True))
    return [found[partition] for partition in sorted(found)]


def end_offsets(bootstrap: str, topic: str) -> list[int]:
    return [end for _, end in offsets(bootstrap, topic)]


def batches(bootstrap: str, topic: str, partition: int) -> list[Batch]:
    """Returns all batches of a partition, markers and aborted ones included."""
    found: list[Batch] = []
    with connect(leaders(bootstrap, topic)[partition]) as connection:
        offset, end = (list_offsets(connection, topic, [partition], which)[0] for which in (EARLIEST, LATEST))
        while offset < end:
            error, _, data = wire.fetch(connection, topic, offset, partition=partition, bytes_max=8 << 20)
            equal(error, 0, f"the error of Fetch for {topic}-{partition} at {offset}")
            whole = split_batches(data)
            check(whole, f"{topic}-{partition} has no batch at {offset}, but ends at {end}")
            found += whole
            offset = whole[-1].last_offset + 1
    return found


def split_batches(data: bytes) -> list[Batch]:
    found, at = [], 0
    while at + 61 <= len(data):
        offset, size, epoch, _, _, attributes, delta, _, _, producer = struct.unpack_from(">qiibIhiqqq", data, at)
        if at + 12 + size > len(data):
            break
        found.append(Batch(offset, offset + delta, epoch, producer, bool(attributes & 0x20), data[at:at + 12 + size]))
        at += 12 + size
    return found


def check_same_logs(source: str, target: str, topic: str) -> bool:
    """Raises Failed unless both clusters have the same offsets and bytes in a topic."""
    ranges = offsets(source, topic)
    equal(offsets(target, topic), ranges, f"the start and end offsets of {topic}")
    for partition in range(len(ranges)):
        theirs, ours = batches(source, topic, partition), batches(target, topic, partition)
        for their, our in zip(theirs, ours, strict=False):
            check(their == our, f"{topic}-{partition} has the batch {our[:5]} where the source has {their[:5]}")
        equal(len(ours), len(theirs), f"the number of batches in {topic}-{partition}")
    return True
