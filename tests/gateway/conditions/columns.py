"""The conditions under which readers and writers run."""

import json
import subprocess
import threading
import time

from harness import deps
from harness.checks import check, equal
from harness.sanitizer import scaled
from harness.wait import until

from gateway.conditions.cell import PARTITIONS, WITHIN, Cell, Column


class SlowClient(Column):
    name = "a slow client"
    is_slow = True
    value_size = 3000  # The records outgrow the buffers of pipes and sockets.


class Quota(Column):
    """Readers begin with so low a rate that one throttling outlasts the gateway's patience with a silent broker."""

    name = "a quota"

    def client_id(self, cell: Cell) -> str:
        return cell.topic

    def limit(self, cell: Cell, seconds: int) -> None:
        """Lets each broker take so long for its share of the cell's records."""
        name = "producer_byte_rate" if cell.row.writes else "consumer_byte_rate"
        rate = self.count * self.value_size // PARTITIONS // seconds
        self.commands.run("quota", "set", "--client-id", cell.client_id, f"{name}={rate}")

    def prepare(self) -> None:
        for cell in self.cells:
            self.limit(cell, 3 if cell.row.writes else 60)

    def last(self) -> None:
        self.await_midway(10)
        for cell in self.cells:
            if not cell.row.writes:
                self.limit(cell, 1)

    def verify(self) -> None:
        check(any(broker.metric("moldau_quota_throttle_seconds_total") for broker in self.cluster.brokers),
              "no broker has throttled a client")


class DeadBroker(Column):
    """One partition of each topic is offline for longer than the gateway waits for a partition."""

    name = "a dead broker"
    stops_a_broker = excuses = causes_repeats = True
    seconds = 4

    def prepare(self) -> None:
        self.victim, self.has_struck = self.cluster.broker(2), threading.Event()

    def midway(self, cell: Cell) -> None:
        check(self.has_struck.wait(scaled(WITHIN)), "the broker is still running")

    def last(self) -> None:
        self.await_midway(WITHIN / 2)
        self.strike()
        self.has_struck.set()
        time.sleep(self.seconds)
        self.recover()

        def has_leaders() -> bool:
            topics = json.loads(self.cells[0].kcat("-L", "-J"))["topics"]
            return all(partition["leader"] >= 0 for topic in topics for partition in topic["partitions"])

        until("all partitions have leaders", WITHIN, has_leaders)

    def strike(self) -> None:
        self.victim.kill()

    def recover(self) -> None:
        self.victim.start()


class FrozenBroker(DeadBroker):
    """Other replicas take over, but the broker's connections stay open."""

    name = "a frozen broker"
    replicas = 3
    seconds = 15

    def strike(self) -> None:
        self.victim.pause()

    def recover(self) -> None:
        self.victim.resume()


# It reads a topic, a partition and a value from each line. It commits at the end of its input.
TRANSACTION = """
import sys, confluent_kafka
producer = confluent_kafka.Producer({"bootstrap.servers": sys.argv[1], "transactional.id": "conditions",
                                     "transaction.timeout.ms": 600000, "retry.backoff.ms": 10})
producer.init_transactions(60)
producer.begin_transaction()
while words := sys.stdin.readline().split():
    producer.list_topics(words[0], 60)
    producer.produce(words[0], words[2], partition=int(words[1]))
assert producer.flush(60) == 0
print("open", flush=True)
sys.stdin.read()
producer.commit_transaction(60)
"""


class OpenTransaction(Column):
    """It begins in the middle of each reader's first partition, and before any record of a writer."""

    name = "an open transaction"
    excuses = True

    def prepare(self) -> None:
        self.producer = self.cleanups.enter_context(subprocess.Popen(
            [deps.python(), "-c", TRANSACTION, self.cluster.bootstrap], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
            text=True))
        assert self.producer.stdin and self.producer.stdout
        self.values = {cell: cell.new_values(1)[0] for cell in self.cells}
        print(*(f"{cell.topic} 0 {value}" for cell, value in self.values.items()), "", sep="\n",
              file=self.producer.stdin, flush=True)
        equal(self.producer.stdout.readline(), "open\n", "the state of the transaction")

    def last(self) -> None:
        self.await_midway(10)
        time.sleep(3)
        self.producer.communicate(timeout=scaled(WITHIN))
        equal(self.producer.returncode, 0, "the exit status of the transactional producer")
        until("the commit is visible", WITHIN, lambda: all(
            value in cell.kcat("-C", "-e", "-t", cell.topic, "-p", "0") for cell, value in self.values.items()))


class AddedPartitions(Column):
    """A reader has to find the records of a new partition, and a writer has to send some of its keys there."""

    name = "added partitions"

    def midway(self, cell: Cell) -> None:
        self.commands.run("topic", "alter", cell.topic, "-p", str(PARTITIONS + 1))

        def all_brokers_know() -> bool:
            answers = (cell.kcat("-b", each.bootstrap, "-L", "-J", "-t", cell.topic) for each in self.cluster.brokers)
            return all(len(json.loads(each)["topics"][0]["partitions"]) > PARTITIONS for each in answers)

        until("the brokers know the new partition", WITHIN, all_brokers_know)
        if not cell.row.writes:
            cell.fill(100, PARTITIONS)

    def wants_more(self, cell: Cell) -> bool:
        if cell.stored(partition=PARTITIONS):
            return False
        time.sleep(0.3)
        return True


class Interruption(Column):
    """An HTTP client goes away in the middle of a request or a response, and a command gets Ctrl-C."""

    name = "an interruption"
    interrupts = causes_repeats = True


COLUMNS: list[type[Column]] = [SlowClient, Quota, OpenTransaction, AddedPartitions, Interruption, DeadBroker]
LONG_COLUMNS: list[type[Column]] = [FrozenBroker]
