"""What takes long, or hurts the whole lab: run by `./dev kube test --all`. Each test has a namespace and a cluster of its
own."""

import random
import threading
import time

from harness.checks import check, equal
from harness.seed import default_seed
from kube.api import condition, is_ready
from kube.steps import PARTITIONS, cluster, create_cluster
from kube.test_connect_long import CONNECT
from kube.test_connect_plugins import CONNECT_PLUGINS
from kube.test_connect_recovery import CONNECT_RECOVERY
from kube.test_connect_tenants import CONNECT_TENANTS
from kube.test_disruptions import DISRUPTIONS
from kube.test_gateway import GATEWAY
from kube.test_helm import HELM
from kube.test_life import LIFE
from kube.test_links import LINKS
from kube.test_network import NETWORK
from kube.test_observe import OBSERVE
from kube.test_platforms import PLATFORMS
from kube.test_recovery import RECOVERY
from kube.test_repairs import REPAIRS
from kube.test_safety import SAFETY
from kube.test_secured import SECURED
from kube.test_tenants import TENANTS
from kube.test_tiered import TIERED
from kube.test_upgrade import upgrade
from kube.test_zones import ZONES
from kube.world import IMAGE, NEXT, SYSTEM, Load, Watcher, ready, until, waits_for

KILLS = 50
IDLE = 300  # seconds
API_GONE = 300
RECONCILE_EVERY = {"Cluster": 30, "Topic": 300}  # These are the operator's shortest intervals at rest, in seconds.


class Killer(threading.Thread):
    """Kills every pod of the operator, as kill -9 would, at random times, until it is ended."""

    def __init__(self, world, dice):
        super().__init__(daemon=True)
        self.world, self.dice, self.over, self.kills = world, dice, threading.Event(), 0
        self.start()

    def run(self):
        # Long enough to act in between: it starts anew, takes the lease over, and looks.
        while not self.over.wait(self.dice.uniform(1, 20)):
            for pod in self.world.api.list("Pod", SYSTEM):
                self.world.api.delete("Pod", pod["metadata"]["name"], SYSTEM, grace=0)
            self.kills += 1

    def end(self):
        self.over.set()
        self.join()
        return self.kills


def rolled(world, namespace, image, count):
    pods = world.pods(namespace, "demo")
    return len(pods) == count and all(ready(pod) and pod["spec"]["containers"][0]["image"] == image for pod in pods)


def operator_killed(world, namespace):
    """The operator dies again and again while a cluster rolls and is scaled, under load."""
    create_cluster(world, namespace)
    world.topic(namespace, "demo", "kept", PARTITIONS)
    load, watcher = Load(world, namespace, "demo", "kept", PARTITIONS), Watcher(world, namespace, "demo")
    seed = default_seed()
    print(f"operator-killed: MOLDAU_SEED={seed}", flush=True)
    killer, images, began = Killer(world, random.Random(seed)), [NEXT, IMAGE], time.monotonic()
    rounds = 0
    while killer.kills < KILLS and time.monotonic() - began < 1200:
        image = images[rounds % 2]
        brokers = 4 if rounds % 2 == 0 else 3
        rounds += 1
        world.api.patch("Cluster", "demo", namespace, {"spec": {"image": image, "brokers": {"replicas": brokers}}})
        until(f"round {rounds}: rolled and scaled", 600, lambda: rolled(world, namespace, image, 3 + brokers),
              explain=lambda: world.told(namespace))
    kills = killer.end()
    world.await_settled(namespace, "demo")
    watcher.wanted["broker"] = 3
    worst, result = watcher.end(), load.end()
    check(worst["broker"] <= 1 and worst["controller"] <= 1, f"more than one at a time was not ready: {worst}")
    return f"{kills} kills, {rounds} rounds in {time.monotonic() - began:.0f} s; {result}"


def scaled(world, namespace):
    """Brokers 3 -> 4 -> 3 and controllers 1 -> 3 -> 5 -> 3 -> 1, under load."""
    create_cluster(world, namespace, controllers=1)
    world.topic(namespace, "demo", "scaled", 12)
    load, took = Load(world, namespace, "demo", "scaled", 12), []
    for what, change, kind, count in (("a fourth broker", {"brokers": {"replicas": 4}}, "broker", 4),
                                      ("three controllers", {"controllers": {"replicas": 3}}, "controller", 3),
                                      ("five controllers", {"controllers": {"replicas": 5}}, "controller", 5),
                                      ("three again", {"controllers": {"replicas": 3}}, "controller", 3),
                                      ("one controller", {"controllers": {"replicas": 1}}, "controller", 1),
                                      ("three brokers", {"brokers": {"replicas": 3}}, "broker", 3)):
        began = time.monotonic()
        world.api.patch("Cluster", "demo", namespace, {"spec": change})
        until(what, 240, lambda: len([p for p in world.pods(namespace, "demo", kind) if ready(p)]) == count and
              len(world.pods(namespace, "demo", kind)) == count, explain=lambda: world.told(namespace))
        world.await_settled(namespace, "demo")
        took.append(f"{what} after {time.monotonic() - began:.0f} s")
    return f"{'; '.join(took)}; {load.end()}"


