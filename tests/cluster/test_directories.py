"""Brokers with several log directories, and disks that die or fill up: only what is on them is lost to the broker, and
others lead it within moments."""

import json
import os
import subprocess

from cluster.failing_disk import FailingDisk
from harness.checks import check, equal
from harness.cluster import Cluster, Commands
from harness.node import Moldau
from harness.sanitizer import scaled
from harness.wait import seconds_until, until


class Watched:
    """A cluster of three brokers whose first has a disk of its own, and one topic."""

    def __init__(self, folder, binaries, log_dirs, partitions, settings=None):
        self.cluster = Cluster(folder, binaries, brokers=3, controllers=1, settings=settings)
        self.first = self.cluster.broker(1)
        self.first.settings["log.dirs"] = ",".join(log_dirs)
        self.cluster.start()
        self.commands = Commands(binaries, self.cluster.bootstrap)
        self.commands.run("topic", "create", "t", "-p", str(partitions), "-r", "3",
                          "--config", "min.insync.replicas=2")
        self.produced = []

    def partitions(self):
        return {each["partition"]: each for each in json.loads(self.commands.run("partition", "list", "t", "--json"))}

    def produce(self, word, count=200, pad=0):
        lines = [f"{word} {n}" + "." * pad for n in range(count)]
        self.commands.run("produce", "t", lines="\n".join(lines) + "\n")
        self.produced += lines

    def settle(self):
        """All replicas in sync, and led by the preferred one."""
        until("all in sync, the preferred ones lead", 60, lambda: all(
            len(each["in_sync"]) == 3 and each["leader"] == each["replicas"][0] for each in self.partitions().values()))

    def check_records(self):
        got = self.commands.run("consume", "t", "--exit-at-end").splitlines()
        equal(sorted(got), sorted(self.produced), "records")

    def end(self):
        self.cluster.stop_cleanly()


def held(directory):
    return {int(name.rsplit("-", 1)[1]) for name in os.listdir(directory) if name.startswith("t-")}


def one_disk_dies(folder, binaries):
    disk = FailingDisk(folder, 64)
    try:
        one, two = os.path.join(folder, "one"), os.path.join(disk.where, "two")
        # One thread places the partitions in turn. Several could put all that broker 1 leads into one directory.
        watched = Watched(folder, binaries, [one, two], 12, {"num.recovery.threads.per.data.dir": 1})
        first = watched.first
        watched.settle()
        check(min(len(held(one)), len(held(two))) >= 4, f"partitions in each directory: {held(one)}, {held(two)}")
        on_two, on_one = held(two), held(one)
        led = {n for n, each in watched.partitions().items() if each["leader"] == 1}
        check(led & on_two and led & on_one, f"broker 1 leads {led}, of which {on_two} are on the disk that dies")
        watched.produce("before")

        disk.die()
        watched.produce("while")
        took = seconds_until("what was on the dead disk is led and held by the others", 20, lambda: all(
            1 not in watched.partitions()[n]["in_sync"] and watched.partitions()[n]["leader"] in (2, 3) for n in on_two))
        seen = watched.partitions()
        equal({n for n in on_one if 1 not in seen[n]["in_sync"]}, set(), "partitions of the good disk that left broker 1")
        equal({n for n in led & on_one if seen[n]["leader"] != 1}, set(), "leaderships of the good disk that went")
        equal(first.metric("moldau_log_directory_failed"), 1, "failed directories")
        check(first.is_ready(), "a broker with one good disk is ready")
        health = " ".join(watched.commands.run("cluster", "health", code=None).split())
        check("log directory" in health, f"the health does not tell of the directory: {health}")

        # The next process cannot read it either. What was there is not made anew on the other disk.
        equal(first.stop().status, 0, "the end of broker 1")
        first.start()
        until("the good disk's partitions are in sync again", 30, lambda: all(
            1 in watched.partitions()[n]["in_sync"] for n in on_one))
        equal(held(one), on_one, "partitions on the good disk")
        watched.produce("without")
        equal(first.stop().status, 0, "the end of broker 1")
        disk.revive()
        first.start()
        watched.settle()
        watched.check_records()
        watched.end()
        return f"others led after {took:.2f} s"
    finally:
        disk.unmount()


