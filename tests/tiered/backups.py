"""Starts nodes that back up without delay, waits for their backups, and reads their records."""

import shutil
import time
from collections.abc import Sequence

from harness import link
from harness.cluster import Commands
from harness.minio import Minio, TieredSites
from harness.node import Moldau, MoldauNode, Settings
from harness.process import run
from harness.wait import until

PROMPT = {"remote.log.manager.task.interval.ms": "50", "log.retention.check.interval.ms": "100",
          "moldau.s3.backup.interval.ms": "100", "moldau.s3.owner.timeout.ms": "1000",
          "moldau.remote.upload.max.ms": "100", "offsets.topic.num.partitions": "2",
          "transaction.state.log.num.partitions": "1", "share.coordinator.state.topic.num.partitions": "1"}
TIERED = ("-c", "remote.storage.enable=true")


def new_node(sites: TieredSites, minio: Minio, *flags: str, settings: Settings | None = None) -> Moldau:
    node = sites.new_moldau({**PROMPT, **minio.settings("prod"), **(settings or {})})
    node.flags += flags
    node.ready_within = link.TIMEOUT
    return node


def await_backup(broker: MoldauNode) -> None:
    """Waits until the broker has made a backup that began after this call."""
    began = time.time()

    def is_current() -> bool:
        now, metrics = time.time(), broker.get("/metrics")
        return "\nmoldau_backup_age_seconds" in metrics and now - broker.metric("moldau_backup_age_seconds") > began

    until("the backup is current", link.TIMEOUT, is_current)


def await_bucket(brokers: Sequence[MoldauNode]) -> None:
    await_backup(brokers[0])
    until("all records are copied", link.TIMEOUT,
          lambda: not any(broker.metric("moldau_tier_uncopied_bytes") for broker in brokers))


def lose(*nodes: MoldauNode) -> None:
    for node in nodes:
        node.kill()
        shutil.rmtree(node.data)


def lines(start: int, end: int) -> str:
    return "".join(f"{number}\n" for number in range(start, end))


def output(commands: Commands, *words: str) -> str:
    return run([commands.program, *words, "--brokers", commands.bootstrap]).out


def consume(commands: Commands, topic: str, *words: str) -> str:
    return output(commands, "consume", topic, "-o", "beginning", "-e", *words)
