"""Generates pairs of Avro schemas that differ in a few places, in all the spellings that Avro allows."""

import json
import random
from collections.abc import Sequence
from typing import Any

PRIMITIVES = ["null", "boolean", "int", "long", "float", "double", "bytes", "string"]
DEFAULTS: dict[str, list[Any]] = {
    "null": [None], "boolean": [True], "int": [0, -7], "long": [2**63 - 1], "float": [1, 0.1, "NaN"],
    "double": [3, 1e-5, 12345678.9, "2.5"], "bytes": ["\xff\x00"], "string": ["", "é\x1f\"/"],
    "array": [[]], "map": [{}]}
PROPERTIES: list[dict[str, Any]] = [
    {}, {}, {}, {"doc": "a\nline"}, {"doc": ""}, {"z": 1e21, "a": {"y": [None, 0.5], "x": "\U0001f600"}}]


class SchemaMaker:
    """Each choice depends only on the seed and its place, so a changed choice changes one part of the schema."""

    def __init__(self, seed: int, change_rate: float) -> None:
        self.seed, self.change_rate, self.changes = seed, change_rate, random.Random(seed)
        self.leaves: list[str] = []  # These are the full names of the enums and fixed types so far.

    def pick(self, place: str, options: Sequence[Any]) -> Any:
        is_changed = self.changes.random() < self.change_rate
        return (self.changes if is_changed else random.Random(f"{self.seed} {place}")).choice(options)

    def spelt(self, place: str, members: dict[str, Any]) -> dict[str, Any]:
        items = list((members | self.pick(place + " properties", PROPERTIES)).items())
        self.changes.shuffle(items)
        return dict(items)

    def type(self, place: str, space: str, kinds: Sequence[str] = ()) -> Any:
        nested = ["record"] * 3 + ["union"] * 3 + ["array", "map"] if len(place) < 5 else []
        kind = self.pick(place, kinds or [*PRIMITIVES, "enum", "fixed", "reference", *nested])
        if kind == "reference":
            return self.pick(place + " target", self.leaves or ["int"])
        if kind in PRIMITIVES:
            return self.pick(place + " form", [kind, kind, self.spelt(place, {"type": kind})])
        if kind == "union":
            groups = [["null"], ["int", "long"], ["float", "double", "string"], ["record", "enum"], ["array", "fixed"]]
            return [self.type(f"{place}{index}", space, group) for index, group in enumerate(groups)
                    if index == 1 or self.pick(f"{place} branch {index}", [True, False])]
        if kind in ("array", "map"):
            key = "items" if kind == "array" else "values"
            return self.spelt(place, {"type": kind, key: self.type(place + "e", space)})
        return self.named(place, space, kind)

    def named(self, place: str, space: str, kind: str) -> dict[str, Any]:
        own = self.pick(place + " space", [space, space, "", "a", "a.b"])
        name = place + self.pick(place + " name", ["", "", "", "X"])
        full = f"{own}.{name}" if own else name
        spellings = [{"name": name, "namespace": own}, {"name": full, "namespace": "other" if own else ""}]
        members: dict[str, Any] = {"type": kind, **self.changes.choice(spellings + [{"name": name}] * (own == space))}
        members |= self.pick(place + " aliases", [{}, {}, {"aliases": [place + "X", "a." + place]}])
        if kind == "record":
            members["fields"] = [self.field(place + letter, own) for letter in "abc"
                                 if letter == "a" or self.pick(f"{place} has {letter}", [True, True, False])]
        elif kind == "enum":
            members["symbols"] = self.pick(place + " symbols", [["A"], ["B", "A"], ["A", "C"]])
            members |= self.pick(place + " default", [{}, {"default": "A"}])
        else:
            members["size"] = self.pick(place + " size", [1, 4])
        if kind != "record" and own:
            self.leaves.append(full)
        return self.spelt(place, members)

    def field(self, place: str, space: str) -> dict[str, Any]:
        members = {"name": place[-1], "type": self.type(place, space)}
        members |= self.pick(place + " field", [{}, {}, {"order": "DESCENDING"}, {"order": "ascending"},
                                                {"name": "new_" + place[-1], "aliases": ["z", place[-1]]}])
        is_union = isinstance(members["type"], list)
        first = members["type"][0] if is_union else members["type"]
        defaults = DEFAULTS.get(first["type"] if isinstance(first, dict) else first)
        if defaults and self.pick(place + " optional", [True, False]):
            members["default"] = self.pick(place + " value", defaults)
        return self.spelt(place + " field", members)


def make_pair(seed: int) -> tuple[str, str]:
    """Returns the texts of a reader and a writer."""
    kinds = ["record"] * 4 + ["union"]
    reader, writer = (json.dumps(SchemaMaker(seed, change_rate).type("R", "", kinds)) for change_rate in (0.06, 0))
    return reader, writer
