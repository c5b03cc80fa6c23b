"""Share groups on one partition: CPU per record, many consumers, and the time after a consumer is killed."""

import argparse
import os
import subprocess
import time
from statistics import median
from typing import Any

from harness import deps
from harness.checks import check, equal
from harness.process import cpu_seconds, run, spawn

KILLS = 5
# A window of 2,000 records, which is the default, gives each of 100 consumers 20.
CROWD, CROWD_PER_POLL = 100, 20


def create(node: Any, args: argparse.Namespace, name: str) -> None:
    brokers = ("--brokers", node.bootstrap)
    run([args.moldau, "topic", "create", name, "-p", 1, *brokers])
    run([args.moldau, "config", "set", "group", name, "share.auto.offset.reset=earliest", *brokers])


def start(*command: object) -> "subprocess.Popen[Any]":
    return spawn([str(word) for word in command], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)


def next_line(program: "subprocess.Popen[Any]") -> str:
    assert program.stdout
    return str(program.stdout.readline()).strip()


def read(node: Any, args: argparse.Namespace, name: str, records: int, *options: object) -> tuple[float, float]:
    """Returns the broker's microseconds of CPU per record, and the records per second."""
    create(node, args, name)
    load = deps.go_program("queue-load", os.path.join(os.path.dirname(__file__), "queue_load"))
    program = start("timeout", 600, load, "-bootstrap", node.bootstrap, "-name", name, "-records", records, *options)
    equal(next_line(program), "start", "the load program's first line")
    os.sync()  # Kafka has not synced what was produced.
    cpu, began = cpu_seconds(node.process.pid), time.monotonic()
    print(file=program.stdin, flush=True)
    accepted = int(next_line(program))
    figures = (cpu_seconds(node.process.pid) - cpu) / accepted * 1e6, accepted / (time.monotonic() - began)
    program.communicate("\n")
    return figures


def takeover_seconds(node: Any, args: argparse.Namespace, name: str) -> float:
    """Returns the time from killing the holder of a record until a waiting consumer has it."""
    def produce(value: str) -> None:
        run([args.moldau, "produce", name, "--brokers", node.bootstrap], stdin=value + "\n")

    def worker(mode: str) -> "subprocess.Popen[Any]":
        return start("timeout", 120, *command, mode) if mode != "hold" else start(*command, mode)

    command = [deps.go(True), "franz", "queue", node.bootstrap, name, name]
    create(node, args, name)
    produce("accept held")
    holder = worker("hold")
    equal(next_line(holder), "got\t1 accept held", "what the holder got")
    other = worker("record_limit")
    for _ in range(3):  # The holder's library fetches ahead, and may take the first of these.
        produce("accept other")
        time.sleep(0.1)
    equal(next_line(other), "got\t1 accept other", "what the other consumer got first")
    time.sleep(0.7)  # The kill falls into the middle of a fetch.
    began = time.monotonic()
    holder.kill()
    while (line := next_line(other)) != "got\t2 accept held":
        check(line, "the other consumer ended without the record")
    seconds = time.monotonic() - began
    other.terminate()
    other.wait()
    return seconds


def queues(node: Any, args: argparse.Namespace) -> dict[str, float]:
    single = read(node, args, "single", args.queue_records // 10, "-consumers", 8, "-per-poll", 16, "-flush-each")
    polled = read(node, args, "polled", args.queue_records, "-consumers", 4)
    crowd = read(node, args, "crowd", args.queue_records, "-consumers", CROWD, "-per-poll", CROWD_PER_POLL)
    return {
        "queue, a request per acknowledgement: CPU per record": single[0],
        "queue, a request per acknowledgement: records a second": single[1],
        "queue, acknowledgements sent per poll: CPU per record": polled[0],
        "queue, acknowledgements sent per poll: records a second": polled[1],
        "queue, 100 consumers: CPU per record": crowd[0],
        "queue, 100 consumers: records a second": crowd[1],
        "queue, a killed consumer's record is delivered again": median(
            takeover_seconds(node, args, f"killed{number}") for number in range(1 if args.quick else KILLS)),
    }
