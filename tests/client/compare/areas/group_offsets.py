"""These steps commit and fetch offsets, and describe and delete groups of either protocol.

The areas of groups and of transactions use them."""

import random
from collections.abc import Callable
from typing import Any

from client.compare import messages
from client.compare.steps import Answer, Run, Step, Steps


def version_of(rng: random.Random, api: str, first: int = 0) -> int:
    low, high = messages.versions(api)
    return rng.randint(max(low, first), high)


class GroupQuestions:
    """This generates requests about one group. `ids` has the IDs of the topics."""

    def __init__(self, run: Run, ids: dict[str, str]) -> None:
        self.run, self.rng, self.ids = run, run.rng, ids

    def topics(self, by_id: bool) -> tuple[dict[str, Any], list[int]]:
        """Picks a topic and some of its partitions. Sometimes the topic or a partition does not exist."""
        name = self.rng.choice([*self.ids] * 6 + ["missing"])
        called = {"TopicId": self.ids.get(name, "ab" * 16)} if by_id else {"Name": self.run.name(name)}
        return called, self.rng.sample(
            [0, 1, 2, 9] if self.rng.random() < 0.1 else [0, 1, 2], self.rng.randint(1, 3)
        )

    def commit(self, group: str, member: str = "", epoch: int = -1, instance: str | None = None) -> Steps:
        version = version_of(self.rng, "OffsetCommit", 7 if instance else 0)
        called, partitions = self.topics(version >= 10)
        offsets = [
            {
                "PartitionIndex": each,
                "CommittedOffset": self.rng.choice([0, 7, 123, -1, 1 << 40]),
                "CommittedMetadata": self.rng.choice(
                    [None, "", "note", "x" * 4097 if self.rng.random() < 0.1 else "y"]
                ),
                **({"CommittedLeaderEpoch": self.rng.choice([-1, 0, 2])} if version >= 6 else {}),
            }
            for each in partitions
        ]
        yield Step(
            "OffsetCommit",
            version,
            {
                "GroupId": group,
                "GenerationIdOrMemberEpoch": epoch,
                "MemberId": member,
                "Topics": [{**called, "Partitions": offsets}],
                **({"GroupInstanceId": instance} if version >= 7 else {}),
            },
        )

    def fetch(self, group: str, member: str | None = None, epoch: int = -1) -> Steps:
        version = version_of(self.rng, "OffsetFetch", 9 if member else 0)
        called, partitions = self.topics(version >= 10)
        topics = None if version >= 2 and self.rng.random() < 0.4 else [{**called, "PartitionIndexes": partitions}]
        body: dict[str, Any] = {"GroupId": group, "Topics": topics}
        if version >= 9:
            body.update({"MemberId": member, "MemberEpoch": epoch})
        if version >= 8:
            body = {"Groups": [body]}
        if version >= 7:
            body["RequireStable"] = self.rng.random() < 0.5
        yield Step("OffsetFetch", version, body)

    def forget(self, group: str) -> Steps:
        called, partitions = self.topics(False)
        yield Step(
            "OffsetDelete",
            0,
            {"GroupId": group, "Topics": [{**called, "Partitions": [{"PartitionIndex": each} for each in partitions]}]},
        )

    def describe(self, group: str, until: Callable[[Answer], bool] | None = None) -> Steps:
        version = version_of(self.rng, "DescribeGroups")
        yield Step(
            "DescribeGroups",
            version,
            {"Groups": [group], **({"IncludeAuthorizedOperations": self.rng.random() < 0.3} if version >= 3 else {})},
            until=until,
        )

    def describe_consumers(self, group: str) -> Steps:
        yield Step(
            "ConsumerGroupDescribe",
            version_of(self.rng, "ConsumerGroupDescribe"),
            {"GroupIds": [group], "IncludeAuthorizedOperations": self.rng.random() < 0.3},
        )

    def list_all(self) -> Steps:
        version = version_of(self.rng, "ListGroups")
        body: dict[str, Any] = {}
        if version >= 4:
            states = ["Stable", "Empty", "PreparingRebalance", "Dead", "empty", "Nonsense", "Assigning", "Reconciling"]
            body["StatesFilter"] = self.rng.sample(states, self.rng.choice([0, 0, 1, 2]))
        if version >= 5:
            body["TypesFilter"] = self.rng.sample(
                ["classic", "consumer", "Consumer", "share"], self.rng.choice([0, 0, 1])
            )
        yield Step("ListGroups", version, body)

    def delete(self, group: str) -> Steps:
        yield Step("DeleteGroups", version_of(self.rng, "DeleteGroups"), {"GroupsNames": [group]})

    def any(self, group: str) -> Steps:
        """Sends one request about the group, or a change that needs no member."""
        asks: list[Callable[[str], Steps]] = [
            self.commit,
            self.fetch,
            self.fetch,
            self.forget,
            self.describe,
            self.describe_consumers,
            lambda _: self.list_all(),
        ]
        yield from self.rng.choice(asks)(group)
