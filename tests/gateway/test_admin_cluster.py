"""The console's API on a cluster with a broker that is down, and on one with very many topics and groups."""

import contextlib
import functools
import json
import time
from collections.abc import Iterator
from typing import Any, NamedTuple

from gateway.stack import Stack, running
from gateway.test_admin import API, WITHIN, column, refused, told, warns, whole
from harness import deps
from harness.checks import check, equal
from harness.cluster import Cluster, Commands
from harness.gateway import Gateway
from harness.node import Kafka, Node, new_cluster_id
from harness.ports import free_port
from harness.process import start_together
from harness.suite import Suite
from harness.wait import until, until_equal
from security.peer import Peer


class Pair(NamedTuple):
    """Two brokers, of which the gateway is told only the first. With Kafka, the first is also the controller."""

    gateway: Gateway
    commands: Commands
    second: Node
    controller: Node


def kafka_pair(stack: Stack) -> list[Node]:
    lib, cluster_id, controller, port = deps.kafka_lib(True), new_cluster_id(), free_port(), free_port()
    own = {"node.id": 2, "process.roles": "broker", "listeners": f"PLAINTEXT://127.0.0.1:{port}"}
    return [Kafka(stack.new_folder(), lib, None, None, controller, cluster_id),
            Kafka(stack.new_folder(), lib, own, port, controller, cluster_id)]


@contextlib.contextmanager
def two_brokers(stack: Stack) -> Iterator[Pair]:
    """The topic `both` has a replica on each broker, `first` is on broker 1, and `second` on broker 2."""
    nodes: list[Node] = kafka_pair(stack) if stack.is_kafka else [
        *Cluster(stack.new_folder(), stack.binaries, brokers=2, controllers=1).members()]
    first, second = nodes[-2:]
    try:
        start_together(nodes)
        peer = Peer(first.port)
        until("both brokers", WITHIN, lambda: len(peer.metadata()["Brokers"]) == 2)
        topics = [{"Name": name, "NumPartitions": -1, "ReplicationFactor": -1,
                   "Assignments": [{"PartitionIndex": 0, "BrokerIds": brokers}],
                   "Configs": [{"Name": "min.insync.replicas", "Value": str(len(brokers))}]}
                  for name, brokers in (("both", [1, 2]), ("first", [1]), ("second", [2]))]
        equal([each["ErrorCode"] for each in peer.ask("CreateTopics", 7, Topics=topics)["Topics"]], [0] * 3, "creating")
        commands = Commands(str(stack.binaries), first.bootstrap)
        commands.run("produce", "first", lines="a\nb\n")
        with running(stack.new_gateway(first.bootstrap)) as gateway:
            until_equal("the records", WITHIN, lambda: column(whole(gateway, "/topics"), "records"), [0, 2, 0])
            yield Pair(gateway, commands, second, nodes[0])
    finally:
        for node in nodes:
            node.kill()


def findings(gateway: Gateway) -> list[dict[str, Any]]:
    """Returns the overview's findings in the form of the command line."""
    return [{name: value for name, value in each.items() if name != "title"}
            | {"partitions": [f"{one['topic']}-{one['partition']}" for one in each["partitions"]]}
            for each in gateway.call("GET", f"{API}/overview")["findings"]]


def shows_the_rest(gateway: Gateway) -> bool:
    page = gateway.call("GET", f"{API}/topics")
    return column(page, "records") == [0, 2, None] and any("Offsets are missing" in each for each in page["warnings"])


def reassigns(pair: Pair) -> None:
    """Broker 2 is down at first, so a reassignment to it stays in progress."""
    gateway, move = pair.gateway, {"topic": "first", "partition": 0, "replicas": [2]}

    def replicas() -> Any:
        return sorted(told(pair.commands, "topic", "describe", "first")[0]["partitions"][0]["replicas"])

    refused(gateway, "POST", "/reassignments", {"partitions": [move | {"replicas": [9]}]}, 400, "INVALID_REPLICA")
    for cancellation in {"all": True}, {"partitions": [{"topic": "first", "partition": 0}]}:
        done = gateway.call("POST", f"{API}/reassignments", {"partitions": [move, move | {"topic": "none"}]})
        equal({each["topic"]: bool(each["error"]) for each in done["partitions"]}, {"first": False, "none": True},
              "the errors")
        until_equal("the replicas during the move", WITHIN, replicas, [1, 2])
        [row] = whole(gateway, "/reassignments")["items"]
        equal((row["adding"], row["removing"], row["copied_bytes"], row["size_bytes"] > 0), ([2], [1], 0, True), row)
        gateway.call("POST", f"{API}/reassignments/cancel", cancellation)
        until_equal("the replicas after the cancellation", WITHIN, replicas, [1])
    gateway.call("POST", f"{API}/reassignments", {"partitions": [move]})
    pair.second.start()
    until_equal("the replicas after the move", WITHIN, replicas, [2])
    equal(whole(gateway, "/reassignments")["items"], [], "the reassignments")


