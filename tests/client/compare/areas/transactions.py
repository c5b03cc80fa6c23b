"""Producers commit, abort, continue with an old epoch and fence each other, while readers of both isolation levels
fetch.

Some producers add their partitions explicitly, and for the others the first batch does it."""

import dataclasses
from typing import Any

from client.compare.answers import errors
from client.compare.areas.group_offsets import GroupQuestions, version_of
from client.compare.areas.groups import coordinator
from client.compare.areas.topics import BEGINNING, partition_of, topic
from client.compare.batches import Retries
from client.compare.steps import Answer, Run, Step, Steps

LENGTH = 90  # A run has this many turns of a few steps each.
PARTITIONS = 3
Place = tuple[str, int]


@dataclasses.dataclass
class Producer:
    name: str  # This is the transactional ID.
    is_new: bool  # With Produce 12 a batch adds its partition, and EndTxn 5 returns the next epoch.
    id: Any = -1
    epoch: int = -1
    next: dict[Place, int] = dataclasses.field(default_factory=dict)  # This has the next sequence numbers.
    within: set[Place] = dataclasses.field(default_factory=set)
    written: set[Place] = dataclasses.field(default_factory=set)  # The current transaction has written to these.
    has_group: bool = False
    ended_at: int = 0  # Batches with this timestamp or an earlier one belong to transactions that have ended.


