"""Does the client's part in the recovery tests, with confluent-kafka.

usage: recovery_client.py idempotent BOOTSTRAP TOPIC VALUE...     each value from a new idempotent producer
       recovery_client.py transactions BOOTSTRAP TOPIC PARTITION  commits five transactions and aborts five
       recovery_client.py unfinished BOOTSTRAP TOPIC              leaves a transaction open
       recovery_client.py delete BOOTSTRAP TOPIC OFFSET           prints whether DeleteRecords succeeded"""

import sys
from collections.abc import Callable

from confluent_kafka import KafkaError, KafkaException, Message, Producer, TopicPartition
from confluent_kafka.admin import AdminClient

WAIT = 60


def send(producer: Producer, topic: str, partition: int, value: str) -> None:
    def delivered(error: KafkaError | None, _: Message) -> None:
        if error:
            raise SystemExit(f"{value}: {error}")

    producer.produce(topic, value, partition=partition, on_delivery=delivered)
    if producer.flush(WAIT):
        raise SystemExit(f"{value} was not acknowledged")


def idempotent(bootstrap: str, topic: str, *values: str) -> None:
    settings = {"bootstrap.servers": bootstrap, "enable.idempotence": True, "log_level": 0}
    producers = [Producer(settings) for _ in values]  # The producers get their IDs at the same time.
    for producer, value in zip(producers, values, strict=True):
        send(producer, topic, 0, value)


def transactions(bootstrap: str, topic: str, partition: str) -> None:
    producer = Producer({"bootstrap.servers": bootstrap, "transactional.id": "both", "log_level": 0})
    producer.init_transactions(WAIT)
    for number in range(5):
        for outcome, end in ("committed", producer.commit_transaction), ("aborted", producer.abort_transaction):
            producer.begin_transaction()
            send(producer, topic, int(partition), f"{outcome}-{number}")
            end(WAIT)


def unfinished(bootstrap: str, topic: str) -> None:
    producer = Producer({"bootstrap.servers": bootstrap, "transactional.id": "open", "log_level": 0,
                         "transaction.timeout.ms": 600_000})
    producer.init_transactions(WAIT)
    producer.begin_transaction()
    send(producer, topic, 0, "pending")


def delete(bootstrap: str, topic: str, offset: str) -> None:
    admin = AdminClient({"bootstrap.servers": bootstrap, "log_level": 0})
    asked = admin.delete_records([TopicPartition(topic, 0, int(offset))], operation_timeout=2, request_timeout=WAIT)
    try:
        for answer in asked.values():
            answer.result()
        print("deleted")
    except KafkaException as error:
        print(error)


if __name__ == "__main__":
    commands: dict[str, Callable[..., None]] = {
        "idempotent": idempotent,
        "transactions": transactions,
        "unfinished": unfinished,
        "delete": delete,
    }
    commands[sys.argv[1]](*sys.argv[2:])
