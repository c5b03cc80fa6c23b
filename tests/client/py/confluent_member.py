"""confluent-kafka as a member of a group until it is ended: prints what it owns and reads, commits what it has read.
usage: confluent_member.py BOOTSTRAP TOPIC GROUP [PROTOCOL], which is consumer (the default) or classic"""

import signal
import sys
import time

from confluent_kafka import Consumer, KafkaError, KafkaException

BOOTSTRAP, TOPIC, GROUP = sys.argv[1:4]
PROTOCOL = sys.argv[4] if len(sys.argv) > 4 else "consumer"
COORDINATOR_AWAY = (KafkaError.NOT_COORDINATOR, KafkaError.COORDINATOR_NOT_AVAILABLE,
                    KafkaError.COORDINATOR_LOAD_IN_PROGRESS, KafkaError._TRANSPORT, KafkaError._WAIT_COORD)
ended = False


def end(*_):
    global ended
    ended = True


def commit(consumer, message):
    """Repeats a commit that a restart interrupted, because no later one would cover a partition's last record."""
    while True:
        try:
            consumer.commit(message, asynchronous=False)
            print("read\t1", flush=True)
            return
        except KafkaException as error:
            print(f"fenced\t{error}", flush=True)
            if ended or error.args[0].code() not in COORDINATOR_AWAY:
                return
        time.sleep(0.1)


def main():
    signal.signal(signal.SIGTERM, end)
    consumer = Consumer({"bootstrap.servers": BOOTSTRAP, "group.id": GROUP, "group.protocol": PROTOCOL,
                         "auto.offset.reset": "earliest", "enable.auto.commit": False})
    consumer.subscribe([TOPIC])
    owned = -1
    while not ended:
        message = consumer.poll(0.2)
        if len(consumer.assignment()) != owned:
            owned = len(consumer.assignment())
            print(f"assigned\t{owned}", flush=True)
        if message is None or message.error():
            continue
        print("polled\t1", flush=True)
        commit(consumer, message)
    consumer.close()
    print("closed", flush=True)


main()
