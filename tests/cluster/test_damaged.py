"""A broker restarts without the end of its logs.

It copies again what other replicas have. A partition without another replica is offline until an operator accepts the
loss."""

import glob
import json
import os

from harness.checks import check, equal
from harness.cluster import Cluster, Commands
from harness.wait import until


def lose_the_end(folder, binaries):
    cluster = Cluster(folder, binaries, brokers=3, controllers=1)
    cluster.start()
    commands = Commands(binaries, cluster.bootstrap)
    commands.run("topic", "create", "many", "-p", "1", "-r", "3")
    commands.run("topic", "create", "alone", "-p", "1", "-r", "1")
    for topic in ("many", "alone"):
        for word in ("first", "second"):
            commands.run("produce", topic, lines=f"{word}\n")

    def partition(topic):
        return json.loads(commands.run("partition", "list", topic, "--json"))[0]

    broker = cluster.broker(partition("alone")["leader"])
    equal(broker.stop().status, 0, f"the exit status of {broker.name}")
    for topic in ("many", "alone"):
        log = os.path.join(broker.logs, f"{topic}-0", "0".zfill(20) + ".log")
        os.truncate(log, os.path.getsize(log) - 1)
    broker.start()

    until("all have the replicated one", 30, lambda: len(partition("many")["in_sync"]) == 3)
    equal(commands.run("consume", "many", "--exit-at-end").split(), ["first", "second"], "records that others had")
    until("the other one is offline", 20, lambda: partition("alone")["leader"] is None)
    health = " ".join(commands.run("cluster", "health", code=None).split())
    check("moldau partition recover" in health, f"the health does not say what to do: {health}")

    output = commands.run("partition", "recover", "alone", "--yes")
    equal(output, "1 partition recovered\n", "what the command says")
    until("it leads again", 20, lambda: partition("alone")["leader"] == broker.id)
    equal(commands.run("consume", "alone", "--exit-at-end").split(), ["first"], "records that could be read")
    equal(len(glob.glob(os.path.join(broker.logs, "alone-0", "damaged-*.log"))), 1, "logs kept for people")
    commands.run("produce", "alone", lines="third\n")
    cluster.stop_cleanly()


def run_damaged(suite, binaries):
    suite.run_in_folder("damaged logs: copied again, or recovered by command",
                        lambda folder: lose_the_end(folder, binaries))
