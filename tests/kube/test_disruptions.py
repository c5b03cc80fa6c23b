"""Rolling restarts beside drains and full disks. `./dev test --long kube-disruptions` runs this."""

import concurrent.futures
import contextlib
import os
import random
import threading
import time

from harness.checks import check, equal
from harness.seed import default_seed
from kube.api import ApiError
from kube.steps import PARTITIONS, cluster_condition, create_cluster, patch, uids, wait
from kube.world import Load, Watcher, ready

MACHINES = "n1", "n2", "n3"
ROUNDS = 10
# A round with late ports takes ten minutes, because each broker gets 90 s after each restart and eviction.
LATE_ROUNDS = int(os.environ.get("MOLDAU_LATE_ROUNDS", "2"))
LATE_SECONDS, LATE_PORT = 60, 9095
PAUSE_SECONDS_MAX = 2
EARLY_EVICTIONS = 20


def drain_all(world, machines):
    """The operator is evicted too. Only the test's clients stay, because they have no labels."""
    for machine in machines:
        try:
            world.lab.kubectl("drain", machine, "--delete-emptydir-data", "--pod-selector=app.kubernetes.io/name",
                              timeout=900)
        finally:
            world.lab.kubectl("uncordon", machine)


def roll_beside_drains(world, namespace, rounds, load):
    """In each round, a change of all Pods begins at a random moment of the drains."""
    dice, watcher = random.Random(default_seed()), Watcher(world, namespace, "demo")
    for number in range(rounds):
        template = {"template": {"annotations": {"round": str(number)}}}

        def rolled(number=number):
            pods = [pod for pod in world.pods(namespace, "demo") if ready(pod)]
            return [pod["metadata"]["annotations"].get("round") for pod in pods] == [str(number)] * 6

        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            drains = pool.submit(drain_all, world, dice.sample(MACHINES, 3))
            time.sleep(dice.uniform(0, 15))
            patch(world, namespace, {"brokers": template, "controllers": template})
            drains.result()
        wait(world, namespace, f"round {number} is rolled out", rolled, 900)
    worst, result = watcher.end(), load.end()
    equal(worst, {"broker": 1, "controller": 1}, "the most nodes that were away at once")
    check(result["gap"] <= PAUSE_SECONDS_MAX, f"a partition took no writes for too long: {result}")
    return f"{rounds} rounds: {result}"


def rolls_and_drains(world, namespace):
    """Ten rolling restarts run beside drains of all Nodes, under load."""
    create_cluster(world, namespace, config={"min.insync.replicas": "2"})
    world.topic(namespace, "demo", "busy", PARTITIONS)
    return roll_beside_drains(world, namespace, ROUNDS, Load(world, namespace, "demo", "busy", PARTITIONS))


@contextlib.contextmanager
def slow_load_balancer(world, namespace):
    """Drops the packets for the external port of each new broker Pod, until that Pod is a minute old."""
    over, first_seen, opened = threading.Event(), {}, set()

    def on_all(script):
        for machine in MACHINES:
            world.lab.enter(machine, "nft", script)

    def register(delay):
        for pod in world.pods(namespace, "demo", "broker"):
            if not (address := pod["status"].get("podIP")) or address in opened:
                continue
            if first_seen.setdefault(address, time.monotonic()) + delay <= time.monotonic():
                on_all(f"add element ip late open {{ {address} }}")
                opened.add(address)

    def follow():
        while not over.wait(0.5):
            with contextlib.suppress(ApiError, OSError):
                register(LATE_SECONDS)

    on_all("add table ip late; add set ip late open { type ipv4_addr; }; "
           "add chain ip late filter { type filter hook forward priority 0; }")
    register(0)
    on_all(f"add rule ip late filter tcp dport {LATE_PORT} ip daddr != @open counter drop")
    follower = threading.Thread(target=follow, daemon=True)
    follower.start()
    try:
        yield first_seen
    finally:
        over.set()
        follower.join()
        on_all("delete table ip late")


def late_ports(world, namespace):
    """Rolling restarts run beside drains, while the external port of each new Pod opens a minute late."""
    listeners = [{"name": "client", "port": 9092}, {"name": "outside", "port": LATE_PORT, "type": "nodePort"}]
    create_cluster(world, namespace, listeners=listeners, config={"min.insync.replicas": "2"})
    world.topic(namespace, "demo", "busy", PARTITIONS)
    address = world.api.get("Cluster", "demo", namespace)["status"]["listeners"][1]["bootstrapServers"]
    with slow_load_balancer(world, namespace) as addresses:
        load = Load(world, namespace, "demo", "busy", PARTITIONS, address=address)
        told = roll_beside_drains(world, namespace, LATE_ROUNDS, load)
    check(len(addresses) >= 3 + 3 * LATE_ROUNDS, f"too few Pods were held back: {addresses}")
    return told


def evict(world, namespace, pod, query=""):
    eviction = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": pod}}
    try:
        world.api.request("POST", world.api.path("Pod", namespace, pod) + "/eviction" + query, eviction)
    except ApiError as error:
        check(error.status == 429, str(error))
        return False
    return True


