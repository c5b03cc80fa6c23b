"""Kafka Streams with group.protocol=streams, and kafka-streams-groups. The application is streams/Digits.java."""

import collections
import os
import re
import struct
from collections.abc import Callable
from typing import Any

from client import ecosystem, group_requests
from harness import deps
from harness.checks import check, equal
from harness.kafka_tools import Tools
from harness.process import spawn
from harness.wait import until, until_equal
from harness.wire import Connection, array, create_topic, string

PREFIX, GROUP = "digits", "digits.app"
REPARTITION, CHANGELOG = f"{GROUP}-digits-repartition", f"{GROUP}-digits-changelog"
PARTITIONS = 3
TASKS = 2 * PARTITIONS  # One subtopology is stateless, and the other is stateful.
TIMEOUT = 180
SETTINGS = {
    "group.streams.initial.rebalance.delay.ms": "0",
    "group.streams.min.heartbeat.interval.ms": "200",
    "group.streams.heartbeat.interval.ms": "200",
    "group.streams.min.session.timeout.ms": "6000",
}


class Application:
    """Runs the application against a node or a cluster, and knows how many orders it must have counted."""

    def __init__(self, node: Any, install: bool, replicas: int = 1) -> None:
        self.node, self.install, self.orders = node, install, 0
        self.program: Any = None
        self.tools = Tools(deps.kafka_lib(install), node.bootstrap, node.folder)
        with Connection(node) as connection:
            for topic in ("orders", "counts"):
                equal(create_topic(connection, f"{PREFIX}.{topic}", PARTITIONS, replicas=replicas), 0, topic)

    def configure(self, key: str, value: str) -> None:
        change = array([string(key) + group_requests.SET + string(value)])
        body = array([group_requests.GROUP + string(GROUP) + change]) + b"\0"
        with Connection(self.node) as connection:
            answer = connection.ask(group_requests.INCREMENTAL_ALTER_CONFIGS, 0, body)
        equal(struct.unpack_from(">h", answer, 8)[0], 0, f"setting {key}")

    def start(self, protocol: str, instances: int) -> None:
        folder = self.node.folder
        self.program = ecosystem.Program(folder, PREFIX, deps.streams(self.install), "Digits", self.node.bootstrap,
                                         PREFIX, os.path.join(folder, "state"), protocol, instances)
        self.program.launch()

    def stop(self) -> None:
        self.program.stop(TIMEOUT)

    def await_tasks(self, standbys: int) -> None:
        """Waits until the instances share the tasks evenly, and each knows the endpoints of all partitions."""
        def is_settled() -> bool:
            lines = re.findall(r"^tasks\t(.*)\n", self.program.log(), re.MULTILINE)
            instances = [word.split("/") for word in lines[-1].split()] if lines else []
            if not instances or any(each[0] != "RUNNING" or len(each) != 4 for each in instances):
                return False
            return (all(int(each[1]) == TASKS // len(instances) and int(each[3]) == TASKS for each in instances)
                    and sum(int(each[2]) for each in instances) == standbys)
        self.program.until("the tasks are shared", TIMEOUT, is_settled)

    def feed(self, count: int, seconds: int = 0) -> Callable[[], None]:
        """Starts to produce orders, and returns a function that waits for the last one."""
        self.orders += count
        feeder = spawn([deps.python(), os.path.join(deps.CLIENTS, "py/feed.py"), self.node.bootstrap, "orders", PREFIX,
                        "12", str(ecosystem.START_MS), str(count), str(seconds)])
        return lambda: equal(feeder.wait(TIMEOUT), 0, "the feeder's status")

    def await_counts(self) -> None:
        """Every digit's count must have risen by one at a time, up to its share of the orders."""
        def read_all() -> list[tuple[str, ...]]:
            lines = ecosystem.lines_of(self.node, f"{PREFIX}.counts")
            return lines if len(lines) >= self.orders else []
        got = collections.Counter(self.program.until("all orders are counted", TIMEOUT, read_all))
        want = collections.Counter((str(digit), str(n + 1)) for digit in range(10) for n in range(self.orders // 10))
        check(got == want, f"lost {list(want - got)[:5]}, unexpected {list(got - want)[:5]}")

    def count(self, orders: int) -> None:
        self.feed(orders)()
        self.await_counts()

    def tool(self, *words: str) -> list[list[str]]:
        """Runs kafka-streams-groups, and returns the words of each line."""
        out = self.tools.out("kafka-streams-groups", *words, timeout=TIMEOUT)
        return [line.split() for line in out.splitlines() if line.strip()]


def shares_tasks(app: Application) -> None:
    """The broker creates the internal topics, and two instances get active tasks, standbys and endpoints."""
    app.configure("streams.num.standby.replicas", "1")
    app.start("streams", 2)
    app.count(100)
    app.await_tasks(standbys=PARTITIONS)
    app.count(100)
    rows = [" ".join(row) for row in app.tool("--describe", "--group", GROUP, "--members") if row[0] == GROUP]
    equal(len(rows), 2, f"the members in {rows}")
    check(all("ACTIVE:" in row for row in rows) and any("STANDBY:" in row for row in rows), f"the tasks in {rows}")


def migrates(app: Application) -> None:
    """The application keeps its offsets, topics and state when it changes to the Streams protocol and back."""
    for protocol in ("classic", "streams", "classic"):
        app.start(protocol, 1)
        app.count(100)
        equal(app.tool("--list"), [[GROUP]] if protocol == "streams" else [], f"the Streams groups with {protocol}")
        app.stop()


def is_administered(app: Application) -> None:
    """kafka-streams-groups describes a group, changes its offsets once it is empty, and deletes it with its topics."""
    def state() -> list[list[str]]:
        return app.tool("--list", "--state")[1:]

    def described_offsets() -> list[str]:
        rows = app.tool("--describe", "--group", GROUP, "--offsets", "--verbose")
        return [row[3] for row in rows if row[:2] == [GROUP, f"{PREFIX}.orders"]]

    def inputs() -> list[int]:
        """The tool shows only the offsets of assigned tasks, so another client reads those of an empty group."""
        lines = ecosystem.feed(app.node, "passed", f"{PREFIX}.orders", GROUP).splitlines()
        return [int(line.split()[1]) for line in lines]

    app.start("streams", 1)
    app.count(120)
    equal(state(), [[GROUP, "Stable"]], "the list")
    equal(app.tool("--describe", "--group", GROUP, "--state")[1][-2:], ["Stable", "1"], "the state and members")
    until_equal("the committed offsets", TIMEOUT, described_offsets, ["40"] * PARTITIONS)
    refusal = app.tools.run("kafka-streams-groups", "--delete", "--group", GROUP, ok=False).text()
    check("could not be deleted" in refusal, refusal)
    app.stop()
    until("the group is empty", TIMEOUT, lambda: state() == [[GROUP, "Empty"]])

    topic = ("--group", GROUP, "--input-topic", f"{PREFIX}.orders")
    app.tool("--reset-offsets", *topic, "--to-offset", "7", "--execute")
    equal(inputs(), [7] * PARTITIONS, "the offsets after the reset")
    app.tool("--delete-offsets", *topic)
    equal(inputs(), [0] * PARTITIONS, "the offsets after their deletion")
    topics = set(app.tools.out("kafka-topics", "--list").split())
    check({REPARTITION, CHANGELOG} <= topics, f"the internal topics are not among {topics}")
    app.tool("--delete", "--group", GROUP, "--delete-all-internal-topics")
    equal(state(), [], "the list after the deletion")
    equal(set(app.tools.out("kafka-topics", "--list").split()), topics - {REPARTITION, CHANGELOG}, "the topics")


def survives_a_restart(app: Application) -> None:
    """The node is killed while orders arrive. Then the application is killed, and its successor takes over."""
    app.configure("streams.session.timeout.ms", "10000")
    app.start("streams", 2)
    app.count(100)
    await_feeder = app.feed(1000, seconds=5)
    app.node.kill()
    app.node.start()
    await_feeder()
    app.await_counts()
    await_feeder = app.feed(1000, seconds=2)
    app.program.kill()
    app.start("streams", 3)
    await_feeder()
    app.await_counts()
    app.await_tasks(standbys=0)


def survives_each_broker(app: Application) -> None:
    """Each broker is killed in turn while orders arrive, so the group's coordinator is among them."""
    app.configure("streams.num.standby.replicas", "1")
    app.start("streams", 2)
    app.count(100)
    for broker in ("1", "2", "3"):
        await_feeder = app.feed(1000, seconds=5)
        app.node.dev("kill", "broker", broker)
        app.node.dev("restart", "broker", broker)
        await_feeder()
        app.await_counts()
        app.node.await_healthy()
    app.await_tasks(standbys=PARTITIONS)


def run_test(suite: Any, context: Any, name: str, test: Callable[[Application], None], brokers: int = 1) -> None:
    def on_new_node() -> None:
        node = context.new_node(SETTINGS) if brokers == 1 else context.new_cluster(SETTINGS)
        node.start()
        app = None
        try:
            app = Application(node, context.install, replicas=brokers)
            test(app)
        finally:
            if app and app.program:
                app.program.kill()
            node.stop()
    suite.run(f"streams groups: {name}", on_new_node)


def run_on_cluster(suite: Any, context: Any) -> None:
    run_test(suite, context, "each of three brokers is killed", survives_each_broker, brokers=3)


def run_streams_groups(suite: Any, context: Any) -> None:
    run_test(suite, context, "two instances share tasks and standbys, exactly once", shares_tasks)
    if not context.long:
        return
    run_test(suite, context, "from the classic protocol and back", migrates)
    run_test(suite, context, "kafka-streams-groups", is_administered)
    run_test(suite, context, "the node and the application are killed", survives_a_restart)
    if context.against != "kafka":
        run_on_cluster(suite, context)
