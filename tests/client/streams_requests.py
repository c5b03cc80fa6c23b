"""Builds the requests of Streams groups (KIP-1071), and plays a member over the wire."""

from collections.abc import Sequence
from typing import Any

from harness.checks import equal
from harness.wait import until

Values = dict[str, Any]
NO_TASKS: Values = {"ActiveTasks": [], "StandbyTasks": [], "WarmupTasks": []}
MISSING_SOURCE_TOPICS, MISSING_INTERNAL_TOPICS = 1, 3
COORDINATOR_NOT_READY = (14, 15, 16)


def subtopology(name: str, sources: Sequence[str] = (), changelogs: Sequence[Values] = (), **more: Any) -> Values:
    return {"SubtopologyId": name, "SourceTopics": [*sources], "StateChangelogTopics": [*changelogs], **more}


def joining(group: str, member: str, subtopologies: Sequence[Values]) -> Values:
    return {
        "GroupId": group,
        "MemberId": member,
        "MemberEpoch": 0,
        "EndpointInformationEpoch": -1,
        "RebalanceTimeoutMs": 120_000,
        "ProcessId": f"process of {member}",
        "Topology": {"Epoch": 0, "Subtopologies": [*subtopologies]},
        **NO_TASKS,
    }


def status_details(answer: Values) -> dict[int, str]:
    return {each["StatusCode"]: each["StatusDetail"] for each in answer.get("Status") or []}


class StreamsMember:
    """The member takes the tasks that it is given. `peer` is a Peer of tests/security/peer.py."""

    def __init__(self, peer: Any, group: str, subtopologies: Sequence[Values], name: str = "thread") -> None:
        self.peer, self.join_request = peer, joining(group, name, subtopologies)
        self.epoch, self.tasks = 0, NO_TASKS
        self.ids = {"GroupId": group, "MemberId": name}
        peer.ask("FindCoordinator", 3, Key=group)

    def beat(self) -> Values:
        """Sends a heartbeat until the coordinator is there, and returns the response."""
        body = {**self.ids, "MemberEpoch": self.epoch, **self.tasks} if self.epoch else self.join_request

        def attempt() -> Values | None:
            answer = self.peer.ask("StreamsGroupHeartbeat", 0, **body)
            return None if answer["ErrorCode"] in COORDINATOR_NOT_READY else answer

        answer: Values = until("the group's coordinator", 60, attempt, every=0.02)
        equal(answer["ErrorCode"], 0, f"the error of a heartbeat ({answer['ErrorMessage']})")
        self.epoch = answer["MemberEpoch"]
        if answer["ActiveTasks"] is not None:
            self.tasks = {role: answer[role] for role in NO_TASKS}
        return answer

    def await_status(self, code: int, text: str) -> None:
        until(
            f"status {code} with {text!r}",
            60,
            lambda: text in status_details(self.beat()).get(code, ""),
            every=0.02,
            explain=lambda: str(self.beat()),
        )

    def await_tasks(self) -> list[Values]:
        until("tasks", 60, lambda: self.beat() and self.tasks["ActiveTasks"], every=0.02)
        return [*self.tasks["ActiveTasks"]]

    def commit(self, topic: str, offset: int) -> None:
        topics = [{"Name": topic, "Partitions": [{"PartitionIndex": 0, "CommittedOffset": offset}]}]
        answer = self.peer.ask("OffsetCommit", 9, **self.ids, GenerationIdOrMemberEpoch=self.epoch, Topics=topics)
        equal(answer["Topics"][0]["Partitions"][0]["ErrorCode"], 0, "the error of a member's commit")

    def leave(self) -> None:
        self.epoch = -1
        self.beat()
