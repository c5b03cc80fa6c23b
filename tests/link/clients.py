"""librdkafka clients that run in threads while a test gives commands, and that remember what they wrote and read."""

import collections
import itertools
import threading
from collections.abc import Iterable, Sequence
from typing import Any, NamedTuple, Self

from confluent_kafka import Consumer, KafkaError, KafkaException, Producer, TopicPartition

from harness.checks import check, equal
from harness.link import TIMEOUT, end_offsets
from harness.wait import until

# Without these settings, librdkafka waits for up to a second after each change of a leader or a coordinator.
QUICK: dict[str, Any] = {"retry.backoff.ms": 20, "retry.backoff.max.ms": 200, "reconnect.backoff.max.ms": 200,
                         "socket.nagle.disable": True, "log_level": 0}
READING: dict[str, Any] = {**QUICK, "fetch.wait.max.ms": 50, "fetch.error.backoff.ms": 50}
NO_COORDINATOR_YET = (KafkaError.COORDINATOR_LOAD_IN_PROGRESS, KafkaError.COORDINATOR_NOT_AVAILABLE,
                      KafkaError.NOT_COORDINATOR)


class Record(NamedTuple):
    topic: str
    partition: int
    offset: int
    key: bytes | None
    value: bytes | None


def record_of(message: Any) -> Record:
    return Record(message.topic(), message.partition(), message.offset(), message.key(), message.value())


class Client:
    """Repeats `step` from `start` until `stop`. `records` are those that it has written or read."""

    def __init__(self, name: str) -> None:
        self.name = name
        self.records: list[Record] = []
        self.errors: list[object] = []
        self.stopping = threading.Event()
        self.thread = threading.Thread(target=self.loop, daemon=True)

    def step(self) -> None:
        raise NotImplementedError

    def finish(self) -> None:
        raise NotImplementedError

    def loop(self) -> None:
        try:
            while not self.stopping.is_set():
                self.step()
            self.finish()
        except Exception as error:  # The test's thread reports it.
            self.errors.append(error)

    def start(self) -> Self:
        self.thread.start()
        running.append(self)
        return self

    def await_more(self, count: int = 30) -> None:
        wanted = len(self.records) + count
        until(f"{self.name} makes progress", TIMEOUT, lambda: len(self.records) >= wanted or self.errors, every=0.02)
        equal(self.errors[:3], [], f"the errors of {self.name}")

    def stop(self) -> list[Record]:
        self.stopping.set()
        self.thread.join(2 * TIMEOUT)
        check(not self.thread.is_alive(), f"{self.name} does not stop")
        equal(self.errors[:3], [], f"the errors of {self.name}")
        return self.records

    def await_partitions(self, count: int) -> None:
        until(f"{self.name} reads from {count} partitions", TIMEOUT,
              lambda: len({record[:2] for record in list(self.records)}) == count or self.errors)

    def stop_after(self, count: int) -> list[Record]:
        until(f"{self.name} reads {count} records", TIMEOUT, lambda: len(self.records) >= count or self.errors,
              explain=lambda: f"It has read {len(self.records)}.")
        return self.stop()


running: list[Client] = []


def abandon_clients() -> None:
    """Keeps the clients of a failed test from writing during the next one."""
    while running:
        running.pop().stopping.set()


class Writer(Client):
    """An idempotent producer. Its values are NAME-0, NAME-1 and so on, and its keys repeat."""

    def __init__(self, name: str, bootstrap: str, topics: Sequence[str],
                 settings: dict[str, Any] | None = None) -> None:
        super().__init__(name)
        self.bootstrap, self.topics, self.numbers = bootstrap, topics, itertools.count()
        self.without_offset: list[tuple[list[Record], int]] = []
        self.producer = Producer({"bootstrap.servers": bootstrap, "enable.idempotence": True, **QUICK,
                                  **(settings or {})})

    def send(self, count: int, into: list[Record]) -> None:
        def delivered(error: Any, message: Any) -> None:
            if error:
                self.errors.append(error)
            else:
                if message.offset() is None:
                    self.without_offset.append((into, len(into)))
                into.append(record_of(message))

        for topic in self.topics:
            for number in itertools.islice(self.numbers, count):
                self.producer.produce(topic, f"{self.name}-{number}", f"key-{number % 23}", on_delivery=delivered)

    def step(self) -> None:
        if len(self.producer) < 2000:
            self.send(5, self.records)
        self.producer.poll(0)
        self.stopping.wait(0.02)

    def finish(self) -> None:
        equal(self.producer.flush(TIMEOUT), 0, f"the records of {self.name} without an acknowledgement")
        if self.without_offset:
            self.find_missing_offsets()

    def find_missing_offsets(self) -> None:
        """See harness/implicit_acks.py. Other writers share the partitions, so only the log has these offsets."""
        stored = {record._replace(offset=-1): record
                  for record in read_all(self.bootstrap, self.topics, "read_uncommitted")}
        while self.without_offset:
            records, index = self.without_offset.pop()
            wanted = records[index]._replace(offset=-1)
            check(wanted in stored, f"{wanted} was acknowledged and is not stored")
            records[index] = stored[wanted]

    def write(self, count: int) -> list[Record]:
        """Writes to each topic without a thread."""
        written: list[Record] = []
        self.send(count, written)
        self.finish()
        equal(self.errors[:3], [], f"the errors of {self.name}")
        self.records += written
        return written


