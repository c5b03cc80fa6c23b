"""Creates and describes the topic of crash/numbered.py on a cluster, through librdkafka."""

from pathlib import Path

from crash.numbered import PARTITIONS, TOPIC
from harness import deps
from harness.cluster import Cluster
from harness.process import run
from harness.wait import until


def admin(cluster: Cluster, command: str, *arguments: object) -> list[list[str]]:
    result = run([deps.python(), Path(__file__).with_name("admin.py"), command, cluster.bootstrap, *arguments], 60)
    return [line.split("\t") for line in result.out.splitlines()]


def describe(cluster: Cluster) -> dict[int, tuple[int, list[int], list[int]]]:
    """Returns the leader, the replicas and the ISR of each partition."""
    def ids(text: str) -> list[int]:
        return [int(each) for each in text.split(",") if each]

    return {int(partition): (int(leader), ids(replicas), ids(isr))
            for _, partition, leader, replicas, isr in admin(cluster, "describe", TOPIC)}


def in_sync(cluster: Cluster, count: int) -> bool:
    return all(len(isr) == count for _, _, isr in describe(cluster).values())


def create(cluster: Cluster) -> None:
    admin(cluster, "create", TOPIC, PARTITIONS, 3, "min.insync.replicas=2", "segment.bytes=1048576")
    until("all replicas in sync", 20, lambda: in_sync(cluster, 3))
