"""A step of a run is one request, or the wait for the response to an earlier one.

A generator produces the steps and receives each response, with names in place of random IDs. So two nodes that give the
same responses get the same requests."""

import dataclasses
import json
import random
import zlib
from collections.abc import Callable, Generator
from typing import Any

Answer = dict[str, Any]


@dataclasses.dataclass(frozen=True)
class Step:
    api: str  # This is the name in common/wire/schema, without "Request".
    version: int = 0
    body: dict[str, Any] = dataclasses.field(default_factory=dict)
    by: str = "main"  # This names the connection.
    later: bool = False  # The response may come only after other steps, and a Late step reads it.
    quiet: bool = False  # The step only waits, so its response is not compared and defines no names.
    # The request is repeated until this holds, because timing is not compared.
    until: Callable[[Answer], bool] | None = None

    def text(self) -> str:
        by = "" if self.by == "main" else f" on connection {self.by!r}"
        return f"{self.api} {self.version}{by} {json.dumps(self.body)}"


@dataclasses.dataclass(frozen=True)
class Late:
    """This step reads the response to the request that the connection sent with `later`."""

    by: str

    def text(self) -> str:
        return f"the late answer on connection {self.by!r}"


Steps = Generator[Step | Late, Answer, None]


@dataclasses.dataclass
class Run:
    """A run has a seeded random generator, and names that no other run on the same nodes has."""

    area: str
    seed: int

    def __post_init__(self) -> None:
        self.rng = random.Random(f"{self.area} {self.seed}")
        self.prefix = f"{self.area}.{self.seed}."

    def name(self, text: str) -> str:
        return self.prefix + text


def digest(step: Step | Late) -> int:
    """Returns a checksum that shows whether a recorded response belongs to this step."""
    return zlib.crc32(step.text().encode()) & 0xFFFFFF