class Transactor(Writer):
    """Aborts every third transaction. `records` has only those of committed ones."""

    def __init__(self, name: str, bootstrap: str, topics: Sequence[str], transactional_id: str) -> None:
        super().__init__(name, bootstrap, topics,
                         {"transactional.id": transactional_id, "transaction.timeout.ms": 600_000})
        self.turns = itertools.count()
        for topic in topics:
            self.producer.list_topics(topic, TIMEOUT)
        self.producer.init_transactions(TIMEOUT)

    def begin(self) -> list[Record]:
        """Writes records and leaves their transaction open."""
        written: list[Record] = []
        self.producer.begin_transaction()
        self.send(8, written)
        self.finish()
        return written

    def step(self) -> None:
        written = self.begin()
        if next(self.turns) % 3 == 1:
            self.producer.abort_transaction(TIMEOUT)
        else:
            self.producer.commit_transaction(TIMEOUT)
            self.records += written
        self.stopping.wait(0.05)


class Reader(Client):
    """The only member of a group. It reads committed records, and commits what it has read.

    If it `continues`, a partition without a valid committed offset is an error."""

    def __init__(self, group: str, bootstrap: str, topics: Sequence[str], protocol: str = "classic",
                 continues: bool = False, commits: bool = True) -> None:
        super().__init__(f"the consumer of {group}")
        self.consumer = Consumer({"bootstrap.servers": bootstrap, "group.id": group, "group.protocol": protocol,
                                  "auto.offset.reset": "error" if continues else "earliest",
                                  "enable.auto.commit": commits, "auto.commit.interval.ms": 200, **READING})
        self.consumer.subscribe(list(topics))

    def step(self) -> None:
        for message in self.consumer.consume(500, 0.05):
            if message.error():
                self.errors.append(message.error())
            else:
                self.records.append(record_of(message))

    def finish(self) -> None:
        # While it closes, librdkafka commits behind each transaction marker that it has prefetched, although it never
        # returns the records before them. A pause discards both.
        self.consumer.pause(self.consumer.assignment())
        self.consumer.close()


def read_all(bootstrap: str, topics: Iterable[str], isolation: str = "read_committed") -> list[Record]:
    """Returns the records of topics: by default the committed ones, up to their last stable offsets."""
    consumer = Consumer({"bootstrap.servers": bootstrap, "group.id": "unused", "enable.auto.commit": False,
                         "enable.partition.eof": True, "auto.offset.reset": "earliest", "isolation.level": isolation,
                         **READING})
    left = {(topic, index) for topic in topics for index in range(len(end_offsets(bootstrap, topic)))}
    consumer.assign([TopicPartition(topic, index, -2) for topic, index in left])
    found = []
    while left:
        message = consumer.poll(TIMEOUT)
        check(message is not None, f"the partitions {left} do not end")
        if not message.error():
            found.append(record_of(message))
        else:
            equal(message.error().code(), KafkaError._PARTITION_EOF, message.error())
            left.discard((message.topic(), message.partition()))
    consumer.close()
    return found


def write(bootstrap: str, topics: Sequence[str], count: int, name: str = "value") -> list[Record]:
    return Writer(name, bootstrap, topics).write(count)


def committed(bootstrap: str, group: str, topic: str) -> list[tuple[int, int | None]]:
    """Returns a group's offset and leader epoch for each partition."""
    consumer = Consumer({"bootstrap.servers": bootstrap, "group.id": group, "enable.auto.commit": False, **READING})
    partitions = [TopicPartition(topic, index) for index in range(len(end_offsets(bootstrap, topic)))]
    found = sorted(consumer.committed(partitions, TIMEOUT), key=lambda each: each.partition)
    consumer.close()
    return [(each.offset, each.leader_epoch) for each in found]


def commit(bootstrap: str, group: str, topic: str, offsets: Sequence[int]) -> None:
    consumer = Consumer({"bootstrap.servers": bootstrap, "group.id": group, "enable.auto.commit": False, **READING})

    def attempt() -> bool:
        try:
            consumer.commit(offsets=[TopicPartition(topic, *each) for each in enumerate(offsets)], asynchronous=False)
        except KafkaException as error:
            if error.args[0].code() not in NO_COORDINATOR_YET:
                raise
            return False
        return True

    until(f"the commit of {group}", TIMEOUT, attempt)
    consumer.close()


def refusal(bootstrap: str, topic: str) -> Any:
    """Returns the error with which a write fails, or None."""
    errors = []
    producer = Producer({"bootstrap.servers": bootstrap, **QUICK})
    producer.produce(topic, "refused", partition=0, on_delivery=lambda error, _: errors.append(error))
    equal(producer.flush(TIMEOUT), 0, "the records without an answer")
    return errors[0]


def by_partition(records: Iterable[Record]) -> dict[tuple[str, int], list[Record]]:
    found = collections.defaultdict(list)
    for record in records:
        found[record[:2]].append(record)
    return found


def check_exactly_once(read: Iterable[Record], written: Iterable[Record], who: str) -> None:
    """Each record was read once, in order, and at the offset that its acknowledgement named."""
    got, want = by_partition(read), by_partition(sorted(written, key=lambda record: record[:3]))
    equal(sorted(got), sorted(want), f"the partitions that {who} has read")
    for partition, records in want.items():
        for index, (one, other) in enumerate(itertools.zip_longest(got[partition], records)):
            equal(one, other, f"record {index} that {who} has read from {partition}")


def check_in_order(writer: Client) -> None:
    """Each partition has the records in the order in which they were sent."""
    for partition, records in by_partition(sorted(writer.records, key=lambda record: record[:3])).items():
        numbers = [int((record.value or b"").rsplit(b"-", 1)[1]) for record in records]
        check(numbers == sorted(numbers), f"{partition} has the records of {writer.name} in another order")