def disk_fills_up(folder, binaries):
    disk = FailingDisk(folder, 96)
    try:
        watched = Watched(folder, binaries, [os.path.join(disk.where, "logs")], 6)
        first = watched.first
        watched.settle()
        watched.produce("before")
        disk.fill()
        watched.produce("while", 400, 20000)
        took = seconds_until("the others lead and hold everything", 20, lambda: all(
            1 not in each["in_sync"] and each["leader"] in (2, 3) for each in watched.partitions().values()))
        equal(first.metric("moldau_log_directory_full"), 1, "full directories")
        check(first.alive(), "a full disk ends nobody")
        watched.produce("without", 200, 2000)
        disk.empty()
        until("there is space", 40, lambda: first.metric("moldau_log_directory_full") == 0)
        watched.settle()
        watched.check_records()
        watched.end()
        return f"others led after {took:.2f} s"
    finally:
        disk.unmount()


class Alone(Moldau):
    """`moldau dev`, one node with the log directories a and b."""

    defaults, ready_within = {}, 30

    def __init__(self, folder, binaries):
        super().__init__(folder, os.path.join(binaries, "moldau"))
        self.directories = {name: os.path.join(folder, name) for name in "ab"}

    def start_with(self, names):
        self.settings["log.dirs"] = ",".join(self.directories[name] for name in names)
        self.start()

    def is_ready(self):
        return super().is_ready() and self.run("topic", "list").returncode == 0

    def end(self):
        equal(self.stop().status, 0, "end of the node")

    def run(self, *words, text=None):
        return subprocess.run([self.binary, *words, "--brokers", f"127.0.0.1:{self.port}"], input=text, capture_output=True,
                              text=True, timeout=scaled(60))

    def held(self, name):
        return {word[:-2] for word in os.listdir(self.directories[name]) if word.startswith("t") and word.endswith("-0")}

    def leads(self, topic):
        return self.run("topic", "describe", topic).stdout.splitlines()[-1].split()[1] == "1"

    def read(self, topic):
        return self.run("consume", topic, "-o", "beginning", "-e").stdout.split()


def one_of_a_node_alone(folder, binaries):
    """A directory that cannot be read, that is back, and that is left out, of a node without company."""
    alone = Alone(folder, binaries)
    topics = [f"t{i}" for i in range(6)]
    alone.start_with("ab")
    for topic in topics:
        made = alone.run("topic", "create", topic)
        equal(made.returncode, 0, made.stderr)
        sent = alone.run("produce", topic, text=f"in-{topic}\n")
        equal(sent.returncode, 0, sent.stderr)
    in_a, in_b = alone.held("a"), alone.held("b")
    check(in_a and in_b and len(in_a | in_b) == 6, f"topics in both directories: {in_a}, {in_b}")
    alone.end()

    def served(good, bad):
        for topic in sorted(good):
            until(f"{topic} has a leader", 10, lambda topic=topic: alone.leads(topic))
            equal(alone.read(topic), [f"in-{topic}"], topic)
        for topic in sorted(bad):
            until(f"{topic} has no leader", 10, lambda topic=topic: not alone.leads(topic))

    for _ in range(2):
        os.rename(alone.directories["b"], alone.directories["b"] + ".away")
        with open(alone.directories["b"], "w"):
            alone.start_with("ab")
        served(in_a, in_b)
        alone.end()
        os.remove(alone.directories["b"])
        os.rename(alone.directories["b"] + ".away", alone.directories["b"])
        alone.start_with("ab")
        served(in_a | in_b, set())
        alone.end()
    alone.start_with("a")
    served(in_a, in_b)
    alone.end()


def stop_fails(folder, binaries):
    """A folder is in the way of a file that the stop must write."""
    cluster = Cluster(folder, binaries, brokers=2, controllers=1)
    cluster.start()
    commands = Commands(binaries, cluster.bootstrap)
    commands.run("topic", "create", "t", "-p", "1", "-r", "2")
    commands.run("produce", "t", lines="a\n")
    for broker, name in zip(cluster.brokers, (f"t-0/{1:020}.snapshot", ".kafka_cleanshutdown"), strict=True):
        os.mkdir(os.path.join(broker.logs, name))
        equal(broker.stop().status, 1, f"the exit status without {name}")
        check(name in broker.whole_log().partition("was not closed cleanly")[2], "the broker names the cause")
        check(not os.path.isfile(os.path.join(broker.logs, ".kafka_cleanshutdown")), "there is no clean-shutdown marker")
    cluster.stop()


def run_directories(suite, binaries):
    for name, test in (("directories: a disk that dies takes its partitions and no others", one_disk_dies),
                       ("directories: one of a node alone goes, comes back and is left out", one_of_a_node_alone),
                       ("directories: a failure during the stop gives exit status 1", stop_fails),
                       ("directories: a full disk hands its leaderships over and takes them back", disk_fills_up)):
        suite.run_in_folder(name, lambda folder, test=test: test(folder, binaries))
