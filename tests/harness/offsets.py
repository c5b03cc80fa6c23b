"""Asks for offsets while leaders change. It is for the client programs that run with confluent-kafka's Python."""

from confluent_kafka import Consumer, KafkaError, KafkaException, TopicPartition

from harness.wait import until

LEADER_CHANGES = (KafkaError.NOT_LEADER_FOR_PARTITION, KafkaError.LEADER_NOT_AVAILABLE, KafkaError.OFFSET_NOT_AVAILABLE)


def end_offset(consumer: Consumer, topic: str, partition: int) -> int:
    """Preferred replicas are elected some seconds after a restart, and librdkafka leaves this retry to its caller."""
    def watermarks() -> tuple[int, int] | None:
        try:
            low, high = consumer.get_watermark_offsets(TopicPartition(topic, partition), timeout=30)
        except KafkaException as failure:
            if failure.args[0].code() not in LEADER_CHANGES:
                raise
            consumer.list_topics(topic, timeout=30)  # This refreshes the cached leaders.
            return None
        return low, high

    return until(f"a leader of partition {partition}", 30, watermarks)[1]
