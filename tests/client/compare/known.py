"""Lists the known differences between Moldau and Apache Kafka, each with its reason."""

import dataclasses
import json
import re
from typing import Any

from client.compare.steps import Late, Step


@dataclasses.dataclass(frozen=True)
class Known:
    """Each field is a regular expression that must match its whole subject."""

    reason: str
    path: str  # This matches the path in the response.
    kafka: str = ".*"  # This matches the value at that path, as JSON.
    moldau: str = ".*"
    step: str = ".*"  # This matches the request, as Step.text() prints it.
    ends_run: bool = False  # Only one node has carried out the request, so later responses would differ too.

    def explains(self, step: Step | Late, path: str, kafka: Any, moldau: Any) -> bool:
        pairs = (
            (self.path, path),
            (self.kafka, json.dumps(kafka)),
            (self.moldau, json.dumps(moldau)),
            (self.step, step.text()),
        )
        return all(re.fullmatch(pattern, text, re.DOTALL) for pattern, text in pairs)


KNOWN = [
    Known(
        "Moldau repeats the assignment for a member that has missed a response",
        "Assignment",
        "null",
        r"\{.*",
        "ShareGroupHeartbeat.*",
    ),
    Known(
        "Apache Kafka stores the start of a share partition's window only with the next write",
        r".*\.StartOffset",
        r"\d+",
        r"\d+",
        r'DescribeShareGroupOffsets.*\.queue".*',
    ),
    Known(
        "Moldau also responds for a partition that has no acknowledgements in a session's last request",
        r"Responses\.0",
        r'"\(absent\)"',
        r'.*"ErrorCode": "NONE".*',
        r'ShareAcknowledge.*"ShareSessionEpoch": -1.*"AcknowledgementBatches": \[\].*',
    ),
    Known(
        "both refuse a record that nobody has acquired, but Apache Kafka tracks the rest of a batch that it has cut",
        r"Responses\.0\.Partitions\.0\.ErrorCode",
        '"INVALID_RECORD_STATE"',
        '"INVALID_REQUEST"',
        r'ShareAcknowledge.*\[\{"FirstOffset": (\d+), "LastOffset": \1, "AcknowledgeTypes": \[1\]\}\].*',
    ),
    Known(
        "Moldau has configs of its own, and of later versions",
        r".*\.Configs\.[^.]+(\.[^.]+)*",
        r'"\(absent\)"',
        r"\{.*",
    ),
    Known(
        "what belongs to tiered storage cannot be set", r".*\.Configs\.(local|remote)\..*\.ReadOnly", "false", "true"
    ),
    Known(
        "Apache Kafka writes min.insync.replicas into the cluster's own configs, for ELR",
        r".*\.min\.insync\.replicas\.(ConfigSource|Synonyms.*)",
    ),
    Known(
        "of two things that are wrong either may be told",
        r"Responses\..*\.ErrorCode",
        '"INVALID_CONFIG"',
        '"UNKNOWN_TOPIC_OR_PARTITION"',
        "(Incremental)?AlterConfigs.*",
    ),
    Known(
        "a commit with a stale epoch and too much metadata may be refused for either",
        r"Topics\..*\.ErrorCode",
        '"OFFSET_METADATA_TOO_LARGE"',
        '"STALE_MEMBER_EPOCH"',
        "OffsetCommit.*",
    ),
    Known(
        "appending an empty value to a list adds nothing in Moldau, and an invalid item in Apache Kafka",
        r"Responses\.0\.ErrorCode",
        '"INVALID_CONFIG"',
        '"NONE"',
        r'IncrementalAlterConfigs.*(policy|replicas)", "ConfigOperation": 2, "Value": "".*',
        ends_run=True,
    ),
    Known(
        "appending an empty value to throttled replicas adds nothing in Moldau, and a comma in Apache Kafka",
        r".*\.throttled\.replicas\.(Synonyms\..*\.)?Value",
        r'".+,"',
        r'".*[^,]"',
        "DescribeConfigs.*",
        ends_run=True,
    ),
    Known(
        "Apache Kafka cannot delete a share group in whose state a topic has no partitions",
        r"Results\.0\.ErrorCode",
        '"UNKNOWN_SERVER_ERROR"',
        '"NONE"',
        r'DeleteGroups.*"shares\..*',
        ends_run=True,
    ),
    Known(
        "nobody may do anything to a topic that is not there",
        r".*\.TopicAuthorizedOperations",
        r"\d+",
        "-2147483648",
        "(DescribeTopicPartitions|Metadata).*",
    ),
    Known("members of a group that is not yet at rest are to come sooner", "HeartbeatIntervalMs", "5000", "500"),
    Known(
        "these settings serve warm-up tasks, which Apache Kafka has from 4.4 on",
        "TaskOffsetIntervalMs|AcceptableRecoveryLagLegacy",
        "0",
        "60000|10000",
    ),
    Known("no expression is null, not an empty one", r".*\.SubscribedTopicRegex", '""', "null"),
    Known(
        "where producers set the time, Kafka names none, but for a batch that is sent again",
        r".*\.LogAppendTimeMs",
        r'"now"|\d+',
        "-1",
        "Produce.*",
    ),
]
