"""One of a broker's two disks hangs. It is taken offline, and the partitions on the other one stay available."""

import json
import os
import subprocess
import tempfile

from harness import machines
from harness.checks import check, equal
from harness.cluster import Cluster, Commands
from harness.process import kill_all
from harness.wait import until


def hang_one(folder, binaries):
    cluster = Cluster(folder, binaries, brokers=2, controllers=1, settings={"moldau.disk.timeout.ms": "2000"})
    broker, disk = cluster.broker(1), os.path.join(folder, "disk")
    os.mkdir(disk)
    machines.make_disk(disk, disk + ".img", 64)
    broker.settings["log.dirs"] += f",{disk}/logs"
    cluster.start()
    commands = Commands(binaries, cluster.bootstrap)
    commands.run("topic", "create", "both", "-p", "4", "-r", "2")
    commands.run("topic", "create", "alone", "-p", "4", "-r", "1")
    until("all are made", 10, lambda: any(name.startswith("alone-") for name in os.listdir(broker.logs)))
    sound = next(name for name in os.listdir(broker.logs) if name.startswith("alone-")).split("-")[1]

    # The disk is thawed when this pipe closes, even if the test is killed.
    with subprocess.Popen(["sh", "-c", 'read _; fsfreeze -u "$0"', disk], stdin=subprocess.PIPE,
                          start_new_session=True):
        machines.sh("fsfreeze", "-f", disk)
        for partition in "0123":
            commands.run("produce", "both", "--partition", partition, lines=f"{partition}\n")
        commands.run("produce", "alone", "--partition", sound, lines="served\n")
        commands.run("topic", "create", "later", "-p", "2", "-r", "2")
        until("the broker makes new partitions", 10, lambda: {"later-0", "later-1"} <= set(os.listdir(broker.logs)))
        output = f"the disk of {disk}/logs did not answer for 2000 ms (moldau.disk.timeout.ms)"
        check(output in broker.log(), f"the broker does not say why:\n{broker.log()}")
        health = " ".join(commands.run("cluster", "health", code=1).split())
        check("Broker 1 has 1 log directory offline" in health, health)
    broker.stop()
    broker.start()
    until("all is in sync again", 30, lambda: all(
        len(each["in_sync"]) == 2 for each in json.loads(commands.run("partition", "list", "both", "--json"))))
    equal(sorted(commands.run("consume", "both", "--exit-at-end").split()), list("0123"), "the records")
    cluster.stop()


def run_hanging(suite, binaries):
    name = "a disk that hangs blocks no other"
    folder = tempfile.mkdtemp(prefix="moldau-hanging-")
    try:
        if why := "it needs root" if os.geteuid() != 0 else machines.disks_possible(folder):
            print(f"skip  {name}: {why}")
        else:
            suite.run(name, lambda: hang_one(folder, os.path.abspath(binaries)))
    finally:
        kill_all()
        machines.remove(folder)
