"""Gives the watched cluster a share group, so that the panels and alerts of queues have real series."""

from harness.dev import Dev
from harness.gateway import Gateway
from harness.wait import until
from observe.prometheus import Prometheus
from observe.screen import VARIABLES, Screen

TOPIC = "_jobs"  # The tests of the topics' dashboard leave out names that begin with an underscore.
QUEUE = f"/v1/topics/{TOPIC}/queues/workers"
HOUR_MS = "3600000"
SETTINGS = {"group.share.max.record.lock.duration.ms": HOUR_MS, "share.coordinator.state.topic.num.partitions": "3"}


def receive(gateway: Gateway) -> dict[str, list[str]]:
    """Receives the next record, and returns the body that settles it."""
    records = until("a record of the queue", 60,
                    lambda: gateway.request("POST", f"{QUEUE}/receive?limit=1&wait=1s").json().get("records"))
    return {"receipts": [records[0]["receipt"]]}


def start_queue(dev: Dev, gateway: Gateway) -> None:
    """Of five records, one is delayed, one is accepted and one stays acquired, which keeps the gauges alive."""
    dev.create_topic(TOPIC, 1, 3)
    dev.run("produce", TOPIC, lines="job\n" * 5)
    dev.run("config", "set", "group", "workers", "errors.deadletterqueue.topic.name=dlq.missing",
            f"share.record.lock.duration.ms={HOUR_MS}", f"moldau.share.redelivery.delay.ms={HOUR_MS}",
            f"moldau.share.redelivery.delay.max.ms={HOUR_MS}")
    dev.run("group", "seek", "workers", "--type", "share", "--topic", TOPIC, "--to", "beginning", "--execute")
    for action in "release", "acknowledge":
        gateway.call("POST", f"{QUEUE}/{action}", receive(gateway))
    receive(gateway)


def block_dead_letter(gateway: Gateway, prometheus: Prometheus) -> None:
    board = Screen(prometheus, "groups", {**VARIABLES, "$group": "workers"})
    board.expect({"Records acquired": 1, "Records delayed": 1, "Dead letters blocked": 0,
                  "Current lag": {("workers", TOPIC, 4)}})
    gateway.call("POST", f"{QUEUE}/reject", receive(gateway))
    board.expect({"Dead letters blocked": 1, "Queues with blocked dead letters": {("workers", TOPIC, 1)}})
