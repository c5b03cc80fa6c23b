#!/usr/bin/env python3
"""Measures what TLS and ACLs cost in Moldau and in Apache Kafka, on one node with a plaintext and a TLS listener."""

import argparse
import json
import pathlib
import resource
import statistics
import subprocess
import sys
import tempfile
import time
import types
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from bench import node as nodes, pages, report, workloads
from harness import deps
from harness.ports import free_port
from harness.tree import ROOT
from harness.wait import until
from security.peer import Peer, tls
from security.secured_node import World, acl

MANY = 10_000
Figures = dict[str, float]


class Side:
    def __init__(self, world: World, name: str, control: Any) -> None:
        ports = [free_port() for _ in range(3)]
        self.world, self.ports = world, {"plain": ports[0], "TLS": ports[2]}
        listeners = f"PLAINTEXT://127.0.0.1:{ports[0]},SSL://127.0.0.1:{ports[2]}"
        settings = {
            "listeners": listeners,
            "ssl.keystore.type": "PEM",
            "ssl.keystore.location": world.server / "both.pem",
            "ssl.truststore.type": "PEM",
            "ssl.truststore.location": world.ca / "ca.crt",
            "ssl.client.auth": "requested",
            "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "super.users": "User:ANONYMOUS",
            "socket.listen.backlog.size": 4096,
        }
        folder = str(world.new_folder() / name)
        self.node: Any
        if name == "moldau":
            self.node = nodes.Moldau(folder, control, world.moldau, settings, port=ports[0])
        else:
            settings |= {
                "listeners": f"{listeners},CONTROLLER://127.0.0.1:{ports[1]}",
                "advertised.listeners": listeners,
                "listener.security.protocol.map": "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL",
            }
            self.node = nodes.Kafka(folder, control, deps.kafka_lib(False), settings, port=ports[0],
                                    controller_port=ports[1])

    def load(self, way: str, *arguments: object) -> Figures:
        command = [
            self.world.binaries / "bench_load",
            *arguments,
            "--pid",
            self.node.process.pid,
            "--bootstrap",
            f"127.0.0.1:{self.ports[way]}",
        ]
        if way == "TLS":
            command += ["--set", "security.protocol=ssl", "--set", f"ssl.ca.location={self.world.ca}/ca.crt"]
        return dict(json.loads(subprocess.check_output([*map(str, command)], timeout=600).splitlines()[-1]))


