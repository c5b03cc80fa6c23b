"""Threads and memory budgets follow the CPU affinity and the limits of a real cgroup."""

import contextlib
import functools
import os
import select
import struct
import subprocess
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

from harness import deps, sanitizer, wire
from harness.cgroup import Cgroup
from harness.checks import check, equal
from harness.cluster import Broker, Cluster, Commands
from harness.node import Moldau, MoldauNode
from harness.process import kill_all, run, spawn
from harness.suite import Suite
from harness.wait import until

CLIENT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "overload_client.py")
MEMORY = 256 << 20
PRODUCERS, CONSUMERS, ROUNDS = 300, 30, 2
STALLED_READERS, SEARCHES, PARTITIONS = 200, 16, 4


@contextlib.contextmanager
def container(memory: int, cpus: float) -> Iterator[Cgroup]:
    group = Cgroup(f"moldau-test-{os.getpid()}", memory, cpus)
    try:
        yield group
    finally:
        kill_all()
        group.remove()


def follow_affinity(folder: str, binaries: str) -> None:
    for settings, reactors in (({}, 1), ({"moldau.reactors": 3}, 3)):
        node = Moldau(folder, f"{binaries}/moldau", settings)
        node.before_exec = lambda: os.sched_setaffinity(0, [min(os.sched_getaffinity(0))])
        node.start()
        equal(node.metric("moldau_reactors"), reactors, f"reactors on one CPU with {settings}")
        node.stop()


