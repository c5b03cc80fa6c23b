"""Creates the two kinds of node that are compared, with the same settings."""

from typing import Any

from harness import deps, node as nodes

# A group's progress must not depend on time, and no request may create a topic automatically.
SETTINGS = {
    "group.consumer.assignment.interval.ms": "0",
    "group.streams.assignment.interval.ms": "0",
    "group.streams.initial.rebalance.delay.ms": "0",
    "auto.create.topics.enable": "false",
    "offsets.topic.num.partitions": "8",
    "transaction.state.log.num.partitions": "4",
    "share.coordinator.state.topic.num.partitions": "4",
    "group.share.assignment.interval.ms": "0",
}
AT_ONCE = {
    "group.consumer.min.assignment.interval.ms": "0",
    "group.consumer.assignor.offload.enable": "false",
    "group.share.assignor.offload.enable": "false",
}


class SmallKafka(nodes.Kafka):
    """A smaller heap leaves memory for other programs."""

    jvm_flags = ("-Xmx384M",)


def kafka(context: Any) -> Any:
    return SmallKafka(context.new_folder(), deps.kafka_lib(context.install), {**SETTINGS, **AT_ONCE})


def moldau(context: Any) -> Any:
    return nodes.Moldau(context.new_folder(), context.binary, SETTINGS)


def under_test(context: Any) -> Any:
    return kafka(context) if context.against == "kafka" else moldau(context)
