"""Copies one topic into another, exactly once: what it reads as a member of a group it writes within transactions that
commit its offsets too (KIP-98, KIP-447). Anything that goes wrong ends the transaction, and it begins anew from what is
committed, as an application would.

usage: copier.py copy BOOTSTRAP SOURCE TARGET PARTITIONS NAME
                                                     until standard input ends and all is copied; prints `committed
                                                     MS COUNT`, `again MS ERROR`, `hung MS` and `crashed MS`
       copier.py read BOOTSTRAP TARGET PARTITIONS    prints `copy PARTITION OFFSET NAME NUMBER FROM` of what is committed;
                                                     FROM is the source's offset"""

import signal
import subprocess
import sys
import time

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, KafkaException, Producer, TopicPartition

from client import Ending, tell, until_told
from harness.process import die_with_parent

GROUP = "copiers.chaos"  # level 2 moves it to another partition, and the transactional ids too
BATCH, PATIENCE = 2000, 15


def supervise():
    """Runs the copier in a child process and restarts it, as an application's supervisor would. Returns its exit status.

    librdkafka may wait for ever in send_offsets_to_transaction() when the group's coordinator was lost at the wrong moment,
    whatever its timeout (its issues 5456 and 5511), so an alarm ends the child. It can also crash while brokers fail. One
    crash is survived, but a second one suggests that a broker's response causes it."""
    crashed = False
    while True:
        status = subprocess.call([sys.executable, "-u", "-X", "faulthandler", __file__, "work", *sys.argv[2:]],
                                 preexec_fn=die_with_parent)
        if status == -signal.SIGALRM:
            tell("hung", int(time.time() * 1000))
        elif status == -signal.SIGSEGV and not crashed:
            crashed = True
            tell("crashed", int(time.time() * 1000))
        else:
            return status


def consumer_of(bootstrap, **settings):
    return Consumer({"bootstrap.servers": bootstrap, "group.id": GROUP, "auto.offset.reset": "earliest",
                     "enable.auto.commit": False, "isolation.level": "read_committed", "log_level": 0, **settings})


def transact(producer, consumer, messages, target):
    ends = {}
    producer.begin_transaction()
    for each in messages:
        producer.produce(target, key=each.key(), value=str(each.offset()), partition=each.partition())
        ends[each.topic(), each.partition()] = each.offset() + 1
    offsets = [TopicPartition(topic, partition, end) for (topic, partition), end in ends.items()]
    producer.send_offsets_to_transaction(offsets, consumer.consumer_group_metadata(), PATIENCE)
    producer.commit_transaction(PATIENCE)
    tell("committed", int(time.time() * 1000), len(messages))


class Copier:
    def __init__(self, bootstrap, source, target, partitions, name):
        self.bootstrap, self.source, self.target, self.partitions, self.name = bootstrap, source, target, partitions, name
        self.over = until_told()

    def live(self):
        """Until all is done, or a transaction fails."""
        consumer = consumer_of(self.bootstrap, **{"session.timeout.ms": 6000, "client.id": self.name})
        try:
            producer = Producer({"bootstrap.servers": self.bootstrap, "transactional.id": f"txn.{self.name}", "log_level": 0,
                                 "transaction.timeout.ms": 20000})
            producer.init_transactions(PATIENCE)
            consumer.subscribe([self.source])
            ending = Ending(consumer, self.source, self.partitions, self.over)
            while not ending.reached():
                messages = [each for each in consumer.consume(BATCH, 0.2) if not each.error()]
                if messages:
                    signal.alarm(2 * PATIENCE)
                    transact(producer, consumer, messages, self.target)
                    signal.alarm(0)
        finally:
            signal.alarm(0)
            consumer.close()

    def run(self):
        while True:
            try:
                return self.live()
            except KafkaException as problem:
                tell("again", int(time.time() * 1000), problem.args[0].name(), problem.args[0].str())


def read(bootstrap, topic, partitions):
    sys.stdout.reconfigure(write_through=False)  # Otherwise each word of millions of lines is a system call.
    consumer = consumer_of(bootstrap, **{"enable.partition.eof": True})
    consumer.assign([TopicPartition(topic, p, OFFSET_BEGINNING) for p in range(partitions)])
    waiting = set(range(partitions))
    while waiting:
        message = consumer.poll(30)
        if message is None:
            tell("failed", f"nothing more came of {waiting}")
            break
        if not message.error():
            name, number = message.key().decode().split(":")
            tell("copy", message.partition(), message.offset(), name, number, message.value().decode())
        elif message.error().code() == KafkaError._PARTITION_EOF:
            waiting.discard(message.partition())
        else:
            raise KafkaException(message.error())
    consumer.close()


if __name__ == "__main__":
    if sys.argv[1] == "copy":
        sys.exit(supervise())
    elif sys.argv[1] == "work":
        Copier(*sys.argv[2:5], int(sys.argv[5]), sys.argv[6]).run()
    else:
        read(sys.argv[2], sys.argv[3], int(sys.argv[4]))
