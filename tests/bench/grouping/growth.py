"""The broker's CPU time for the same work at one size and at ten times that size."""

import argparse
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any

from client.streams_requests import StreamsMember, subtopology
from harness.checks import equal
from harness.gateway import Gateway
from harness.process import cpu_seconds, run
from harness.wait import until
from security.peer import Peer

RECEIVES = 200
TASKS_PER_MEMBER = 50
GROUPS = 3
JOIN_GAP_SECONDS = 0.01


def cpu_ms(node: Any, work: Callable[[], object]) -> float:
    before = cpu_seconds(node.process.pid)
    work()
    return float(cpu_seconds(node.process.pid) - before) * 1000


def empty_receives(node: Any, args: argparse.Namespace) -> dict[str, float]:
    """Apache Kafka has no queues over HTTP."""
    if node.name != "moldau":
        return {}
    gateway = Gateway(node.folder, Path(args.moldau).parent, node.bootstrap)
    gateway.start()

    def cost(partitions: int) -> float:
        def receive() -> None:
            for _ in range(RECEIVES):
                reply = gateway.call("POST", f"/v1/topics/idle{partitions}/queues/idle/receive?wait=0s")
                equal(reply["records"], [], "the records of an empty queue")

        run([args.moldau, "topic", "create", f"idle{partitions}", "-p", partitions, "--brokers", node.bootstrap])
        receive()
        return cpu_ms(node, receive) / RECEIVES

    small, large = cost(200), cost(2000)
    gateway.stop()
    return {"empty receive, 200 partitions: CPU": small, "empty receive, 2,000 partitions: CPU": large,
            "empty receive, growth": large / small}


def form_streams_group(first: StreamsMember, topology: list[dict[str, Any]], size: int) -> None:
    """The members join one after the other, and send heartbeats until each has its share of the tasks."""
    members = [first]
    for number in range(1, size):
        members.append(StreamsMember(first.peer, first.ids["GroupId"], topology, f"thread{number}"))
        members[-1].beat()
        time.sleep(JOIN_GAP_SECONDS)

    def is_balanced() -> bool:
        for member in members:
            member.beat()
        return all(sum(len(each["Partitions"]) for each in member.tasks["ActiveTasks"]) == TASKS_PER_MEMBER
                   for member in members)

    until(f"{size} members have their tasks", 300, is_balanced, every=0.5)


def streams_joins(node: Any, args: argparse.Namespace) -> dict[str, float]:
    """All tasks are stateful and have one standby. The first group of each size warms the broker up.

    The subtopologies share their topics, so that the figure leaves out the cost of idle partitions."""
    brokers = ("--brokers", node.bootstrap)

    def cost(size: int) -> float:
        name = f"input{size}"
        run([args.moldau, "topic", "create", name, f"{name}-changelog", "-p", size, *brokers])
        topology = [subtopology(str(number), [name], [{"Name": f"{name}-changelog"}])
                    for number in range(TASKS_PER_MEMBER)]
        costs = []
        for number in range(1 + GROUPS):
            group = f"streams{size}-{number}"
            run([args.moldau, "config", "set", "group", group, "streams.num.standby.replicas=1",
                 "streams.initial.rebalance.delay.ms=0", *brokers])
            first = StreamsMember(Peer(node.port), group, topology)
            first.await_tasks()
            costs.append(cpu_ms(node, partial(form_streams_group, first, topology, size)))
        return sum(costs[1:]) / GROUPS

    small, large = cost(20), cost(200)
    return {"20 Streams members join, 1,000 tasks: CPU": small, "200 Streams members join, 10,000 tasks: CPU": large,
            "Streams members join, growth": large / small}
