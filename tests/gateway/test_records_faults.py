"""The API for records while processes die, partitions lack leaders, and many clients read slowly."""

import concurrent.futures
import contextlib
import functools
import http.client
import itertools
import resource
import socket
import threading
from collections.abc import Callable, Iterator

from harness.checks import check, equal
from harness.cluster import Cluster, Commands
from harness.process import Process
from harness.sanitizer import check_memory
from harness.suite import Suite
from harness.wait import until, until_equal

from gateway.records_client import WITHIN, Topic, new_topic, says
from gateway.stack import Stack, running


@contextlib.contextmanager
def writing(topic: Topic) -> Iterator[tuple[dict[str, tuple[int, int]], set[str]]]:
    """Posts distinct values from several threads. Yields where those were acknowledged, and which were refused."""
    acknowledged: dict[str, tuple[int, int]] = {}
    refused: set[str] = set()
    numbers, stop = itertools.count(), threading.Event()

    def write() -> None:
        while not stop.wait(0.002):
            value = str(next(numbers))
            with contextlib.suppress(OSError, http.client.HTTPException):
                reply = topic.http.request("POST", topic.path(key=value), value)
                result = reply.json().get("records", [{}])[0]
                if reply.status == 200:
                    acknowledged[value] = (result["partition"], result["offset"])
                elif not result.get("may_be_written"):
                    refused.add(value)

    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        writers = [pool.submit(write) for _ in range(8)]
        try:
            yield acknowledged, refused
        finally:
            stop.set()
        for writer in writers:
            writer.result()


def survive(topic: Topic, faults: list[Callable[[], object]]) -> dict[str, tuple[int, int]]:
    """Checks that the topic has each acknowledged record once and at its offset, and no refused one."""
    with writing(topic) as (acknowledged, refused):
        for fault in [*faults, lambda: None]:
            goal = len(acknowledged) + 100
            until("records are acknowledged", WITHIN, lambda goal=goal: len(acknowledged) > goal, every=0.01)
            fault()
    records = topic.await_partitions(3).records(limit=10_000)
    stored = {each["value"]: (each["partition"], each["offset"]) for each in records}
    equal(len(stored), len(records), "the number of distinct records")
    equal({value: place for value, place in acknowledged.items() if stored.get(value) != place}, {}, "lost records")
    equal(refused & stored.keys(), set(), "refused records that were written")
    return stored


def crash(process: Process) -> None:
    process.kill()
    process.start()


def kills(stack: Stack) -> None:
    node = stack.new_node()
    node.start()
    try:
        with running(stack.new_gateway(node.bootstrap)) as gateway:
            topic = new_topic(gateway, Commands(str(stack.binaries), node.bootstrap), "t", 3)
            before = survive(topic, [lambda: crash(gateway)])
            again = new_topic(gateway, Commands(str(stack.binaries), node.bootstrap), "u", 3)
            with again.events() as events:
                stored = survive(again, [lambda: crash(node)])
                equal(sorted(events.values(len(stored), tolerated=503)), sorted(stored), "a stream's records")
            equal(len(topic.await_partitions(3).records(limit=10_000)), len(before), "the earlier records")
    finally:
        node.kill()


