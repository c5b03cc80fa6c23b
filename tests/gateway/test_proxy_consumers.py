"""Consumes records through the consumer instances of the REST Proxy API."""

import concurrent.futures
import functools
import json
import subprocess
from typing import Any

from harness import deps
from harness.checks import check, equal
from harness.gateway import HttpClient
from harness.process import spawn
from harness.suite import Suite
from harness.wait import until, until_equal
from security.secured_node import acl

from gateway.proxy_clients import (WITHIN, Instance, b64, create_topic, kcat, media_type, offset_of, partitions_of,
                                   post, post_texts, refused)
from gateway.stack import Stack, running

MANUAL = {"auto.commit.enable": "false"}


def members_of(http: HttpClient, group: str) -> list[str]:
    cluster = http.call("GET", "/v3/clusters")["data"][0]["cluster_id"]
    consumers = http.call("GET", f"/v3/clusters/{cluster}/consumer-groups/{group}/consumers")["data"]
    return [consumer["consumer_id"] for consumer in consumers]


def lifecycle(stack: Stack) -> None:
    http, topic = stack.gateway, create_topic(stack, "instance-life")
    kcat(stack, "-P", "-t", topic, "-K|", "-H", "h=v", given=b'plain|{"n": 1.10}\n"k"|2\n')
    instance = Instance(http, topic, {"name": "my one", "format": "json", **MANUAL})
    equal(instance.path, f"/consumers/{topic}/instances/my%20one", "the path")
    refused(http, "POST", f"/consumers/{topic}", {"name": "my one"}, 40902, "my one")
    refused(http, "POST", f"/consumers/{topic}", {"auto.offset.reset": "soon"}, 42204, "auto.offset.reset")
    instance.refuses("GET", "/records", None, 40903, "neither a subscription")
    equal(instance.subscribe(topic).get("/subscription"), {"topics": [topic]}, "the subscription")
    instance.refuses("POST", "/assignments", partitions_of(topic, 0), 40903, "subscription")
    refused(http, "GET", instance.path + "/records", None, 40601, media_type("json"), {"Accept": media_type("avro")})
    equal(instance.records(1, "max_bytes=1"),
          [{"topic": topic, "key": "plain", "value": {"n": 1.1}, "partition": 0, "offset": 0}], "the first poll")
    [second] = instance.records(1, "headers=true")
    equal((second["key"], second["value"], second["headers"]), ("k", 2, [{"key": "h", "value": b64(b"v")}]),
          "the second poll")
    equal(instance.committed(), {}, "the offsets before a commit")
    instance.commit(offset_of(topic, 0, 0, metadata="m"))
    equal(instance.get("/offsets", partitions_of(topic, 0, 1)), offset_of(topic, 0, 1, metadata="m"), "the commit")
    instance.refuses("POST", "/offsets", offset_of(topic, 1, 0), 40903, "not assigned")
    instance.change("/subscription", method="DELETE")
    equal((instance.get("/subscription"), instance.partitions(), members_of(stack.gateway, topic)),
          ({"topics": []}, [], []), "the state after unsubscribing")
    instance.delete()
    instance.refuses("GET", "/records", None, 40403, "lives in the gateway that created it")
    equal(kcat(stack, "-C", "-t", topic, "-p0", "-o", "stored", "-X", f"group.id={topic}", "-c1"), b"2\n",
          "kcat's record")


def forwarded_uri(stack: Stack) -> None:
    headers = {"X-Forwarded-Proto": "https", "X-Forwarded-Host": "kafka.example", "X-Forwarded-Prefix": "/rest"}
    created = stack.gateway.call("POST", "/consumers/instance-uri", None, headers)
    path = f"/consumers/instance-uri/instances/{created['instance_id']}"
    equal(created["base_uri"], f"https://kafka.example/rest{path}", "the URI")
    stack.gateway.call("DELETE", path, status=204)


