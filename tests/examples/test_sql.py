"""Tests the examples that run SQL on a live topic."""

import functools
import os
import re
from pathlib import Path

from examples.example import Example
from examples.setup import LATER_ORDER, ORDERS, Setup, on_a_node
from harness import deps
from harness.checks import check, equal
from harness.process import run
from harness.suite import Suite
from harness.wait import until

EXAMPLES = ("ClickHouse", "Flink", "Spark batch", "Spark streaming")
NOT_ORDERS = ["mallory this is not JSON", 'mallory {"item": "tea"}', 'mallory {"item": "tea", "cents": "many"}',
              'mallory [{"item": "tea", "cents": 1}, {"item": "tea", "cents": 20}]', 'mallory {"cents": true}']
# These patterns match a customer's new totals. Flink's -U lines, which withdraw the old ones, do not match.
TOTALS = {"ClickHouse": r"│ (\w+) +│ +(\d+) │ +(\d+) │", "Flink": r"\+[IU]\[(\w+), (\d+), (\d+)\]"}
ABORT = """
import sys
from confluent_kafka import Producer
producer = Producer({"bootstrap.servers": sys.argv[1], "transactional.id": "aborted"})
producer.init_transactions(30)
producer.begin_transaction()
producer.produce("orders", key="eve", value='{"item": "gold", "cents": 9000}')
producer.flush(30)
producer.abort_transaction(30)
"""


def abort_an_order(setup: Setup) -> None:
    run([deps.python(), "-c", ABORT, setup.node.bootstrap])
    written = setup.moldau("consume", "orders", "-e", "--isolation", "uncommitted", "-f", "%k").splitlines()
    equal(written[-1], "eve", "the key of the last record in the log")


def is_running(group: int) -> bool:
    try:
        os.killpg(group, 0)
    except ProcessLookupError:
        return False
    return True


def follows_the_topic(name: str, setup: Setup) -> None:
    """Bad records and an aborted order come before the first orders, and again before the later one."""
    def totals() -> dict[str, tuple[int, int]]:
        found = re.findall(TOTALS[name], "\n".join(engine.lines()))
        return {customer: (int(orders), int(cents)) for customer, orders, cents in found}

    def skipped() -> list[int]:
        return sorted(map(int, re.findall(r"skipped a record that is not an order.*offset=(\d+)", engine.errors())))

    setup.produce(*NOT_ORDERS)
    abort_an_order(setup)
    setup.produce(*ORDERS)
    engine = setup.start(name)
    engine.until("it added up the orders", lambda: totals().get("alice", (0, 0))[0] >= 2)
    equal(totals(), {"alice": (2, 975), "bob": (1, 300)}, "the first totals")

    setup.produce(NOT_ORDERS[0])
    abort_an_order(setup)
    setup.produce(LATER_ORDER)
    engine.until("it added the later order", lambda: totals()["bob"] != (1, 300))
    engine.until("it reported the bad records", lambda: len(skipped()) >= 6)
    engine.stop()
    until("Ctrl-C ended all of its processes", 60, lambda: not is_running(engine.process.pid))
    equal(totals(), {"alice": (2, 975), "bob": (2, 1000)}, "the last totals")
    equal(skipped(), [0, 1, 2, 3, 4, 10], "the offsets of the skipped records")
    check(engine.process.returncode in (0, 130), engine.report(f"it exited with {engine.process.returncode}"))
    check(not re.search("Traceback|Exception|ERROR", engine.out.read_text() + engine.errors()),
          engine.report("it printed an error"))


def rows(spark: Example) -> list[tuple[str, int, int]]:
    """Returns the rows of all tables that Spark has printed."""
    found = re.findall(r"^\| *(\w+)\| *(\d+)\| *(\d+)\|$", "\n".join(spark.lines()), re.M)
    return [(customer, int(orders), int(cents)) for customer, orders, cents in found]


def spark_batch(setup: Setup) -> None:
    deps.require_java()
    setup.produce(*NOT_ORDERS, *ORDERS)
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


def run_all(suite: Suite, binaries: Path, install: bool) -> None:
    for name in TOTALS:
        test = functools.partial(follows_the_topic, name)
        suite.run(f"examples: {name} follows a topic", functools.partial(on_a_node, test, binaries, install))
    suite.run("examples: Spark queries a topic", lambda: on_a_node(spark_batch, binaries, install))
    suite.run("examples: Spark follows a topic", lambda: on_a_node(spark_streaming, binaries, install))
