"""Finds headers that many files include, and precompiles them.

A file gets only headers that it includes anyway, directly or not. So a precompiled header hides no missing include."""

import collections
import contextlib
import re
import shutil
import subprocess
import tempfile
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import TypeVar

from compiling import Sources

# These are the includes at the top of a file. No condition or macro of that file applies to them.
TOP = re.compile(r"(?:[ \t]*(?://.*|#pragma once|#include .*)?\n)*")
INCLUDE = re.compile(r'^#include ("[^"]+"|<[^>]+>)', re.M)
# Precompiling headers takes as long as parsing them so many times.
COST = 2
# Parsing a header of these kinds takes as long as parsing so many of ours.
WEIGHTS = {"<gtest/": 30, "<gmock/": 15, "<nlohmann/": 30, "<CLI/": 40, "<boost/": 15, "<httplib": 40, "<fmt/": 10,
           "<google/": 8, '"proto/': 8, "<": 3, '"': 1}
Item = TypeVar("Item")


class Includes:
    def __init__(self, sources: Sources) -> None:
        self.sources = sources
        self.known: dict[str, frozenset[str]] = {}

    def of(self, path: str) -> frozenset[str]:
        """Returns the headers that a file is certain to include, each with its quotes or angle brackets."""
        if path not in self.known:
            self.known[path] = frozenset()  # This ends a cycle.
            top = TOP.match(self.sources.text(path))
            direct = INCLUDE.findall(top[0] if top else "")
            self.known[path] = frozenset(direct).union(*(self.of(each[1:-1]) for each in direct if each[0] == '"'))
        return self.known[path]


def plan(headers_of: Mapping[Item, frozenset[str]]) -> list[tuple[frozenset[str], list[Item]]]:
    """Returns groups that hold each item once, with the headers to precompile for each. The largest comes first.

    It splits a group by whether its items include one header, as long as that saves more than it costs."""
    weights = {header: next(weight for start, weight in WEIGHTS.items() if header.startswith(start))
               for header in frozenset[str]().union(*headers_of.values())}

    def shared(items: list[Item]) -> frozenset[str]:
        return frozenset.intersection(*(headers_of[item] for item in items)) if len(items) > COST else frozenset()

    def weight(headers: frozenset[str]) -> int:
        return sum(weights[header] for header in headers)

    groups, waiting = [], [list(headers_of)] if headers_of else []
    while waiting:
        items = waiting.pop()
        common, users = shared(items), collections.defaultdict(list)
        for item in items:
            for header in headers_of[item] - common:
                users[header].append(item)
        savings = {header: (len(some) - COST) * weight(shared(some)) - len(some) * weight(common)
                   for header, some in sorted(users.items()) if COST < len(some)}
        best = max(savings, key=savings.__getitem__, default="")
        if best and savings[best] > 0:
            waiting += [users[best], [item for item in items if best not in headers_of[item]]]
        else:
            groups.append((common, items))
    return sorted(groups, key=lambda group: len(group[1]), reverse=True)


@contextlib.contextmanager
def precompiled(compiler: str, options: list[str], headers: frozenset[str]) -> Iterator[list[str]]:
    """Yields the options that use the headers. There are none if that fails, and the files then show the reason."""
    with tempfile.TemporaryDirectory(prefix="moldau-lint-") as folder:
        source, output = Path(folder, "shared.h"), f"{folder}/shared.pch"
        source.write_text("".join(f"#include {header}\n" for header in sorted(headers, reverse=True)))
        command = [compiler, *options, "-fpch-instantiate-templates", "-xc++-header", str(source), "-o", output]
        is_made = headers and shutil.which(compiler) and not subprocess.run(command, capture_output=True).returncode
        yield ["-include-pch", output] if is_made else []
