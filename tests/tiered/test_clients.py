"""Runs the client programs of tests/client on tiered topics, against Moldau and against Apache Kafka.

Each client writes with every codec and reads half. Then all its records move to the bucket and the node is killed, so
the client reads the other half, lists offsets and deletes records in the bucket alone."""

import functools
from collections.abc import Callable

from client import clients
from harness.checks import equal
from harness.minio import TieredSites
from harness.node import Node
from harness.suite import Suite
from tiered.prompt_nodes import start_kafka, start_moldau
from tiered.raw_topic import RawTopic

# These programs use AlterConfigs, which replaces all configs of a topic and so would ask to end its tiering.
REPLACING_CONFIGS = {"librdkafka", "aiokafka", "kafkajs"}


def all_clients(suite: Suite, kind: str, start: Callable[[TieredSites], Node], sites: TieredSites) -> None:
    node = start(sites)
    begun: dict[str, clients.Client] = {}

    def write(name: str, make: Callable[[], clients.Client]) -> None:
        client = make()
        clients.begin(client, node)
        RawTopic(node, client.topic).move_to_bucket()
        client.command = ["env", "TIERED=1", *client.command]
        if name in REPLACING_CONFIGS:
            client.rest = [step for step in client.rest if step != "configs"]
        begun[name] = client

    suite.run_all([(f"{kind}: {name} writes", functools.partial(write, name, make))
                   for name, make in clients.all_clients(True)], at_once=2)
    # The Java program writes a record of 1970 there, which the default retention would delete at once.
    equal(RawTopic(node, "client.java.tombstones").create({"retention.ms": "-1"}), 0, "creating a topic")
    node.kill()
    node.start()
    suite.run_all([(f"{kind}: {name} reads the bucket", functools.partial(clients.end, client, node))
                   for name, client in begun.items()], at_once=2)


def run_clients(suite: Suite, sites: TieredSites) -> None:
    for kind, start in ("clients of Moldau", start_moldau), ("clients of Apache Kafka", start_kafka):
        sites.run(suite, kind, functools.partial(all_clients, suite, kind, start), long=True)
