"""Share groups with real clients and Kafka's tools, on one node and on three brokers that are killed."""

import collections
import itertools
import json
import os
import re
import signal

from client.consumer_groups import Member
from harness import deps
from harness.checks import check, equal
from harness.jvm import java_command
from harness.kafka_tools import Tools
from harness.process import run
from harness.wait import until, until_equal

LIBRARIES = ("java", "librdkafka", "franz-go")
MODES = {"java": ("batch_optimized", "record_limit"), "librdkafka": ("batch_optimized",),
         "franz-go": ("batch_optimized", "record_limit")}
LIMIT = 3
# These are the delivery counts with which a record of each kind arrives if nothing fails.
DELIVERIES = {"accept": [1], "retry": [1, 2], "reject": [1], "poison": [1, 2, 3]}
SETTINGS = {"group.share.min.record.lock.duration.ms": "1000", "group.share.min.heartbeat.interval.ms": "500",
            "group.share.heartbeat.interval.ms": "500", "share.coordinator.state.topic.num.partitions": "4"}
TIMEOUT = 120


class Queue:
    """A new topic, the share group of the same name, and its workers. Leaving the context kills the workers."""

    def __init__(self, context, node, name, partitions, replicas=1):
        self.context, self.node, self.name, self.workers = context, node, name, []
        self.has_dead_letters = context.against != "kafka"  # Apache Kafka has them from 4.4 on.
        self.moldau("topic", "create", name, "-p", partitions, "-r", replicas)
        self.configure("share.auto.offset.reset=earliest", f"share.delivery.count.limit={LIMIT}",
                       "share.record.lock.duration.ms=60000")
        if self.has_dead_letters:
            prefix = "errors.deadletterqueue"
            self.moldau("topic", "create", f"dlq.{name}", "-r", replicas, "-c", f"{prefix}.group.enable=true")
            self.configure(f"{prefix}.topic.name=dlq.{name}", f"{prefix}.copy.record.enable=true")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for worker in self.workers:
            worker.process.kill()
            Member.alive[:] = [each for each in Member.alive if each is not worker]

    def moldau(self, *words, **options):
        return run([self.context.binary, *words, "--brokers", self.node.bootstrap], TIMEOUT, **options).out

    def configure(self, *settings):
        self.moldau("config", "set", "group", self.name, *settings)

    def produce(self, values, *options):
        self.moldau("produce", self.name, "-K", "|", *options, stdin="".join(f"{value}|{value}\n" for value in values))

    def start(self, library, mode="batch_optimized"):
        command = {
            "java": lambda: [*java_command(deps.java(self.context.install)), "QueueWorker"],
            "librdkafka": lambda: [deps.python(), os.path.join(deps.CLIENTS, "py", "confluent_queue.py")],
            "franz-go": lambda: [deps.go(self.context.install), "franz", "queue"],
        }[library]()
        log = os.path.join(self.node.folder, f"{self.name}.{len(self.workers)}.log")
        self.workers.append(Member([*command, self.node.bootstrap, self.name, self.name, mode], log))
        return self.workers[-1]

    def deliveries(self):
        """Returns the sorted delivery counts with which the workers got each value."""
        counts = collections.defaultdict(list)
        for line in itertools.chain.from_iterable(worker.lines("got") for worker in self.workers):
            count, value = line.split(" ", 1)
            counts[value].append(int(count))
        return {value: sorted(each) for value, each in counts.items()}

    def dead_letters(self):
        return self.moldau("consume", f"dlq.{self.name}", "--exit-at-end", ok=False).splitlines()

    def await_finished(self):
        """Waits until the group has no lag."""
        def lag():
            groups = json.loads(self.moldau("group", "list", "--lag", "--json", ok=False) or "[]")
            return next((group["lag"] for group in groups if group["group"] == self.name), None)

        until_equal("the lag", TIMEOUT, lag, 0, every=0.2)

    def close(self, worker):
        equal(worker.end(signal.SIGTERM).lines("closed"), ["closed"], f"the end of {worker.log}")


def mixed_values(first, count):
    kinds = ["accept"] * 4 + list(DELIVERIES)
    return [f"{kinds[number % len(kinds)]} {number}" for number in range(first, first + count)]


def given_up(values):
    return {value for value in values if value.startswith(("reject", "poison"))}


def acknowledge_each_record(context, node, library, mode):
    with Queue(context, node, f"each.{library}.{mode}", partitions=3) as queue:
        values = mixed_values(0, 80)
        queue.produce(values[:40])
        worker = queue.start(library, mode)
        queue.produce(values[40:], "--compression", "zstd")
        expected = {value: DELIVERIES[value.split()[0]] for value in values}
        until_equal("the deliveries", TIMEOUT, queue.deliveries, expected)
        queue.await_finished()
        queue.close(worker)
        equal(queue.deliveries(), expected, "the deliveries at the end")
        equal(worker.lines("refused"), [], "refused acknowledgements")
        if queue.has_dead_letters:
            equal(sorted(queue.dead_letters()), sorted(given_up(values)), "the dead letters")


