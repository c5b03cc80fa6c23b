"""These steps create, grow and delete topics, and change and describe configs, with valid and invalid values.

After each accepted change, the next step waits until the broker shows it."""

from collections.abc import Callable
from typing import Any

from client.compare.answers import errors
from client.compare.areas.config_values import VALUES
from client.compare.areas.group_offsets import version_of
from client.compare.areas.topics import ready
from client.compare.steps import Answer, Run, Step, Steps

LENGTH = 70  # A run has this many turns.
NAMES = ["a", "b", "c", "d.e", "d_e"]
IMPOSSIBLE = ["", ".", "..", "no/slash", "no space", "x" * 250, "é"]
TOPIC, BROKER = 2, 4
SET, DELETE, APPEND, SUBTRACT = range(4)
LISTS = {"cleanup.policy": "delete"}  # An append starts from this default if the topic has no value of its own.
DYNAMIC = 1  # This config source means that the topic has its own value.


class Administration:
    def __init__(self, run: Run) -> None:
        self.run, self.rng = run, run.rng
        self.topics: dict[str, int] = {}  # This maps each topic to its number of partitions.
        self.ids: dict[str, str] = {}
        self.configs: dict[str, dict[str, str]] = {}

    def steps(self) -> Steps:
        kinds: dict[Callable[[], Steps], int] = {
            self.create: 5,
            self.delete: 2,
            self.grow: 3,
            self.alter: 8,
            self.replace: 2,
            self.describe: 5,
            self.look: 4,
            self.move: 2,
        }
        yield from self.create()
        yield from self.create()
        for _ in range(LENGTH):
            yield from self.rng.choices(list(kinds), list(kinds.values()))[0]()

    def some(self) -> str:
        """Returns the full name of a topic, which sometimes does not exist."""
        return self.run.name(self.rng.choice([*self.topics] * 5 + NAMES))

    def short(self, name: str) -> str:
        return name.removeprefix(self.run.prefix)

    # --- topics ---

    def wanted(self, name: str) -> dict[str, Any]:
        if self.rng.random() < 0.15:
            ways: list[list[list[int]]] = [[[1]], [[1], [1]], [[1, 1]], [[7]], [[]], [[1], [1, 7]]]
            assigned = [{"PartitionIndex": i, "BrokerIds": each} for i, each in enumerate(self.rng.choice(ways))]
            return {"Name": name, "NumPartitions": -1, "ReplicationFactor": -1, "Assignments": assigned}
        configs = {
            key: self.rng.choice(VALUES[key]) for key in self.rng.sample([*VALUES], self.rng.choice([0, 0, 1, 2]))
        }
        return {
            "Name": name,
            "NumPartitions": self.rng.choice([1, 1, 2, 3, 3, -1, 0, -2]),
            "ReplicationFactor": self.rng.choice([1, 1, 1, 1, 1, -1, 0, 3]),
            "Configs": [{"Name": key, "Value": value} for key, value in configs.items()],
        }

    def create(self) -> Steps:
        # Two names that collide (d.e, d_e) are refused by Moldau also within one request.
        of = [*NAMES[:3], self.rng.choice(NAMES[3:])]
        names = [self.run.name(name) for name in self.rng.sample(of, self.rng.choice([1, 1, 1, 2]))]
        if self.rng.random() < 0.1:
            names.append(self.rng.choice([names[0], *IMPOSSIBLE]))
        only = self.rng.random() < 0.15
        wanted = [self.wanted(name) for name in names]
        # The next version returns IDs for topics that are only validated.
        version = 6 if only else version_of(self.rng, "CreateTopics", 4)
        answer = yield Step("CreateTopics", version, {"Topics": wanted, "validateOnly": only, "timeoutMs": 20_000})
        for topic in answer["Topics"]:
            if topic["ErrorCode"] == "NONE" and not only:
                asked = next(each for each in wanted if each["Name"] == topic["Name"])
                self.configs[self.short(topic["Name"])] = {
                    each["Name"]: each["Value"] for each in asked.get("Configs", [])
                }
                yield from self.await_partitions(
                    topic["Name"], len(asked.get("Assignments", [])) or max(asked["NumPartitions"], 1)
                )

    def await_partitions(self, name: str, count: int) -> Steps:
        answer = yield Step(
            "Metadata",
            12,
            {"Topics": [{"Name": name}], "AllowAutoTopicCreation": False},
            until=lambda answer: not errors(answer) and len(answer["Topics"][0]["Partitions"]) == count,
        )
        yield ready(name, count)
        self.topics[self.short(name)] = count
        self.ids[self.short(name)] = answer["Topics"][0]["TopicId"]

    def delete(self) -> Steps:
        name = self.some()
        version = version_of(self.rng, "DeleteTopics")
        called: dict[str, Any] = {"TopicNames": [name]}
        if version >= 6:
            by_id = self.rng.random() < 0.5
            called = {
                "Topics": [
                    {"Name": None, "TopicId": self.ids.get(self.short(name), "ab" * 16)} if by_id else {"Name": name}
                ]
            }
        answer = yield Step("DeleteTopics", version, {**called, "TimeoutMs": 20_000})
        if not errors(answer):
            for known in (self.topics, self.ids, self.configs):
                known.pop(self.short(name), None)
            yield Step(
                "Metadata",
                12,
                {"Topics": [{"Name": name}], "AllowAutoTopicCreation": False},
                until=lambda answer: bool(errors(answer)),
            )

    def grow(self) -> Steps:
        name = self.some()
        now = self.topics.get(self.short(name), 1)
        count, only = now + self.rng.choice([1, 1, 2, 0, -1, -5]), self.rng.random() < 0.15
        assigned = (
            None
            if self.rng.random() < 0.8
            else [{"BrokerIds": each} for each in self.rng.choice([[[1]], [[1], [1]], [[7]]])]
        )
        answer = yield Step(
            "CreatePartitions",
            version_of(self.rng, "CreatePartitions"),
            {
                "Topics": [{"Name": name, "Count": count, "Assignments": assigned}],
                "TimeoutMs": 20_000,
                "ValidateOnly": only,
            },
        )
        if not errors(answer) and not only:
            yield from self.await_partitions(name, count)

    def move(self) -> Steps:
        """Requests a reassignment, which has no valid target on a single broker."""
        name, partition = self.some(), self.rng.choice([0, 0, 1, 9])
        replicas = self.rng.choice([[1], [7], [], [1, 1], None, [-1]])
        if self.rng.random() < 0.6:
            yield Step(
                "AlterPartitionReassignments",
                version_of(self.rng, "AlterPartitionReassignments"),
                {"Topics": [{"Name": name, "Partitions": [{"PartitionIndex": partition, "Replicas": replicas}]}]},
            )
        else:
            yield Step(
                "ElectLeaders",
                version_of(self.rng, "ElectLeaders", 1),
                {
                    "ElectionType": self.rng.choice([0, 1]),
                    "TopicPartitions": [{"Topic": name, "Partitions": [partition]}],
                },
            )

    # --- configs ---

    def shown(self, name: str) -> Steps:
        """Describes the topic's own configs, once they have the values that were set."""
        own = self.configs[self.short(name)]

        def same(answer: Answer) -> bool:
            configs = answer["Results"][0]["Configs"]
            return {each["Name"]: each["Value"] for each in configs if each["ConfigSource"] == DYNAMIC} == own

        yield Step(
            "DescribeConfigs",
            version_of(self.rng, "DescribeConfigs"),
            {"Resources": [{"ResourceType": TOPIC, "ResourceName": name, "ConfigurationKeys": None}]},
            until=same,
        )

    def alter(self) -> Steps:
        name, only = self.some(), self.rng.random() < 0.15
        changes: list[dict[str, Any]] = []
        for key in self.rng.sample([*VALUES], self.rng.choice([1, 1, 2])):
            operation = self.rng.choices([SET, DELETE, APPEND, SUBTRACT], [12, 4, 2, 2])[0]
            changes.append(
                {
                    "Name": key,
                    "ConfigOperation": operation,
                    "Value": None if operation == DELETE else self.rng.choice(VALUES[key]),
                }
            )
        answer = yield Step(
            "IncrementalAlterConfigs",
            version_of(self.rng, "IncrementalAlterConfigs"),
            {"ValidateOnly": only, "Resources": [{"ResourceType": TOPIC, "ResourceName": name, "Configs": changes}]},
        )
        if not errors(answer) and not only:
            own = self.configs[self.short(name)]
            for each in changes:
                change(own, each["Name"], each["ConfigOperation"], each["Value"])
            yield from self.shown(name)

    def replace(self) -> Steps:
        """Replaces all configs of a topic at once."""
        name, only = self.some(), self.rng.random() < 0.15
        configs = {key: self.rng.choice(VALUES[key]) for key in self.rng.sample([*VALUES], self.rng.randrange(3))}
        answer = yield Step(
            "AlterConfigs",
            version_of(self.rng, "AlterConfigs"),
            {
                "ValidateOnly": only,
                "Resources": [
                    {
                        "ResourceType": TOPIC,
                        "ResourceName": name,
                        "Configs": [{"Name": k, "Value": v} for k, v in configs.items()],
                    }
                ],
            },
        )
        if not errors(answer) and not only:
            self.configs[self.short(name)] = configs
            yield from self.shown(name)

    def describe(self) -> Steps:
        kind, name = self.rng.choice(
            [(TOPIC, self.some())] * 4 + [(BROKER, "7"), (BROKER, "x"), (TOPIC, "no/slash"), (77, "a")]
        )
        version = version_of(self.rng, "DescribeConfigs")
        yield Step(
            "DescribeConfigs",
            version,
            {
                "IncludeSynonyms": self.rng.random() < 0.5,
                "Resources": [
                    {"ResourceType": kind, "ResourceName": name, "ConfigurationKeys": self.rng.sample([*VALUES], 4)}
                ],
            },
        )

    # --- descriptions ---

    def look(self) -> Steps:
        name, what = self.some(), self.rng.randrange(5)
        if what == 0:
            yield Step(
                "DescribeTopicPartitions",
                0,
                {
                    "Topics": [{"Name": each} for each in sorted({name, self.some()})],
                    "ResponsePartitionLimit": self.rng.choice([1, 2, 2000]),
                },
            )
        elif what == 1:
            yield Step(
                "ListPartitionReassignments",
                0,
                {"Topics": self.rng.choice([None, [{"Name": name, "PartitionIndexes": [0]}]])},
            )
        elif what == 2:
            yield Step(
                "DescribeLogDirs",
                version_of(self.rng, "DescribeLogDirs"),
                {"Topics": [{"Topic": name, "Partitions": [0, 9]}]},
                # The log of a deleted topic is removed after its metadata.
                until=lambda answer: self.short(name) in self.topics or not answer["Results"][0]["Topics"],
            )
        elif what == 3:
            yield Step(
                "DescribeCluster",
                version_of(self.rng, "DescribeCluster"),
                {"IncludeClusterAuthorizedOperations": self.rng.random() < 0.5},
            )
        else:
            yield Step(
                "Metadata",
                version_of(self.rng, "Metadata", 10),
                {
                    "Topics": [{"Name": name}, {"Name": self.rng.choice(IMPOSSIBLE)}],
                    "AllowAutoTopicCreation": False,
                    "IncludeTopicAuthorizedOperations": self.rng.random() < 0.5,
                },
            )


def change(own: dict[str, str], key: str, operation: int, value: str) -> None:
    """Applies a config change as the controller does."""
    if operation == SET:
        own[key] = value
    elif operation == DELETE:
        own.pop(key, None)
    else:
        before = [each for each in own.get(key, LISTS.get(key, "")).split(",") if each]
        given = value.split(",")
        after = (
            [*before, *(each for each in given if each not in before)]
            if operation == APPEND
            else [each for each in before if each not in given]
        )
        own[key] = ",".join(after)


def steps(run: Run) -> Steps:
    return Administration(run).steps()
