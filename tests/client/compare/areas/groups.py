"""These steps run groups of both protocols, one after the other, and use their offsets."""

from collections.abc import Callable

from client.compare.answers import errors
from client.compare.areas.classic_groups import ClassicGroup
from client.compare.areas.consumer_groups import ConsumerGroup
from client.compare.areas.group_offsets import GroupQuestions
from client.compare.areas.topics import topic
from client.compare.steps import Answer, Run, Step, Steps

GROUPS = 5  # A run has this many groups.


def coordinator(group: str) -> Steps:
    """Waits for the coordinator, which the first lookup creates. A request whose response comes late cannot be
    retried."""
    yield Step("FindCoordinator", 3, {"Key": group}, until=lambda answer: not errors(answer))
    yield Step("DescribeGroups", 0, {"Groups": [group]})


def await_topics(run: Run, group: str, names: list[str]) -> Steps:
    """The assignor may learn of new topics last, so a member waits until they are assigned to it and then leaves."""

    def beat(epoch: int, done: Callable[[Answer], bool]) -> Step:
        body = {"GroupId": group, "MemberId": "early", "MemberEpoch": epoch, "RebalanceTimeoutMs": 120_000}
        body |= {"SubscribedTopicNames": [run.name(name) for name in names], "TopicPartitions": []}
        return Step("ConsumerGroupHeartbeat", 1, body, quiet=True, until=done)

    yield beat(
        0, lambda answer: len((answer["Assignment"] or {"TopicPartitions": []})["TopicPartitions"]) == len(names)
    )
    yield beat(-1, lambda answer: True)
    yield Step("DeleteGroups", 2, {"GroupsNames": [group]}, quiet=True, until=lambda answer: not errors(answer))


def steps(run: Run) -> Steps:
    ids: dict[str, str] = {}
    for name in ("a", "b"):
        ids[name] = yield from topic(run, name, 3)
    questions = GroupQuestions(run, ids)
    for number in range(GROUPS):
        yield from coordinator(run.name(f"g{number}"))
        yield from await_topics(run, run.name(f"g{number}"), [*ids])
        kinds: list[type[ClassicGroup | ConsumerGroup]] = [ClassicGroup, ConsumerGroup]
        yield from run.rng.choice(kinds)(run, questions, f"g{number}").steps()
