"""Compares Moldau with a running Apache Kafka, and records Kafka's responses."""

from typing import Any

from client.compare import nodes, play, recorded
from client.compare.areas import AREAS
from client.compare.node_side import NodeSide
from harness.checks import Failed

RECORDED = 12  # This many seeds of each area are recorded.


class Pair:
    """This starts one node of each kind."""

    def __init__(self, context: Any) -> None:
        self.kafka, self.moldau = nodes.kafka(context), nodes.moldau(context)
        self.total = 0
        for node in (self.kafka, self.moldau):
            node.start()

    def compare(self, area: str, seed: int) -> recorded.Answers:
        """Returns Kafka's answers. Raises Failed with the first difference."""
        sides = [NodeSide(node, area, seed) for node in (self.kafka, self.moldau)]
        recorder = recorded.Recorder(sides[0])
        try:
            outcome = play.play(area, seed, recorder, sides[1])
        finally:
            for side in sides:
                side.close()
        self.total += outcome.pairs
        if outcome.report:
            raise Failed(outcome.report)
        return recorder.answers

    def stop(self) -> None:
        for node in (self.kafka, self.moldau):
            node.stop()
        print(f"{self.total} pairs of answers compared", flush=True)


def started(suite: Any, context: Any) -> Pair | None:
    """Returns None if one of the nodes cannot run, which the suite has then reported."""
    found: list[Pair] = []
    suite.run(f"compare {', '.join(AREAS)}: a node of each kind", lambda: found.append(Pair(context)))
    return found[0] if found else None


def compare(suite: Any, context: Any, first: int, count: int) -> None:
    """Plays `count` seeds of every area, from the first one on; each is a test."""
    pair = started(suite, context)
    if not pair:
        return
    for seed in range(first, first + count):
        for area in AREAS:
            suite.run(
                f"compare {area}: seed {seed}", lambda area=area, seed=seed: f"{len(pair.compare(area, seed))} pairs"
            )
    pair.stop()


def record(suite: Any, context: Any, first: int) -> None:
    """Records the responses for the seeds from `first` on. An area in which one of them differs fails."""
    pair = started(suite, context)
    if not pair:
        return
    for area in AREAS:

        def test(area: str = area) -> str:
            seeds = {seed: pair.compare(area, seed) for seed in range(first, first + RECORDED)}
            return f"{recorded.save(area, seeds)} bytes of seeds {[*seeds]}"

        suite.run(f"compare {area}: record", test)
    pair.stop()
