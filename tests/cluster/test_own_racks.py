"""The command line and the gateway read from the replica in their rack, survive its death, and can write in it."""

import json
import os
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from harness.checks import check, equal
from harness.cluster import Cluster, Commands
from harness.gateway import Gateway
from harness.process import spawn
from harness.suite import Suite
from harness.wait import until

SELECTOR = "org.apache.kafka.common.replica.RackAwareReplicaSelector"
SIZE, COUNT = 1000, 200


class Zones:
    """Three brokers in three racks. The topic t has one partition, of which `near` is a follower."""

    def __init__(self, folder: str, binaries: str) -> None:
        self.cluster = Cluster(folder, binaries, controllers=1, settings={"replica.selector.class": SELECTOR})
        for broker in self.cluster.brokers:
            broker.settings["broker.rack"] = f"rack-{broker.id}"
        self.cluster.start()
        self.commands = Commands(binaries, self.cluster.bootstrap)
        self.commands.run("topic", "create", "t", "-p", "1", "-r", "3")
        leader = self.cluster.broker(self.leaders("t")[0])
        self.near = next(each for each in self.cluster.brokers if each is not leader)
        self.rack = f"rack-{self.near.id}"
        self.values: list[str] = []

    def leaders(self, topic: str) -> list[int]:
        return [each["leader"] for each in json.loads(self.commands.run("partition", "list", topic, "--json"))]

    def produce(self) -> list[str]:
        values = [f"{len(self.values) + n:04} ".ljust(SIZE, "x") for n in range(COUNT)]
        self.commands.run("produce", "t", lines="\n".join(values) + "\n")
        self.values += values
        return values

    def settle(self) -> None:
        """Waits until the follower serves all records, since readers would otherwise take the rest from the leader."""
        def is_served() -> bool:
            before = self.near.metric("moldau_fetched_bytes_total")
            self.commands.run("consume", "t", "-e", "-o", "-1", "-X", f"client.rack={self.rack}")
            return self.near.metric("moldau_fetched_bytes_total") > before
        until("the follower serves the last record", 30, is_served)

    @contextmanager
    def served_nearby(self, what: str) -> Iterator[None]:
        before = self.near.metric("moldau_fetched_bytes_total")
        yield
        served = self.near.metric("moldau_fetched_bytes_total") - before
        check(served >= SIZE * COUNT, f"the follower in the rack served only {served} bytes of {what}")


def with_the_command_line(folder: str, binaries: str) -> None:
    zones = Zones(folder, binaries)
    commands, rack = zones.commands, ("-X", f"client.rack={zones.rack}")
    zones.produce()
    zones.settle()
    with zones.served_nearby("consume -e"):
        equal(commands.run("consume", "t", "-e", *rack).splitlines(), zones.values, "the records")
    with zones.served_nearby("a copy"):
        commands.run("topic", "copy", "t", "copy", *rack)
    equal(commands.run("consume", "copy", "-e").splitlines(), zones.values, "the copy")
    with zones.served_nearby("a consumer without an end"):
        tail = spawn([commands.program, "consume", "t", "-n", str(2 * COUNT), "-b", commands.bootstrap], text=True,
                     stdout=subprocess.PIPE, env={**os.environ, "MOLDAU_CLIENT_RACK": zones.rack})
        assert tail.stdout is not None
        equal([tail.stdout.readline().rstrip() for _ in range(COUNT)], zones.values, "the first records")

    commands.run("topic", "create", "spread", "-p", "6", "-r", "3")
    for _ in range(8):
        commands.run("produce", "spread", *rack, "-X", "partitioner.rack.aware=true", lines="x\n")
    leaders = zones.leaders("spread")
    written = commands.run("consume", "spread", "-e", "-f", "%p").split()
    equal([leaders[int(each)] for each in written], [zones.near.id] * 8, "the leaders of records without a key")
    refusal = commands.run("produce", "t", "-X", "partitioner.rack.aware=1", code=2)
    check("neither true nor false" in refusal, refusal)

    zones.near.kill()
    equal(commands.run("consume", "t", "-e", *rack).splitlines(), zones.values, "the records without the follower")
    later = zones.produce()
    equal(tail.stdout.read().splitlines(), later, "the records after the follower's death")
    equal(tail.wait(), 0, "the consumer's exit status")


def with_the_gateway(folder: str, binaries: str) -> None:
    zones = Zones(folder, binaries)
    file = Path(folder, "rack")
    file.write_text("")
    gateway = Gateway(folder, binaries, zones.cluster.bootstrap,
                      {"client.rack.file": str(file), "partitioner.rack.aware": "true"})
    gateway.start()
    zones.produce()
    zones.settle()

    def read_page() -> bool:
        """Returns whether the follower has served it."""
        before = zones.near.metric("moldau_fetched_bytes_total") if zones.near.alive() else 0
        page = gateway.call("GET", "/v1/topics/t/records?limit=1000")
        equal(([each["value"] for each in page["records"]], page["at_end"]), (zones.values, True), "the page")
        return zones.near.alive() and zones.near.metric("moldau_fetched_bytes_total") - before >= SIZE * COUNT

    check(not read_page(), "the follower served a gateway without a rack")
    file.write_text(zones.rack)
    until("the follower serves a page", 30, read_page)

    zones.commands.run("topic", "create", "spread", "-p", "6", "-r", "3")
    leaders = zones.leaders("spread")
    written = [gateway.call("POST", "/v1/topics/spread/records", "x")["records"][0]["partition"] for _ in range(20)]
    equal({leaders[each] for each in written}, {zones.near.id}, "the leaders of records without a key")

    instance = "/consumers/g/instances/i"
    gateway.call("POST", "/consumers/g", {"name": "i", "format": "text", "auto.offset.reset": "earliest"})
    gateway.call("POST", f"{instance}/assignments", {"partitions": [{"topic": "t", "partition": 0}]}, status=204)
    polled: list[str] = []
    events = gateway.open("GET", "/v1/topics/t/events?from=earliest")

    def has_polled_all() -> bool:
        polled.extend(each["value"] for each in gateway.call("GET", f"{instance}/records"))
        return len(polled) >= len(zones.values)

    def streamed() -> list[str]:
        data = (json.loads(line[5:]) for line in events if line.startswith(b"data:"))
        values = (each["value"] for each in data if "value" in each)
        return [next(values) for _ in range(COUNT)]

    equal(streamed(), zones.values, "the stream")
    with zones.served_nearby("a consumer instance"):
        until("the instance has all records", 30, has_polled_all)
    leader = zones.cluster.broker(zones.leaders("t")[0])

    def is_streamed_from_the_follower() -> bool:
        before = leader.metric("moldau_fetched_bytes_total")
        equal(zones.produce(), streamed(), "the live stream")
        # The leader has sent each record to its two followers. A third copy went to the gateway.
        return leader.metric("moldau_fetched_bytes_total") - before < 2.5 * SIZE * COUNT

    until("the leader sends a live stream no records", 30, is_streamed_from_the_follower)
    zones.near.kill()
    read_page()
    later = zones.produce()
    equal(streamed(), later, "the stream after the follower's death")
    until("the instance has all records", 30, has_polled_all)
    equal(polled, zones.values, "the records of the instance")


def run_own_racks(suite: Suite, binaries: str) -> None:
    suite.run_in_folder("own racks: the command line uses its rack",
                        lambda folder: with_the_command_line(folder, binaries))
    suite.run_in_folder("own racks: the gateway uses its rack", lambda folder: with_the_gateway(folder, binaries))