def no_such_image(world, namespace):
    """An image that does not exist stops at the first pod, is reported, and can be taken back."""
    create_cluster(world, namespace)
    world.topic(namespace, "demo", "steady", PARTITIONS)
    load, watcher = Load(world, namespace, "demo", "steady", PARTITIONS), Watcher(world, namespace, "demo")
    world.api.patch("Cluster", "demo", namespace, {"spec": {"image": "localhost/moldau:nothing"}})
    until("a pod waits for its image", 90, lambda: any("Image" in waits_for(pod) or "Pull" in waits_for(pod)
                                                       for pod in world.pods(namespace, "demo")))
    time.sleep(20)  # in which nothing more may be touched
    said = world.api.get("Cluster", "demo", namespace)
    told = [condition(said, kind) for kind in ("Ready", "Degraded", "UpgradeBlocked")]
    check(any("PodStuck" in (each or ("", ""))[1] for each in told), f"not said: {told}")
    world.api.patch("Cluster", "demo", namespace, {"spec": {"image": IMAGE}})
    until("the old image again", 120, lambda: rolled(world, namespace, IMAGE, 6), explain=lambda: world.told(namespace))
    world.await_settled(namespace, "demo")
    worst = watcher.end()
    check(max(worst.values()) <= 1, f"more than one at a time was not ready: {worst}")
    return load.end()


def api_gone(world, namespace):
    """The API server is away: the cluster serves on; then all is as before."""
    create_cluster(world, namespace)
    world.topic(namespace, "demo", "served", PARTITIONS)
    load = Load(world, namespace, "demo", "served", PARTITIONS)
    began = time.monotonic()
    while time.monotonic() - began < API_GONE:
        world.lab.enter("cp", "sh", "-c", "kill -9 $(cat apiserver.pid) 2>/dev/null; true")
        time.sleep(0.5)
    until("the API server is back", 60, lambda: world.api.get("Namespace", namespace))
    until("every pod is ready", 120, lambda: rolled(world, namespace, IMAGE, 6), explain=lambda: world.told(namespace))
    world.await_settled(namespace, "demo")
    restarts = sum(status["restartCount"] for pod in world.pods(namespace, "demo")
                   for status in pod["status"]["containerStatuses"])
    equal(restarts, 0, "restarts")
    return load.end()


