"""Injects the faults that operators cause.

They restore old copies, remove files, interrupt a start, change topics while a broker is down, and let disks fill up.
Each fault hits one node or all controllers, so no acknowledged record may be lost."""

import functools
import glob
import json
import os
import random
import shutil
import signal
import time
from collections.abc import Callable
from typing import Any

from chaos.checker import Wrong
from chaos.faults import TOPIC, Fault
from harness import machines
from harness.wait import until

WAIT_S = 60
COPY_S = 300  # A replica that is copied again has to fetch everything that a long run wrote.
DELETED = "chaos.deleted"


def names(nodes: list[Any]) -> str:
    return str(nodes[0].name) if len(nodes) == 1 else f"all {nodes[0].role}s"


def start(nodes: list[Any]) -> None:
    for node in nodes:
        node.launch()


def end(rng: random.Random, nodes: list[Any]) -> None:
    """Stops each node with SIGTERM or kill -9."""
    for node in nodes:
        rng.choice([node.stop, node.kill])()


def remove(path: str) -> None:
    if os.path.isdir(path):
        shutil.rmtree(path)
    else:
        os.remove(path)


def remove_strays(node: Any) -> None:
    """Removes the stray replicas of earlier faults, which would fill the small disk."""
    for path in glob.glob(os.path.join(node.data, "*-stray")):
        shutil.rmtree(path, ignore_errors=True)


def await_healthy(cluster: Any) -> None:
    cluster.await_ready(WAIT_S)
    until("the cluster is healthy", WAIT_S, lambda: cluster.brokers[0].ask("cluster", "health") is not None)


def restore(kind: str, rng: random.Random, cluster: Any, nodes: list[Any]) -> Fault:
    """The nodes are copied, work on through a broker's restart, and then get their copies back."""
    # When all controllers are restored, the brokers are restarted too, as docs/operations/recovery.md says.
    restarted = cluster.brokers if len(nodes) > 1 else []

    def done() -> None:
        for topic in "__consumer_offsets", "__transaction_state":  # A restore would forget these topics.
            until(f"{topic} exists", WAIT_S, functools.partial(os.path.isdir, f"{cluster.brokers[0].data}/{topic}-0"))
        end(rng, nodes)
        for node in nodes:
            remove_strays(node)
            machines.sh("cp", "-a", node.data, node.data + ".copy")
        start(nodes)
        await_healthy(cluster)
        broker = rng.choice(cluster.brokers)
        broker.stop()
        broker.launch()
        await_healthy(cluster)
        for node in nodes if restarted else []:
            node.kill()
        end(rng, nodes + restarted)

    def undone() -> None:
        for node in nodes:
            for entry in os.scandir(node.data):
                remove(entry.path)
            machines.sh("cp", "-a", node.data + ".copy/.", node.data)
            shutil.rmtree(node.data + ".copy")
        start(nodes + restarted)

    return Fault(kind, f"an older copy of {names(nodes)} is restored", done, undone, COPY_S)


def partition_of(rng: random.Random, broker: Any) -> int:
    return int(rng.choice(json.loads(broker.ask("partition", "list", TOPIC, "--json")))["partition"])


def lose_files(kind: str, rng: random.Random, broker: Any, whole: bool) -> Fault:
    name = f"{TOPIC}-{partition_of(rng, broker)}"
    folder = os.path.join(broker.data, name)

    def done() -> None:
        until(f"{name} has a segment", WAIT_S, lambda: glob.glob(folder + "/*.log"))
        end(rng, [broker])
        remove_strays(broker)
        segment = rng.choice(sorted(glob.glob(folder + "/*.log"))).removesuffix(".log")
        for path in [folder] if whole else glob.glob(segment + ".*"):
            remove(path)

    text = f"{'the directory' if whole else 'a segment'} of {name} is removed on {broker.name}"
    return Fault(kind, text, done, broker.launch, COPY_S)


def interrupt_start(kind: str, rng: random.Random, nodes: list[Any]) -> Fault:
    def done() -> None:
        for node in nodes:
            node.kill()
        for _ in range(3):
            start(nodes)
            time.sleep(10 ** rng.uniform(-2, 0))  # The steps of a start differ widely in length.
            for node in nodes:
                # SIGTERM ends a process that has not installed its handler yet.
                if rng.random() < 0.5 and (status := node.stop().status) not in (0, -signal.SIGTERM):
                    raise Wrong(f"{node.name} exited with {status} at SIGTERM during its start")
                node.kill()

    return Fault(kind, f"the start of {names(nodes)} is interrupted three times", done, lambda: start(nodes))


