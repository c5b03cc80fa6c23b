"""librdkafka in a share group. tests/client/README.md says what it does with each record and what it prints.

usage: confluent_queue.py BOOTSTRAP TOPIC GROUP MODE"""

import signal
import sys
import threading
import time
from typing import Any

from confluent_kafka import AcknowledgeType, KafkaException, ShareConsumer


def process(message: Any) -> Any:
    value, count = message.value().decode(), message.delivery_count()
    print(f"got\t{count} {value}", flush=True)
    kind = value.split()[0]
    if kind == "pause":
        time.sleep(1)
    if kind == "poison" or (kind == "retry" and count == 1):
        return AcknowledgeType.RELEASE
    return AcknowledgeType.REJECT if kind == "reject" else AcknowledgeType.ACCEPT


def main() -> None:
    bootstrap, topic, group, mode = sys.argv[1:]
    ended = threading.Event()
    signal.signal(signal.SIGTERM, lambda *_: ended.set())
    consumer = ShareConsumer({"bootstrap.servers": bootstrap, "group.id": group, "client.id": "librdkafka",
                              "share.acknowledgement.mode": "explicit", "max.poll.records": 7})
    consumer.subscribe([topic])
    while not ended.is_set():
        try:
            messages = list(consumer.poll(0.2))
        except KafkaException as error:
            print(f"refused\t{error}", flush=True)
            continue
        for message in messages:
            consumer.acknowledge(message, process(message))
        if messages and mode == "hold":
            ended.wait()
        for refusal in filter(None, consumer.commit_sync().values() if messages else []):
            print(f"refused\t{refusal}", flush=True)
    consumer.close()
    print("closed", flush=True)


main()