class Transactions:
    def __init__(self, run: Run, ids: dict[str, str]) -> None:
        self.run, self.rng, self.ids = run, run.rng, ids
        self.questions = GroupQuestions(run, ids)
        self.group = run.name("group")
        self.retries = Retries()
        self.producers = [Producer(run.name(f"t{i}"), i % 2 == 0) for i in range(4)]
        self.zombies: list[Producer] = []  # These are copies of producers from before they were fenced.
        self.time = BEGINNING

    def steps(self) -> Steps:
        yield from coordinator(self.group)
        for producer in self.producers:
            yield Step(
                "FindCoordinator", 3, {"Key": producer.name, "KeyType": 1}, until=lambda answer: not errors(answer)
            )
            yield from self.start(producer)
        for _ in range(LENGTH):
            producer = self.rng.choice(self.producers)
            kinds = {
                self.produce: 8,
                self.end: 5,
                self.commit_offsets: 2,
                self.send_invalid: 2,
                self.start: 1,
                self.be_zombie: 1,
                self.look: 8,
                self.add: 1,
            }
            yield from self.rng.choices(list(kinds), list(kinds.values()))[0](producer)

    def place(self) -> Place:
        return self.rng.choice([*self.ids]), self.rng.randrange(PARTITIONS)

    def called(self, place: Place, by_id: bool, key: str = "Name") -> dict[str, Any]:
        return {"TopicId": self.ids[place[0]]} if by_id else {key: self.run.name(place[0])}

    # --- producers ---

    def start(self, producer: Producer) -> Steps:
        """Initializes the producer, sometimes with its previous ID and epoch, as a client does after an error."""
        version = version_of(self.rng, "InitProducerId")
        body: dict[str, Any] = {"TransactionalId": producer.name, "TransactionTimeoutMs": 600_000}
        if version >= 3 and producer.epoch >= 0 and self.rng.random() < 0.4:
            body.update({"ProducerId": producer.id, "ProducerEpoch": producer.epoch})
        answer = yield Step("InitProducerId", version, body)
        if answer["ErrorCode"] == "NONE":
            if producer.epoch >= 0:
                self.zombies.append(dataclasses.replace(producer, next=dict(producer.next)))
            producer.id, producer.epoch, producer.next = answer["ProducerId"], answer["ProducerEpoch"], {}
            self.close(producer)

    def close(self, producer: Producer) -> None:
        producer.has_group, producer.ended_at = False, self.time
        producer.within, producer.written = set(), set()

    def add(self, producer: Producer, place: Place | None = None) -> Steps:
        if producer.is_new:
            return
        place = place or self.place()
        topics = [{**self.called(place, False), "Partitions": [place[1] if self.rng.random() < 0.97 else 50]}]
        answer = yield Step(
            "AddPartitionsToTxn",
            self.rng.randrange(4),
            {
                "V3AndBelowTransactionalId": producer.name,
                "V3AndBelowProducerId": producer.id,
                "V3AndBelowProducerEpoch": producer.epoch,
                "V3AndBelowTopics": topics,
            },
        )
        if not errors(answer):
            producer.within.add(place)

    def batch(self, producer: Producer, place: Place, sequence: int) -> dict[str, Any]:
        self.time += 1
        pairs = [[f"k{i}", f"{self.time}"] for i in range(self.rng.randint(1, 3))]
        batch = {
            "records": pairs,
            "time": self.time,
            "transactional": True,
            "producer": [producer.id, producer.epoch, sequence],
        }
        return self.retries.consistent(place, batch)

    def send(self, producer: Producer, place: Place, batch: dict[str, Any]) -> Steps:
        version = self.rng.randint(12, 13) if producer.is_new else self.rng.randint(3, 11)
        answer = yield Step(
            "Produce",
            version,
            {
                "TransactionalId": producer.name,
                "Acks": -1,
                "TimeoutMs": 10_000,
                "TopicData": [
                    {**self.called(place, version >= 13), "PartitionData": [{"Index": place[1], "Records": [batch]}]}
                ],
            },
        )
        self.learn(producer, place, partition_of(answer), batch)

    def learn(self, producer: Producer, place: Place, answer: Answer, batch: dict[str, Any]) -> None:
        if answer.get("ErrorCode") == "NONE":
            producer.next[place] = max(producer.next.get(place, 0), batch["producer"][2] + len(batch["records"]))
            producer.within.add(place)
            producer.written.add(place)

    def produce(self, producer: Producer) -> Steps:
        place = self.place()
        if place not in producer.within:
            yield from self.add(producer, place)
        yield from self.send(producer, place, self.batch(producer, place, producer.next.get(place, 0)))

    def send_invalid(self, producer: Producer) -> Steps:
        """Sends records with a wrong sequence or epoch, to a partition that was not added, or outside a transaction."""
        # The rejected batch must not be the only one, because it would leave the transaction open.
        if producer.written:
            place = self.rng.choice(sorted(producer.written))
            batch = self.batch(producer, place, max(0, producer.next.get(place, 0) + self.rng.choice([5, -1, -2])))
            # Moldau refuses a repeat of an epoch's first batch after its transaction. Apache Kafka acknowledges it.
            if batch["producer"][2] > 0 or batch["time"] > producer.ended_at:
                yield from self.send(producer, place, batch)
        elif not producer.is_new:
            place = self.place()
            yield from self.send(producer, place, self.batch(producer, place, producer.next.get(place, 0)))
        place = self.place()
        self.time += 1
        yield Step(
            "Produce",
            9,
            {
                "Acks": -1,
                "TimeoutMs": 10_000,
                "TopicData": [
                    {
                        **self.called(place, False),
                        "PartitionData": [
                            {"Index": place[1], "Records": [{"records": [["plain", "x"]], "time": self.time}]}
                        ],
                    }
                ],
            },
        )

    def end(self, producer: Producer) -> Steps:
        """Ends the transaction, and sometimes repeats the request as if the response had been lost."""
        body = {
            "TransactionalId": producer.name,
            "ProducerId": producer.id,
            "ProducerEpoch": producer.epoch,
            "Committed": self.rng.random() < 0.6,
        }
        version = 5 if producer.is_new else self.rng.randrange(5)
        answer = yield Step("EndTxn", version, body)
        if answer["ErrorCode"] == "NONE":
            if version >= 5:
                producer.id, producer.epoch, producer.next = answer["ProducerId"], answer["ProducerEpoch"], {}
            self.close(producer)
        yield from self.settled(producer)
        if self.rng.random() < 0.15:
            yield Step("EndTxn", version, {**body, "Committed": body["Committed"] or self.rng.random() < 0.5})
            yield from self.settled(producer)

    def settled(self, producer: Producer) -> Steps:
        """Waits for the transaction markers, which are written after the response."""
        yield Step(
            "DescribeTransactions",
            0,
            {"TransactionalIds": [producer.name]},
            until=lambda answer: not answer["TransactionStates"][0]["TransactionState"].startswith("Prepare"),
        )

    def commit_offsets(self, producer: Producer) -> Steps:
        if not producer.is_new and not producer.has_group and self.rng.random() < 0.95:
            answer = yield Step(
                "AddOffsetsToTxn",
                version_of(self.rng, "AddOffsetsToTxn"),
                {
                    "TransactionalId": producer.name,
                    "ProducerId": producer.id,
                    "ProducerEpoch": producer.epoch,
                    "GroupId": self.group,
                },
            )
            producer.has_group = not errors(answer)
        version = 5 if producer.is_new else self.rng.randrange(5)
        place = self.place()
        offsets = [
            {"PartitionIndex": place[1], "CommittedOffset": self.rng.randrange(100), "CommittedMetadata": "in it"}
        ]
        body = {
            "TransactionalId": producer.name,
            "GroupId": self.group,
            "ProducerId": producer.id,
            "ProducerEpoch": producer.epoch,
            "Topics": [{**self.called(place, False), "Partitions": offsets}],
        }
        if version >= 3 and self.rng.random() < 0.1:
            body.update({"MemberId": "nobody", "GenerationIdOrMemberEpoch": 3})
        answer = yield Step("TxnOffsetCommit", version, body)
        if not errors(answer):
            producer.has_group = True

    def be_zombie(self, _: Producer) -> Steps:
        """A fenced producer continues to send requests."""
        if self.zombies:
            zombie = self.rng.choice(self.zombies)
            place = self.place()
            yield from self.rng.choice(
                [
                    lambda: self.add(zombie, place),
                    lambda: self.commit_offsets(zombie),
                    lambda: self.end(zombie),
                    lambda: self.send(zombie, place, self.batch(zombie, place, zombie.next.get(place, 0))),
                ]
            )()

    # --- readers ---

    def look(self, producer: Producer) -> Steps:
        place = self.place()
        what = self.rng.randrange(6)
        if what == 0:
            yield Step("DescribeTransactions", 0, {"TransactionalIds": [producer.name, self.run.name("unknown")]})
        elif what == 1:
            states = self.rng.sample(
                ["Ongoing", "Empty", "CompleteCommit", "CompleteAbort", "Nonsense"], self.rng.randrange(3)
            )
            yield Step("ListTransactions", self.rng.randrange(3), {"StateFilters": states})
        elif what == 2:
            yield Step(
                "DescribeProducers", 0, {"Topics": [{**self.called(place, False), "PartitionIndexes": [place[1]]}]}
            )
        elif what == 3:
            yield Step(
                "ListOffsets",
                version_of(self.rng, "ListOffsets", 2),
                {
                    "ReplicaId": -1,
                    "IsolationLevel": self.rng.randrange(2),
                    "Topics": [
                        {
                            **self.called(place, False),
                            "Partitions": [
                                {
                                    "PartitionIndex": place[1],
                                    "Timestamp": self.rng.choice([-1, -1, BEGINNING, self.time - 20, self.time]),
                                }
                            ],
                        }
                    ],
                },
            )
        elif what == 4:
            yield from self.questions.fetch(self.group)
        else:
            version = version_of(self.rng, "Fetch")
            asked = {"Partition": place[1], "FetchOffset": self.rng.choice([0, 0, 3]), "PartitionMaxBytes": 1 << 20}
            yield Step(
                "Fetch",
                version,
                {
                    "MaxWaitMs": 5,
                    "MinBytes": 1,
                    "MaxBytes": 1 << 20,
                    "IsolationLevel": self.rng.choice([0, 1, 1]),
                    "Topics": [{**self.called(place, version >= 13, "Topic"), "Partitions": [asked]}],
                },
            )


def steps(run: Run) -> Steps:
    ids: dict[str, str] = {}
    for name in ("a", "b"):
        ids[name] = yield from topic(run, name, PARTITIONS)
    yield from Transactions(run, ids).steps()
