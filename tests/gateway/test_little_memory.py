"""A gateway with little memory refuses the records that it cannot hold, and never skips them."""

import concurrent.futures
import functools
import tempfile

from harness.checks import equal
from harness.gateway import Gateway, HttpClient
from harness.suite import Suite
from harness.wait import until

from gateway.proxy_clients import WITHIN, Instance, kcat
from gateway.records_client import Topic, new_topic, says
from gateway.stack import Stack, running
from gateway.test_queues import Queue, new_queue


def small_gateway(stack: Stack) -> Gateway:
    return stack.new_gateway(settings={"memory.bytes": str(64 << 20)})


def produce(stack: Stack, topic: str, value: bytes) -> None:
    """Writes a compressed batch with one record."""
    with tempfile.NamedTemporaryFile(dir=stack.folder) as file:
        file.write(value)
        file.flush()
        kcat(stack, "-P", "-t", topic, "-z", "zstd", "-X", "message.max.bytes=64000000", file.name)


def refusal(stack: Stack, size: int, place: str) -> None:
    name = f"little-memory-{size}"
    new_queue(stack.gateway, stack.commands, name)
    for value in b"first", b"x" * size, b"last":
        produce(stack, name, value)
    with running(small_gateway(stack)) as http:
        topic = Topic(http, name)
        page = topic.get(from_="earliest")
        equal(([each["value"] for each in page["records"]], page["at_end"]), (["first"], False), "the first page")
        errors = [topic.get(502, cursor=page["cursor"]), topic.get(502, last=3)]
        with topic.events(from_="earliest") as events:
            equal(events.values(1), ["first"], "the stream's records")
            errors.append(events.take(1, "failure")[0].data)

        instance = Instance(http, f"{name}-proxy").assign(name, 0)
        equal(instance.values(1), ["first"], "the instance's records")
        errors += [http.call("GET", instance.path + "/records?timeout=30000", status=502) for _ in range(2)]
        instance.commit()
        equal(instance.committed(), {0: 1}, "the committed offset")

        queue = Queue(http, name, name)
        queue.settle("acknowledge", *queue.take(1))
        # These are more attempts than a record has deliveries.
        errors += [queue.receive(502, wait="30s") for _ in range(7)]
    for error in errors:
        for words in f"{name}-0", place, "memory.bytes":
            says(error, words)
    rest = Queue(stack.gateway, name, name).take(2)
    equal([(len(each["value"]), each["delivery_count"]) for each in rest], [(4, 1), (size, 1)], "the queue's rest")


def whole_pages(stack: Stack) -> None:
    topic = new_topic(stack.gateway, stack.commands, "little-memory-pages")
    produce(stack, topic.name, bytes(900_000))
    with running(small_gateway(stack)) as gateway:
        def read(_: int) -> int:
            return len(Topic(HttpClient(gateway.port), topic.name).get(from_="earliest")["records"][0]["value"])

        until("the topic is known", WITHIN, lambda: gateway.request("GET", topic.path()).status == 200)
        with concurrent.futures.ThreadPoolExecutor(16) as pool:
            equal(list(pool.map(read, range(16))), [900_000] * 16, "the sizes of the values")


def run_little_memory(suite: Suite, stack: Stack) -> None:
    if stack.is_kafka:
        return
    suite.run("little memory: a large record is refused on every route",
              functools.partial(refusal, stack, 3_000_000, "record at offset 1"))
    suite.run("little memory: a large batch is refused on every route",
              functools.partial(refusal, stack, 12_000_000, "batch at offset 1"))
    suite.run("little memory: pages beyond their reservation arrive whole", functools.partial(whole_pages, stack))