def cluster_faults(stack: Stack) -> None:
    cluster = Cluster(stack.new_folder(), stack.binaries, brokers=3, controllers=1)
    cluster.start()
    commands = Commands(str(stack.binaries), cluster.bootstrap)
    with running(stack.new_gateway(cluster.bootstrap)) as gateway:
        replicated = new_topic(gateway, commands, "replicated", 3, "--replication-factor", "3")
        single = new_topic(gateway, commands, "single", 3, "--replication-factor", "1")
        single.add(*({"value": str(partition), "partition": partition} for partition in range(3)))
        with replicated.events() as events, single.events() as waiting:
            stored = survive(replicated, [cluster.broker(1).pause, cluster.broker(1).resume, cluster.broker(2).kill])
            equal(sorted(events.values(len(stored), tolerated=503)), sorted(stored), "a stream's records")
            says(waiting.take(1, "failure")[0].data, "is unavailable")
            page = single.get()
            (lost,) = page["unavailable"]
            equal({each["value"] for each in page["records"]}, {"0", "1", "2"} - {str(lost)}, "the available records")
            with concurrent.futures.ThreadPoolExecutor(1) as pool:
                stuck = pool.submit(single.post, "never", partition=lost, status=503)
                for _ in range(20):
                    check(single.post("keyless")["records"][0]["partition"] != lost,
                          "a leaderless partition was chosen")
                check(not stuck.done(), "other requests were answered only after the one that could not succeed")
                equal(stuck.result()["records"][0]["may_be_written"], False, "the fate of a record without a leader")
            cluster.broker(2).start()
            single.await_partitions(3).post("back", partition=lost)
            equal(waiting.values(21, tolerated=503)[-1], "back", "the stream after the outage")
            equal(single.values(cursor=page["cursor"], filter="value!=keyless"), [str(lost), "back"], "the partition")
    cluster.stop_cleanly()


def many_partitions(stack: Stack) -> None:
    count = 1000 if stack.long else 40
    topic = new_topic(stack.gateway, stack.commands, "records-wide", count)
    with topic.events() as events:
        topic.add(*({"key": str(n), "value": str(n)} for n in range(5 * count)))
        seen = events.take(5 * count)
    check(seen[-1].id and len(seen[-1].id) < 4000, f"the last event has a short ID: {seen[-1].id}")
    place = next(index for index, event in enumerate(seen) if event.id)
    with topic.events(seen[place].id) as resumed:
        equal(sorted(resumed.values(len(seen) - place - 1)), sorted(event.data["value"] for event in seen[place + 1:]),
              "the events after an ID")
    for order in "oldest", "newest":
        equal(sorted(map(int, topic.values(order=order, limit=count))), list(range(5 * count)), f"the pages of {order}")


def many_streams(stack: Stack) -> str:
    """Half of the clients begin with the history, and none of them reads until the memory has been measured."""
    count, rounds = (1000, 20) if stack.long else (100, 2)
    _, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    with running(stack.new_gateway()) as gateway, contextlib.ExitStack() as sockets:
        topic = new_topic(gateway, stack.commands, "records-crowd", 4)
        batch = [{"value": "x" * (900_000 if n == 0 else 1000), "key": str(n)} for n in range(500)]
        topic.add(*batch)
        for number in range(count):
            client = sockets.enter_context(socket.socket())
            client.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
            client.connect(("127.0.0.1", gateway.port))
            path = topic.path("events", from_=f"-{number // 8 + 1}" if number % 2 else None)
            client.sendall(f"GET {path} HTTP/1.1\r\nHost: localhost\r\n\r\n".encode())
        until_equal("the streams are open", WITHIN, lambda: gateway.metric("moldau_gateway_event_streams"), count)
        with topic.events() as eager:
            for _ in range(rounds):
                topic.add(*batch)
                equal(len(eager.take(len(batch))), len(batch), "the events of a client that reads")
        peak = gateway.memory("VmHWM")
        check_memory(peak, 100_000_000, "the gateway's peak memory")
    return f"{count} streams in {peak // 1_000_000} MB"


def keep_alive(stack: Stack) -> None:
    with new_topic(stack.gateway, stack.commands, "records-idle").events() as events:
        equal(events.next(), ("comment", None, "keep-alive"), "what an idle stream sends")


def run_records_faults(suite: Suite, stack: Stack) -> None:
    tests = [("kill -9 of the gateway or the broker loses nothing acknowledged", kills),
             ("a topic with many partitions", many_partitions), ("many slow streams take little memory", many_streams)]
    if stack.long:
        tests.append(("an idle stream is kept alive", keep_alive))
    if stack.long and not stack.is_kafka:
        tests.append(("brokers of a cluster hang and die", cluster_faults))
    for name, test in tests:
        suite.run(f"records: {name}", functools.partial(test, stack))
