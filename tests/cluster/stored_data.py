"""Writes data into a cluster, and later checks that all of it is there.

usage: stored_data.py create BOOTSTRAP REPLICAS         only the topics
       stored_data.py write BOOTSTRAP REPLICAS [kafka]  every codec, a compacted topic, transactions that were
                                                        committed, aborted and left open, groups of both protocols
       stored_data.py check BOOTSTRAP                   all of that is there; the same groups and ids go on

On a mismatch it says what is wrong and exits with status 1."""

import functools
import os
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, KafkaException, Message, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, ConfigResource, ConfigSource, NewTopic, ResourceType

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import wait

CODECS = ["none", "gzip", "snappy", "lz4", "zstd"]
PROTOCOLS = ["classic", "consumer"]
ALWAYS = {"retention.ms": "-1"}  # The stored data may be opened years later.
TOPICS = {
    "codecs": (len(CODECS), ALWAYS),
    "compacted": (1, {"cleanup.policy": "compact", "min.cleanable.dirty.ratio": "0.01"}),
    "transactions": (1, ALWAYS),
    "configured": (1, {**ALWAYS, "max.message.bytes": "54321", "segment.bytes": "1048576",
                       "moldau.durability": "interval"}),
}
RECORDS, KEYS = 40, 7
WAIT = 30
MOVES = "-stored"  # With this suffix, the first release and Kafka map groups and IDs to different partitions.


def client(bootstrap: str, **more: Any) -> dict[str, Any]:
    return {"bootstrap.servers": bootstrap, "log_level": 0, **more}


def produce(producer: Producer, topic: str, partition: int, values: list[str]) -> None:
    def delivered(error: KafkaError | None, _: Message) -> None:
        if error:
            raise SystemExit(f"{topic}-{partition}: {error}")

    for number, value in enumerate(values):
        producer.produce(topic, value, f"key{number % KEYS}", partition, delivered)
    if producer.flush(WAIT):
        raise SystemExit(f"{topic}-{partition}: not all was acknowledged")


def transactional(bootstrap: str, name: str) -> Producer:
    producer = Producer(client(bootstrap, **{"transactional.id": name + MOVES,
                                             "transaction.timeout.ms": 600_000}))
    producer.init_transactions(WAIT)
    producer.begin_transaction()
    return producer


def first_of_group(bootstrap: str, protocol: str) -> Message:
    """Returns the first record that a member of the group receives, and commits its offset."""
    consumer = Consumer(client(bootstrap, **{"group.id": protocol + MOVES, "group.protocol": protocol,
                                             "enable.auto.commit": False, "auto.offset.reset": "earliest"}))
    consumer.subscribe(["configured"])
    until = time.monotonic() + WAIT
    while time.monotonic() < until:
        message = consumer.poll(1)
        if message is not None and not message.error():
            consumer.commit(message, asynchronous=False)
            consumer.close()
            return message
    raise SystemExit(f"the group of the {protocol} protocol was given nothing")


def create(bootstrap: str, replicas: str) -> None:
    admin = AdminClient(client(bootstrap))  # The client must live until all requests are answered.
    made = admin.create_topics(
        [NewTopic(name, partitions, int(replicas), config=config) for name, (partitions, config) in TOPICS.items()])
    for each in made.values():
        each.result(WAIT)


def write(bootstrap: str, replicas: str, broker: str = "moldau") -> None:
    if broker == "kafka":
        del TOPICS["configured"][1]["moldau.durability"]
    create(bootstrap, replicas)
    for partition, codec in enumerate(CODECS):
        produce(Producer(client(bootstrap, **{"compression.type": codec, "enable.idempotence": True, "linger.ms": 50})),
                "codecs", partition, [f"{codec} {number} " + "x" * 100 for number in range(RECORDS)])
    plain = Producer(client(bootstrap))
    for turn in range(3):
        produce(plain, "compacted", 0, [f"turn {turn} {number}" for number in range(KEYS)])
    produce(plain, "configured", 0, [f"record {number}" for number in range(RECORDS)])
    for end in "committed", "aborted", "open":
        producer = transactional(bootstrap, end)
        produce(producer, "transactions", 0, [f"{end} {number}" for number in range(10)])
        if end == "committed":
            producer.commit_transaction(WAIT)
        elif end == "aborted":
            producer.abort_transaction(WAIT)
    for protocol in PROTOCOLS:
        first_of_group(bootstrap, protocol)
    os._exit(0)  # This leaves the last transaction open.


