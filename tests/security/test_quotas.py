"""Tests quotas on Moldau and on Apache Kafka.

The window is an hour, so that throttle times do not depend on how fast the test runs. A throttle time is the amount
divided by the limit, less the window."""

import time

from harness.checks import check, equal
from harness.wait import until
from security.peer import disconnects, records
from security.secured_node import SecuredNode

FOR_KAFKA_TOO = True
WINDOW = 3600
SLOW = {"quota.window.size.seconds": WINDOW // 10}


def limit(node, key, value, **entity):
    parts = [{"EntityType": kind.replace("_", "-"), "EntityName": name} for kind, name in entity.items()]
    told = node.change("AlterClientQuotas", 1, Entries=[{"Entity": parts, "Ops": [{"Key": key, "Value": value}]}])
    equal(told["Entries"][0]["ErrorCode"], 0, f"setting {key}")


def produce(peer, size):
    """Returns the size of the request and the throttle time in seconds."""
    frame = peer.frame("Produce", 9, Acks=-1, TimeoutMs=9000, TopicData=[records("t", size)])
    peer.wire.send(frame)
    return len(frame) - 4, peer.answer("Produce", 9)["ThrottleTimeMs"] / 1000


def test_producers_wait_by_the_strongest_quota_and_are_not_read_meanwhile(world):
    with SecuredNode(world, SLOW) as node:
        node.add_topic("t")
        weakest_first = [{"client_id": None}, {"client_id": "c"}]
        weakest_first += [{"user": user, **client} for user in (None, "alice") for client in ({}, *weakest_first)]
        used, began = {}, time.monotonic()
        for rate, entity in enumerate(weakest_first, 1):
            limit(node, "producer_byte_rate", rate, **entity)
            peer = node.authenticate(client="c")
            size, wait = produce(peer, 50_000)
            used[tuple(entity)] = used.get(tuple(entity), 0) + size
            due = used[tuple(entity)] / rate - WINDOW
            check(due - (time.monotonic() - began) <= wait <= due + 0.001, f"{entity}: {wait} s, not {due}")
        equal(produce(node.authenticate(client="other"), 100)[1], 0, "another client's bucket")
        peer.wire.socket.settimeout(0.5)
        try:
            check(not peer.metadata(), "a connection that must wait was answered")
        except TimeoutError:
            pass
        limit(node, "producer_byte_rate", 100, user="alice", client_id="short")
        peer = node.authenticate(client="short")
        check(0 < produce(peer, 100 * WINDOW)[1] < 2 and peer.metadata(), "after its wait it is served")


def test_consumers_requests_mutations_and_connections(world):
    with SecuredNode(world, SLOW) as node:
        node.add_topic("t")
        produce(node.admin, 25_000)
        limit(node, "consumer_byte_rate", 10, user="alice")
        check(node.authenticate().fetch("t")["Responses"][0]["Partitions"][0]["Records"], "the first fetch")
        for _ in range(2):  # What was not sent does not count.
            told = node.authenticate().fetch("t", SessionEpoch=0)
            check(not told["Responses"] and not told["SessionId"] and 1300e3 < told["ThrottleTimeMs"] < 1450e3, told)

        def create(name, partitions, version=7):
            told = node.authenticate().ask(
                "CreateTopics", version, Topics=[{"Name": name, "NumPartitions": partitions, "ReplicationFactor": 1}]
            )
            return told["Topics"][0]["ErrorCode"], round(told["ThrottleTimeMs"] / 1e6)

        limit(node, "controller_mutation_rate", 0.001, user="alice")
        equal(
            [create("a", 2), create("b", 1), create("c", 1, 5)],
            [(0, 0), (89, 2), (0, 3)],
            "errors, and waits in 1,000 s",
        )
        limit(node, "request_percentage", 1e-9, client_id="busy")
        busy = node.authenticate(client="busy")
        equal(until(
            "a wait",
            30,
            lambda: busy.metadata()["ThrottleTimeMs"],
            every=0.02,
        ), WINDOW * 100, "one sample at most")
    with SecuredNode(world) as node:
        limit(node, "connection_creation_rate", 1, ip="127.0.0.1")
        until("a refusal", 30,
              lambda: disconnects(lambda: node.peer("SASL_PLAINTEXT").ask("ApiVersions", 0)), every=0.02)
        check(node.admin.metadata(), "who is connected stays")