def positions(stack: Stack) -> None:
    http, topic = stack.gateway, create_topic(stack, "instance-seek", 2, "--config", "retention.ms=-1")
    records = [{"value": b64(bytes([number])), "timestamp": 1700000000000 + 1000 * number} for number in range(3)]
    post(http, f"{topic}/partitions/1", "binary", {"records": records})
    instance = Instance(http, topic, {"format": "binary", **MANUAL})
    instance.refuses("POST", "/assignments", partitions_of("instance-missing", 0), 40401, "instance-missing")
    instance.refuses("POST", "/assignments", partitions_of(topic, 2), 40402, "no partition 2")
    values = [record["value"] for record in records]
    equal(instance.assign(topic, 1).values(3), values, "the records")
    instance.refuses("POST", "/positions", offset_of(topic, 0, 0), 40903, "not assigned")
    instance.refuses("POST", "/subscription", {"topics": [topic]}, 40903, "manually assigned")
    for rest, body, first in [
        ("/positions", offset_of(topic, 1, 2), 2), ("/positions/beginning", partitions_of(topic, 1), 0),
        ("/positions", {"timestamps": [{"topic": topic, "partition": 1, "timestamp": "2023-11-14T22:13:20.500Z"}]}, 1),
        ("/positions", offset_of(topic, 1, 99), 0),  # auto.offset.reset applies.
    ]:
        instance.change(rest, body)
        equal(instance.values(3 - first), values[first:], f"the records after {body}")
    instance.change("/positions/beginning", {"partitions": []})
    instance.change("/positions/end", partitions_of(topic, 1))
    instance.commit()
    equal(instance.committed(), {1: 3}, "the committed end")
    instance.delete()

    strict = Instance(http, f"{topic}-none", {"auto.offset.reset": "none"}).assign(topic, 1)
    strict.refuses("GET", "/records", None, 40903, "auto.offset.reset is none")
    strict.delete()


def long_polls(stack: Stack) -> None:
    """A poll that waited for its whole timeout would exceed the client's."""
    http, topic = stack.gateway, create_topic(stack, "instance-wait")
    post_texts(http, topic, 0, "old")
    instance = Instance(http, topic, {"auto.offset.reset": "latest"}).assign(topic, 0)
    equal(instance.get("/records?timeout=10"), [], "a poll without records")

    def begin_poll() -> Any:
        connection = http.connect(timeout=50)
        connection.request("GET", instance.path + "/records?timeout=60000")
        return connection

    waiting = begin_poll()
    post_texts(http, topic, 0, "new")
    equal([record["value"] for record in json.load(waiting.getresponse())], ["new"], "the records of a long poll")
    # The next poll acknowledges that record, so its commit shows that the poll has begun.
    waiting = begin_poll()
    until_equal("the automatic commit", WITHIN, instance.committed, {0: 2})
    waiting.close()
    instance.committed()  # The gateway has seen the disconnection once it has answered a later request.
    post_texts(http, topic, 0, "kept")
    equal(instance.values(1), ["kept"], "the records after an abandoned poll")
    waiting = begin_poll()
    instance.delete()
    equal(json.load(waiting.getresponse())["error_code"], 40403, "a poll of an instance that is deleted")


def automatic_commits(stack: Stack) -> None:
    topic = create_topic(stack, "instance-auto")
    post_texts(stack.gateway, topic, 0, *"abcde")
    with running(stack.new_gateway()) as gateway:
        instance = Instance(gateway, topic).subscribe(topic)
        equal(instance.values(2, "max_bytes=2"), ["a", "b"], "the first poll")
        equal(instance.values(1, "max_bytes=1"), ["c"], "the second poll")
        equal(gateway.metric("moldau_gateway_consumer_instances"), 1, "the metric")
        refused(stack.gateway, "GET", instance.path + "/records", None, 40403, "load balancer")
    # A member that had not left would stay for its session of 30 s.
    until_equal("the members after the gateway has stopped", 25, lambda: members_of(stack.gateway, topic), [])
    # The client has not acknowledged c, and has never seen d and e.
    instance = Instance(stack.gateway, topic).subscribe(topic)
    equal(instance.values(2, "max_bytes=2"), ["c", "d"], "the records of the next instance")
    instance.delete()
    observer = Instance(stack.gateway, topic)
    equal(observer.committed(), {0: 4}, "the offset after the deletion")
    observer.delete()


