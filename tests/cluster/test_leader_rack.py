"""The leaders of a topic with moldau.preferred.leader.rack stay in that rack, leave it for an outage, and return."""

import json

from harness.checks import check, equal
from harness.cluster import Cluster, Commands
from harness.suite import Suite
from harness.wait import until, until_equal

KEY = "moldau.preferred.leader.rack"


def follow_the_rack(folder: str, binaries: str) -> None:
    cluster = Cluster(folder, binaries, brokers=3, controllers=1)
    cluster.controllers[0].settings["leader.imbalance.check.interval.seconds"] = "1"
    for broker in cluster.brokers:
        broker.settings["broker.rack"] = f"zone-{broker.id}"
    cluster.start()
    first, second, third = cluster.brokers
    commands = Commands(binaries, f"127.0.0.1:{first.port}")

    def leaders(topic: str = "t") -> set[int | None]:
        return {each["leader"] for each in json.loads(commands.run("partition", "list", topic, "--json"))}

    commands.run("topic", "create", "t", "-p", "3", "-r", "3", "-c", f"{KEY}=zone-{second.id}")
    commands.run("topic", "alter", "t", "-p", "6")
    equal(leaders(), {second.id}, "the leaders of new partitions")

    second.kill()
    until("other racks lead", 30, lambda: leaders() <= {first.id, third.id})
    commands.run("produce", "t", lines="written without the rack\n")
    second.start()
    until_equal("the leaders after the outage", 30, leaders, {second.id})

    commands.run("config", "set", "topic", "t", f"{KEY}=zone-{third.id}")
    until_equal("the leaders after a change", 30, leaders, {third.id})

    commands.run("config", "set", "topic", "t", f"{KEY}=zone_3")
    until_equal("the leaders with a rack that does not exist", 30, leaders, {first.id, second.id, third.id})
    health = " ".join(commands.run("cluster", "health").split())
    check(f"No broker is in the {KEY} of these topics: t ('zone_3')" in health, health)
    cluster.stop_cleanly()


def run_leader_rack(suite: Suite, binaries: str) -> None:
    suite.run_in_folder("leader rack: leaders follow the rack that their topic prefers",
                        lambda folder: follow_the_rack(folder, binaries))
