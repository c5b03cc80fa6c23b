"""The topic of the schemas: several writers, taking over and giving back, and what can go wrong with it."""

import concurrent.futures
import json
import shutil
import struct

from gateway.registry_client import Topic, optional, path_of, record, refused, register, schema_key, schema_value
from gateway.stack import Stack, running, stop_cleanly
from harness import wire
from harness.checks import check, equal
from harness.cluster import Commands
from harness.gateway import Gateway
from harness.suite import Suite
from harness.wait import until, until_equal
from security.secured_node import acl

PRODUCER_ID = 0x4D6F6C6461750000
NOOP = '{"keytype":"NOOP","magic":0}'


def topic_named(stack: Stack, name: str) -> Topic:
    return Topic(stack.node, stack.commands, name)


def gateway_for(stack: Stack, topic: Topic) -> Gateway:
    return stack.new_gateway(topic.node.bootstrap, {"schemas.topic": topic.name})


def has_one_order_for_two_writers(stack: Stack) -> None:
    """Both gateways create the topic and register at once, and each reads what the other has acknowledged."""
    topic, count = topic_named(stack, "schemas.two"), 400 if stack.long else 40
    with running(gateway_for(stack, topic)) as one, running(gateway_for(stack, topic)) as two:

        def add(number: int) -> int:
            writer, reader = (one, two) if number % 2 else (two, one)
            body = record("R", optional(f"f{number}"))
            id_ = register(writer, "shared", body)
            equal(reader.call("GET", f"/schemas/ids/{id_}"), body, "the schema on the other gateway")
            return id_

        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            equal(sorted(pool.map(add, range(count))), list(range(1, count + 1)), "the IDs")
        equal(one.call("GET", "/schemas"), two.call("GET", "/schemas"), "the schemas of both gateways")
    keys = [key for key, _ in topic.records() if json.loads(key)["keytype"] != "NOOP"]
    equal(keys, [schema_key("shared", version + 1) for version in range(count)], "the log, without any losing record")


def is_taken_over_and_given_back(stack: Stack) -> None:
    topic, old = topic_named(stack, "schemas.old"), record("Old", optional("a"))
    sorted_text = {"schema": json.dumps(json.loads(old["schema"]), sort_keys=True)}
    karapace_key = '{"subject":"karapace","version":1,"magic":1,"keytype":"SCHEMA"}'
    topic.create()
    topic.append((NOOP, None), (schema_key("confluent", 1), schema_value("confluent", 1, 7, record("Kept"))),
                 (karapace_key, schema_value("karapace", 1, 41, sorted_text)), ("no JSON", "either"),
                 (schema_key("twin", 1), schema_value("twin", 1, 7, record("Twin"))))
    with running(gateway_for(stack, topic)) as gateway:
        equal(gateway.call("GET", "/subjects"), ["confluent", "karapace"], "the subjects")
        check("gives the ID 7 to another schema" in gateway.log(), "the log names the duplicate ID")
        equal(register(gateway, "karapace", old), 41, "the ID of a schema that was printed differently")
        gateway.call("DELETE", "/subjects/karapace")
        gateway.call("DELETE", "/subjects/karapace?permanent=true")
    survivors = {key: value for key, value in dict(topic.records()).items() if value}
    check(karapace_key not in survivors, "the other spelling has a tombstone")

    # A copy of what compaction leaves has neither the deleted ID nor the gateways' producer ID.
    copy = topic_named(stack, "schemas.copy")
    copy.create()
    copy.append(*survivors.items())
    with running(gateway_for(stack, copy)) as gateway:
        equal(register(gateway, "new", record("New")), 42, "the next ID")
        copy.append((schema_key("back", 1), schema_value("back", 1, 43, record("Back"))))
        equal(register(gateway, "new", record("New", optional("a"))), 44, "the ID after another registry's")
    equal(json.loads(dict(copy.records())[schema_key("new", 1)] or ""),
          json.loads(schema_value("new", 1, 42, record("New"))), "the record for Confluent's registry")


def is_refused_if_it_would_lose_schemas(stack: Stack) -> None:
    for policy, partitions, words in (("delete", 1, "cleanup.policy=delete"), ("compact", 2, "2 partitions")):
        topic = topic_named(stack, f"schemas.{policy}")
        topic.create(policy, partitions)
        topic.append((schema_key("a", 1), schema_value("a", 1, 1, record("A"))))
        with running(gateway_for(stack, topic)) as gateway:
            message = refused(gateway, "POST", "/subjects/b/versions", record("B"), 42205)
            check(words in message, message)
            equal(register(gateway, "a", record("A")), 1, "the ID of a known schema")


def can_be_deleted_and_created_again(stack: Stack) -> None:
    topic = topic_named(stack, "schemas.deleted")
    with running(gateway_for(stack, topic)) as gateway:
        register(gateway, "a", record("A"))
        stack.commands.run("topic", "delete", topic.name, "--yes")
        until_equal("the subjects after the deletion", 60, lambda: gateway.request("GET", "/subjects").json(), [])
        equal(register(gateway, "b", record("B")), 2, "the next ID")
        gateway.pause()
        stack.commands.run("topic", "delete", topic.name, "--yes")
        topic.create()
        with wire.Connection(stack.node) as connection:
            until("the new log", 60, lambda: wire.fetch(connection, topic.name, 0, wait_ms=0)[:2] == (0, 0))
        topic.append(*((schema_key("c", n), schema_value("c", n, 10 + n, record(f"C{n}"))) for n in range(1, 6)))
        gateway.resume()
        until_equal("the subjects of the new topic", 60, lambda: gateway.request("GET", "/subjects").json(), ["c"])
        equal(gateway.call("GET", "/subjects/c/versions"), [1, 2, 3, 4, 5], "the versions")


