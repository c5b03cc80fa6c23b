"""Transactions that go wrong, over the wire: one left open for ever, two producers with one transactional id, a broker
killed between markers. Clear errors, bounded memory, and never half a transaction."""

import os
import struct
import time

from harness import wire
from harness.checks import Failed, check, equal
from harness.sanitizer import check_memory
from harness.suite import run_on_a_node
from harness.wait import poll, retry_while
from harness.wire import Connection, array, string

FIND_COORDINATOR, INIT_PRODUCER_ID, ADD_PARTITIONS, END_TXN = 10, 22, 24, 26
NOT_READY = (3, 5, 6, 14, 15, 16, 51)  # no leader yet, loading, an older transaction is still being ended
FENCED = (47, 90)  # INVALID_PRODUCER_EPOCH, PRODUCER_FENCED
TRANSACTIONAL, CONTROL = 0x10, 0x20
TOPIC, PARTITIONS, FEW, MIB = "bad.transactions", 200, 20, 1 << 20
SETTINGS = {"transaction.abort.timed.out.transaction.cleanup.interval.ms": "200"}


def when_ready(ask, within=60):
    """The first error that waiting does not mend."""
    return retry_while(NOT_READY, ask, within, every=0.05)


class Producer:
    """A transactional producer, request by request."""

    def __init__(self, node, name, timeout_ms=60_000):
        self.c, self.name, self.timeout_ms = Connection(node, 30), name, timeout_ms
        self.sequences = {}

    def init(self):
        def ask():
            answer = self.c.ask(INIT_PRODUCER_ID, 0, string(self.name) + struct.pack(">i", self.timeout_ms))
            error, self.id, self.epoch = struct.unpack_from(">hqh", answer, 4)
            return error
        equal(when_ready(ask), 0, f"the producer id of {self.name}")
        return self

    def identity(self):
        return string(self.name) + struct.pack(">qh", self.id, self.epoch)

    def add(self, partitions):
        """The errors of all partitions."""
        found = []

        def ask():
            answer = self.c.ask(ADD_PARTITIONS, 0, self.identity() + array(
                [string(TOPIC) + array([struct.pack(">i", p) for p in partitions])]))
            at = 4 + 4 + 2 + len(TOPIC) + 4
            found[:] = [struct.unpack_from(">ih", answer, at + 6 * i)[1] for i in range(len(partitions))]
            return next((error for error in found if error in NOT_READY), 0)
        when_ready(ask)
        return found

    def send(self, partition, value):
        """The error of a record."""
        return self.send_to_each([partition], value)[partition]

    def send_to_each(self, partitions, value):
        """Sends a record to each partition in one request, and returns the errors by partition."""
        def entry(partition):
            producer = (self.id, self.epoch, self.sequences.get(partition, 0))
            data = wire.batch(((b"k", value),), codec=TRANSACTIONAL, producer=producer)
            return struct.pack(">i", partition) + wire.octets(data)
        body = string(self.name) + struct.pack(">hi", -1, 20_000) + array(
            [string(TOPIC) + array([entry(partition) for partition in partitions])])
        errors = {}

        def ask():
            answer = self.c.ask(wire.PRODUCE, 7, body)
            at = 4 + 2 + len(TOPIC) + 4
            errors.update(struct.unpack_from(">ih", answer, at + 30 * i) for i in range(len(partitions)))
            return next((error for error in errors.values() if error in NOT_READY), 0)
        when_ready(ask)
        for partition, error in errors.items():
            if error == 0:
                self.sequences[partition] = self.sequences.get(partition, 0) + 1
        return errors

    def answered(self):
        """Whether the broker has answered what was sent last, without an error."""
        try:
            return struct.unpack_from(">h", self.c.receive()[1], 4)[0] == 0
        except (wire.Closed, OSError):
            return False

    def end(self, commit):
        answer = self.c.ask(END_TXN, 0, self.identity() + struct.pack(">b", commit))
        return struct.unpack_from(">h", answer, 4)[0]

    def write(self, value, count):
        equal(set(self.add(range(count))), {0}, "adding the partitions")
        # With a request and a sync for each partition, a busy disk would outlast a short transaction timeout.
        for start in range(0, count, FEW):
            partitions = range(start, min(start + FEW, count))
            equal(self.send_to_each(partitions, value), dict.fromkeys(partitions, 0), "the errors of the records")


def read_committed(c, partition):
    """(last stable offset, high watermark, bytes of records, producers of aborted transactions), from the start."""
    body = struct.pack(">iiiib", -1, 0, 1, MIB, 1) + array([string(TOPIC) + array([struct.pack(">iqi", partition, 0, MIB)])])
    at = 4 + 4 + 2 + len(TOPIC) + 4 + 4
    found = {}

    def ask():
        found["answer"] = c.ask(wire.FETCH, 4, body)
        return struct.unpack_from(">h", found["answer"], at)[0]
    equal(when_ready(ask), 0, f"reading partition {partition}")
    answer = found["answer"]
    _, high, stable, count = struct.unpack_from(">hqqi", answer, at)
    at += 22
    aborted = [struct.unpack_from(">qq", answer, at + 16 * i)[0] for i in range(max(count, 0))]
    return stable, high, answer[at + 16 * max(count, 0) + 4:], aborted


def all_ended(node, count, within=60):
    """Until none of the first partitions has an open transaction. {partition: (bytes, aborted)}"""
    found = {}
    with Connection(node, 30) as c:
        for partition in range(count):
            stable, high, data, aborted = poll(within, lambda: read_committed(c, partition),
                                               lambda read: read[0] == read[1], every=0.05)
            check(stable == high, f"partition {partition} has an open transaction at {stable} of {high}")
            found[partition] = data, aborted
    return found