def explains_a_stopped_broker(stack: Stack) -> None:
    with two_brokers(stack) as pair:
        gateway = pair.gateway
        pair.second.stop()
        until("the findings", WITHIN,
              lambda: {"offline", "under-min-isr", "broker-away"} <= {each["kind"] for each in findings(gateway)},
              explain=lambda: str(findings(gateway)))
        if not stack.is_kafka:
            until("the command line's findings", WITHIN, lambda: findings(gateway) == health(pair.commands))
        page = whole(gateway, "/overview")
        equal((page["healthy"], page["brokers"], page["brokers_live"], page["offline_partitions"]), (False, 2, 1, 1),
              "the overview")
        until("the other topics", WITHIN, lambda: shows_the_rest(gateway))
        equal(column(gateway.call("GET", f"{API}/topics?sort=health"), "name"), ["second", "both", "first"], "order")
        equal(column(whole(gateway, "/brokers"), "state"), ["up", "fenced"], "the brokers")
        check(warns(gateway, "/brokers/2", "down or fenced"), "the broker's page has no warning")
        refused(gateway, "GET", "/brokers/2/configs", None, 503, "down or fenced")
        refused(gateway, "POST", "/topics/second/delete-records", {}, 503, "no leader")
        reassigns(pair)


def health(commands: Commands) -> Any:
    return json.loads(commands.run("cluster", "health", "--json", code=None))["findings"]


def survives_silent_nodes(stack: Stack) -> None:
    with two_brokers(stack) as pair:
        gateway = pair.gateway
        pair.second.pause()
        for path in "/topics", "/overview", "/brokers", "/groups", "/topics/second/partitions", "/quorum":
            gateway.call("GET", API + path)
        until("the other topics", WITHIN, lambda: shows_the_rest(gateway))
        if not stack.is_kafka:
            pair.controller.kill()
            until("the finding", WITHIN, lambda: "no-controller" in [each["kind"] for each in findings(gateway)])
            check(warns(gateway, "/quorum", "controllers is unknown"), "the quorum's page has no warning")
            until("the other topics without a controller", WITHIN, lambda: shows_the_rest(gateway))


def crowd(node: Node, topic_count: int, group_count: int) -> None:
    peer = Peer(node.port)
    peer.wire.socket.settimeout(300)
    for start in range(0, topic_count, 500):
        topics = [{"Name": f"topic-{number:05}", "NumPartitions": 1, "ReplicationFactor": 1}
                  for number in range(start, start + 500)]
        equal({each["ErrorCode"] for each in peer.ask("CreateTopics", 7, Topics=topics)["Topics"]}, {0}, "creating")
    until("the coordinator", 300, lambda: not peer.ask("FindCoordinator", 3, Key="group")["ErrorCode"])

    def commit(number: int) -> bool:
        topics = [{"Name": f"topic-{number % topic_count:05}", "Partitions": [{"CommittedOffset": 0}]}]
        answer = peer.ask("OffsetCommit", 8, GroupId=f"group-{number:05}", Topics=topics)
        return not answer["Topics"][0]["Partitions"][0]["ErrorCode"]

    for number in range(group_count):
        until(f"the commit of group {number}", 300, functools.partial(commit, number))


def keeps_pages_small(stack: Stack) -> str:
    node = stack.new_node()
    node.start()
    try:
        crowd(node, 5000, 10_000)
        notes = []
        with running(stack.new_gateway(node.bootstrap)) as gateway:
            for path, total in [("/overview", None), ("/topics", 5000), ("/groups", 10_000),
                                ("/topics?sort=size", 5000), ("/groups?sort=lag", 10_000),
                                ("/topics/topic-04999/groups", 2)]:
                equal(whole(gateway, path).get("total"), total, f"the total of {path}")
                began = time.monotonic()
                size = len(gateway.request("GET", API + path).body)
                notes.append(f"{path} {size} bytes in {(time.monotonic() - began) * 1000:.0f} ms")
                check(size < 20_000, notes[-1])
            equal(column(whole(gateway, "/groups?offset=9999"), "topics"), [["topic-04999"]], "the last group")
        return "; ".join(notes)
    finally:
        node.kill()


def run_admin_cluster(suite: Suite, stack: Stack) -> None:
    suite.run("admin: explains a stopped broker", lambda: explains_a_stopped_broker(stack))
    if stack.long:
        suite.run("admin: survives silent nodes", lambda: survives_silent_nodes(stack))
        suite.run("admin: keeps pages small", lambda: keeps_pages_small(stack))
