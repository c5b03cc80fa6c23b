"""Plays the steps of one area and seed on two sides, and stops at the first difference that is not known."""

import dataclasses
from typing import Protocol

from client.compare import differences
from client.compare.areas import AREAS
from client.compare.steps import Answer, Late, Run, Step, Steps


class Side(Protocol):
    def do(self, step: Step | Late) -> Answer: ...


@dataclasses.dataclass
class Outcome:
    pairs: int  # This many responses were compared.
    report: str | None  # This describes the first difference.


def play(area: str, seed: int, kafka: Side, moldau: Side) -> Outcome:
    """The steps follow from Kafka's responses, whether live or recorded."""
    steps: Steps = AREAS[area](Run(area, seed))
    number, step = 1, next(steps)
    while True:
        pair = kafka.do(step), moldau.do(step)
        found = differences.unknown(step, *pair)
        if found:
            return Outcome(number, differences.report(area, seed, number, step, pair, found))
        if differences.ends_run(step, *pair):
            return Outcome(number, None)
        try:
            step = steps.send(pair[0])
        except StopIteration:
            return Outcome(number, None)
        number += 1
