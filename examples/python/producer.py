# /// script
# requires-python = ">=3.14"
# dependencies = ["confluent-kafka==2.16.2"]
# ///
"""Sends three orders to the topic `orders` and prints where each was stored."""

import json
import os
import sys

from confluent_kafka import KafkaError, Message, Producer

ORDERS = [("alice", "coffee", 450), ("bob", "tea", 300), ("alice", "cake", 525)]


def main() -> None:
    producer = Producer({
        "bootstrap.servers": os.environ.get("MOLDAU_BROKERS", "127.0.0.1:9092"),
        "enable.idempotence": True,  # A retry never writes a record twice.
        "partitioner": "murmur2_random",  # A key goes to the same partition as with the Java client.
        "delivery.timeout.ms": 30_000,
    })
    errors: list[KafkaError] = []

    def report(error: KafkaError | None, message: Message) -> None:
        if error:
            errors.append(error)
        else:
            print(f"sent to partition {message.partition()} at offset {message.offset()}")

    for customer, item, cents in ORDERS:
        producer.produce("orders", key=customer, value=json.dumps({"item": item, "cents": cents}), on_delivery=report)
    producer.flush()
    if errors:
        sys.exit(f"{len(errors)} orders were not delivered: {errors[0].str()}")


if __name__ == "__main__":
    main()
