"""What the leader of a queue's partition sends to HTTP workers, and what it reports without them."""

import functools
import time

from harness import deps
from harness.checks import check, equal
from harness.cluster import Cluster, Commands
from harness.node import MoldauNode
from harness.suite import Suite
from harness.wait import until, until_equal

from gateway.records_client import WITHIN, new_topic, run_script
from gateway.stack import Stack, running
from gateway.test_dead_letters import TRANSACTIONS
from gateway.test_queues import Queue, described, new_queue


def single_records(stack: Stack) -> None:
    topic, queue = new_queue(stack.gateway, stack.commands, "queue-singles")
    values = [f"{number:0100}" for number in range(5000)]
    stack.commands.run("produce", topic.name, "-z", "none", lines="\n".join(values) + "\n")
    assert isinstance(stack.node, MoldauNode)
    equal([queue.take(1)[0]["value"] for _ in range(30)], values[:30], "the records")
    sent = stack.node.metric("moldau_topic_fetched_bytes_total", f'topic="{topic.name}"')
    check(3000 < sent < 150_000, f"the broker has sent {sent} bytes for 30 records")


def compacted(stack: Stack) -> None:
    node = stack.new_node({"log.cleaner.backoff.ms": "50"})
    assert isinstance(node, MoldauNode)
    node.start()
    commands = Commands(str(stack.binaries), node.bootstrap)
    with running(stack.new_gateway(node.bootstrap)) as gateway:
        topic = new_topic(gateway, commands, "jobs", 1, "-c", "cleanup.policy=compact", "-c", "segment.ms=100")
        topic.add(*({"key": str(number % 10), "value": str(number)} for number in range(5000)))

        def is_compacted() -> bool:
            topic.add({"key": "last", "value": "last"})
            return bool(topic.values()[0] == "4990")

        until("the batch is compacted", WITHIN, is_compacted, every=0.2)
        commands.run("config", "set", "group", "g", "share.auto.offset.reset=earliest")
        queue = Queue(gateway, "jobs", "g")
        records = queue.take(1) + [record for _ in range(9) for record in queue.receive()["records"]]
        equal([record["offset"] for record in records], list(range(4990, 5000)), "what ten receives return")
        equal(node.metric("moldau_share_records_acquired_total"), 10, "the acquired offsets")
    node.stop()


def markers(stack: Stack) -> None:
    """The worker stops after the last job, which two markers and an aborted record follow."""
    topic, queue = new_queue(stack.gateway, stack.commands, "queue-markers", 1, "share.isolation.level=read_committed")
    run_script(deps.python(), TRANSACTIONS, stack.node.bootstrap, topic.name, "commit", "abort")
    queue.settle("acknowledge", *queue.take(1))

    def end_and_lag() -> list[int]:
        return [described(stack.commands, queue.group)["partitions"][0][name] for name in ("log_end_offset", "lag")]

    until_equal("the end and the lag", WITHIN, end_and_lag, [4, 0], every=0.1)
    stack.commands.run("topic", "delete-records", topic.name, "--before", "4", "--yes")
    equal(described(stack.commands, queue.group)["partitions"][0]["in_flight"]["removed"], 0, "the removed records")


def delayed_ages(stack: Stack) -> None:
    """Two jobs were sent five hours ago with delays of nine and of three hours, and no worker has asked since."""
    hour = 3_600_000
    topic, queue = new_queue(stack.gateway, stack.commands, "queue-ages", 1,
                             f"moldau.share.delivery.delay.max.ms={9 * hour}")
    queue.receive()
    sent = int(time.time()) * 1000 - 5 * hour
    topic.add(*({"value": "job", "timestamp": sent, "headers": {"moldau-delay-ms": str(n * hour)}} for n in (9, 3)))

    def age_in_hours() -> int:
        return int(described(stack.commands, queue.group)["partitions"][0]["in_flight"]["oldest_age_ms"] or 0) // hour

    until_equal("the age", WITHIN, age_in_hours, 2, every=0.1)
    stack.commands.run("config", "set", "group", queue.group, "moldau.share.delivery.delay.max.ms=0")
    equal(len(queue.take(2)), 2, "the records once the group ignores delays")


def without_workers(stack: Stack) -> None:
    """No worker ever asks. Each broker leads one partition, and only one coordinates the group."""
    cluster = Cluster(stack.new_folder(), stack.binaries, brokers=3, controllers=1)
    cluster.start()
    commands = Commands(str(stack.binaries), cluster.bootstrap)

    def series(name: str, label: str) -> list[float]:
        lines = [line for broker in cluster.brokers for line in broker.get("/metrics", WITHIN).splitlines()]
        return [float(line.split()[-1]) for line in lines if line.startswith(name) and label in line]

    def ages_in_hours() -> list[float]:
        return [age // 3600 for age in series("moldau_share_oldest_record_age_seconds", 'group="g"')]

    with running(stack.new_gateway(cluster.bootstrap)) as gateway:
        topic = new_topic(gateway, commands, "jobs", 3)
        two_hours_ago = int(time.time() - 7200) * 1000
        topic.add(*({"value": "job", "partition": number % 3, "timestamp": two_hours_ago} for number in range(30)))
    commands.run("group", "seek", "g", "--type", "share", "--topic", "jobs", "--to", "beginning", "--execute")
    until_equal("the ages", WITHIN, ages_in_hours, [2] * 3, every=0.2)
    commands.run("topic", "delete-records", "jobs", "--before", "10", "--yes")
    until_equal("the removed records", WITHIN,
                lambda: series("moldau_share_records_dropped_total", 'cause="removed"'), [10] * 3, every=0.2)
    until_equal("the ages without a backlog", WITHIN, ages_in_hours, [0] * 3, every=0.2)
    cluster.stop_cleanly()
    cluster.start()

    def removed() -> list[int | None]:
        return [(each["in_flight"] or {}).get("removed") for each in described(commands, "g")["partitions"]]

    until_equal("the removed records after a restart", WITHIN, removed, [10] * 3, every=0.2)
    cluster.stop_cleanly()
    check(all("a share group had not finished" in each.whole_log() for each in cluster.brokers), "the warnings")


def run_queue_leaders(suite: Suite, stack: Stack) -> None:
    if stack.is_kafka:
        return
    tests = [("a receive does not fetch a whole batch", single_records), ("gaps are passed at once", compacted),
             ("markers do not count as removed records", markers), ("an age begins after the delay", delayed_ages)]
    if stack.long:
        tests += [("a group without workers has its age and its removed records", without_workers)]
    for name, test in tests:
        suite.run(f"queue leaders: {name}", functools.partial(test, stack))
