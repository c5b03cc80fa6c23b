"""Stores Apache Kafka's responses in the tree, so that Moldau can be compared with them without Java."""

import gzip
import json
import os
from typing import Any

from client.compare import play
from client.compare.areas import AREAS
from client.compare.node_side import NodeSide
from client.compare.nodes import under_test
from client.compare.steps import Answer, Late, Step, digest
from harness.checks import Failed

FOLDER = os.path.join(os.path.dirname(os.path.abspath(__file__)), "recorded")
Answers = list[tuple[int, Answer]]  # Each response comes with the digest of its step.


def path(area: str) -> str:
    return os.path.join(FOLDER, f"{area}.json.gz")


class Recorder:
    """This wraps Kafka's side and keeps its responses."""

    def __init__(self, side: play.Side) -> None:
        self.side = side
        self.answers: Answers = []

    def do(self, step: Step | Late) -> Answer:
        answer = self.side.do(step)
        self.answers.append((digest(step), answer))
        return answer


class Recorded:
    """This replays recorded responses."""

    def __init__(self, answers: Answers) -> None:
        self.answers = iter(answers)

    def do(self, step: Step | Late) -> Answer:
        of, answer = next(self.answers, (None, {}))
        if of != digest(step):
            raise Failed(
                f"the steps are not those that were recorded: `./dev test client --compare --record`\n{step.text()}"
            )
        return answer


def save(area: str, seeds: dict[int, Answers]) -> int:
    """Returns the size of the file."""
    os.makedirs(FOLDER, exist_ok=True)
    data = gzip.compress(json.dumps(seeds, separators=(",", ":")).encode(), 9, mtime=0)
    with open(path(area), "wb") as file:
        file.write(data)
    return len(data)


def load(area: str) -> dict[int, Answers]:
    with gzip.open(path(area), "rt", encoding="utf-8") as file:
        return {int(seed): answers for seed, answers in json.load(file).items()}


def run_recorded(suite: Any, context: Any) -> None:
    """Runs one test for each area, all on one new node."""
    wanted = [area for area in AREAS if suite.wants(f"compare {area}")]
    if not wanted:
        return
    node = under_test(context)
    node.start()
    for area in wanted:

        def test(area: str = area) -> str:
            pairs, seeds = 0, load(area)
            for seed, answers in seeds.items():
                side = NodeSide(node, area, seed)
                try:
                    outcome = play.play(area, seed, Recorded(answers), side)
                finally:
                    side.close()
                if outcome.report:
                    raise Failed(outcome.report)
                pairs += outcome.pairs
            return f"{pairs} answers as Apache Kafka's, {len(seeds)} seeds"

        suite.run(f"compare {area}", test)
    node.stop()