def volume(side: Side) -> Figures:
    """The listeners take turns. The client's queues are short, because memory that a virtual machine touches for the
    first time costs more than encryption."""
    found = {}

    def measure(what: str, units: list[str], *load: object) -> None:
        turns = [{way: side.load(way, *load) for way in side.ports} for _ in range(3)]
        for way in side.ports:
            cpu, seconds = (
                statistics.median(turn[way][key] / turn[way]["bytes"] for turn in turns)
                for key in ("broker_cpu_s", "seconds")
            )
            found.update({f"{what}, {way}: {unit}": 1e-6 / seconds if unit == "MB/s" else cpu * 1e9 for unit in units})

    for topic in "in", "out":
        side.node.create_topic(topic, workloads.PARTITIONS)
    produce = ["produce", "--set", "acks=1", "--set", "queue.buffering.max.kbytes=32768", "--topic"]
    side.load("TLS", *produce, "in", "--records", pages.CYCLE // 1024)
    measure("produce", ["MB/s"], *produce, "in", "--warm", 100_000, "--records", 800_000)
    measure("produce", ["CPU s/GB"], *produce, "in", "--rate", 125_000, "--records", 300_000)
    side.load("TLS", *produce, "out", "--records", 200_000)
    consume = "consume --topic out --partitions 100 --records 200000 --passes 6 --set fetch.wait.max.ms=10"
    unbraked = "--set queued.max.messages.kbytes=1000000 --set queued.min.messages=1000000"
    measure("fetch", ["CPU s/GB", "MB/s"], *consume.split(), *unbraked.split())
    return found | {
        f"{what}: MB/s, TLS / plain": found[f"{what}, TLS: MB/s"] / found[f"{what}, plain: MB/s"]
        for what in ("produce", "fetch")
    }


def latency(side: Side) -> Figures:
    side.node.create_topic("open", 1)
    load = [
        "openloop",
        "--topic",
        "open",
        "--set",
        "acks=all",
        "--set",
        "linger.ms=0",
        "--warm-seconds",
        1,
        "--seconds",
        3,
    ]
    side.load("TLS", *load, "--rate", 20_000)
    turns = [{way: side.load(way, *load)["p99_us"] for way in side.ports} for _ in range(3)]
    plain, secured = (statistics.median(turn[way] for turn in turns) for way in side.ports)
    return {"acks=all at 1,000/s, TLS: p99 us": secured, "acks=all at 1,000/s: p99, TLS / plain": secured / plain}


def crowd(side: Side) -> Figures:
    side.node.stop()
    ready = side.node.start()
    came = side.load("TLS", "crowd", "--topic", "none", "--connections", MANY)
    return {
        "10,000 TLS clients: s from the start until all are in": ready + came["seconds"],
        "10,000 TLS clients: RSS MB, idle": came["rss_mb"],
    }


def metadata(side: Side) -> Figures:
    """Measures Metadata requests with one ACL for each topic."""
    admin, alice = (Peer(side.ports["TLS"], tls(side.world.ca, own)) for own in (None, side.world.alice))
    for peer in admin, alice:
        peer.wire.socket.settimeout(600)
    for first in range(0, MANY, 1000):
        names = [f"team-{i % 100}.events-{i}" for i in range(first, first + 1000)]
        admin.ask(
            "CreateTopics", 4, Topics=[{"Name": each, "NumPartitions": 1, "ReplicationFactor": 1} for each in names]
        )
        admin.ask("CreateAcls", 1, Creations=[acl("CN=Alice,O=Acme", "Read", "topic", each) for each in names])
    until("all topics", 600, lambda: len(alice.metadata()["Topics"]) == MANY)
    request = admin.frame("Metadata", 12, Topics=None)

    def until_the_answer_begins(peer: Peer) -> float:
        began = time.perf_counter()
        peer.wire.send(request)
        size = int.from_bytes(peer.wire.exactly(4))
        took = time.perf_counter() - began
        peer.wire.exactly(size)
        return took * 1e3

    turns = [[until_the_answer_begins(peer) for peer in (admin, alice)] for _ in range(200)]
    free, ruled = (statistics.median(each) for each in zip(*turns[100:], strict=True))
    return {"Metadata of 10,000 topics, 10,000 ACLs: ms": ruled, "Metadata: with ACLs / as a super user": ruled / free}


def main() -> None:
    parser = argparse.ArgumentParser(prog="./dev bench secure", description=__doc__)
    parser.add_argument("--pairs", type=int, default=3)
    parser.add_argument("--only", default="volume,latency,crowd,metadata")
    parser.add_argument("--side", choices=["kafka", "moldau"])
    arguments = parser.parse_args()
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    sides = [arguments.side] if arguments.side else ["kafka", "moldau"]
    found: dict[str, dict[str, list[float]]] = {}
    (ROOT / "build/bench").mkdir(exist_ok=True)
    with tempfile.TemporaryDirectory(dir=ROOT / "build/bench") as folder:
        world = World(pathlib.Path(folder), ROOT / "build/release/bin")
        for work in (each for each in (volume, latency, crowd, metadata) if each.__name__ in arguments.only):
            control = pages.Control() if work is volume else types.SimpleNamespace(group=lambda _: None)
            for name in (each for pair in range(arguments.pairs) for each in (sides[::-1] if pair % 2 else sides)):
                print(f"bench: {work.__name__} of {name}", file=sys.stderr, flush=True)
                side = Side(world, name, control)
                try:
                    side.node.start()
                    for title, value in work(side).items():
                        found.setdefault(title, {}).setdefault(name, []).append(value)
                except subprocess.CalledProcessError:
                    print(f"bench: {name} failed under the load:\n{side.node.log()[-500:]}", file=sys.stderr)
                finally:
                    side.node.remove()
    print("| | Kafka | Moldau | ratio |\n|---|---|---|---|")
    for title, values in sorted(found.items()):
        kafka, moldau = (statistics.median(values[each]) if each in values else None for each in ("kafka", "moldau"))
        ratio = moldau / kafka if kafka and moldau and " / " not in title else None
        print(f"| {title} | " + " | ".join(map(report.number, (kafka, moldau, ratio))) + " |")


if __name__ == "__main__":
    main()
