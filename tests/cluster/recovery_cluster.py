"""Provides a cluster for tests that change its files from outside, and the checks that those tests share."""

import functools
import glob
import json
import os
import pathlib
import re
import shutil
import subprocess
from collections.abc import Callable, Iterable
from typing import Any

from harness import deps
from harness.checks import Failed, equal
from harness.cluster import Cluster
from harness.sanitizer import scaled
from harness.wait import until

HERE = os.path.dirname(os.path.abspath(__file__))
WAIT = 60  # A cluster counts as stuck after this many seconds.
SMALL_SEGMENTS = "internal.segment.bytes=400"  # A segment then holds about five batches of one record.
SETTINGS = {"moldau.reactors": 1, "moldau.journal.bytes": 1 << 20, "transaction.state.log.num.partitions": 1}


def numbered(count: int, word: str = "record") -> list[str]:
    return [f"{word}-{number}" for number in range(count)]


def stop(members: Iterable[Any]) -> None:
    for member in members:
        equal(member.stop().status, 0, f"the exit status of {member.name}")


def segments(broker: Any, topic: str) -> list[str]:
    return sorted(glob.glob(os.path.join(broker.partition_folder(topic, 0), "[0-9]*.log")))


def remove_newest_segment(broker: Any, topic: str) -> int:
    """Returns the offset at which the log then ends."""
    base = segments(broker, topic)[-1].removesuffix(".log")
    for path in glob.glob(base + ".*"):
        os.remove(path)
    return int(os.path.basename(base))


def remove_newest_segment_unnoticed(broker: Any, topic: str) -> int:
    """The checkpoints are changed to match, so that the stopped broker cannot know. Returns the log end offset."""
    end = remove_newest_segment(broker, topic)
    for path in glob.glob(broker.partition_folder(topic, 0) + "/*.snapshot"):
        if int(os.path.basename(path).split(".")[0]) > end:
            os.remove(path)
    for name in "recovery-point-offset-checkpoint", "replication-offset-checkpoint":
        set_checkpoint(broker, name, topic, end)
    return end


def set_checkpoint(broker: Any, name: str, topic: str, offset: int) -> None:
    checkpoint = pathlib.Path(broker.logs, name)
    if checkpoint.exists():
        checkpoint.write_text(re.sub(rf"(?m)^{topic} 0 \d+$", f"{topic} 0 {offset}", checkpoint.read_text()))


def flip_bit(path: str, text: str) -> None:
    with open(path, "r+b") as file:
        at = file.read().index(text.encode())
        file.seek(at)
        file.write(bytes([ord(text[0]) ^ 1]))


def put_back(copy: str, folder: str) -> None:
    shutil.rmtree(folder)
    shutil.copytree(copy, folder)


class Site:
    """A site holds the clusters of one test in one folder."""

    def __init__(self, folder: str, binaries: str) -> None:
        self.folder, self.binaries = folder, binaries
        self.clusters: list[RecoveryCluster] = []

    def cluster(
        self, brokers: int = 3, controllers: int = 1, settings: dict[str, Any] | None = None
    ) -> "RecoveryCluster":
        """Creates and starts a cluster."""
        folder = os.path.join(self.folder, f"cluster-{len(self.clusters)}")
        made = RecoveryCluster(folder, self.binaries, brokers, controllers, {**SETTINGS, **(settings or {})})
        self.clusters.append(made)
        made.start()
        return made


class RecoveryCluster(Cluster):
    first_offset = 0  # The first record that a test writes to a new topic gets it.

    def __init__(self, folder: str, binaries: str, brokers: int, controllers: int, settings: dict[str, Any]) -> None:
        super().__init__(folder, binaries, brokers, controllers, settings)
        self.folder, self.binaries = folder, binaries
        self.paused: list[Any] = []

    def reachable(self) -> str:
        return ",".join(each.bootstrap for each in self.brokers if each.alive() and each not in self.paused)

    def attempt(self, *words: str, lines: Iterable[str] = ()) -> "subprocess.CompletedProcess[str]":
        command = [os.path.join(self.binaries, "moldau"), *words, "--brokers", self.reachable()]
        text = "".join(line + "\n" for line in lines)
        return subprocess.run(command, input=text, capture_output=True, text=True, timeout=scaled(2 * WAIT))

    def moldau(self, *words: str, lines: Iterable[str] = ()) -> str:
        result = self.attempt(*words, lines=lines)
        equal(result.returncode, 0, f"moldau {' '.join(words)}: {result.stdout}{result.stderr}")
        return result.stdout

    def client(self, what: str, *words: str) -> str:
        command = [deps.python(), os.path.join(HERE, "recovery_client.py"), what, self.reachable(), *words]
        result = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True,
                                timeout=scaled(3 * WAIT))
        equal(result.returncode, 0, f"{what}: {result.stderr[-2000:]}")
        return result.stdout.strip()

    def create(self, topic: str, *configs: str) -> None:
        """Creates a topic with one partition, which has a replica on every broker."""
        options = [word for config in configs for word in ("--config", config)]
        self.moldau("topic", "create", topic, "-p", "1", "-r", str(len(self.brokers)), *options)
        self.await_in_sync(topic, self.brokers)

    def produce(self, topic: str, values: Iterable[str]) -> None:
        """Produces one batch for each value."""
        for value in values:
            self.moldau("produce", topic, lines=[value])

    def consume(self, topic: str, *options: str) -> list[str]:
        return self.moldau("consume", topic, "--exit-at-end", *options).splitlines()

    def partition(self, topic: str) -> Any:
        return json.loads(self.moldau("partition", "list", topic, "--json"))[0]

    def is_healthy(self) -> bool:
        return self.attempt("cluster", "health").returncode == 0

    def findings(self) -> list[str]:
        output = self.attempt("cluster", "health", "--json").stdout
        return [each["kind"] for each in json.loads(output)["findings"]] if output else []

    def await_healthy(self) -> None:
        until("the cluster is healthy", WAIT, self.is_healthy)

    def await_in_sync(self, topic: str, brokers: Iterable[Any]) -> None:
        """Waits until exactly these brokers are in sync and one of them leads."""
        ids = sorted(each.id for each in brokers)

        def reached() -> bool:
            seen = self.partition(topic)
            return sorted(seen["in_sync"]) == ids and seen["leader"] in ids

        until(f"the ISR of {topic} is {ids}", WAIT, reached)

    def await_offline(self, topic: str) -> None:
        until(f"{topic} is offline", WAIT, lambda: self.partition(topic)["leader"] is None)

    def check_replicas_hold(self, topic: str, values: list[str]) -> None:
        """Stops the brokers and looks at their disks."""
        stop(self.brokers)
        for broker in self.brokers:
            stored = b""
            for path in segments(broker, topic):
                with open(path, "rb") as file:
                    stored += file.read()
            equal([value for value in values if value.encode() not in stored], [], f"missing on {broker.name}")


def run_each(suite: Any, binaries: str, tests: dict[str, Callable[[Site], None]]) -> None:
    def run(test: Callable[[Site], None], folder: str) -> None:
        site = Site(folder, binaries)
        try:
            test(site)
        except Failed:
            print(*(cluster.logs() for cluster in site.clusters), sep="\n")
            raise

    for name, test in tests.items():
        suite.run_in_folder(name, functools.partial(run, test))
