# /// script
# requires-python = ">=3.14"
# dependencies = ["confluent-kafka==2.16.2"]
# ///
"""Prints the records of the topic `orders` as a member of a consumer group, until you press Ctrl-C."""

import os
import sys

from confluent_kafka import Consumer


def main() -> None:
    consumer = Consumer({
        "bootstrap.servers": os.environ.get("MOLDAU_BROKERS", "127.0.0.1:9092"),
        "group.id": "python-example",
        "auto.offset.reset": "earliest",
        "enable.auto.offset.store": False,  # Only offsets of records that were printed are committed.
    })
    consumer.subscribe(["orders"])
    try:
        while True:
            message = consumer.poll(1.0)
            if message is None:
                continue
            if error := message.error():
                print(error.str(), file=sys.stderr)
                continue
            print((message.key() or b"").decode(), (message.value() or b"").decode(), flush=True)
            consumer.store_offsets(message)
    except KeyboardInterrupt:
        pass
    finally:
        consumer.close()  # This commits the offsets and leaves the group.


if __name__ == "__main__":
    main()