def can_be_a_read_only_mirror(stack: Stack) -> None:
    node = stack.secured.node
    topic = Topic(node.node, stack.secured.commands, "schemas.mirror")
    node.allow(*(acl("gateway", operation, "topic", topic.name) for operation in ("Read", "DescribeConfigs")))
    stack.secured.commands.run("topic", "create", topic.name, "-c", "cleanup.policy=compact")
    line = json.dumps({"key": schema_key("a", 1), "value": schema_value("a", 1, 5, record("A"))})
    stack.secured.commands.run("produce", topic.name, "-f", "json", lines=line)
    with running(stack.secured.new_gateway({"schemas.topic": topic.name})) as gateway:
        alice = gateway.with_headers(stack.secured.user("alice").headers)
        equal(register(alice, "a", record("A")), 5, "the ID of a mirrored schema")
        message = refused(alice, "POST", "/subjects/b/versions", record("B"), 42205)
        check("TOPIC_AUTHORIZATION_FAILED" in message, message)


def survives_outages_and_a_forgotten_producer(stack: Stack) -> None:
    """The broker is down at the start and later. It also compacts the topic and expires the producer ID."""
    node = stack.new_node({"producer.id.expiration.ms": "500", "producer.id.expiration.check.interval.ms": "100",
                           "log.roll.ms": "100", "log.cleaner.backoff.ms": "100",
                           "log.cleaner.delete.retention.ms": "0", "log.cleaner.min.cleanable.ratio": "0"})
    topic = Topic(node, Commands(str(stack.binaries), node.bootstrap), "_schemas")
    gateway = gateway_for(stack, topic)
    gateway.launch()
    until("a complaint", 60, lambda: "cannot read its topic" in gateway.log())
    equal(gateway.request("GET", "/readyz").status, 503, "the readiness without a broker")
    node.start()
    gateway.await_ready()
    equal([register(gateway, name, record(name)) for name in ("kept", "gone")], [1, 2], "the IDs")
    gateway.call("DELETE", "/subjects/gone")
    gateway.call("DELETE", "/subjects/gone?permanent=true")

    def is_compacted() -> bool:
        topic.append((NOOP, None))
        return schema_key("gone", 1) not in dict(topic.records()) and not knows_producer(topic)

    until("the compaction and the expiry", 120, is_compacted, every=0.5)
    gateway.restart()
    equal(register(gateway, "new", record("New")), 3, "the ID after a permanent deletion")

    node.stop()
    equal(gateway.call("GET", "/schemas/ids/1"), record("kept"), "a schema during the outage")
    equal(gateway.call("GET", path_of("new", "/versions/latest"))["id"], 3, "the latest version during the outage")
    equal(gateway.metric("moldau_gateway_schema_topic_readable"), 0, "the metric during the outage")
    refused(gateway, "GET", "/schemas/ids/4", None, 50001)
    node.start()
    until("a write", 60, lambda: gateway.request("POST", "/subjects/later/versions", record("Later")).status == 200)
    equal(gateway.call("GET", "/schemas/ids/4"), record("Later"), "the schema after the outage")
    stop_cleanly(gateway)
    node.stop()


def knows_producer(topic: Topic) -> bool:
    """Sends DescribeProducers, whose version 0 is flexible."""
    name = topic.name.encode()
    body = b"\0\2" + bytes([len(name) + 1]) + name + b"\2" + struct.pack(">i", 0) + b"\0\0"
    with wire.Connection(topic.node) as connection:
        return struct.pack(">q", PRODUCER_ID) in connection.ask(61, 0, body)


def is_read_again_after_a_restore(stack: Stack) -> None:
    """The broker returns with an old copy of its data."""
    node = stack.new_node()
    topic = Topic(node, Commands(str(stack.binaries), node.bootstrap), "_schemas")
    node.start()
    with running(gateway_for(stack, topic)) as gateway:
        register(gateway, "kept", record("Kept"))
        node.stop()
        shutil.copytree(node.data, node.data + ".copy")
        node.start()
        until("a write", 60, lambda: gateway.request("POST", "/subjects/lost/versions", record("Lost")).status == 200)
        node.stop()
        shutil.rmtree(node.data)
        shutil.move(node.data + ".copy", node.data)
        node.start()
        until_equal("the subjects", 90, lambda: gateway.request("GET", "/subjects").json(), ["kept"])
        equal(register(gateway, "new", record("New")), 3, "the next ID")
        check("has lost records" in gateway.log(), "the log reports the loss")
    node.stop()


def run_schema_topic(suite: Suite, stack: Stack) -> None:
    tests = [has_one_order_for_two_writers, is_taken_over_and_given_back, is_refused_if_it_would_lose_schemas,
             can_be_deleted_and_created_again, can_be_a_read_only_mirror]
    if stack.long:
        tests += [survives_outages_and_a_forgotten_producer, is_read_again_after_a_restore]
    for test in tests:
        suite.run("the registry's topic " + test.__name__.replace("_", " "), lambda test=test: test(stack))