def records(bootstrap: str, topic: str) -> dict[str, list[list[Any]]]:
    """Returns the records of each partition that are visible with read_committed."""
    consumer = Consumer(client(bootstrap, **{"group.id": "reader", "isolation.level": "read_committed",
                                             "enable.partition.eof": True, "enable.auto.commit": False}))
    partitions = range(TOPICS[topic][0])
    # A fetch ends at the high watermark. A new leader refuses ListOffsets until that has reached its log's end.
    for partition in partitions:
        offsets = functools.partial(consumer.get_watermark_offsets, TopicPartition(topic, partition), timeout=5)
        wait.until(f"the end offset of {topic}-{partition}", WAIT, offsets, retry_on=(KafkaException,))
    consumer.assign([TopicPartition(topic, partition, OFFSET_BEGINNING) for partition in partitions])
    found: dict[str, list[list[Any]]] = {f"{topic}-{partition}": [] for partition in partitions}
    left, until = set(partitions), time.monotonic() + WAIT
    while left:
        message = consumer.poll(1)
        if time.monotonic() > until:
            raise SystemExit(f"{topic}: no end of the partitions {left}")
        if message is None:
            continue
        error = message.error()
        if error is None:
            found[f"{topic}-{message.partition()}"].append(
                [message.offset(), message.key().decode(), message.value().decode()])
        elif error.code() == KafkaError._PARTITION_EOF:
            left.discard(message.partition())
    consumer.close()
    return found


def configs(bootstrap: str) -> dict[str, dict[str, str]]:
    admin = AdminClient(client(bootstrap))
    asked = admin.describe_configs([ConfigResource(ResourceType.TOPIC, name) for name in TOPICS])
    return {resource.name: {key: entry.value for key, entry in sorted(answer.result(WAIT).items())
                            if entry.source == ConfigSource.DYNAMIC_TOPIC_CONFIG.value}
            for resource, answer in asked.items()}


def equal(what: str, got: Any, want: Any) -> None:
    if got != want:
        raise SystemExit(f"{what}: got {got!r}, want {want!r}")


def check(bootstrap: str) -> None:
    codecs = records(bootstrap, "codecs")
    for partition, codec in enumerate(CODECS):
        equal(f"the records compressed with {codec}", codecs[f"codecs-{partition}"],
              [[number, f"key{number % KEYS}", f"{codec} {number} " + "x" * 100] for number in range(RECORDS)])
    equal("the newest value of each key",
          {key: value for _, key, value in records(bootstrap, "compacted")["compacted-0"]},
          {f"key{number}": f"turn 2 {number}" for number in range(KEYS)})
    equal("the configurations of topics", configs(bootstrap), {topic: config for topic, (_, config) in TOPICS.items()})

    def readable() -> list[str]:
        return [value for _, _, value in records(bootstrap, "transactions")["transactions-0"]]

    committed = [f"committed {number}" for number in range(10)]
    equal("what may be read of transactions", readable(), committed)
    producer = transactional(bootstrap, "open")
    produce(producer, "transactions", 0, ["after all"])
    producer.commit_transaction(WAIT)
    # EndTxn is answered before the marker is written.
    equal("and when the producer of the open one goes on",
          wait.poll(WAIT, readable, lambda values: values != committed), [*committed, "after all"])
    for protocol in PROTOCOLS:
        equal(f"where the group of the {protocol} protocol goes on", first_of_group(bootstrap, protocol).offset(), 1)


if __name__ == "__main__":
    commands: dict[str, Callable[..., None]] = {"create": create, "write": write, "check": check}
    commands[sys.argv[1]](*sys.argv[2:])
