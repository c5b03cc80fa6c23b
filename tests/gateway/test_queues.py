"""Queues over HTTP, and `moldau consume --queue`."""

import concurrent.futures
import contextlib
import functools
import json
import signal
import subprocess
import threading
import time
import urllib.parse
from collections.abc import Iterator
from typing import Any

from harness.checks import check, equal
from harness.cluster import Cluster, Commands
from harness.gateway import HttpClient
from harness.suite import Suite
from harness.wait import until, until_equal
from security.secured_node import acl

from gateway.records_client import ERROR, WITHIN, Topic, delete_topic, keep, new_topic, says
from gateway.stack import Stack, running

WAITING = "moldau_gateway_waiting_receives"


class Queue:
    def __init__(self, http: HttpClient, topic: str, group: str) -> None:
        self.http, self.topic, self.group = http, topic, group

    def path(self, route: str, **query: Any) -> str:
        return f"/v1/topics/{self.topic}/queues/{self.group}/{route}?{urllib.parse.urlencode(query, doseq=True)}"

    def receive(self, status: int = 200, **query: Any) -> Any:
        reply = self.http.call("POST", self.path("receive", **query), status=status)
        keep("#/components/schemas/QueueDelivery" if status == 200 else ERROR, reply)
        return reply

    def take(self, count: int, **query: Any) -> list[Any]:
        """Returns the next records, ordered by their values."""
        records: list[Any] = []

        def has_all() -> bool:
            records.extend(self.receive(limit=count - len(records), wait="10s", **query)["records"])
            return len(records) >= count

        until(f"{count} records are received", WITHIN, has_all, every=0.001)
        return sorted(records, key=lambda record: str(record["value"]))

    def settle(self, route: str, *records: Any, status: int = 200, **query: Any) -> Any:
        body = {"receipts": [record["receipt"] for record in records]}
        reply = self.http.call("POST", self.path(route, **query), body, status=status)
        response = "QueueSuccess" if status == 200 else "QueueFailure"
        keep(f"#/components/responses/{response}/content/application~1json/schema", reply)
        return reply


def new_queue(http: HttpClient, commands: Commands, name: str, partitions: int = 1,
              *configs: str) -> tuple[Topic, Queue]:
    """Returns a topic and a group of the same name. The group starts at the beginning."""
    commands.run("config", "set", "group", name, "share.auto.offset.reset=earliest", *configs)
    return new_topic(http, commands, name, partitions), Queue(http, name, name)


def deliveries(records: list[Any]) -> list[tuple[str, int]]:
    return [(record["value"], record["delivery_count"]) for record in records]


def outcomes(stack: Stack) -> None:
    topic, queue = new_queue(stack.gateway, stack.commands, "queue-outcomes", 2, "share.delivery.count.limit=2")
    topic.add(*({"value": value, "partition": number % 2} for number, value in enumerate("abcd")))
    a, b, c, d = first = queue.take(4, lock="60s")
    equal(deliveries(first), [(value, 1) for value in "abcd"], "the first deliveries")
    equal(queue.receive(), {"records": []}, "a receive while all records are locked")
    with running(stack.new_gateway()) as other:
        elsewhere = Queue(other, queue.topic, queue.group)
        for _ in range(2):
            equal(elsewhere.settle("acknowledge", c), {"succeeded": 1, "failed": 0}, "an acknowledgement elsewhere")
        equal(elsewhere.settle("renew", a, b, lock="50s")["lock_ms"], 50_000, "the renewed lock")
    stack.gateway.call("POST", queue.path("reject", receipt=d["receipt"]))
    stack.gateway.call("POST", queue.path("release"), a["receipt"] + "\n")
    (again,) = queue.take(1)
    equal(deliveries([again]), [("a", 2)], "the released record")
    report = queue.settle("acknowledge", a, b, status=409)
    equal([result.get("error_code") for result in report["results"]], [409, None], "an old and a valid receipt")
    queue.settle("release", again)
    equal(queue.receive(), {"records": []}, "a receive after the delivery limit")
    says(Queue(stack.gateway, queue.topic, "another").settle("acknowledge", b, status=400), "another group")


