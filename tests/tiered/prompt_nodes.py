"""Starts nodes that copy and delete segments without delay."""

import os

from harness import deps
from harness.minio import TieredSites
from harness.node import Kafka, Moldau

PROMPT = {"remote.log.manager.task.interval.ms": "100", "log.retention.check.interval.ms": "100"}
PROMPT_MOLDAU = {**PROMPT, "remote.log.manager.task.retry.backoff.max.ms": "500"}


def start_moldau(sites: TieredSites) -> Moldau:
    node = sites.new_moldau({**PROMPT_MOLDAU, **sites.start_minio().settings()})
    node.start()
    return node


def start_kafka(sites: TieredSites) -> Kafka:
    """Kafka gets the plugin of its own tests, which copies segments to a directory."""
    node = sites.new_kafka({
        **PROMPT,
        "log.initial.task.delay.ms": "100",
        "remote.log.storage.system.enable": "true",
        "remote.log.storage.manager.class.name": "org.apache.kafka.server.log.remote.storage.LocalTieredStorage",
        "remote.log.storage.manager.class.path": os.path.join(deps.fetched("tiered"), "*"),
        "rsm.config.dir": sites.new_folder(),
        "remote.log.metadata.manager.listener.name": "PLAINTEXT",
        "rlmm.config.remote.log.metadata.topic.replication.factor": "1",
        "rlmm.config.remote.log.metadata.topic.min.isr": "1",
        "rlmm.config.remote.log.metadata.topic.num.partitions": "1",
    })
    node.start()
    return node
