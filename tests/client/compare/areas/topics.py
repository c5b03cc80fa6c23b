"""These steps create topics for the other areas and wait for them."""

from collections.abc import Generator
from typing import Any

from client.compare.answers import errors
from client.compare.steps import Answer, Late, Run, Step

# Times in requests are old and the same in every run: nothing may be deleted or compacted for its age.
KEPT = {"retention.ms": "-1", "min.compaction.lag.ms": "9223372036854775807"}
BEGINNING = 1_600_000_000_000  # Timestamps in requests start at this many milliseconds.


def ready(name: str, partitions: int) -> Step:
    """Waits until every partition serves requests, which may be later than the metadata lists it."""
    asked = [{"PartitionIndex": i, "Timestamp": -1} for i in range(partitions)]
    return Step(
        "ListOffsets",
        1,
        {"ReplicaId": -1, "Topics": [{"Name": name, "Partitions": asked}]},
        until=lambda answer: not errors(answer),
    )


def topic(run: Run, name: str, partitions: int = 1, **configs: str) -> Generator[Step | Late, Answer, str]:
    """Creates a topic and returns the name of its ID once it is ready. Config names have _ in place of dots."""
    given = {**KEPT, **{key.replace("_", "."): value for key, value in configs.items()}}
    wanted = {
        "Name": run.name(name),
        "NumPartitions": partitions,
        "ReplicationFactor": 1,
        "Configs": [{"Name": key, "Value": value} for key, value in given.items()],
    }
    yield Step("CreateTopics", 2, {"Topics": [wanted]})
    yield ready(run.name(name), partitions)
    answer = yield Step("Metadata", 12, {"Topics": [{"Name": run.name(name)}]}, until=lambda answer: not errors(answer))
    return str(answer["Topics"][0]["TopicId"])


def partition_of(answer: Answer) -> dict[str, Any]:
    """Returns the only partition of a response, whatever the API calls the lists around it, or {} if there is none."""
    found: Any = answer
    while isinstance(found, dict) and "PartitionIndex" not in found and "Index" not in found:
        lists = [value for value in found.values() if isinstance(value, list) and value]
        if not lists:
            return {}
        found = lists[0][0]
    return dict(found) if isinstance(found, dict) else {}