def poll_until(what: str, instances: list[Instance], counts: list[int]) -> None:
    """Polls until the instances have so many partitions, and checks that they get no record."""

    def has_counts() -> bool:
        for instance in instances:
            equal(instance.get("/records?timeout=20"), [], f"the records while waiting for {what}")
        return [len(instance.partitions()) for instance in instances] == counts

    until(what, WITHIN, has_counts, every=0)


def rebalances(stack: Stack) -> None:
    http, topic = stack.gateway, create_topic(stack, "instance-share", 2)
    for partition in 0, 1:
        post_texts(http, topic, partition, "old")
    first = Instance(http, topic, MANUAL).subscribe(topic)
    equal(first.values(2), ["old", "old"], "the records of the only member")
    second = Instance(http, topic, MANUAL).subscribe(topic)
    until("the rebalance begins", WITHIN, lambda: len(members_of(stack.gateway, topic)) == 2, every=0.02)
    first.commit()  # The rebalance waits for this, so the second instance gets no old record.
    poll_until("one partition each", [first, second], [1, 1])
    for partition in 0, 1:
        post_texts(http, topic, partition, f"new {partition}")
    for instance in first, second:
        equal(instance.values(1), [f"new {instance.partitions()[0]}"], "the records of a member")
        instance.commit()
    second.delete()
    poll_until("both partitions", [first], [2])
    first.delete()


def shares_with_kcat(stack: Stack) -> None:
    http, topic = stack.gateway, create_topic(stack, "instance-kcat", 2)
    instance = Instance(http, topic).subscribe(topic)
    poll_until("both partitions", [instance], [2])
    other = spawn([deps.kcat(False), "-q", "-b", stack.node.bootstrap, "-G", topic, "-c1", "-X",
                   "auto.offset.reset=earliest", topic], stdout=subprocess.PIPE)
    poll_until("one partition", [instance], [1])
    [own] = instance.partitions()
    post_texts(http, topic, own, "for the instance")
    equal(instance.values(1), ["for the instance"], "the instance's records")
    post_texts(http, topic, 1 - own, "for kcat")
    equal((other.communicate(timeout=WITHIN)[0], other.returncode), (b"for kcat\n", 0), "kcat's records and status")
    poll_until("both partitions again", [instance], [2])
    instance.delete()


def patterns_and_new_topics(stack: Stack) -> None:
    http = stack.gateway
    for name in "instance-match-1", "instance-match-2", "instance-match-x":
        post_texts(http, create_topic(stack, name), 0, name)
    instance = Instance(http, "instance-match")
    instance.refuses("POST", "/subscription", {"topic_pattern": "("}, 422, "regular expression")
    instance.change("/subscription", {"topic_pattern": r"instance-match-\d"})
    equal(sorted(instance.values(2)), ["instance-match-1", "instance-match-2"], "the records of the pattern")
    equal(instance.get("/subscription")["topics"], ["instance-match-1", "instance-match-2"], "the topics")
    equal(instance.subscribe("instance-later").get("/records?timeout=100"), [], "the records of a missing topic")
    post_texts(http, create_topic(stack, "instance-later"), 0, "later")
    equal(instance.values(1), ["later"], "the records of the new topic")
    instance.delete()