def thousand_topics(world, namespace):
    """1,000 Topics applied at once become Ready."""
    create_cluster(world, namespace)
    before = world.operator_metric("process_resident_memory_bytes")
    began, count = time.monotonic(), 1000
    topics = [{"apiVersion": "moldau.dev/v1", "kind": "Topic", "metadata": {"name": f"t{i:04}", "namespace": namespace},
               "spec": {"clusterRef": {"name": "demo"}, "partitions": 1, "replicationFactor": 3}} for i in range(count)]

    def apply(some):
        for topic in some:
            world.api.request("POST", world.api.path("Topic", namespace), topic)

    threads = [threading.Thread(target=apply, args=(topics[i::8],)) for i in range(8)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    applied = time.monotonic() - began
    until("all are Ready", 120, lambda: sum(map(is_ready, world.api.list("Topic", namespace))) == count, every=1)
    took = time.monotonic() - began
    memory = world.operator_metric("process_resident_memory_bytes")
    # Most of the total is the mapped files of the program, which do not depend on the Topics.
    taken = f"the operator takes {memory / 1e6:.0f} MB, of which the Topics have added {(memory - before) / 1e6:.0f}"
    check(memory - before <= 10e6 and memory <= 40e6, taken)
    return f"all Ready after {took:.1f} s (applied after {applied:.1f} s); {taken}"


def await_alone(world):
    """The operator's metrics would count its work on the namespaces of earlier tests, which are still being deleted."""
    until("the namespaces of earlier tests are gone", 900,
          lambda: all(each["status"]["phase"] == "Active" for each in world.api.list("Namespace")), every=2)


def rest(world):
    """Checks that the operator writes nothing for IDLE seconds, and reconciles only at its intervals."""
    def counters():
        return {"cpu": world.operator_metric("process_cpu_seconds_total"),
                "writes": world.operator_metric("moldau_operator_api_writes_total"),
                "requests": world.operator_metric("moldau_operator_api_calls_total"),
                **{kind: world.operator_metric("moldau_operator_reconciles_total", f'kind="{kind}"') for kind in RECONCILE_EVERY}}

    began, before = time.monotonic(), counters()
    time.sleep(IDLE)
    grown = {name: value - before[name] for name, value in counters().items()}
    seconds = time.monotonic() - began
    told = (f"in {seconds:.0f} s, {grown['writes']:.0f} writes, {grown['requests']:.0f} requests, {grown['Cluster']:.0f} reconciles "
            f"of Clusters and {grown['Topic']:.0f} of Topics took {grown['cpu'] / seconds:.2%} of a core")
    check(grown["writes"] == 0 and grown["Cluster"] > 0, told)
    for kind, interval in RECONCILE_EVERY.items():
        most = len(world.api.list(kind)) * (seconds // interval + 1)
        check(grown[kind] <= most, f"{kind}s may be reconciled {most:.0f} times: {told}")
    return told


def idle(world, namespace):
    """A cluster at rest: nothing is written to the API server."""
    await_alone(world)
    create_cluster(world, namespace)
    world.topic(namespace, "demo", "still", PARTITIONS)
    world.await_settled(namespace, "demo")
    time.sleep(10)
    kinds = ("Cluster", "Topic", "Pod", "PersistentVolumeClaim", "Service", "ConfigMap", "PodDisruptionBudget", "Event")

    def versions():
        return {(kind, each["metadata"]["name"]): each["metadata"]["resourceVersion"]
                for kind in kinds for each in world.api.list(kind, namespace)}

    before = versions()
    told = rest(world)
    equal(sorted(key for key, version in versions().items() if version != before.get(key)), [], "what was written")
    return told


def many(world, namespace):
    """Ten clusters and 1,000 topics: the operator's memory, and what it does when all is done."""
    await_alone(world)
    count, each = 10, 100
    for number in range(count):
        wanted = cluster(namespace, f"c{number}", controllers=1, brokers=1)
        for kind in ("controllers", "brokers"):
            wanted["spec"][kind]["storage"] = {"size": "1Gi"}
        world.api.apply(wanted)
    for number in range(count):
        world.await_cluster(namespace, f"c{number}", 240)
    for number in range(count):
        for i in range(each):
            world.api.request("POST", world.api.path("Topic", namespace), {
                "apiVersion": "moldau.dev/v1", "kind": "Topic", "metadata": {"name": f"c{number}-t{i:03}", "namespace": namespace},
                "spec": {"clusterRef": {"name": f"c{number}"}, "partitions": 1, "replicationFactor": 1}})
    until("all are Ready", 120, lambda: sum(map(is_ready, world.api.list("Topic", namespace))) == count * each, every=1)
    peak = world.operator_metric("process_resident_memory_bytes")
    time.sleep(30)
    calm = world.operator_metric("process_resident_memory_bytes")
    work = rest(world)
    later = world.operator_metric("process_resident_memory_bytes")
    told = (f"{peak / 1e6:.0f} MB when all were Ready, {calm / 1e6:.0f} MB after 30 s, {later / 1e6:.0f} MB after {IDLE} s more; "
            f"{work}")
    check(max(calm, later) <= 40e6, told)
    return told


# Each part runs on a lab of its own.
PARTS = {
    "lifecycle": (("scaled", scaled), ("no-such-image", no_such_image), *LIFE, *SAFETY,
                  *PLATFORMS, *NETWORK),
    "disruptions": DISRUPTIONS,
    "repairs": REPAIRS,
    "upgrades": (("releases", upgrade), *HELM),
    "integrations": (*SECURED, *TENANTS, *GATEWAY, *LINKS, *TIERED, *OBSERVE, *ZONES),
    "connect": (*CONNECT, *CONNECT_PLUGINS, *CONNECT_TENANTS, *CONNECT_RECOVERY),
    "recovery": RECOVERY,
    "endurance": (("api-gone", api_gone), ("thousand-topics", thousand_topics), ("many", many), ("idle", idle),
                  ("operator-killed", operator_killed)),
}


def wanted(suite, parts):
    """Returns the name, the full name and the function of each test of these parts that the suite wants and can run."""
    tests = [(name, f"kube long: {name}: {test.__doc__.splitlines()[0]}", test) for part in parts for name, test in PARTS[part]]
    return [(name, full, test) for name, full, test in tests if suite.wants(full) and not suite.skips(name, full)]


def run_long(suite, world, tests):
    for name, full, test in tests:
        with world.namespace("long-" + name) as namespace:
            before = suite.failed
            suite.run(full, lambda test=test: str(test(world, namespace)))
            if suite.failed > before:
                print(f"--- namespace {namespace}\n{world.told(namespace)}\n--- the operator\n{world.operator_log(40)}")