def long_polls(stack: Stack) -> None:
    topic = new_topic(stack.gateway, stack.commands, "queue-waits", 3)
    topic.post("before the group")
    queue = Queue(stack.gateway, topic.name, "queue-waits")
    first = queue.receive()
    equal((first["records"], first["skipped"]), ([], 1), "what a new group receives")
    check("from=earliest" in first["warning"] and "share group skips" in stack.node.whole_log(), "the warnings")
    equal(queue.receive(), {"records": []}, "the second response")
    count = 24
    with concurrent.futures.ThreadPoolExecutor(count) as pool:
        waits = [pool.submit(queue.take, 1) for _ in range(count)]
        until_equal("waiting receives", WITHIN, lambda: stack.gateway.metric(WAITING), count, every=0.02)
        topic.add(*({"value": f"{number:02}", "partition": number % 3} for number in range(count)))
        records = [wait.result()[0] for wait in waits]
    equal(sorted(deliveries(records)), [(f"{number:02}", 1) for number in range(count)], "one record for each")
    equal(queue.settle("acknowledge", *records)["succeeded"], count, "receipts of many receives in one request")

    with contextlib.closing(stack.gateway.connect()) as impatient:
        impatient.request("POST", queue.path("receive", wait="60s"))
        until_equal("waiting receives", WITHIN, lambda: stack.gateway.metric(WAITING), 1, every=0.02)
    until_equal("waiting receives", WITHIN, lambda: stack.gateway.metric(WAITING), 0, every=0.02)
    topic.post("later")
    equal(deliveries(queue.take(1)), [("later", 1)], "the record after a client has left")

    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        doomed = pool.submit(queue.receive, 404, wait="60s")
        until_equal("waiting receives", WITHIN, lambda: stack.gateway.metric(WAITING), 1, every=0.02)
        delete_topic(topic, stack.commands)
        doomed.result()


def expired_locks(stack: Stack) -> None:
    topic, queue = new_queue(stack.gateway, stack.commands, "queue-expiry")
    topic.post("slow")
    (first,) = queue.take(1, lock="1s")
    equal(deliveries(again := queue.take(1)), [("slow", 2)], "the delivery after the lock has expired")
    says(queue.settle("renew", first, status=409), "INVALID_RECORD_STATE")
    queue.settle("reject", *again)
    queue.settle("renew", first, status=409)


def described(commands: Commands, group: str) -> Any:
    """Warnings can follow the JSON."""
    (facts,), _ = json.JSONDecoder().raw_decode(commands.run("group", "describe", group, "--json"))
    return facts


def growing_topics(stack: Stack) -> None:
    """The group has default configs, and no worker asks while its topic changes."""
    commands, name = stack.commands, "queue-growth"
    topic, queue = new_topic(stack.gateway, commands, name), Queue(stack.gateway, name, name)
    topic.post("existing")
    queue.settle("acknowledge", *queue.take(1, **{"from": "earliest"}))

    def delivers_all(values: str) -> None:
        topic.add(*({"value": value, "partition": number} for number, value in enumerate(values)))
        until_equal("the lag", WITHIN, lambda: described(commands, name)["total_lag"], len(values), every=0.02)
        equal(deliveries(queue.take(len(values))), [(value, 1) for value in values], "the records")

    stack.gateway.call("POST", f"/console/api/topics/{name}/partitions", {"count": 4})
    topic.await_partitions(4)
    delivers_all("abcd")
    delete_topic(topic, commands)
    new_topic(stack.gateway, commands, name, 2)
    delivers_all("ef")
    equal(sorted(commands.run("consume", name, "-g", "queue-late", "--queue", "--from", "earliest", "-n", "2").split()),
          ["e", "f"], "the records of a new group")


def delays(stack: Stack) -> None:
    topic, queue = new_queue(stack.gateway, stack.commands, "queue-delays", 1, "share.partition.max.record.locks=100",
                             "moldau.share.delivery.delay.max.ms=3600000")

    def in_flight() -> Any:
        return described(stack.commands, queue.group)["partitions"][0]["in_flight"]

    two_hours_ago = int(time.time() - 7200) * 1000
    topic.add({"value": "slow", "timestamp": two_hours_ago})
    topic.add({"value": "later", "headers": {"moldau-delay-ms": "3600000"}}, *({"value": "job"} for _ in range(300)))
    queue.settle("release", *queue.take(1), delay="50ms")
    until("the delay ends", WITHIN, lambda: in_flight()["ranges"][0]["state"] == "available", every=0.02)
    equal(deliveries(slow := queue.take(1)), [("slow", 2)], "the record after its delay")
    queue.settle("release", *slow, delay="2h")
    for route, query in ("acknowledge", {}), ("acknowledge", {}), ("release", {"delay": "1h"}):
        equal(deliveries(records := queue.take(98)), [("job", 1)] * 98, "the records behind the delayed ones")
        queue.settle(route, *records, status=200, **query)
    equal(queue.receive(), {"records": []}, "a receive while 100 records are delayed")
    page = stack.gateway.call("GET", f"/console/api/groups/{queue.group}")
    check(page["oldest_age_ms"] >= 7_200_000 and "100 delayed" in page["stall"], page)
    check(page["stall"] in stack.commands.run("group", "describe", queue.group), "the command names the cause")
    stack.commands.run("topic", "delete-records", topic.name, "--before", "302", "--yes")
    equal(in_flight()["removed"], 106, "the removed records")


