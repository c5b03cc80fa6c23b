"""Members of a consumer group (KIP-848) send heartbeats until each owns its assignment.

They also change their subscriptions, are fenced for a wrong epoch, and leave."""

import dataclasses
from typing import Any

from client.compare.areas.group_offsets import GroupQuestions
from client.compare.steps import Answer, Run, Step, Steps


@dataclasses.dataclass
class Member:
    id: str
    instance: str | None
    topics: list[str]
    epoch: Any = 0  # This becomes a name once the member is in the group.
    before: Any = 77  # This is the member's previous epoch.
    owned: list[dict[str, Any]] = dataclasses.field(default_factory=list)


class ConsumerGroup:
    def __init__(self, run: Run, questions: GroupQuestions, name: str) -> None:
        self.run, self.rng, self.questions = run, run.rng, questions
        self.name = run.name(name)
        self.members: list[Member] = []
        self.made = 0

    def steps(self) -> Steps:
        yield from self.join()
        for _ in range(self.rng.randint(15, 35)):
            kinds = {
                self.beat: 8,
                self.join: 2,
                self.commit: 2,
                self.fetch: 1,
                self.ask: 3,
                self.rejected_member: 1,
                self.change: 1,
                self.leave: 1,
            }
            yield from self.rng.choices(list(kinds), list(kinds.values()))[0]()
        while self.members:
            yield from self.leave()
        yield from self.questions.describe_consumers(self.name)
        yield from self.questions.delete(self.name)

    def some_topics(self) -> list[str]:
        return [
            self.run.name(name) for name in self.rng.sample([*self.questions.ids, "missing"], self.rng.randint(1, 2))
        ]

    def heartbeat(self, member: Member, **changed: Any) -> Steps:
        body: dict[str, Any] = {
            "GroupId": self.name,
            "MemberId": member.id,
            "MemberEpoch": member.epoch,
            "InstanceId": member.instance,
            "TopicPartitions": member.owned,
        }
        if member.epoch == 0:
            # The other assignor is free to choose the assignment, but this one is not.
            body.update(
                {"RebalanceTimeoutMs": 120_000, "SubscribedTopicNames": member.topics, "ServerAssignor": "range"}
            )
        body.update(changed)
        answer = yield Step("ConsumerGroupHeartbeat", self.rng.randrange(2), body)
        self.learn(member, answer, body)

    def learn(self, member: Member, answer: Answer, body: dict[str, Any]) -> None:
        error = answer.get("ErrorCode")
        if error == "NONE" and body["MemberEpoch"] not in (-1, -2):
            if answer["MemberEpoch"] != member.epoch:
                member.before, member.epoch = member.epoch or 77, answer["MemberEpoch"]
            if answer["Assignment"] is not None:
                member.owned = answer["Assignment"]["TopicPartitions"]
        elif error in ("FENCED_MEMBER_EPOCH", "UNKNOWN_MEMBER_ID") and member.epoch:
            member.epoch, member.owned = 0, []  # Real consumers do the same.

    def join(self) -> Steps:
        if len(self.members) < 4:
            self.made += 1
            instance = f"static{self.made}" if self.rng.random() < 0.3 else None
            member = Member(f"member-{self.made}", instance, self.some_topics())
            self.members.append(member)
            yield from self.heartbeat(member, **self.rng.choice([{}, {}, {"RackId": "a"}]))

    def beat(self) -> Steps:
        if self.members:
            yield from self.heartbeat(self.rng.choice(self.members))

    def change(self) -> Steps:
        if self.members:
            member = self.rng.choice(self.members)
            member.topics = self.some_topics()
            yield from self.heartbeat(member, SubscribedTopicNames=member.topics)

    def rejected_member(self) -> Steps:
        """Sends a heartbeat with one mistake: a wrong epoch, a wrong assignor, or the name of another member."""
        wrong: list[dict[str, Any]] = [
            {"MemberEpoch": 77},
            {"MemberEpoch": 1},
            {"ServerAssignor": "unheard-of"},
            {"GroupId": ""},
            {"MemberEpoch": -1},
            {"MemberEpoch": -2},
            {"SubscribedTopicNames": None},
            {"RebalanceTimeoutMs": -1},
            {"TopicPartitions": None},
            {"MemberEpoch": -3},
            {"InstanceId": "", "RackId": ""},
        ]
        if self.members:
            taken = self.rng.choice(self.members)
            wrong += (
                [{"InstanceId": taken.instance}] * 2 if taken.instance else [{"MemberId": taken.id, "MemberEpoch": 50}]
            )
        yield from self.heartbeat(Member("stranger", None, self.some_topics()), **self.rng.choice(wrong))
        yield from self.heartbeat(Member("stranger", None, []), MemberEpoch=-1)

    def commit(self) -> Steps:
        if self.members:
            member = self.rng.choice(self.members)
            yield from self.questions.commit(
                self.name, self.rng.choice([member.id] * 6 + ["nobody"]), self.epoch_of(member), member.instance
            )

    def fetch(self) -> Steps:
        if self.members:
            member = self.rng.choice(self.members)
            yield from self.questions.fetch(self.name, member.id, self.epoch_of(member))

    def ask(self) -> Steps:
        yield from self.questions.any(self.name)

    def epoch_of(self, member: Member) -> Any:
        """Returns the member's epoch, but sometimes the previous one or one that never existed."""
        return self.rng.choice([member.epoch] * 5 + [member.before, 99])

    def leave(self) -> Steps:
        if self.members:
            member = self.members.pop(self.rng.randrange(len(self.members)))
            yield from self.heartbeat(member, MemberEpoch=-1)
