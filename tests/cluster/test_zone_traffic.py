"""Brokers count the bytes of records by cause and zone, and name the consumers that send no zone."""

import subprocess
from pathlib import Path

from harness import deps
from harness.checks import check, equal
from harness.cluster import Cluster, Commands
from harness.process import spawn
from harness.sanitizer import scaled
from harness.suite import Suite
from harness.wait import until_equal

COUNT, SIZE = 200, 1000
TRAFFIC = "moldau_zone_traffic_bytes_total"
NAMED = "moldau_consumer_without_rack_bytes_per_second"


def read_all(bootstrap: str, topic: str, rack: str, count: int, client_id: str) -> None:
    """Reads with librdkafka. Each rack has its own group, so it can read a topic once."""
    script = str(Path(__file__).with_name("rack_reader.py"))
    reader = spawn([deps.python(), script, bootstrap, topic, rack, str(count), client_id],
                   stdout=subprocess.PIPE, text=True)
    equal(len(reader.communicate(timeout=scaled(60))[0].splitlines()), count, f"the records of {client_id}")


def count_by_zone(folder: str, binaries: str) -> None:
    cluster = Cluster(folder, binaries, brokers=3, controllers=1, settings={"group.initial.rebalance.delay.ms": "0"})
    for broker, rack in zip(cluster.brokers, "abb", strict=True):
        broker.settings["broker.rack"] = rack
    cluster.start()
    commands = Commands(binaries, cluster.bootstrap)
    commands.run("topic", "create", "t", "-p", "1", "-r", "3", "-c", "moldau.preferred.leader.rack=b")
    want: dict[tuple[str, str], int] = {}

    def copies() -> dict[tuple[str, str], int]:
        """Returns how often the records have taken each way. Internal topics add much less than one copy."""
        found = {(cause, zone): round(sum(each.metric(TRAFFIC, f'cause="{cause}",zone="{zone}"')
                                          for each in cluster.brokers) / (COUNT * SIZE))
                 for cause in ("produce", "consume", "replicate") for zone in ("same", "other", "unknown")}
        return {way: count for way, count in found.items() if count}

    def expect(more: dict[tuple[str, str], int]) -> None:
        want.update(more)
        until_equal("the copies by cause and zone", 20, copies, want)

    commands.run("produce", "t", "--compression", "none", lines=("x" * SIZE + "\n") * COUNT)
    expect({("produce", "unknown"): 1, ("replicate", "same"): 1, ("replicate", "other"): 1})
    read_all(cluster.bootstrap, "t", "b", COUNT, "near")
    expect({("consume", "same"): 1})
    read_all(cluster.bootstrap, "t", "a", COUNT, "far")
    expect({("consume", "other"): 1})
    read_all(cluster.bootstrap, "t", "", COUNT, 'a"} 1\\\nb')
    expect({("consume", "unknown"): 1})
    named = [line.rsplit(" ", 1) for each in cluster.brokers for line in each.get("/metrics").splitlines()
             if line.startswith(NAMED)]
    equal([series for series, _ in named], [NAMED + r'{client_id="a\"} 1\\?b"}'], "the consumers without a zone")
    check(COUNT * SIZE / 60 <= float(named[0][1]) <= COUNT * SIZE / 25, f"the rate is wrong: {named}")

    commands.run("config", "set", "group", "workers", "share.auto.offset.reset=earliest")
    commands.run("consume", "t", "-g", "workers", "--queue", "-n", str(COUNT))
    # A share group may get a batch several times, for other records each time.
    check(copies()["consume", "unknown"] >= 2, f"the share group is not counted: {copies()}")
    cluster.stop_cleanly()


def run_zone_traffic(suite: Suite, binaries: str) -> None:
    suite.run_in_folder("zone traffic: brokers count bytes by cause and zone",
                        lambda folder: count_by_zone(folder, binaries))