def may_evict(world, namespace, pod):
    return evict(world, namespace, pod, "?dryRun=All")


def evicted_early(world, namespace):
    """A broker that is evicted while it starts ends at once, and does not go on to lead partitions."""
    create_cluster(world, namespace, controllers=1, config={"min.insync.replicas": "2"})
    world.topic(namespace, "demo", "busy", PARTITIONS)
    load = Load(world, namespace, "demo", "busy", PARTITIONS)
    dice, name = random.Random(default_seed()), "demo-broker-1"
    for _ in range(EARLY_EVICTIONS):
        uid = wait(world, namespace, "the Pod exists", lambda: uids(world, namespace).get(name))
        time.sleep(dice.uniform(0, 1.5))
        wait(world, namespace, "the Pod is evicted", lambda: evict(world, namespace, name))
        # A broker that misses its SIGTERM is killed after 60 s.
        wait(world, namespace, "the Pod is gone", lambda uid=uid: uids(world, namespace).get(name) != uid, 30)
    world.await_settled(namespace, "demo")
    check(world.api.get("Pod", name, namespace)["spec"]["shareProcessNamespace"], "the broker is process 1")
    return load.end()


@contextlib.contextmanager
def small_volumes(world, namespace, pods):
    """Moves the stopped brokers' files to small file systems. It yields a function that enlarges one."""
    places = {}
    for pod in pods:
        volume = world.api.get("PersistentVolumeClaim", "data-" + pod, namespace)["spec"]["volumeName"]
        places[pod] = world.api.get("Pod", pod, namespace)["spec"]["nodeName"], f"{world.lab.directory}/pv/{volume}"

    def stop(names):
        world.api.patch("Cluster", "demo", namespace, {"metadata": {"annotations": {"moldau.dev/stop-nodes": names}}})

    stop(",".join(pods))
    wait(world, namespace, "the brokers are stopped", lambda: not uids(world, namespace).keys() & set(pods))
    for machine, path in places.values():
        world.lab.enter(machine, "sh", "-ec", f"cp -a {path} /run/copy; mount -t tmpfs -o size=40m tmpfs {path}; "
                                              f"cp -a /run/copy/. {path}; rm -r /run/copy")
    try:
        stop(None)
        wait(world, namespace, "all are back", lambda: sum(map(ready, world.pods(namespace, "demo", "broker"))) == 3)
        yield lambda pod: world.lab.enter(places[pod][0], "mount", "-o", "remount,size=200m", places[pod][1])
    finally:
        for machine, path in places.values():
            world.lab.enter(machine, "umount", "-l", path)


def full_volumes(world, namespace):
    """With two of three volumes full, the last replica cannot be evicted, and the other brokers can be restarted."""
    full = ["demo-broker-2", "demo-broker-3"]
    create_cluster(world, namespace, controllers=1)
    with small_volumes(world, namespace, full) as enlarge:
        world.topic(namespace, "demo", "big", 1, config={"min.insync.replicas": "2"})
        wait(world, namespace, "an eviction is allowed", lambda: may_evict(world, namespace, "demo-broker-1"))
        world.run_client(namespace, "fill", "-c", FILL, f"demo-bootstrap.{namespace}:9092", command=["python3"],
                         within=180)

        def says(kind, *words):
            return lambda: all(word in cluster_condition(world, namespace, kind)[2] for word in words)

        wait(world, namespace, "both are named", says("Degraded", "Broker 2 has 1", "Broker 3 has 1", "full disk"))
        wait(world, namespace, "the budget is closed", lambda: not may_evict(world, namespace, "demo-broker-1"), 10)
        before = uids(world, namespace)
        patch(world, namespace, {"brokers": {"resources": {"requests": {"cpu": "10m"}}}})
        wait(world, namespace, "the brokers with full disks are restarted",
             lambda: all(uids(world, namespace).get(pod, before[pod]) != before[pod] for pod in full))
        wait(world, namespace, "the rolling restart says why it waits",
             lambda: cluster_condition(world, namespace, "UpgradeBlocked")[1] == "WaitingForInSync")
        check(says("Degraded", "full disk")(), world.told(namespace))
        equal(uids(world, namespace)["demo-broker-1"], before["demo-broker-1"], "the Pod of the last replica")
        check(not may_evict(world, namespace, "demo-broker-1"), "the last replica can be evicted")
        for pod in full:
            enlarge(pod)
        wait(world, namespace, "all is well", lambda: cluster_condition(world, namespace, "Stable")[0] == "True")
        check(uids(world, namespace)["demo-broker-1"] != before["demo-broker-1"], "the change was not rolled out")


FILL = """
import os, sys
from confluent_kafka import Producer
producer = Producer({"bootstrap.servers": sys.argv[1], "acks": 1})
for _ in range(600):
    producer.produce("big", os.urandom(100_000))
    producer.poll(0.01)
sys.exit(producer.flush(120))
"""

DISRUPTIONS = (("rolls-and-drains", rolls_and_drains), ("late-ports", late_ports), ("full-volumes", full_volumes),
               ("evicted-early", evicted_early))