def ends_in_marker(folder):
    """Whether the last whole batch of the log is a marker."""
    name = max(each for each in os.listdir(folder) if each.endswith(".log"))
    with open(os.path.join(folder, name), "rb") as file:
        data = file.read()
    at, is_marker = 0, False
    while at + 61 <= len(data):
        size, = struct.unpack_from(">i", data, at + 8)
        if size <= 0 or at + 12 + size > len(data):
            break
        attributes, = struct.unpack_from(">h", data, at + 21)
        is_marker = bool(attributes & CONTROL)
        at += 12 + size
    return is_marker


class BadTransactions:
    def __init__(self, node):
        self.node = node
        with Connection(node, 60) as c:
            equal(wire.create_topic(c, TOPIC, PARTITIONS), 0, "creating the topic")
            c.ask(FIND_COORDINATOR, 1, string("any") + b"\1")

    def left_open(self):
        """Many that nobody ends: readers wait for none longer than its timeout, and its producer is out."""
        Producer(self.node, "first").init()
        before = self.node.memory()
        left = [Producer(self.node, f"left{i}", timeout_ms=2_000).init() for i in range(200)]
        for producer in left:
            equal(producer.add(range(FEW)), [0] * FEW, "adding the partitions")
            # Each shard looks for timeouts at its own time. With a record of each, readers wait for all.
            equal(producer.send(0, b"left open"), 0, "a record")
        last = left[-1]
        with Connection(self.node) as c:
            stable, high, _, _ = read_committed(c, 0)
        check(stable < high, "the transaction is not open")
        _, aborted = all_ended(self.node, FEW)[0]
        check(last.id in aborted, "what nobody committed counts")
        for producer in left:
            error = retry_while(NOT_READY, lambda: producer.end(True), 30)
            check(error in FENCED, f"the commit of a transaction that timed out: error {error}")
            producer.c.socket.close()
        grown = self.node.memory() - before
        if self.node.name == "moldau":
            check_memory(grown, 50 * MIB, "the growth of memory for 200 transactions")
        return f"memory grew by {grown // 1024} KiB"

    def two_of_one_id(self):
        """The later one counts; of the earlier one nothing is seen."""
        first = Producer(self.node, "twice").init()
        first.write(b"of the first one", FEW)
        second = Producer(self.node, "twice").init()
        check(second.id != first.id or second.epoch > first.epoch, "the second one has the epoch of the first")
        check(first.send(0, b"of the zombie") in FENCED, "the first one's record is taken")
        check(first.end(True) in FENCED, "the first one may still commit")
        check(set(first.add([0])) <= set(FENCED), "the first one may still begin")
        second.write(b"of the second one", FEW)
        equal(second.end(True), 0, "the second one's commit")
        for partition, (data, aborted) in all_ended(self.node, FEW).items():
            check(first.id in aborted, f"partition {partition}: the first one was not aborted")
            check(b"of the second one" in data, f"partition {partition} lacks the second one's record")
            check(b"of the zombie" not in data, f"partition {partition} has a zombie's record")

    def forgot_markers(self):
        """Kafka 4.3.1 takes a partition without a known leader for a deleted one: when its only node starts again the
        coordinator may load a decided transaction before the partitions have their leaders, and drops them from it. That
        is no expectation for us, and of Kafka nothing can be said after it; it says so in its log."""
        return self.node.name == "kafka" and "Couldn't find leader endpoint for partitions" in self.node.log()

    def killed_between_markers(self):
        """kill -9 while EndTxn is at work, sooner and later: after the start all partitions end alike, and as was answered."""
        torn = answered = 0
        turns = 8 if self.node.name == "moldau" else 3  # the other takes ten seconds to start
        for turn in range(turns):
            commit = turn not in (3, 6)
            value = f"turn {turn}".encode()
            producer = Producer(self.node, f"killed{turn}", timeout_ms=3_000).init()
            producer.write(value, PARTITIONS)
            producer.c.send(wire.frame(END_TXN, 0, producer.identity() + struct.pack(">b", commit), 77))
            # Markers leave after the answer: half of the kills come right behind it, the others earlier.
            is_decided = turn % 2 == 0 and producer.answered()
            time.sleep(0 if is_decided else turn * 0.0004)
            self.node.kill()
            is_decided = is_decided or producer.answered()
            answered += is_decided
            markers = [ends_in_marker(self.node.partition_folder(TOPIC, p)) for p in range(PARTITIONS)]
            torn += any(markers) and not all(markers)
            self.node.start()
            outcomes = set()
            try:
                ended = all_ended(self.node, PARTITIONS)
            except Failed:
                if not self.forgot_markers():
                    raise
                return "Kafka forgot the markers of partitions that had no leader yet: their transactions stay open"
            for partition, (data, aborted) in ended.items():
                check(value in data, f"turn {turn}: partition {partition} lost an acknowledged record")
                outcomes.add(producer.id not in aborted)
            equal(len(outcomes), 1, f"turn {turn}: ways in which the partitions ended")
            if is_decided:
                equal(outcomes, {commit}, f"turn {turn}: whether what was answered holds")
        return f"{answered} of {turns} answered; {torn} times some markers were on the disk and some were not"


def run_bad_transactions(suite, context):
    tests = [("left open for ever", BadTransactions.left_open), ("two producers with one id", BadTransactions.two_of_one_id),
             ("killed between markers", BadTransactions.killed_between_markers)]
    run_on_a_node(suite, context, "bad transactions", tests, BadTransactions, SETTINGS)
