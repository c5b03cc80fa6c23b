"""Runs Apache Kafka's command-line tools."""

import os
from collections.abc import Iterable
from pathlib import Path
from typing import Any

from harness import deps
from harness.checks import equal
from harness.jvm import java_command
from harness.process import Result, run

MAIN = {
    "kafka-topics": "org.apache.kafka.tools.TopicCommand",
    "kafka-acls": "org.apache.kafka.tools.AclCommand",
    "kafka-configs": "kafka.admin.ConfigCommand",
    "kafka-metadata-quorum": "org.apache.kafka.tools.MetadataQuorumCommand",
    "kafka-get-offsets": "org.apache.kafka.tools.GetOffsetShell",
    "kafka-delete-records": "org.apache.kafka.tools.DeleteRecordsCommand",
    "kafka-log-dirs": "org.apache.kafka.tools.LogDirsCommand",
    "kafka-client-metrics": "org.apache.kafka.tools.ClientMetricsCommand",
    "kafka-cluster": "org.apache.kafka.tools.ClusterTool",
    "kafka-features": "org.apache.kafka.tools.FeatureCommand",
    "kafka-broker-api-versions": "org.apache.kafka.tools.BrokerApiVersionsCommand",
    "kafka-consumer-groups": "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand",
    "kafka-share-groups": "org.apache.kafka.tools.consumer.group.ShareGroupCommand",
    "kafka-console-share-consumer": "org.apache.kafka.tools.consumer.ConsoleShareConsumer",
    "kafka-console-producer": "org.apache.kafka.tools.ConsoleProducer",
    "kafka-console-consumer": "org.apache.kafka.tools.consumer.ConsoleConsumer",
    "kafka-producer-perf-test": "org.apache.kafka.tools.ProducerPerformance",
    "kafka-consumer-perf-test": "org.apache.kafka.tools.ConsumerPerformance",
    "kafka-streams-groups": "org.apache.kafka.tools.streams.StreamsGroupCommand",
    "kafka-transactions": "org.apache.kafka.tools.TransactionsCommand",
    "kafka-dump-log": "org.apache.kafka.tools.DumpLogSegments",
}


class Tools:
    """Runs tools against one node, by the names of their scripts."""

    def __init__(self, lib: str, bootstrap: str, folder: str | Path) -> None:
        self.lib, self.bootstrap, self.folder = lib, bootstrap, folder

    def run(self, name: str, *arguments: object, bootstrap: bool = True, timeout: float = 60, **options: Any) -> Result:
        server = ["--bootstrap-server", self.bootstrap] if bootstrap else []
        return run([*java_command(os.path.join(self.lib, "*")), MAIN[name], *server, *arguments], timeout, **options)

    def out(self, name: str, *arguments: object, **options: Any) -> str:
        return self.run(name, *arguments, **options).out

    def fill(self, topic: str, lines: Iterable[str], *options: str) -> None:
        """Produces `key:value` lines through the console producer."""
        self.run("kafka-console-producer", "--topic", topic, "--reader-property", "parse.key=true", "--reader-property",
                 "key.separator=:", *options, stdin="".join(line + "\n" for line in lines))


REASSIGN = "reassign.ReassignPartitionsCommand"


def kafka_tool(bootstrap: str, main_class: str, *words: str, code: int = 0) -> str:
    """Runs a class of org.apache.kafka.tools and returns its output, with its errors if it is meant to fail.

    Check the output too, because the tools do not report every failure in their exit status."""
    result = run([*java_command(os.path.join(deps.kafka_lib(True), "*")), f"org.apache.kafka.tools.{main_class}",
                  "--bootstrap-server", bootstrap, *words], ok=False)
    equal(result.status, code, result.text())
    return result.out + (result.err if code else "")