def identities(stack: Stack) -> None:
    secured = stack.secured
    secured.node.add_users("proxy-bob")
    secured.node.add_topic("instance-secret")
    secured.node.allow(acl("proxy-bob", "Read", "group", "instance-*"))

    def with_token(number: int) -> HttpClient:
        token = stack.world.signer.token("alice", jti=str(number))
        return secured.gateway.with_headers({"Authorization": f"Bearer {token}"})

    alice, bob = with_token(1), secured.user("proxy-bob")
    post_texts(alice, "instance-secret", 0, "a", "b")
    instance = Instance(alice, "instance-own", {"name": "same"}).subscribe("instance-secret")
    equal(instance.values(1, "max_bytes=1"), ["a"], "the records with the first token")
    [member] = members_of(alice, "instance-own")
    until("bob is known", WITHIN, lambda: bob.request("GET", "/brokers").status == 200)
    refused(bob, "DELETE", instance.path, None, 40403, "user who created it")
    instance.http = with_token(2)
    equal(instance.values(1), ["b"], "the records with a refreshed token")
    instance.commit()
    equal(members_of(alice, "instance-own"), [member], "the members after the refresh")
    denied = Instance(bob, "instance-own", {"name": "same"}).subscribe("instance-secret")
    denied.refuses("GET", "/records?timeout=60000", None, 40301, "instance-secret")
    refused(bob, "POST", "/topics/instance-secret", {"records": [{}]}, 40301, "instance-secret",
            {"Content-Type": media_type("json")})
    denied.delete()
    instance.delete()


def outlives_a_broker(stack: Stack) -> None:
    """Four clients read while the broker is killed and restarted. Every record must arrive."""
    node = stack.new_node()
    node.start()
    with running(stack.new_gateway(node.bootstrap)) as gateway:
        own = Stack(stack.folder, stack.binaries, stack.is_kafka, stack.long)
        own.node, own.gateway = node, gateway
        topic = create_topic(own, "t", 4)
        seen: set[str] = set()
        wanted = {f"{batch}-{partition}" for batch in range(20) for partition in range(4)}

        def read() -> None:
            instance = Instance(gateway, "g").subscribe(topic)

            def has_all() -> bool:
                reply = gateway.request("GET", instance.path + "/records?timeout=200")
                check(reply.status in (200, 503), reply.text)
                seen.update(record["value"] for record in (reply.json() if reply.status == 200 else []))
                return seen == wanted

            until("all records", 3 * WITHIN, has_all, every=0.01)
            instance.delete()

        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            readers = []
            for batch in range(20):
                if batch % 5 == 0:
                    readers.append(pool.submit(read))
                if batch == 12:
                    until("the first records", WITHIN, lambda: len(seen) == 4 * 12)
                    node.kill()
                    node.start()
                for partition in range(4):
                    post_texts(gateway, topic, partition, f"{batch}-{partition}")
            for reader in readers:
                reader.result()
    node.stop()


def run_proxy_consumers(suite: Suite, stack: Stack) -> None:
    tests = [
        ("an instance subscribes, reads, commits and ends", lifecycle),
        ("the URI of an instance follows a reverse proxy", forwarded_uri),
        ("an instance is assigned partitions and positions", positions),
        ("a poll ends at the first record, and loses none if it is abandoned", long_polls),
        ("only acknowledged records are committed, and a stopping gateway leaves", automatic_commits),
        ("two instances share a topic without duplicates", rebalances),
        ("an instance shares a topic with kcat", shares_with_kcat),
        ("a subscription has a pattern or a topic that comes later", patterns_and_new_topics),
        ("an instance belongs to its user, also with a refreshed token", identities),
    ]
    if stack.long:
        tests.append(("instances continue after the broker was killed", outlives_a_broker))
    named = [(f"proxy consumers: {name}", functools.partial(test, stack)) for name, test in tests]
    # Most of their time is spent waiting for heartbeats, so they run together on processes that have been started.
    if any(suite.wants(name) for name, _ in named):
        until("the gateway is ready", WITHIN, stack.gateway.is_ready)
        suite.run_all(named, 5)
