"""Turns several observations of one step into what is expected of it, and compares a new observation with that.

An expectation is a JSON value in which a string such as "<number>" stands for any value of that type."""

import json
import re
from collections.abc import Iterator, Sequence
from typing import Any

ANY = "<any>"
TYPES = {type(None): "<null>", bool: "<boolean>", int: "<number>", float: "<number>", str: "<string>", list: "<array>",
         dict: "<object>"}
# These members keep only their type. They are text for people, or measurements, or feature versions.
PROSE = r"messages?|error|hint|documentation|description|summary|detail|what|why|reason|obstacle"
MEASURED = r"size_bytes|scanned"
TYPE_ONLY = re.compile(rf"{PROSE}|{MEASURED}|.+\.version")


def expectation(runs: Sequence[Any], name: str = "") -> Any:
    """Keeps what all runs have in common."""
    first, types = runs[0], {TYPES[type(each)] for each in runs}
    if len(types) > 1:
        return ANY
    if isinstance(first, dict):
        return {key: expectation([each[key] for each in runs], key) for key in first
                if all(key in each for each in runs)}
    if isinstance(first, list) and all(len(each) == len(first) for each in runs):
        return [expectation(elements, name) for elements in zip(*runs, strict=True)]
    is_fixed = first is None or (all(each == first for each in runs) and not TYPE_ONLY.fullmatch(name))
    return first if is_fixed else types.pop()


def by_name(elements: list[Any]) -> dict[str, Any] | None:
    """A list of named things, such as configs, may grow as an object does."""
    named = {each["name"]: each for each in elements if isinstance(each, dict) and isinstance(each.get("name"), str)}
    return named if len(named) == len(elements) and "<string>" not in named else None


def differences(expected: Any, got: Any, path: str = "") -> Iterator[str]:
    """Members that were added are no difference."""
    if expected in (ANY, TYPES[type(got)]):
        return
    if isinstance(expected, list) and isinstance(got, list):
        if (old := by_name(expected)) and (new := by_name(got)):
            expected, got = old, new
        elif len(expected) == len(got):
            expected, got = dict(enumerate(expected)), dict(enumerate(got))
    if isinstance(expected, dict) and isinstance(got, dict):
        for key, value in expected.items():
            inner = f"{path}.{key}".removeprefix(".")
            yield from differences(value, got[key], inner) if key in got else [f"{inner} is missing"]
    elif TYPES[type(expected)] != TYPES[type(got)] or expected != got:
        yield f"{path} was {json.dumps(expected)[:200]} and is {json.dumps(got)[:200]}"