def take_over_from_killed_workers(context, node):
    """The locks last a minute and the records are given up after the fourth delivery, so each kill must count once."""
    with Queue(context, node, "killed", partitions=1) as queue:
        queue.configure("share.delivery.count.limit=4")
        queue.produce(["accept 0"])
        for count, library in enumerate(LIBRARIES, 1):
            worker = queue.start(library, "hold")
            until_equal("the deliveries", TIMEOUT, queue.deliveries, {"accept 0": list(range(1, count + 1))})
            worker.end(signal.SIGKILL)
        queue.start("franz-go")
        queue.await_finished()
        equal(queue.deliveries(), {"accept 0": [1, 2, 3, 4]}, "the deliveries")


def renew_a_lock(context, node, library):
    with Queue(context, node, f"renew.{library}", partitions=1) as queue:
        queue.configure("share.record.lock.duration.ms=6000")  # The worker takes eight seconds.
        queue.produce(["slow 0"])
        worker = queue.start(library)
        queue.await_finished()
        equal(queue.deliveries(), {"slow 0": [1]}, "the deliveries")
        equal(worker.lines("refused"), [], "refused acknowledgements")


def use_kafkas_tools(context, node):
    tools = Tools(deps.kafka_lib(context.install), node.bootstrap, node.folder)

    def shows(pattern, *words):
        text = tools.out("kafka-share-groups", *words)
        check(re.search(pattern, text), f"kafka-share-groups {' '.join(words)}: {text}")

    with Queue(context, node, "tools", partitions=1) as queue:
        group, values = ("--group", "tools"), [f"accept {number}" for number in range(10)]
        queue.produce(values)
        worker = queue.start("franz-go")
        queue.await_finished()
        shows(r"tools\s+Stable", "--list", "--state")
        shows(r"tools\s+tools\s+0\s+10\s+0", "--describe", *group)
        shows(r"franz-go.*tools:0", "--describe", "--members", *group)
        refused = tools.run("kafka-share-groups", "--delete", *group, ok=False).text()
        check("not EMPTY" in refused, refused)
        queue.close(worker)
        shows(r"tools\s+tools\s+0\s+0", "--reset-offsets", "--to-earliest", "--topic", "tools", "--execute", *group)
        read = tools.out("kafka-console-share-consumer", "--topic", "tools", "--max-messages", 10, *group,
                         timeout=TIMEOUT)
        equal(read.splitlines(), values, "what is read after the reset")
        shows(r"tools\s+Successful", "--delete-offsets", "--topic", "tools", *group)
        shows("was successful", "--delete", *group)
        check("tools" not in queue.moldau("group", "list").split(), "the group is still listed")


def survive_kills(context, kills):
    """Each broker is killed while it has records in flight. A delivery is counted first, so no count occurs twice."""
    cluster = context.new_cluster(SETTINGS)
    cluster.start()
    cluster.bootstrap = cluster.all_brokers()
    with Queue(context, cluster, "failover", partitions=3, replicas=3) as queue:
        values = []

        def produce():
            more = mixed_values(len(values), 100)
            queue.produce(more)
            values.extend(more)
            until("some of the new records arrive", TIMEOUT, lambda: queue.deliveries().keys() & more, every=0.01)

        def occupy_workers():
            more = [f"pause {len(values) + partition}" for partition in range(3)]
            for partition, value in enumerate(more):
                queue.produce([value], "-p", partition)
            values.extend(more)
            until("the workers hold records", TIMEOUT, lambda: queue.deliveries().keys() >= set(more), every=0.01)

        workers = [queue.start(library, MODES[library][-1]) for library in LIBRARIES]
        until("every worker gets records", TIMEOUT,
              lambda: produce() or all(each.lines("got") for each in workers), every=0.5)
        for broker in itertools.islice(itertools.cycle("123"), kills):
            occupy_workers()
            cluster.dev("kill", "broker", broker)
            produce()
            cluster.dev("restart", "broker", broker)
            cluster.await_healthy()
        queue.await_finished()
        for worker in workers:
            queue.close(worker)
        deliveries, dead_letters = queue.deliveries(), set(queue.dead_letters())
        equal(sorted(set(values) - deliveries.keys() - dead_letters), [], "records that were lost")
        equal(sorted(given_up(values) - dead_letters), [], "records that are missing among the dead letters")
        wrong = {value: each for value, each in deliveries.items() if len(set(each)) < len(each) or each[-1] > LIMIT}
        equal(wrong, {}, "records whose delivery count was repeated or is above the limit")
    cluster.stop()
    return f"{len(values)} records, {sum(len(worker.lines('refused')) for worker in workers)} refused acknowledgements"


def run_share_groups(suite, context):
    def on_the_node(test, *arguments):
        return lambda: test(context, node, *arguments)

    tests = [(f"{library} acknowledges each record, {mode}", on_the_node(acknowledge_each_record, library, mode))
             for library in LIBRARIES for mode in MODES[library]]
    tests += [("the records of a killed worker go to others", on_the_node(take_over_from_killed_workers)),
              ("kafka-share-groups and kafka-console-share-consumer", on_the_node(use_kafkas_tools))]
    if context.long:
        tests += [(f"{library} renews a lock", on_the_node(renew_a_lock, library)) for library in ("java", "franz-go")]
    tests = [(f"share groups: {name}", test) for name, test in tests if suite.wants(f"share groups: {name}")]
    if tests:
        node = context.new_node(SETTINGS)
        node.start()
        suite.run_all(tests, at_once=3)
        node.stop()
    if context.against != "kafka":
        suite.run("share groups: three libraries go on while brokers are killed",
                  lambda: survive_kills(context, kills=12 if context.long else 3))
