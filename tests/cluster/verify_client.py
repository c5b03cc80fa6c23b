"""Does the client's part in test_verify.py.

It opens two transactions, and ends them once its input is closed. Then it writes for a while, so that segments roll.

usage: verify_client.py BOOTSTRAP"""

import sys

from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.admin import AdminClient

WAIT = 60
FILLER_ROUNDS = 2000


def send(producer: Producer, topic: str, key: str, value: str | None) -> None:
    producer.produce(topic, key=key, value=value)
    if producer.flush(WAIT):
        raise SystemExit(f"a record of {topic} was not acknowledged")


def main(bootstrap: str) -> None:
    settings = {"bootstrap.servers": bootstrap, "log_level": 0}
    plain, admin = Producer(settings), AdminClient(settings)
    aborting, committing = (Producer({**settings, "transactional.id": name}) for name in ("aborting", "committing"))
    job, gone, later, filler = (Consumer({**settings, "group.id": name}) for name in ("job", "gone", "later", "filler"))
    early, late = [TopicPartition("abort", 0, 10)], [TopicPartition("abort", 0, 90)]
    for topic, group in ("tombstone", gone), ("abort", job):
        send(plain, topic, "key", "old")
        group.commit(offsets=early, asynchronous=False)
    for topic, producer in ("abort", aborting), ("commit", committing):
        producer.init_transactions(WAIT)
        producer.begin_transaction()
        send(producer, topic, "key", "pending")
    aborting.send_offsets_to_transaction(late, job.consumer_group_metadata(), WAIT)
    print("open", flush=True)
    sys.stdin.read()

    aborting.abort_transaction(WAIT)
    aborting.begin_transaction()
    send(aborting, "abort", "later", "committed")
    aborting.send_offsets_to_transaction(early, later.consumer_group_metadata(), WAIT)
    aborting.commit_transaction(WAIT)
    committing.commit_transaction(WAIT)
    send(plain, "commit", "key", "new")
    send(plain, "tombstone", "key", None)
    admin.delete_consumer_groups(["gone"])["gone"].result()
    print("ended", flush=True)
    for _ in range(FILLER_ROUNDS):
        for topic in "tombstone", "abort", "commit":
            plain.produce(topic, key="filler", value="x")
        filler.commit(offsets=early)
        filler.poll(0.1)


if __name__ == "__main__":
    main(sys.argv[1])