def share_a_cgroup(folder: str, binaries: str) -> None:
    """The gateway gets a quarter of 2 GiB, the controller 32 MiB, and each broker half of the rest."""
    with container(2 << 30, 1) as group:
        node = Moldau(folder, f"{binaries}/moldau", {"log.cleaner.dedupe.buffer.size": 123456789},
                      flags=["--brokers", "2", "--controllers", "1", "--gateway-port", "0"])
        node.before_exec = group.enter
        node.launch()
        until("the gateway starts", 60, lambda: "memory_bytes=536870912" in text_of(f"{node.data}/gateway.log"))
        equal(node.metric("moldau_reactors"), 1, "reactors with a quota of one CPU")
        configs = Commands(binaries, node.bootstrap).run("config", "get", "broker", "1").splitlines()
        values = {words[0]: words[1:] for words in map(str.split, configs) if words}
        equal(values["moldau.inflight.max.bytes"], ["default", str((752 << 20) // 8)], "a budget in DescribeConfigs")
        equal(values["log.cleaner.dedupe.buffer.size"], ["file", "123456789"], "a configured budget")


def text_of(path: str) -> str:
    with contextlib.suppress(FileNotFoundError), open(path) as file:
        return file.read()
    return ""


def search_by_time(broker: MoldauNode, partition: int) -> None:
    """The broker has to decompress the partition's first batch."""
    query = wire.string("packed") + wire.array([struct.pack(">iq", partition, 1)])
    with wire.Connection(broker, timeout=120) as connection:
        connection.ask(wire.LIST_OFFSETS, 1, struct.pack(">i", -1) + wire.array([query]))


def overload(broker: Broker) -> str:
    """Returns the clients' summary. Readers that never read and searches by time join them once there are records."""
    client = spawn([deps.python(), CLIENT, broker.bootstrap, *map(str, (PRODUCERS, CONSUMERS, ROUNDS))],
                   stdout=subprocess.PIPE, text=True)
    equal(select.select([client.stdout], [], [], 120)[0], [client.stdout], "the first round ends")
    with contextlib.ExitStack() as stack, ThreadPoolExecutor(SEARCHES) as pool:
        for number in range(STALLED_READERS):
            fetch = wire.frame(wire.FETCH, 4, wire.fetch_body("large", 0, number % PARTITIONS, bytes_max=50 << 20))
            stack.enter_context(wire.Connection(broker)).send(fetch)
        list(pool.map(lambda number: search_by_time(broker, number % PARTITIONS), range(SEARCHES)))
        until("the clients finish", 240, lambda: client.poll() is not None or not broker.alive())
    check(broker.alive(), "the broker has exited")
    summary: str = client.communicate()[0].splitlines()[-1]
    equal(client.returncode, 0, f"the exit status of the clients: {summary}")
    return summary


def survive_overload(folder: str, binaries: str) -> str:
    """The limited broker leads half of the partitions, and follows the others."""
    # Under a sanitizer, most of the memory is the sanitizer's. The broker is then only told the limit.
    with container(64 * MEMORY if sanitizer.NAME else MEMORY, 2 if sanitizer.NAME else 0.5) as group:
        cluster = Cluster(folder, binaries, brokers=2, controllers=1, settings={"log.cleaner.backoff.ms": 100})
        broker = cluster.broker(1)
        del broker.settings["moldau.reactors"]
        broker.settings |= {"moldau.memory.bytes": MEMORY} if sanitizer.NAME else {}
        broker.before_exec = group.enter
        cluster.start()
        create = ["topic", "create", "-p", str(PARTITIONS), "-r", "2"]
        commands = Commands(binaries, cluster.bootstrap)
        commands.run(*create, "large", "packed")
        commands.run(*create, "compacted", "-c", "cleanup.policy=compact", "-c", "segment.ms=100",
                     "-c", "min.cleanable.dirty.ratio=0.01")
        try:
            summary = overload(broker)
        finally:
            equal(group.oom_kills(), 0, "processes that were killed for lack of memory")
        check("use too much memory" not in broker.log(), f"the broker closed connections:\n{broker.log()[-2000:]}")
        until("logs are compacted", 60, lambda: broker.metric("moldau_compaction_rounds_total") > 0)
        peak = broker.memory("VmHWM")
        cluster.stop_cleanly()
        return f"{summary}; the broker's peak was {peak >> 20} MiB"


def survive_large_batches(folder: str, binaries: str) -> None:
    """Each batch fits into memory, but not the copies of several searches, or three copies in the cleaner."""
    with container(64 * MEMORY if sanitizer.NAME else MEMORY, 2) as group:
        node = Moldau(folder, f"{binaries}/moldau", {"log.cleaner.backoff.ms": 100, "moldau.memory.bytes": MEMORY,
                                                     "message.max.bytes": 100 << 20})
        node.before_exec = group.enter
        node.start()
        commands = Commands(binaries, node.bootstrap)
        commands.run("topic", "create", "packed", "-p", "10")
        commands.run("topic", "create", "fits", "waits", "-c", "cleanup.policy=compact", "-c", "segment.ms=1")
        writes = [*(("packed", each, 30) for each in range(10)), *[("fits", 0, 60)] * 3, *[("waits", 0, 90)] * 2]
        for topic, partition, mebibytes in writes:
            with open(f"{folder}/value", "wb") as file:
                file.truncate(mebibytes << 20)
            run(["kcat", "-b", node.bootstrap, "-P", "-t", topic, "-p", partition, "-k", "key", "-X",
                 f"message.max.bytes={100 << 20}", f"{folder}/value"])
        with ThreadPoolExecutor(10) as pool:
            list(pool.map(lambda partition: search_by_time(node, partition), range(10)))
        until("one log is compacted, and the other says why not", 60, lambda: not node.alive() or (
            node.metric("moldau_compaction_rounds_total") > 0 and "can compact with its memory" in node.log()))
        equal(group.oom_kills(), 0, "processes that were killed for lack of memory")


def run_container(suite: Suite, binaries: str) -> None:
    for name, test in (("the number of reactors follows the CPU affinity", follow_affinity),
                       ("the processes of moldau dev share the limits of their cgroup", share_a_cgroup),
                       ("large batches are searched and compacted within 256 MiB", survive_large_batches),
                       ("an overloaded broker with 256 MiB and half a core slows its clients down", survive_overload)):
        suite.run_in_folder(f"container: {name}", functools.partial(test, binaries=binaries))