def rolling_restart(stack: Stack) -> None:
    cluster = Cluster(stack.new_folder(), stack.binaries, brokers=3, controllers=1)
    cluster.start()
    commands = Commands(str(stack.binaries), cluster.bootstrap)
    with running(stack.new_gateway(cluster.bootstrap)) as gateway:
        topic, queue = new_queue(gateway, commands, "jobs", 3)
        topic.add(*({"value": value, "partition": number % 3} for number, value in enumerate("abcd")))
        *held, delayed = queue.take(4, lock="6h")
        queue.settle("release", delayed, delay="1h")
        for broker in cluster.brokers:
            broker.restart()
            until("the cluster is healthy", WITHIN, functools.partial(is_healthy, commands))
            until_equal("a receive while all records are held or delayed", WITHIN, queue.receive, {"records": []})
            equal(queue.settle("renew", *held, lock="6h")["lock_ms"], 21_600_000, "the renewed locks")
        queue.settle("acknowledge", *held)
        facts = described(commands, "jobs")
        equal((facts["total_lag"], facts["partitions"][0]["in_flight"]["delayed"]), (1, 1), "what is left")
    cluster.stop_cleanly()


def refusals(stack: Stack) -> None:
    topic = new_topic(stack.gateway, stack.commands, "queue-refusals")
    topic.post("a")
    stack.commands.run("consume", topic.name, "-g", "queue-classic", "-n", "1")
    says(Queue(stack.gateway, topic.name, "queue-classic").receive(409), "other type of group")
    says(Queue(stack.gateway, "queue-missing", "g").receive(404), "does not exist")
    says(Queue(stack.gateway, topic.name, "g" * 2000).receive(400), "1024 bytes")
    stack.gateway.call("GET", Queue(stack.gateway, topic.name, "g").path("receive"), status=405)


def permissions(stack: Stack) -> None:
    secured, name = stack.secured, "queue-acl"
    secured.node.add_users("queue-worker", "queue-no-group", "queue-no-topic")
    secured.node.allow(*(acl(user, "Read", "topic", name) for user in ("queue-worker", "queue-no-group")),
                       *(acl(user, "Read", "group", name) for user in ("queue-worker", "queue-no-topic")),
                       acl("queue-no-topic", "Describe", "topic", name))
    topic, _ = new_queue(secured.user("alice"), secured.commands, name)
    topic.post("secret")
    worker = Queue(secured.user("queue-worker"), name, name)
    (record,) = worker.take(1, lock="60s")
    for missing in "group", "topic":
        denied = Queue(secured.user(f"queue-no-{missing}"), name, name)
        says(denied.receive(403), f"{missing.upper()}_AUTHORIZATION_FAILED")
        says(denied.settle("reject", record, status=403), f"{missing.upper()}_AUTHORIZATION_FAILED")
    worker.settle("renew", record)


def in_front_of_kafka(stack: Stack) -> None:
    topic = new_topic(stack.gateway, stack.commands, "queue-kafka")
    says(Queue(stack.gateway, topic.name, "queue-kafka").receive(501), "Apache Kafka")


@contextlib.contextmanager
def consuming(commands: Commands, name: str, output: Any) -> Iterator["subprocess.Popen[str]"]:
    words = [commands.program, "consume", name, "-g", name, "--queue", "--brokers", commands.bootstrap]
    with subprocess.Popen(words, stdout=output, stderr=subprocess.PIPE, text=True) as process:
        try:
            yield process
        finally:
            process.kill()


