"""Members of Streams groups (KIP-1071) bring topologies, get tasks, commit offsets, make mistakes and leave.

The assignor is free to choose who gets which task. So a group has either one member and any topology, or two members
and one task. Apache Kafka 4.3 has no static members or warm-up tasks, so the steps have none."""

import dataclasses
from collections.abc import Callable
from typing import Any

from client.compare.areas.group_offsets import GroupQuestions
from client.compare.areas.groups import await_topics, coordinator
from client.compare.areas.topics import topic
from client.compare.steps import Answer, Run, Step, Steps
from client.streams_requests import (
    MISSING_INTERNAL_TOPICS,
    NO_TASKS,
    Values,
    joining,
    subtopology,
)

GROUPS = 4  # A run has this many groups.
PARTITIONS = {"a": 3, "b": 3, "wide": 4, "one": 1}


@dataclasses.dataclass
class Member:
    id: str
    epoch: Any = 0  # This becomes a name once the member is in the group.
    tasks: Values = dataclasses.field(default_factory=NO_TASKS.copy)


def lacks_status(*codes: int) -> Callable[[Answer], bool]:
    return lambda answer: not any(each["StatusCode"] in codes for each in answer.get("Status") or [])


def random_topology(run: Run, group: str) -> list[Values]:
    """The second subtopology reads what the first repartitions. Some topologies can never be ready."""
    pick = run.rng.choice

    def internal(name: str, **more: Any) -> Values:
        configs = pick([[], [{"Key": "cleanup.policy", "Value": "compact"}]])
        return {"Name": f"{group}.{name}", "ReplicationFactor": pick([0, 1]), "TopicConfigs": configs, **more}

    sources = [run.name(name) for name in pick([["a"], ["a", "b"], ["a", "wide"], ["a"], ["a", "missing"]])]
    joined = [{"SourceTopics": [*range(len(sources))]}] * pick([0, 1])
    first = subtopology("0", sources, [internal("store")] * pick([0, 1]), CopartitionGroups=joined)
    if pick([True, False, False]):
        return [first]
    repartition = internal("repartition", Partitions=pick([0, 0, 2]))
    second = subtopology("1", [], [internal("counts")] * pick([0, 1]), RepartitionSourceTopics=[repartition])
    if not repartition["Partitions"] and pick([True, False]):
        second["SourceTopics"] = [run.name("one")]
        second["CopartitionGroups"] = [{"SourceTopics": [0], "RepartitionSourceTopics": [0]}]
    return [first | {"RepartitionSinkTopics": [repartition["Name"]]}, second]