def must(broker: Any, *words: str) -> None:
    until("moldau " + " ".join(words), WAIT_S, lambda: broker.ask(*words) is not None)


def await_gone(broker: Any, name: str) -> None:
    until(f"{broker.name} is ready", WAIT_S, broker.is_ready)
    until(f"{broker.name} sets {name} aside", WAIT_S, lambda: not os.path.exists(os.path.join(broker.data, name)))


def miss_reassignment(kind: str, rng: random.Random, cluster: Any) -> Fault:
    away, *others = rng.sample(cluster.brokers, len(cluster.brokers))
    partition = partition_of(rng, away)

    def move(brokers: list[Any]) -> None:
        ids = [each.number for each in brokers]
        must(others[0], "partition", "move", TOPIC, str(partition), "--to", ",".join(map(str, ids)), "--no-wait", "-y")

        def moved() -> bool:
            listed = json.loads(others[0].ask("partition", "list", TOPIC, "--json") or "[]")
            return any(each["partition"] == partition and sorted(each["in_sync"]) == sorted(ids)
                       and each["replicas"] == ids for each in listed)

        until(f"{TOPIC}-{partition} is on {ids}", COPY_S, moved)

    def done() -> None:
        end(rng, [away])
        remove_strays(away)
        move(others)

    def undone() -> None:
        away.launch()
        await_gone(away, f"{TOPIC}-{partition}")
        move([away, *others])

    return Fault(kind, f"{TOPIC}-{partition} is moved off {away.name} while that is down, and back", done, undone)


def miss_deletion(kind: str, rng: random.Random, cluster: Any) -> Fault:
    away, other = rng.sample(cluster.brokers, 2)

    def done() -> None:
        other.ask("topic", "create", DELETED, "-p", "1", "-r", str(len(cluster.brokers)))
        until(f"{away.name} has {DELETED}", WAIT_S, lambda: os.path.isdir(f"{away.data}/{DELETED}-0"))
        end(rng, [away])
        other.ask("topic", "delete", DELETED, "--yes")

    def undone() -> None:
        away.launch()
        await_gone(away, f"{DELETED}-0")

    return Fault(kind, f"a topic is deleted while {away.name} is down", done, undone)


def start_on_full_disk(kind: str, rng: random.Random, nodes: list[Any]) -> Fault:
    def done() -> None:
        end(rng, nodes)
        for node in nodes:
            node.fill()
        start(nodes)
        if nodes[0].role == "broker":
            until(f"{nodes[0].name} starts on a full disk", WAIT_S, nodes[0].is_ready)

    def undone() -> None:
        for node in nodes:
            node.drain()

    return Fault(kind, f"start of {names(nodes)} on a disk without a free block", done, undone)


def kinds(rng: random.Random, cluster: Any) -> dict[str, Callable[[str], Fault]]:
    """Returns a function that creates a fault for each kind, as faults.kinds() does."""
    targets: dict[str, Callable[[], list[Any]]] = {
        "broker": lambda: [rng.choice(cluster.brokers)],
        "controller": lambda: [rng.choice(cluster.controllers)],
        "quorum": lambda: list(cluster.controllers),
    }

    def target(kind: str) -> list[Any]:
        return targets[kind.rsplit("-", 1)[1]]()

    makers: dict[str, Callable[[str], Fault]] = {
        "remove-directory": lambda k: lose_files(k, rng, rng.choice(cluster.brokers), whole=True),
        "remove-segment": lambda k: lose_files(k, rng, rng.choice(cluster.brokers), whole=False),
        "miss-reassignment": lambda k: miss_reassignment(k, rng, cluster),
        "miss-deletion": lambda k: miss_deletion(k, rng, cluster),
    }
    for name in targets:
        makers[f"restore-{name}"] = lambda k: restore(k, rng, cluster, target(k))
        makers[f"interrupt-{name}"] = lambda k: interrupt_start(k, rng, target(k))
        if all(node.mounted for node in cluster.nodes):
            makers[f"full-{name}"] = lambda k: start_on_full_disk(k, rng, target(k))
    return {f"operator-{name}": make for name, make in makers.items()}
