"""Starts nodes that back up without delay, waits for their backups, and reads their records."""

import json
import shutil
import time
from collections.abc import Sequence
from typing import Any

from harness import link
from harness.checks import equal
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
    await_backup(brokers[0])  # This one knows that they are copied.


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


def reported(commands: Commands, **fields: object) -> list[dict[str, Any]]:
    """Returns the unacknowledged losses that have these fields."""
    listed = run([commands.program, "loss", "list", "--json", "--brokers", commands.bootstrap], ok=False)
    return [loss for loss in json.loads(listed.out)["losses"] if fields.items() <= loss.items()]


def acknowledge_only(commands: Commands, saying: str) -> None:
    """Acknowledges the cluster's only loss, which must have these words."""
    losses = reported(commands)
    equal([saying in loss["message"] for loss in losses], [True], f"the losses {losses}")
    commands.run("loss", "acknowledge", "--all")


def restore(sites: TieredSites, minio: Minio, settings: Settings | None = None) -> tuple[Moldau, Commands]:
    node = new_node(sites, minio, "--restore", settings=settings)
    node.start()
    return node, sites.commands(node.bootstrap)


def stop_uploads(commands: Commands, topic: str) -> None:
    commands.run("config", "set", "topic", topic, "moldau.remote.upload.max.ms=-1")


def await_retention(node: Moldau, commands: Commands) -> None:
    """Waits until the node's default retention has expired a record that is newer than all restored ones."""
    commands.run("topic", "create", "expiring", *TIERED)
    commands.run("produce", "expiring", lines="x\n")
    until("retention has run", link.TIMEOUT, lambda: link.offsets(node.bootstrap, "expiring") == [(1, 1)])