def command(stack: Stack) -> None:
    topic, _ = new_queue(stack.gateway, stack.commands, "queue-command", 2)
    topic.add(*({"value": value, "partition": number % 2} for number, value in enumerate("abcde")))
    words = ("consume", topic.name, "-g", topic.name, "--queue")
    with open("/dev/full", "w") as full, consuming(stack.commands, topic.name, full) as failing:
        check("cannot write" in failing.communicate(timeout=WITHIN)[1], "a full disk is reported")
    values = stack.commands.run(*words, "-n", "2").split()
    with consuming(stack.commands, topic.name, subprocess.PIPE) as process:
        assert process.stdout is not None
        values += [process.stdout.readline().strip() for _ in range(3)]
        process.send_signal(signal.SIGINT)
        equal((process.communicate(timeout=WITHIN), process.returncode), (("", ""), 0), "the interrupted command")
    equal(sorted(values), list("abcde"), "the records of both commands")
    topic.post("f")
    equal(json.loads(stack.commands.run(*words, "--json", "-n", "1"))["value"], "f", "the only record that is left")
    if stack.long:
        equal(stack.commands.run(*words, "--exit-at-end"), "", "the output for an empty queue")
    for mistake in ("--no-commit",), ("--from", "1h"), ("--isolation", "committed"):
        check("cannot be combined with --queue" in stack.commands.run(*words, *mistake, code=2), mistake)


def killed_brokers(stack: Stack) -> str:
    """Workers at two gateways finish every record, and never get one again after its acknowledgement."""
    cluster = Cluster(stack.new_folder(), stack.binaries, brokers=3, controllers=1)
    cluster.start()
    commands = Commands(str(stack.binaries), cluster.bootstrap)
    acknowledged: dict[str, int] = {}
    counts: list[tuple[str, int]] = []
    stop = threading.Event()

    def work(receiver: Queue, acknowledger: Queue) -> None:
        while not stop.is_set():
            reply = receiver.http.request("POST", receiver.path("receive", limit=3, wait="1s", lock="5s"))
            check(reply.status in (200, 503), reply.text)
            for record in reply.json().get("records", []):
                check(record["value"] not in acknowledged or record["delivery_count"] < acknowledged[record["value"]],
                      f"{record} was delivered after its acknowledgement")
                counts.extend(deliveries([record]))
                path = acknowledger.path("acknowledge", receipt=record["receipt"])
                done = acknowledger.http.request("POST", path)
                check(done.status in (200, 409, 503), done.text)
                if done.status == 200:
                    acknowledged[record["value"]] = max(record["delivery_count"], acknowledged.get(record["value"], 0))

    with running(stack.new_gateway(cluster.bootstrap)) as one, running(stack.new_gateway(cluster.bootstrap)) as two:
        commands.run("config", "set", "group", "g", "share.auto.offset.reset=earliest", "share.delivery.count.limit=10")
        topic = new_topic(one, commands, "jobs", 6, "--replication-factor", "3")
        queues = [Queue(gateway, "jobs", "g") for gateway in (one, two)]
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            workers = [pool.submit(work, queues[number % 2], queues[1 - number % 2]) for number in range(4)]

            def await_values(count: int) -> None:
                until(f"{count} records are received", WITHIN,
                      lambda: [each.result() for each in workers if each.done()] or len(dict(counts)) >= count, 0.01)

            try:
                for turn, broker in enumerate(cluster.brokers):
                    topic.add(*({"key": str(n), "value": str(n)} for n in range(200 * turn, 200 * turn + 200)))
                    await_values(200 * turn + 50)
                    broker.kill()
                    await_values(200 * turn + 200)
                    broker.start()
                    until("the cluster is healthy", WITHIN, functools.partial(is_healthy, commands))
            finally:
                stop.set()
        for worker in workers:
            worker.result()
    cluster.stop_cleanly()
    equal(len(set(counts)), len(counts), "the number of distinct deliveries")
    return f"{len(counts)} deliveries of 600 records"


def is_healthy(commands: Commands) -> bool:
    words = [commands.program, "cluster", "health", "--brokers", commands.bootstrap]
    return subprocess.run(words, capture_output=True, timeout=WITHIN).returncode == 0


def run_queues(suite: Suite, stack: Stack) -> None:
    tests = [("the command acknowledges what it has written", command)]
    if stack.is_kafka:
        tests += [("Apache Kafka is refused clearly", in_front_of_kafka)]
    else:
        tests += [("each outcome works at any gateway", outcomes), ("long polls share the records", long_polls),
                  ("refusals name their cause", refusals), ("the caller's ACLs decide", permissions),
                  ("added partitions and a recreated topic skip nothing", growing_topics),
                  ("delayed records stop a partition only at its limit", delays)]
    if stack.long and not stack.is_kafka:
        tests += [("an expired lock is lost", expired_locks), ("locks outlast a rolling restart", rolling_restart)]
        suite.run("queues: workers outlast killed brokers", functools.partial(killed_brokers, stack))
    for name, test in tests:
        suite.run(f"queues: {name}", functools.partial(test, stack))
