"""Two consumers of a share group fetch from one partition, and accept, release, reject and renew its records.

They also acknowledge records that they do not hold, send wrong session epochs, and close their sessions.

Moldau sizes a redelivery by the producer's batch, and Apache Kafka by the records that were first acquired together.
Where those differ, the steps do not reach a soft MaxRecords."""

import dataclasses
from typing import Any

from client.compare.answers import errors
from client.compare.areas.share_members import set_offsets
from client.compare.areas.topics import BEGINNING, partition_of
from client.compare.steps import Answer, Run, Step, Steps

ACCEPT, RELEASE, REJECT, RENEW = 1, 2, 3, 4
CLOSE = -1
RECORD_LIMIT = 1
THROTTLED_FROM = 3  # After so many deliveries, a record is delivered with fewer others.


@dataclasses.dataclass
class Consumer:
    id: str  # This also names its connection.
    version: int
    mode: int
    epoch: int = 0
    held: set[int] = dataclasses.field(default_factory=set)


class ShareSessions:
    def __init__(self, run: Run, topic: str, topic_id: str) -> None:
        self.rng, self.group, self.topic, self.topic_id = run.rng, run.name("queue"), topic, topic_id
        self.consumers = [Consumer(c * 21 + "A", self.rng.randint(1, 2), self.rng.randrange(2)) for c in "BC"]
        self.end = 0
        self.released: set[int] = set()  # These records were released, and have not been acquired since.
        self.batches: set[range] = set()
        self.regrouped: set[int] = set()  # The first acquisition of these records was not exactly one batch.
        self.throttled: set[int] = set()

    def steps(self) -> Steps:
        yield set_offsets(self.group, {self.topic: {0: 0}})
        yield from self.load()
        kinds = {self.produce: 4, self.fetch: 9, self.acknowledge: 5, self.wrong: 3, self.close: 0.5, self.lag: 2}
        for _ in range(50):
            if any(map(self.is_isolated_differently, self.released & self.throttled)):
                kinds.pop(self.fetch, None)
            yield from self.rng.choices(list(kinds), list(kinds.values()))[0](self.rng.choice(self.consumers))

    def is_isolated_differently(self, offset: int) -> bool:
        """A record that has failed often comes with at most half of its batch. Apache Kafka halves its own unit, and
        adds the record even to a response that already has that many others."""
        batch = next(each for each in self.batches if offset in each)
        return offset in self.regrouped or bool((self.released - self.throttled) & set(range(batch.start, offset)))

    def load(self) -> Steps:
        """Waits until the leader has loaded the share partition, which it shows by delivering a first record."""
        first = Consumer("D" * 21 + "A", 1, 0)
        yield from self.produce(first)
        step = self.fetch_step(first, [], MaxWaitMs=5000, MaxRecords=500)
        self.learn(first, (yield step))
        yield self.acknowledge_step(first, [batch_of(0, self.end - 1, [ACCEPT])])

    def produce(self, _: Consumer) -> Steps:
        pairs = [[None, f"v{self.end + i}"] for i in range(self.rng.choice([1, 1, 3, 8]))]
        self.batches.add(range(self.end, self.end + len(pairs)))
        self.end += len(pairs)
        data = [{"Name": self.topic, "PartitionData": [{"Records": [{"records": pairs, "time": BEGINNING}]}]}]
        yield Step("Produce", 9, {"Acks": -1, "TimeoutMs": 9000, "TopicData": data})

    def body(self, consumer: Consumer, batches: list[dict[str, Any]]) -> dict[str, Any]:
        topics = [{"TopicId": self.topic_id, "Partitions": [{"AcknowledgementBatches": batches}]}]
        body = {"GroupId": self.group, "MemberId": consumer.id, "ShareSessionEpoch": consumer.epoch, "Topics": topics}
        renews = consumer.version > 1 and any(RENEW in each["AcknowledgeTypes"] for each in batches)
        return body | {"IsRenewAck": True} if renews else body

    def fetch_step(self, consumer: Consumer, batches: list[dict[str, Any]], **changed: Any) -> Step:
        body = self.body(consumer, batches)
        if body.get("IsRenewAck"):
            body["MaxBytes"] = 0
        else:
            body |= {"MaxWaitMs": 10, "MinBytes": 1, "MaxRecords": self.rng.choice([1, 4, 500]), "BatchSize": 500}
            if self.released & self.regrouped and not (consumer.version > 1 and consumer.mode == RECORD_LIMIT):
                body["MaxRecords"] = 500
        if consumer.version > 1:
            body["ShareAcquireMode"] = consumer.mode
        return Step("ShareFetch", consumer.version, body | changed, consumer.id)

    def acknowledge_step(self, consumer: Consumer, batches: list[dict[str, Any]], **changed: Any) -> Step:
        return Step("ShareAcknowledge", consumer.version, self.body(consumer, batches) | changed, consumer.id)

    def learn(self, consumer: Consumer, answer: Answer) -> None:
        if answer["ErrorCode"] == "NONE":
            consumer.epoch += 1
        for each in partition_of(answer).get("AcquiredRecords", []):
            offsets = range(each["FirstOffset"], each["LastOffset"] + 1)
            consumer.held.update(offsets)
            if each["DeliveryCount"] == 1 and offsets not in self.batches:
                self.regrouped.update(offsets)
            if each["DeliveryCount"] >= THROTTLED_FROM:
                self.throttled.update(offsets)
        self.released -= consumer.held

    def some_held(self, consumer: Consumer, types: list[int]) -> list[dict[str, Any]]:
        """Returns acknowledgements for some runs of the consumer's records, with one type for all or one for each."""
        batches, left = [], sorted(consumer.held)
        while left:
            size = self.rng.choice([1, 2, 8])
            run = [offset for i, offset in enumerate(left[:size]) if offset == left[0] + i]
            left = left[len(run) :]
            if self.rng.random() < 0.7:
                chosen = self.rng.choices(types, k=self.rng.choice([1, len(run)]))
                batches.append(batch_of(run[0], run[-1], chosen))
                consumer.held -= {offset for i, offset in enumerate(run) if chosen[i % len(chosen)] != RENEW}
                self.released |= {offset for i, offset in enumerate(run) if chosen[i % len(chosen)] == RELEASE}
        return batches

    def fetch(self, consumer: Consumer) -> Steps:
        # Apache Kafka fetches while it writes the acknowledgements, so a released record may come now or later.
        types = [ACCEPT, ACCEPT, REJECT] + [RENEW] * (consumer.version > 1 and self.rng.random() < 0.2)
        batches = self.some_held(consumer, types) if self.rng.random() < 0.4 else []
        self.learn(consumer, (yield self.fetch_step(consumer, batches)))

    def acknowledge(self, consumer: Consumer) -> Steps:
        batches = self.some_held(consumer, [ACCEPT, RELEASE, RELEASE, REJECT] + [RENEW] * (consumer.version > 1))
        if batches:
            self.learn(consumer, (yield self.acknowledge_step(consumer, batches)))

    def wrong(self, consumer: Consumer) -> Steps:
        """Sends a request with one mistake, which changes no record."""
        foreign = self.rng.choice([offset for offset in range(self.end + 2) if offset not in consumer.held])
        own = min(consumer.held, default=0)
        batches = self.rng.choice(
            [
                *[[batch_of(foreign, foreign, [ACCEPT])]] * 4,
                [batch_of(own, own, [9])],
                [batch_of(own, own, [])],
                [batch_of(own + 1, own, [ACCEPT])],
                [batch_of(own, own + 2, [ACCEPT, ACCEPT])],
                [batch_of(own + 3, own + 4, [ACCEPT]), batch_of(own, own, [ACCEPT])],
            ]
        )
        later = {"ShareSessionEpoch": consumer.epoch + 3}
        steps = [self.acknowledge_step(consumer, batches)] * 4
        steps += [self.acknowledge_step(consumer, [], **later), self.fetch_step(consumer, [], **later)]
        if not consumer.epoch:
            steps.append(self.fetch_step(consumer, [batch_of(0, 0, [ACCEPT])]))
        self.learn(consumer, (yield self.rng.choice(steps)))

    def close(self, consumer: Consumer) -> Steps:
        answer = yield self.acknowledge_step(consumer, self.some_held(consumer, [ACCEPT]), ShareSessionEpoch=CLOSE)
        if not errors(answer) and consumer.held:
            # Apache Kafka releases the records after its response, and nothing shows when it has done so.
            topics = [{"Topic": self.topic, "Partitions": [{"FetchOffset": self.end}]}]
            yield Step("Fetch", 4, {"MaxWaitMs": 100, "MinBytes": 1, "Topics": topics}, quiet=True)
        self.released |= consumer.held
        consumer.epoch, consumer.held = 0, set()

    def lag(self, _: Consumer) -> Steps:
        yield Step("DescribeShareGroupOffsets", 1, {"Groups": [{"GroupId": self.group, "Topics": None}]})


def batch_of(first: int, last: int, types: list[int]) -> dict[str, Any]:
    return {"FirstOffset": first, "LastOffset": last, "AcknowledgeTypes": types}
