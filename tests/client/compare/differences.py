"""Finds where two responses differ, drops the known differences, and describes the rest."""

import dataclasses
import json
from typing import Any

from client.compare.known import KNOWN
from client.compare.steps import Answer, Late, Step

ABSENT = "(absent)"
SHOWN = 1500  # A report shows this many characters of a response.


@dataclasses.dataclass(frozen=True)
class Difference:
    path: str  # The path consists of field names and indexes, joined by dots.
    kafka: Any
    moldau: Any

    def text(self) -> str:
        return f"{self.path}: Apache Kafka {json.dumps(self.kafka)}, Moldau {json.dumps(self.moldau)}"


def find(kafka: Any, moldau: Any, path: str = "") -> list[Difference]:
    """Finds the innermost places at which the two values differ."""
    if isinstance(kafka, dict) and isinstance(moldau, dict):
        return [
            each
            for key in dict.fromkeys([*kafka, *moldau])
            for each in find(kafka.get(key, ABSENT), moldau.get(key, ABSENT), f"{path}.{key}" if path else key)
        ]
    if isinstance(kafka, list) and isinstance(moldau, list) and _are_named(kafka + moldau):
        return find(_by_name(kafka), _by_name(moldau), path)
    if isinstance(kafka, list) and isinstance(moldau, list):
        if len(kafka) == len(moldau):
            return [
                each for i, pair in enumerate(zip(kafka, moldau, strict=True)) for each in find(*pair, f"{path}.{i}")
            ]
        return [Difference(f"{path}.{i}", each, ABSENT) for i, each in enumerate(kafka) if each not in moldau] + [
            Difference(f"{path}.{i}", ABSENT, each) for i, each in enumerate(moldau) if each not in kafka
        ] or [Difference(f"{path}.length", len(kafka), len(moldau))]
    return [] if kafka == moldau and type(kafka) is type(moldau) else [Difference(path, kafka, moldau)]


def _are_named(items: list[Any]) -> bool:
    """Configs and topics are matched by name, whatever their position."""
    return all(isinstance(each, dict) and each.get("Name") for each in items)


def _by_name(items: list[Any]) -> dict[str, Any]:
    """The second entry with the same name is called NAME#2, and so on."""
    named: dict[str, Any] = {}
    for each in items:
        count = sum(1 for key in named if key.split("#")[0] == each["Name"])
        named[f"{each['Name']}#{count + 1}" if count else each["Name"]] = each
    return named


def unknown(step: Step | Late, kafka: Answer, moldau: Answer) -> list[Difference]:
    """Returns the differences that no entry of known.py explains."""
    found = find(kafka, moldau)
    return [
        each for each in found if not any(known.explains(step, each.path, each.kafka, each.moldau) for known in KNOWN)
    ]


def ends_run(step: Step | Late, kafka: Answer, moldau: Answer) -> bool:
    """Returns whether a known difference has left the two nodes in different states."""
    return any(
        known.ends_run and known.explains(step, each.path, each.kafka, each.moldau)
        for each in find(kafka, moldau)
        for known in KNOWN
    )


def _short(answer: Answer) -> str:
    text = json.dumps(answer)
    return text if len(text) <= SHOWN else f"{text[:SHOWN]}... ({len(text)} characters)"


def report(
    area: str, seed: int, number: int, step: Step | Late, answers: tuple[Answer, Answer], found: list[Difference]
) -> str:
    kafka, moldau = answers
    lines = [
        f"{area}, seed {seed}, step {number}: the answers differ",
        f"request  {step.text()}",
        *(f"differs  {each.text()}" for each in found[:10]),
        f"Kafka    {_short(kafka)}",
        f"Moldau   {_short(moldau)}",
        f"again    ./dev test client --compare --seed {seed} --only {area}",
    ]
    return "\n".join(lines)
