"""Removes from a response what may differ between two nodes.

Random IDs become names such as <member 1>, in the order in which they appear. Error codes become their names, and lists
without a guaranteed order are sorted."""

import json
import os
import re
from typing import Any

from client.compare import messages
from client.compare.steps import Answer, Step

# Timestamps in requests are below this many milliseconds, and those from a node's clock are above.
MOMENTS = 1_750_000_000_000
NOW = "now"
# A node is free to choose these texts, addresses and values. Leader epochs depend on a broker's history.
LEFT_OUT = {
    "ThrottleTimeMs",
    "ErrorMessage",
    "BatchIndexErrorMessage",
    "StatusDetail",
    "EndpointInformationEpoch",
    "Host",
    "Port",
    "ClusterId",
    "ClientHost",
    "CoordinatorEpoch",
    "NodeEndpoints",
    "FinalizedFeaturesEpoch",
    "LogDir",
    "TotalBytes",
    "UsableBytes",
    "Documentation",
    "AcknowledgeErrorMessage",
    # Moldau's brokers tell each other these in tagged fields.
    "StoredStateEpoch",
    "StoredLeaderEpoch",
    "StoredCompleteCount",
}
IDS = {
    "MemberId": "member",
    "Leader": "member",
    "ProducerId": "producer",
    "OngoingTxnProducerId": "producer",
    "TopicId": "topic",
    "SessionId": "session",
    # Apache Kafka counts a group's epochs from 2, Moldau from 1.
    "MemberEpoch": "epoch",
    "GroupEpoch": "epoch",
    "AssignmentEpoch": "epoch",
}
# These fields mean nothing next to an error. There a producer ID of 0 means none, while elsewhere it is the first.
BESIDE_ERRORS = {"ProducerId", "HighWatermark", "LastStableOffset", "LogStartOffset", "AbortedTransactions"}
NOTHING = ("", None, -1, -2, "0" * 32)
NO_ID_IS_0 = ("SessionId", "MemberEpoch", "GroupEpoch", "AssignmentEpoch")
ERROR = re.compile(r"ErrorCode$")
IN_ORDER = {"Records", "Synonyms"}
# These lists may cover the whole node, so they are filtered down to what this run created.
LISTS = {
    "ListGroups": ("Groups", "GroupId"),
    "ListTransactions": ("TransactionStates", "TransactionalId"),
    "Metadata": ("Topics", "Name"),
    "ListConfigResources": ("ConfigResources", "ResourceName"),
}


def _error_names() -> dict[int, str]:
    path = os.path.join(messages.ROOT, "../error_code.cc")
    with open(path, encoding="utf-8") as file:
        names = re.findall(r'\{ErrorCode::\w+,\s*"(\w+)"', file.read())
    return {code: name for code, name in enumerate(names, -1)}


ERRORS = _error_names()


class Names:
    """This maps one node's random IDs to names."""

    def __init__(self) -> None:
        self.names: dict[tuple[str, Any], str] = {}
        self.values: dict[str, Any] = {}
        self.counts: dict[str, int] = {}

    def copy(self) -> "Names":
        other = Names()
        other.names, other.values, other.counts = dict(self.names), dict(self.values), dict(self.counts)
        return other

    def real(self, value: Any) -> Any:
        """Returns the ID for a name in a request, and any other value unchanged."""
        return self.values.get(value, value) if isinstance(value, str) else value

    def known(self, kind: str, value: Any) -> str | None:
        return self.names.get((kind, value))

    def name(self, kind: str, value: Any) -> str:
        found = self.names.get((kind, value))
        if found is None:
            self.counts[kind] = self.counts.get(kind, 0) + 1
            found = f"<{kind} {self.counts[kind]}>"
            self.names[kind, value] = found
            self.values[found] = value
        return found


def normal(step: Step, prefix: str, answer: Answer, names: Names) -> Answer:
    """Returns the response in the form that both nodes should share. Every name of this run begins with `prefix`."""
    if step.api in LISTS and not step.body.get("Topics"):
        listed, key = LISTS[step.api]
        answer = {**answer, listed: [each for each in answer[listed] if (each[key] or prefix).startswith(prefix)]}
    if step.api == "ShareGroupDescribe":  # Setting offsets raises the epoch of a share group only in Moldau.
        groups = [{key: each[key] for key in each if not key.endswith("Epoch")} for each in answer["Groups"]]
        answer = {**answer, "Groups": groups}
    return _structure(answer, names)


def joined(parts: list[dict[str, int]]) -> list[dict[str, int]]:
    """Joins adjacent ranges of records with the same state and delivery count. A node may cut them anywhere."""
    ranges: list[dict[str, int]] = []
    for each in parts:
        follows = ranges and ranges[-1]["LastOffset"] + 1 == each["FirstOffset"]
        if follows and all(ranges[-1].get(key) == each.get(key) for key in ("DeliveryCount", "DeliveryState")):
            ranges[-1]["LastOffset"] = each["LastOffset"]
        else:
            ranges.append(dict(each))
    return ranges


def needed(partition: dict[str, Any]) -> list[dict[str, Any]]:
    """Returns the aborted transactions that a reader needs for the returned records. A node may also name later
    ones."""
    last = max((int(batch["Offsets"].split("-")[1]) for batch in partition["Records"] or []), default=-1)
    return [each for each in partition["AbortedTransactions"] or [] if each["FirstOffset"] <= last]


def _structure(values: dict[str, Any], names: Names) -> dict[str, Any]:
    if "AbortedTransactions" in values:
        values = {**values, "AbortedTransactions": needed(values)}
    values = values | {key: joined(values[key]) for key in ("AcquiredRecords", "StateBatches") if key in values}
    left_out = LEFT_OUT | BESIDE_ERRORS if values.get("ErrorCode", 0) else LEFT_OUT
    return {key: _value(key, value, names) for key, value in values.items() if key not in left_out}


def _value(key: str, value: Any, names: Names) -> Any:
    if isinstance(value, dict):
        return _structure(value, names)
    if isinstance(value, list):
        if key not in IN_ORDER:
            value = sorted(value, key=lambda each: _order(key, each, names))
        return [_value(key, each, names) for each in value]
    if key in IDS:
        return value if value in NOTHING or (value == 0 and key in NO_ID_IS_0) else names.name(IDS[key], value)
    if ERROR.search(key):
        return ERRORS.get(value, value)
    if type(value) is int and MOMENTS < value < 10 * MOMENTS:
        return NOW
    return value


def _order(key: str, value: Any, names: Names) -> str:
    """Returns a sort key from the contents, without the IDs that have no name yet."""

    def masked(key: str, value: Any) -> Any:
        if isinstance(value, dict):
            return [masked(name, each) for name, each in value.items() if name not in LEFT_OUT]
        if isinstance(value, list):
            return sorted((masked(key, each) for each in value), key=repr)
        if key in IDS:
            return names.known(IDS[key], value) or "?"
        if type(value) is int:
            return f"{value:020}" if value < MOMENTS else NOW
        return value

    return json.dumps(masked(key, value))


def errors(answer: Any) -> set[str]:
    """Returns every error that the response contains."""
    if isinstance(answer, dict):
        here = {value for key, value in answer.items() if ERROR.search(key) and value != "NONE"}
        return here.union(*(errors(value) for value in answer.values()))
    return set().union(*map(errors, answer)) if isinstance(answer, list) else set()
