#!/usr/bin/env python3
"""Runs every example by its command in examples/README.md, against a node of its own, and checks the results."""

import argparse
import functools
import json
import re
import shutil
import signal
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from examples.example import Example, commands
from harness import deps, node as nodes
from harness.checks import check, equal
from harness.process import kill_all, run
from harness.suite import Suite
from harness.tree import ROOT

LANGUAGES = ("Python", "Java", "Go")
ORDERS = [
    'alice {"item": "coffee", "cents": 450}',
    'bob {"item": "tea", "cents": 300}',
    'alice {"item": "cake", "cents": 525}',
]
LATER_ORDER = 'bob {"item": "soup", "cents": 700}'


class Setup:
    """A node and a working folder for one test."""

    def __init__(self, folder: Path, binaries: Path, install: bool) -> None:
        self.folder, self.program, self.install = folder, binaries / "moldau", install
        self.node = nodes.Moldau(str(folder), str(self.program))

    def start(self, name: str) -> Example:
        return Example(name, self.folder, self.node.bootstrap, self.install)

    def moldau(self, *words: str, stdin: str | None = None) -> str:
        return run([self.program, *words, "-b", self.node.bootstrap], stdin=stdin).out

    def produce(self, *orders: str) -> None:
        self.moldau("produce", "orders", "-K", " ", stdin="".join(order + "\n" for order in orders))

    def topics(self) -> list[str]:
        return [topic["name"] for topic in json.loads(self.moldau("topic", "list", "--json"))]

    def records(self, topic: str) -> list[str]:
        """Returns the committed records, each as its key and its value."""
        if topic not in self.topics():
            return []
        return self.moldau("consume", topic, "-e", "--isolation", "committed", "-f", "%k %v").splitlines()


def every_example_is_tested(setup: Setup) -> None:
    clients = [f"{language} {role}" for language in LANGUAGES for role in ("producer", "consumer")]
    equal(list(commands()), [*clients, "Kafka Streams", "Spark batch", "Spark streaming"], "the README's examples")


def produce_and_consume(language: str, setup: Setup) -> None:
    sent = setup.start(f"{language} producer").finish()
    equal(sent, [f"sent to partition 0 at offset {offset}" for offset in range(3)], "the producer's output")
    equal(setup.records("orders"), ORDERS, "the topic")

    consumer = setup.start(f"{language} consumer")
    consumer.until("it printed the orders", lambda: len(consumer.lines()) >= len(ORDERS))
    setup.produce(LATER_ORDER)
    consumer.until("it printed a later order", lambda: len(consumer.lines()) > len(ORDERS))
    consumer.stop()
    equal(consumer.lines(), [*ORDERS, LATER_ORDER], "the consumer's output")
    [group] = json.loads(setup.moldau("group", "describe", f"{language.lower()}-example", "--json"))
    equal([each["current_offset"] for each in group["partitions"]], [4], "the committed offsets after Ctrl-C")
    equal(group["members"], [], "the group's members after Ctrl-C")


def streams_counts_once(setup: Setup) -> None:
    """The application is killed and loses its local state. It must continue from the changelog."""
    def totals() -> dict[str, int]:
        return {customer: int(cents) for customer, cents in map(str.split, setup.records("customer-totals"))}

    setup.produce("mallory this is not JSON", *ORDERS)
    first = setup.start("Kafka Streams")
    first.until("it added up the orders", lambda: totals().get("alice", 0) >= 975 and "bob" in totals())
    equal(totals(), {"alice": 975, "bob": 300}, "the totals")
    check("skipped a record that is not an order" in first.errors(), first.report("it reported no bad record"))
    check("streams-example" in setup.moldau("txn", "list", "--json"), "the application used no transactions")

    setup.produce(*ORDERS * 1000)
    first.stop(signal.SIGKILL)
    shutil.rmtree(setup.folder / "kafka-streams/streams-example")
    setup.produce(LATER_ORDER, 'carol {"item": "tea", "cents": 300}')
    second = setup.start("Kafka Streams")
    second.until("it reached the last order", lambda: "carol" in totals())
    second.stop()
    equal(totals(), {"alice": 975 * 1001, "bob": 300 * 1001 + 700, "carol": 300}, "the totals after the restart")
    equal(second.lines()[-1], "state: NOT_RUNNING", second.report("the last line after Ctrl-C"))
    check("\x1b" not in second.errors(), second.report("Maven reset the colors, which races with the shutdown hook"))


def rows(spark: Example) -> list[tuple[str, int, int]]:
    """Returns the rows of all tables that Spark has printed."""
    found = re.findall(r"^\| *(\w+)\| *(\d+)\| *(\d+)\|$", "\n".join(spark.lines()), re.M)
    return [(customer, int(orders), int(cents)) for customer, orders, cents in found]


def spark_batch(setup: Setup) -> None:
    deps.require_java()
    setup.produce(*ORDERS)
    spark = setup.start("Spark batch")
    spark.finish()
    equal(rows(spark), [("alice", 2, 975), ("bob", 1, 300)], "the table")


def spark_streaming(setup: Setup) -> None:
    deps.require_java()
    setup.produce(*ORDERS)
    spark = setup.start("Spark streaming")
    spark.until("it printed a table", lambda: len(rows(spark)) >= 2)
    setup.produce(LATER_ORDER)
    spark.until("it printed a second table", lambda: len(rows(spark)) >= 4)
    spark.stop()
    equal(rows(spark), [("alice", 2, 975), ("bob", 1, 300), ("alice", 2, 975), ("bob", 2, 1000)], "the tables")
    check("Traceback" not in spark.errors(), spark.report("it printed a stack trace"))


def on_a_node(test: Callable[[Setup], None], binaries: Path, install: bool) -> None:
    with tempfile.TemporaryDirectory(prefix="moldau-examples-", ignore_cleanup_errors=True) as folder:
        setup = Setup(Path(folder), binaries, install)
        try:
            setup.node.start()
            test(setup)
        finally:
            kill_all()


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--binaries", type=Path, default=ROOT / "build/release/bin")
    parser.add_argument("--only", help="run only the tests whose name contains one of these comma-separated words")
    parser.add_argument("--install", action="store_true", help="download Go if it is missing, and skip nothing")
    parser.add_argument("--long", action="store_true", help="run the Spark examples instead of the others")
    arguments = parser.parse_args()
    signal.signal(signal.SIGINT, signal.default_int_handler)  # The examples would inherit an ignored Ctrl-C.
    tests: dict[str, Callable[[Setup], None]] = {
        "every command of the README has a test": every_example_is_tested,
        **{f"{each} produces and consumes": functools.partial(produce_and_consume, each) for each in LANGUAGES},
        "Kafka Streams counts each order once": streams_counts_once,
    }
    if arguments.long:
        tests = {"Spark queries a topic": spark_batch, "Spark follows a topic": spark_streaming}
    with Suite("examples", arguments.only, arguments.install) as suite:
        for name, test in tests.items():
            suite.run(f"examples: {name}",
                      functools.partial(on_a_node, test, arguments.binaries.resolve(), arguments.install))
    return suite.finish()


if __name__ == "__main__":
    sys.exit(main())
