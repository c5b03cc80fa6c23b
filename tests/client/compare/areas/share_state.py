"""These steps call the share coordinator as other brokers do.

They write only after a read, with no higher state epoch than the stored one, and never lower the start offset, because
Moldau is stricter than Apache Kafka about such writes. They do not let a leader epoch fall after an initialization."""

import dataclasses
from typing import Any

from client.compare.answers import errors
from client.compare.steps import Run, Step, Steps

UNKNOWN_TOPIC = "7" * 32


@dataclasses.dataclass
class Stored:
    state_epoch: int = 5
    leader_epoch: int = 5
    start: int = 0
    is_read: bool = False


class ShareState:
    def __init__(self, run: Run, topic_id: str, partitions: int) -> None:
        self.rng, self.group, self.topic_id = run.rng, run.name("state"), topic_id
        self.stored = [Stored() for _ in range(partitions)]

    def steps(self) -> Steps:
        for key in ("", "g", f" :{'A' * 22}:0", f"g:{'A' * 22}:x", f"g:h:{'A' * 22}:0"):
            yield Step("FindCoordinator", self.rng.choice([5, 6, 6]), {"KeyType": 2, "CoordinatorKeys": [key]})
        yield Step("FindCoordinator", 6, {"KeyType": 2, "CoordinatorKeys": [f"g:{'A' * 22}:0"]})
        kinds = {self.initialize: 3, self.read: 6, self.write: 10, self.summarize: 2, self.delete: 1, self.wrong: 2}
        for _ in range(40):
            yield from self.rng.choices(list(kinds), list(kinds.values()))[0](self.rng.randrange(len(self.stored)))

    def step(self, api: str, partition: int, version: int = 0, **fields: Any) -> Step:
        topics = [{"TopicId": self.topic_id, "Partitions": [{"Partition": partition, **fields}]}]
        return Step(api, version, {"GroupId": self.group, "Topics": topics})

    def initialize(self, partition: int) -> Steps:
        stored = self.stored[partition]
        epoch, start = stored.state_epoch + self.rng.choice([-1, 0, 1, 1]), self.rng.choice([-1, 0, 20])
        answer = yield self.step("InitializeShareGroupState", partition, StateEpoch=epoch, StartOffset=start)
        if not errors(answer):
            self.stored[partition] = Stored(epoch, stored.leader_epoch + 1, max(start, 0))

    def read(self, partition: int) -> Steps:
        stored = self.stored[partition]
        epoch = stored.leader_epoch + (self.rng.choice([-1, 0, 0, 1]) if stored.is_read else 0)
        answer = yield self.step("ReadShareGroupState", partition, LeaderEpoch=epoch)
        if not errors(answer):
            stored.leader_epoch, stored.is_read = epoch, True

    def write(self, partition: int) -> Steps:
        rng, stored = self.rng, self.stored[partition]
        if not stored.is_read:
            yield from self.read(partition)
        stored.start += rng.choice([0, 0, 3])
        firsts = [max(0, stored.start + rng.randint(-5, 20)) for _ in range(rng.randrange(4))]
        fields = {
            "StateEpoch": rng.choice([stored.state_epoch] * 8 + [stored.state_epoch - 1, -1]),
            "LeaderEpoch": stored.leader_epoch + rng.choice([0] * 8 + [-1, 1]),
            "StartOffset": rng.choice([stored.start] * 3 + [-1]),
            "StateBatches": [
                {
                    "FirstOffset": first,
                    "LastOffset": first + rng.randrange(8),
                    "DeliveryState": rng.choice([0, 2, 4]),
                    "DeliveryCount": rng.randint(1, 3),
                }
                for first in firsts
            ],
        }
        version = rng.randrange(2)
        counted = {"DeliveryCompleteCount": rng.randrange(9)} if version else {}
        yield self.step("WriteShareGroupState", partition, version, **fields, **counted)

    def summarize(self, partition: int) -> Steps:
        yield self.step("ReadShareGroupStateSummary", partition, self.rng.randrange(2))

    def delete(self, partition: int) -> Steps:
        yield self.step("DeleteShareGroupState", partition)
        self.stored[partition] = Stored()

    def wrong(self, _: int) -> Steps:
        api = self.rng.choice(["Initialize", "Read", "Write", "Delete"]) + "ShareGroupState"
        group, topic_id, partitions = self.rng.choice(
            [
                ("", self.topic_id, [0]),
                (self.group, self.topic_id, []),
                (self.group, self.topic_id, [-1, 9, 9]),
                (self.group, UNKNOWN_TOPIC, [0]),
            ]
        )
        topics = [{"TopicId": topic_id, "Partitions": [{"Partition": each} for each in partitions]}]
        yield Step(self.rng.choice([api] * 4 + ["ReadShareGroupStateSummary"]), 0, {"GroupId": group, "Topics": topics})
