"""Members of a classic group join, sync, send heartbeats and leave, with right and wrong generations.

In a rebalance, the requests of all members are in flight at once. The next step waits until the group shows that it has
received them."""

import dataclasses
import struct
from typing import Any

from client.compare.areas.group_offsets import GroupQuestions, version_of
from client.compare.steps import Answer, Late, Run, Step, Steps
from harness import wire

TIMES = {"SessionTimeoutMs": 60_000, "RebalanceTimeoutMs": 120_000}


def subscription(topic: str, note: str) -> str:
    """Encodes a consumer's subscription. Apache Kafka parses it, and runs out of memory on other bytes."""
    return (struct.pack(">h", 0) + wire.array([wire.string(topic)]) + wire.octets(note.encode())).decode("latin-1")


@dataclasses.dataclass
class Member:
    by: str  # This names the member's connection.
    instance: str | None
    id: str = ""


class ClassicGroup:
    def __init__(self, run: Run, questions: GroupQuestions, name: str) -> None:
        self.run, self.rng, self.questions = run, run.rng, questions
        self.name, self.short = run.name(name), name
        self.members: list[Member] = []
        self.generation, self.made = -1, 0
        self.leader, self.protocol = "", ""

    def steps(self) -> Steps:
        yield from self.questions.any(self.name)
        for _ in range(self.rng.randint(2, 4)):
            if self.rng.random() < 0.7 or not self.members:
                yield from self.rebalance(self.newcomer())
            else:
                yield from self.leave()
            for _ in range(self.rng.randint(2, 8)):
                yield from self.rng.choice(
                    [self.heartbeat, self.heartbeat, self.commit, self.ask, self.rejected_member, self.sync_again]
                )()
        while self.members and self.rng.random() < 0.8:
            yield from self.leave()
        yield from self.questions.any(self.name)
        yield from self.questions.delete(self.name)
        yield from self.questions.describe(self.name)

    def newcomer(self) -> Member:
        self.made += 1
        instance = f"static{self.made}" if self.rng.random() < 0.3 else None
        return Member(f"{self.short}{self.made}", instance)

    def join(self, member: Member, later: bool) -> Step:
        version = version_of(self.rng, "JoinGroup", 5 if member.instance else 1)
        protocols = [
            {"Name": name, "Metadata": subscription(self.run.name("a"), f"{name} of {member.by}")}
            for name in ("range", "sticky")
        ]
        body: dict[str, Any] = {
            "GroupId": self.name,
            **TIMES,
            "MemberId": member.id,
            "ProtocolType": "consumer",
            "Protocols": protocols,
        }
        if version >= 5:
            body["GroupInstanceId"] = member.instance
        return Step("JoinGroup", version, body, member.by, later)

    def rebalance(self, newcomer: Member | None) -> Steps:
        """All members join and get assignments, after a new member has arrived or one has left."""
        joining = list(self.members)
        if newcomer:
            # The other members get their ID from the join itself.
            if not newcomer.instance and self.rng.random() < 0.8:
                version = version_of(self.rng, "JoinGroup", 4)
                answer = yield Step(
                    "JoinGroup",
                    version,
                    {"GroupId": self.name, **TIMES, "ProtocolType": "consumer", "Protocols": [{"Name": "range"}]},
                    newcomer.by,
                )
                newcomer.id = answer["MemberId"]
            yield self.join_of_newcomer(newcomer)
            joining.append(newcomer)
        if newcomer and self.members:  # An empty group does not wait.
            yield from self.questions.describe(
                self.name, lambda answer: len(answer["Groups"][0]["Members"]) == len(joining)
            )
        for member in self.members:
            yield self.join(member, True)
        for member in joining:
            self.learn(member, (yield Late(member.by)))
        self.members = joining
        yield from self.sync()

    def join_of_newcomer(self, newcomer: Member) -> Step:
        step = self.join(newcomer, True)
        if not newcomer.id and not newcomer.instance:  # Versions before 4 join in this way.
            return (
                Step("JoinGroup", self.rng.randint(1, 3), step.body, newcomer.by, True)
                if step.version < 5
                else Step(
                    "JoinGroup",
                    3,
                    {key: value for key, value in step.body.items() if key != "GroupInstanceId"},
                    newcomer.by,
                    True,
                )
            )
        return step

    def learn(self, member: Member, answer: Answer) -> None:
        member.id = answer.get("MemberId") or member.id
        self.generation = answer.get("GenerationId", self.generation)
        self.leader = answer.get("Leader") or self.leader
        self.protocol = answer.get("ProtocolName") or self.protocol

    def sync_step(self, member: Member, later: bool = False) -> Step:
        version = version_of(self.rng, "SyncGroup", 3 if member.instance else 0)
        given = (
            [{"MemberId": each.id, "Assignment": f"for {each.by}"} for each in self.members]
            if member.id == self.leader
            else []
        )
        body: dict[str, Any] = {
            "GroupId": self.name,
            "GenerationId": self.generation,
            "MemberId": member.id,
            "Assignments": given,
        }
        if version >= 3:
            body["GroupInstanceId"] = member.instance
        if version >= 5:
            body.update(
                {
                    "ProtocolType": "consumer",
                    "ProtocolName": self.rng.choice([self.protocol] * 9 + ["other"]) if not later else self.protocol,
                }
            )
        return Step("SyncGroup", version, body, member.by, later)

    def sync(self) -> Steps:
        for member in self.members:
            yield self.sync_step(member, True)
        for member in self.members:
            yield Late(member.by)

    def sync_again(self) -> Steps:
        if self.members:
            yield self.sync_step(self.rng.choice(self.members))

    def heartbeat(self) -> Steps:
        if not self.members:
            return
        member = self.rng.choice(self.members)
        version = version_of(self.rng, "Heartbeat", 3 if member.instance else 0)
        yield Step(
            "Heartbeat",
            version,
            {
                "GroupId": self.name,
                "GenerationId": self.generation + self.rng.choice([0, 0, 0, 0, 1, -1]),
                "MemberId": self.rng.choice([member.id] * 6 + ["nobody", ""]),
                **({"GroupInstanceId": member.instance} if version >= 3 else {}),
            },
            member.by,
        )

    def commit(self) -> Steps:
        if self.members:
            member = self.rng.choice(self.members)
            yield from self.questions.commit(
                self.name,
                self.rng.choice([member.id] * 6 + ["nobody"]),
                self.generation + self.rng.choice([0, 0, 0, 0, 1, -1]),
                member.instance,
            )

    def ask(self) -> Steps:
        yield from self.questions.any(self.name)

    def rejected_member(self) -> Steps:
        """A member tries to join and is rejected, which leaves the group unchanged."""
        wrong: list[dict[str, Any]] = [
            {"SessionTimeoutMs": 1},
            {"SessionTimeoutMs": 2_000_000_000},
            {"MemberId": "nobody"},
            {"ProtocolType": "connect"},
            {"Protocols": [{"Name": "unheard-of"}]},
            {"GroupId": ""},
            {"Protocols": []},
            {"ProtocolType": ""},
        ]
        yield Step(
            "JoinGroup",
            self.rng.randint(1, 3),
            {
                "GroupId": self.name,
                **TIMES,
                "ProtocolType": "consumer",
                "Protocols": [{"Name": "range"}],
                **self.rng.choice(wrong if self.members else wrong[:3]),
            },
            "stranger",
        )

    def leave(self) -> Steps:
        """One member leaves and an unknown one tries to. The others join again."""
        # The next leader can be any of the other members, since that depends on random IDs.
        free = [member for member in self.members if member.id != self.leader or len(self.members) < 3]
        member = self.rng.choice(free)
        self.members.remove(member)
        version = version_of(self.rng, "LeaveGroup", 3 if member.instance else 0)
        if version < 3:
            yield Step("LeaveGroup", version, {"GroupId": self.name, "MemberId": "nobody"})
            yield Step("LeaveGroup", version, {"GroupId": self.name, "MemberId": member.id})
        else:
            who = {
                "MemberId": "" if member.instance and self.rng.random() < 0.5 else member.id,
                "GroupInstanceId": member.instance,
            }
            yield Step("LeaveGroup", version, {"GroupId": self.name, "Members": [{"MemberId": "nobody"}, who]})
        if self.members:
            yield from self.rebalance(None)
