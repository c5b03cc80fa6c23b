"""A producer and a consumer of librdkafka with default settings, inside a Pod. Every second it prints one line of JSON
with the records and the longest pause of each partition so far. It runs until its Pod is deleted.

usage: pod_pauses.py BOOTSTRAP TOPIC PARTITIONS"""

import itertools
import json
import sys
import threading
import time
from typing import Any

from confluent_kafka import Consumer, Producer
from pod_client import EVERY, login

WARM_UP = 250  # This many records of each partition are not measured.


class Pauses:
    def __init__(self, partitions: int) -> None:
        self.lock = threading.Lock()
        self.count, self.last, self.longest = [0] * partitions, [0.0] * partitions, [0.0] * partitions

    def extend(self, partition: int) -> None:
        if self.count[partition] >= WARM_UP:
            self.longest[partition] = max(self.longest[partition], round(time.monotonic() - self.last[partition], 3))

    def event(self, partition: int) -> None:
        with self.lock:
            self.extend(partition)
            self.last[partition] = time.monotonic()
            self.count[partition] += 1

    def report(self) -> dict[str, Any]:
        with self.lock:
            for partition in range(len(self.count)):
                self.extend(partition)
            return {"records": list(self.count), "pauses": list(self.longest)}


def consume(settings: dict[str, Any], topic: str, received: Pauses) -> None:
    consumer = Consumer({**settings, "group.id": topic})
    consumer.subscribe([topic])
    while True:
        message = consumer.poll(1)
        if message is not None and not message.error():
            received.event(message.partition())


def main(bootstrap: str, topic: str, partitions: int) -> None:
    settings = {**login(), "bootstrap.servers": bootstrap}
    acked, received = Pauses(partitions), Pauses(partitions)
    failed: list[Any] = []
    threading.Thread(target=consume, args=(settings, topic, received), daemon=True).start()

    def delivered(error: Any, message: Any) -> None:
        if error:
            failed.append(error)
        else:
            acked.event(message.partition())

    producer = Producer(settings)
    for number in itertools.count():
        for partition in range(partitions):
            producer.produce(topic, "x", partition=partition, on_delivery=delivered)
        if number % 50 == 0:
            report = {"failed": len(failed), "producer": acked.report(), "consumer": received.report()}
            print(json.dumps(report), flush=True)
        time.sleep(EVERY)
        producer.poll(0)


if __name__ == "__main__":
    main(sys.argv[1], sys.argv[2], int(sys.argv[3]))