class StreamsGroup:
    def __init__(self, run: Run, questions: GroupQuestions, name: str) -> None:
        self.run, self.rng, self.questions, self.name = run, run.rng, questions, name
        self.size_max = self.rng.choice([1, 1, 2])
        self.topology = random_topology(run, name) if self.size_max == 1 else [subtopology("0", [run.name("one")])]
        self.members: list[Member] = []
        self.made = 0

    def steps(self) -> Steps:
        if self.rng.random() < 0.3:
            yield from self.questions.commit(self.name)  # This creates an empty classic group.
            yield from self.describe()
        yield from self.join()
        kinds: dict[Callable[[], Steps], int] = {
            self.beat: 5,
            self.join: 3,
            self.commit: 3,
            self.fetch: 1,
            self.describe: 2,
            lambda: self.questions.any(self.name): 3,
            self.rejected_join: 2,
            self.rejected_heartbeat: 2,
            self.leave: 1,
        }
        for _ in range(self.rng.randint(15, 30)):
            yield from self.rng.choices([*kinds], [*kinds.values()])[0]()
        yield from self.questions.delete(self.name)
        while self.members:
            yield from self.leave()
        yield from self.describe()
        yield from self.questions.delete(self.name)

    def heartbeat(self, member: Member, body: Values, until: Callable[[Answer], bool] | None = None) -> Steps:
        answer = yield Step("StreamsGroupHeartbeat", 0, body, until=until)
        if answer.get("ErrorCode") == "NONE":
            member.epoch = answer["MemberEpoch"]
            if answer["ActiveTasks"] is not None:
                member.tasks = {role: answer[role] for role in NO_TASKS}

    def body_of(self, member: Member) -> Values:
        ids = {"GroupId": self.name, "MemberId": member.id, "MemberEpoch": member.epoch}
        return {**ids, "EndpointInformationEpoch": -1, **member.tasks}

    def join(self) -> Steps:
        """The member joins again until the coordinator sees the internal topics, because that takes its time."""
        if len(self.members) == self.size_max:
            return
        self.made += 1
        member = Member(f"member-{self.made}")
        self.members.append(member)
        body = joining(self.name, member.id, self.topology)
        optional: list[Values] = [{}, {"RackId": "a"}, {"ClientTags": [{"Key": "zone", "Value": "b"}]}]
        body |= self.rng.choice(optional)
        if self.size_max == 2:
            body["UserEndpoint"] = {"Host": member.id, "Port": 8000 + self.made}
        yield from self.heartbeat(member, body)
        yield from self.heartbeat(member, body, lacks_status(MISSING_INTERNAL_TOPICS))

    def beat(self) -> Steps:
        if self.members:
            member = self.rng.choice(self.members)
            rare: list[Values] = [dict.fromkeys(NO_TASKS), {"ShutdownApplication": True}]
            more = self.rng.choice([{}] * 8 + rare)
            yield from self.heartbeat(member, self.body_of(member) | more)

    def rejected_join(self) -> Steps:
        def topology(*subtopologies: Values, epoch: int = 0) -> Values:
            return {"Topology": {"Epoch": epoch, "Subtopologies": [*subtopologies]}}

        source = [self.run.name("a")]
        wrong: list[Values] = [
            {"GroupId": ""},
            {"MemberId": " "},
            {"RackId": ""},
            {"RebalanceTimeoutMs": -1},
            {"Topology": None},
            {"StandbyTasks": None},
            {"ActiveTasks": [{"SubtopologyId": "0", "Partitions": [0]}]},
            {"MemberEpoch": 5},
            topology(subtopology("0", SourceTopicRegex=["a.*"])),
            topology(subtopology("0", ["__consumer_offsets"])),
            topology(subtopology("0", ["not a name"])),
            topology(subtopology("0", source, [{"Name": self.run.name("log"), "Partitions": 2}])),
        ]
        if self.members:
            wrong += [topology(subtopology("7", source), epoch=epoch) for epoch in (0, 1)]
        yield Step("StreamsGroupHeartbeat", 0, joining(self.name, "stranger", self.topology) | self.rng.choice(wrong))

    def rejected_heartbeat(self) -> Steps:
        wrong: list[Values] = [
            {"MemberEpoch": 77},
            {"MemberEpoch": -2},
            {"MemberEpoch": -3},
            {"MemberId": "stranger"},
            {"MemberId": "stranger", "MemberEpoch": -1},
            {"GroupId": self.run.name("nothing")},
            {"WarmupTasks": None},
        ]
        if self.size_max == 2:
            tasks = ("0", 1), ("0", -1), ("9", 0)
            wrong += [{"ActiveTasks": [{"SubtopologyId": name, "Partitions": [index]}]} for name, index in tasks]
        if self.members:
            yield Step("StreamsGroupHeartbeat", 0, self.body_of(self.rng.choice(self.members)) | self.rng.choice(wrong))

    def commit(self) -> Steps:
        if self.members:
            member = self.rng.choice(self.members)
            sender = self.rng.choice([member.id] * 6 + ["nobody"])
            yield from self.questions.commit(self.name, sender, self.epoch_of(member))

    def fetch(self) -> Steps:
        if self.members:
            member = self.rng.choice(self.members)
            yield from self.questions.fetch(self.name, member.id, self.epoch_of(member))

    def epoch_of(self, member: Member) -> Any:
        return self.rng.choice([member.epoch] * 5 + [1, 99])

    def describe(self) -> Steps:
        groups = [self.name] + [self.run.name("nothing")] * self.rng.choice([0, 0, 1])
        yield Step(
            "StreamsGroupDescribe", 0, {"GroupIds": groups, "IncludeAuthorizedOperations": self.rng.random() < 0.3}
        )

    def leave(self) -> Steps:
        if self.members:
            member = self.members.pop(self.rng.randrange(len(self.members)))
            yield Step("StreamsGroupHeartbeat", 0, self.body_of(member) | {"MemberEpoch": -1})
            yield from self.beat()  # The remaining member gets the task before another one joins.


def steps(run: Run) -> Steps:
    ids: dict[str, str] = {}
    for name, partitions in PARTITIONS.items():
        ids[name] = yield from topic(run, name, partitions)
    questions = GroupQuestions(run, {name: ids[name] for name in ("a", "one")})
    for number in range(GROUPS):
        yield from coordinator(run.name(f"g{number}"))
        yield from await_topics(run, run.name(f"g{number}"), [*ids])
        yield from StreamsGroup(run, questions, run.name(f"g{number}")).steps()
