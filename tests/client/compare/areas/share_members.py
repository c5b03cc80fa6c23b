"""Members of a share group join, change their subscriptions and leave, while tools describe the group and set its
offsets.

The offsets of a topic are set before anybody subscribes to it, because otherwise the epochs would depend on how long
the initialization takes. Several members share only a topic with one partition, which leaves the assignor no choice."""

import dataclasses
from typing import Any

from client.compare.answers import errors
from client.compare.steps import Run, Step, Steps


@dataclasses.dataclass
class Member:
    id: str
    epoch: Any = 0  # This becomes a name once the member is in the group.
    before: Any = 77  # This is the member's previous epoch.


def set_offsets(group: str, starts: dict[str, dict[int, int]]) -> Step:
    topics = [
        {"TopicName": name, "Partitions": [{"PartitionIndex": i, "StartOffset": start} for i, start in each.items()]}
        for name, each in starts.items()
    ]
    return Step("AlterShareGroupOffsets", 0, {"GroupId": group, "Topics": topics})


class ShareGroup:
    def __init__(self, run: Run, name: str, partitions: dict[str, int]) -> None:
        self.run, self.rng, self.name, self.partitions = run, run.rng, run.name(name), partitions
        self.missing = run.name("missing")
        self.size_max = self.rng.choice([1, 3])
        self.members: list[Member] = []
        self.made = 0

    def steps(self) -> Steps:
        yield from self.ask()
        yield set_offsets(self.name, {name: dict.fromkeys(range(count), 0) for name, count in self.partitions.items()})
        kinds = {self.join: 3, self.beat: 6, self.change: 2, self.leave: 2, self.wrong: 2, self.ask: 5, self.steer: 2}
        for _ in range(30):
            yield from self.rng.choices(list(kinds), list(kinds.values()))[0]()
        while self.members:
            yield from self.leave()
        names = self.rng.sample([*self.partitions, self.missing], 2)
        yield Step("DeleteShareGroupOffsets", 0, {"GroupId": self.name, "Topics": [{"TopicName": n} for n in names]})
        yield from self.ask()
        yield Step("DeleteGroups", 2, {"GroupsNames": [self.name]})
        yield from self.ask()

    def some_topics(self) -> list[str]:
        names = [name for name, count in self.partitions.items() if count == 1 or self.size_max == 1]
        return self.rng.sample([*names, self.missing], self.rng.randint(1, 2))

    def heartbeat(self, member: Member, **changed: Any) -> Steps:
        body = {"GroupId": self.name, "MemberId": member.id, "MemberEpoch": member.epoch}
        if member.epoch == 0:
            body["SubscribedTopicNames"] = self.some_topics()
        answer = yield Step("ShareGroupHeartbeat", 1, body | changed)
        if not errors(answer) and answer["MemberEpoch"] != member.epoch:
            member.before, member.epoch = member.epoch or 77, answer["MemberEpoch"]

    def join(self) -> Steps:
        if len(self.members) < self.size_max:
            self.made += 1
            self.members.append(Member(f"member-{self.made}"))
            yield from self.heartbeat(self.members[-1], **self.rng.choice([{}, {"RackId": "a"}]))

    def beat(self) -> Steps:
        if self.members:
            member = self.rng.choice(self.members)
            again = {"MemberEpoch": 0, "SubscribedTopicNames": self.some_topics()}
            odd = [{"MemberEpoch": member.before}, {"MemberEpoch": 99}, again]
            yield from self.heartbeat(member, **self.rng.choice([{}] * 6 + odd))

    def change(self) -> Steps:
        if self.members:
            yield from self.heartbeat(self.rng.choice(self.members), SubscribedTopicNames=self.some_topics())

    def leave(self) -> Steps:
        if self.members:
            yield from self.heartbeat(self.members.pop(self.rng.randrange(len(self.members))), MemberEpoch=-1)

    def wrong(self) -> Steps:
        no_topics: list[list[str] | None] = [None, []]
        mistakes: list[dict[str, Any]] = [
            *({"MemberEpoch": epoch} for epoch in (77, -1, -2)),
            *({key: ""} for key in ("GroupId", "MemberId", "RackId")),
            *({"SubscribedTopicNames": names} for names in no_topics),
            {"GroupId": self.missing, "MemberEpoch": 3},
        ]
        yield from self.heartbeat(Member("stranger"), **self.rng.choice(mistakes))

    def steer(self) -> Steps:
        """Changes offsets or tries to, or uses the group as one of another type."""
        name = self.rng.choice([*self.partitions, self.missing])
        committed = [{"Name": next(iter(self.partitions)), "Partitions": [{"PartitionIndex": 0}]}]
        joining = {"MemberId": "m", "RebalanceTimeoutMs": 9000, "SubscribedTopicNames": [name], "TopicPartitions": []}
        steps = [
            *[set_offsets(self.name, {name: {self.rng.choice([0, 0, 9]): 0}})] * 3,
            Step("OffsetCommit", 9, {"GroupId": self.name, "Topics": committed}),
            Step("OffsetDelete", 0, {"GroupId": self.name, "Topics": committed}),
            Step("ConsumerGroupHeartbeat", 1, {"GroupId": self.name, **joining}),
            Step("JoinGroup", 5, {"GroupId": self.name, "SessionTimeoutMs": 9000, "ProtocolType": "consumer"}),
        ]
        if self.members:
            steps.append(Step("DeleteGroups", 2, {"GroupsNames": [self.name]}))
            steps.append(Step("DeleteShareGroupOffsets", 0, {"GroupId": self.name, "Topics": [{"TopicName": name}]}))
        yield self.rng.choice(steps)

    def ask(self) -> Steps:
        names = self.rng.sample([*self.partitions, self.missing], 2)
        named = [{"TopicName": name, "Partitions": [0]} for name in names]
        offsets = {"Groups": [{"GroupId": self.name, "Topics": self.rng.choice([None, named])}]}
        described = {"GroupIds": [self.name], "IncludeAuthorizedOperations": self.rng.random() < 0.3}
        yield self.rng.choice(
            [
                *[Step("ShareGroupDescribe", 1, described)] * 3,
                *[Step("DescribeShareGroupOffsets", self.rng.randrange(2), offsets)] * 3,
                Step("ListGroups", 5, {"TypesFilter": self.rng.choice([[], ["share"], ["consumer"]])}),
                Step("DescribeGroups", self.rng.choice([5, 6]), {"Groups": [self.name]}),
                Step("ConsumerGroupDescribe", 1, described),
            ]
        )
