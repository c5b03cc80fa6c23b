"""What has to work before a change lands: install, a cluster and a topic, clients in pods, a rolling upgrade, a node that
dies. The first three tests share a cluster: making one takes long."""

import json
import os
import subprocess
import time

from harness.checks import check, equal
from harness.tree import ROOT
from kube.api import ApiError, condition
from kube.steps import PARTITIONS, cluster
from kube.test_connect import connect
from kube.test_gateway import gateway
from kube.world import IMAGE, NEXT, Load, Watcher, ready, until

DEMO = "demo"
# A cluster may have several DNS servers with a cache each, so one right answer is not enough.
RESOLVE = """
import json, socket, sys, time
def resolves(name, address):
    try:
        return all(address in {each[4][0] for each in socket.getaddrinfo(name, None)} for _ in range(10))
    except OSError:
        return False
for name, address in json.loads(sys.argv[1]).items():
    print(name, "must resolve to", address, flush=True)
    while not resolves(name, address):
        time.sleep(0.25)
"""


def samples(world, namespace):
    """What docs/operations/kubernetes.md says, word for word: the samples, kubectl wait, a client."""
    began = time.monotonic()
    folder = os.path.join(ROOT, "manifests/samples")
    world.lab.kubectl("apply", "-n", namespace, "-f", os.path.join(folder, "cluster.yaml"))
    took = world.await_cluster(namespace, DEMO)
    world.lab.kubectl("wait", "-n", namespace, "--for=condition=Ready", "cluster/demo", "--timeout=5s")
    world.lab.kubectl("apply", "-n", namespace, "-f", os.path.join(folder, "topic.yaml"))
    world.lab.kubectl("wait", "-n", namespace, "--for=condition=Ready", "topic", "--all", "--timeout=100s")
    ready_in = time.monotonic() - began
    world.lab.kubectl("apply", "-n", namespace, "-f", os.path.join(folder, "user.yaml"), "-f", os.path.join(folder, "client.yaml"))
    world.lab.kubectl("wait", "-n", namespace, "--for=condition=Ready", "user.moldau.dev/shop", "pod/client", "--timeout=100s")
    world.lab.run("sh", "-c", f"echo it flows | kubectl exec -i -n {namespace} client -- moldau produce orders")
    until("the client prints it", 20, lambda: "it flows" in world.api.log(namespace, "client"), explain=lambda: world.told(namespace))
    world.api.delete("Pod", "client", namespace, grace=0)
    equal(condition(world.api.get("Cluster", DEMO, namespace), "Locked")[0], "True", "Locked")
    world.users[namespace] = world.user(namespace, "tests")
    return f"cluster Ready after {took:.1f} s, with its topic {ready_in:.1f} s"


def clients(world, namespace):
    """kcat and our own command line, in pods."""
    topic = world.api.list("Topic", namespace)[0]
    name = topic["spec"].get("topicName") or topic["metadata"]["name"]
    address = f"{DEMO}-bootstrap.{namespace}.svc.cluster.local:9092"
    options = ["-b", address, "-t", name]
    world.run_client(namespace, "produce", *options, "-P", "-X", "acks=all", "/opt/client/pod_client.py", "-k", "a", "-p", "0",
                     command=["kcat"])
    text = world.run_client(namespace, "consume", *options, "-C", "-e", "-q", "-o", "beginning", command=["kcat"])
    check("librdkafka" in text, f"kcat consumed {text[:200]!r}")
    text = world.run_client(namespace, "cli", "consume", name, "-b", address, "-e", image=IMAGE, command=["moldau"])
    check("librdkafka" in text, f"moldau consumed {text[:200]!r}")


def nothing_open(world, namespace):
    """All pods run under `restricted` with a read-only root and no token; volumes and budgets are there."""
    pods = world.pods(namespace, DEMO)
    equal(len(pods), 6, "pods")
    for pod in pods:
        spec, name = pod["spec"], pod["metadata"]["name"]
        check(spec.get("automountServiceAccountToken") is False, f"{name} has a token")
        check(spec["securityContext"].get("runAsUser") == 10001, f"{name} runs as another user")
        for container in spec["containers"]:
            check(container["securityContext"].get("readOnlyRootFilesystem"), f"{name} may write its root")
        check(all(status.get("restartCount") == 0 for status in pod["status"]["containerStatuses"]), f"{name} was restarted")
    equal(len(world.api.list("PersistentVolumeClaim", namespace)), 6, "volumes")
    equal(sorted(each["metadata"]["name"] for each in world.api.list("PodDisruptionBudget", namespace)),
          ["demo-brokers", "demo-controllers"], "disruption budgets")


def secrets(world, namespace):
    """The API server lets the operator at no Secret of others, and a User of that name leaves it alone."""
    world.lab.kubectl("create", "secret", "generic", "theirs", "-n", namespace, "--from-literal=password=private")
    for words in ("get secrets", "get secret theirs", "delete secret theirs", "create secret generic more"):
        try:
            world.lab.kubectl(*words.split(), "-n", namespace, "--as=system:serviceaccount:moldau-system:moldau")
            check(False, f"the operator may {words}")
        except RuntimeError as error:
            check("forbidden" in str(error), str(error))
    world.user(namespace, "theirs", "SecretRefused")
    said = world.api.get("User", "theirs", namespace)["status"]["message"]
    check("ValidatingAdmissionPolicy" in said, said)
    equal(world.secret(namespace, "theirs"), {"password": "private"}, "their Secret")


def roll(world, namespace):
    """Every pod gets another image, while a producer and a group go on."""
    world.topic(namespace, DEMO, "rolled", PARTITIONS)
    load = Load(world, namespace, DEMO, "rolled", PARTITIONS)
    time.sleep(2)  # of load before it begins
    watcher = Watcher(world, namespace, DEMO)
    began = time.monotonic()
    world.api.patch("Cluster", DEMO, namespace, {"spec": {"image": NEXT}})

    def rolled():
        pods = world.pods(namespace, DEMO)
        return len(pods) == 6 and all(ready(pod) and pod["spec"]["containers"][0]["image"] == NEXT for pod in pods)

    until("every pod runs the new image", 300, rolled, explain=lambda: world.told(namespace))
    took = time.monotonic() - began
    world.await_settled(namespace, DEMO, 60)
    worst = watcher.end()
    result = load.end()
    check(max(worst.values()) <= 1, f"more than one at a time was not ready: {worst}")
    return (f"{took:.0f} s; {result['acked']} records, 0 failed, lost or doubled; longest gap {result['gap']} s, "
            f"of the group {result['group_gap']} s")


def container_ids(pods):
    return {status.get("containerID") for pod in pods for status in pod["status"].get("containerStatuses", [])}


def node_killed(world, namespace):
    """A node's plug is pulled under load, and put back."""
    world.topic(namespace, DEMO, "bereft", PARTITIONS)
    brokers = world.pods(namespace, DEMO, "broker")
    victim = brokers[-1]["spec"]["nodeName"]
    other = next(f"n{i}" for i in (1, 2, 3) if f"n{i}" != victim and f"n{i}" != world.operator_node())
    load = Load(world, namespace, DEMO, "bereft", PARTITIONS, node=other)
    time.sleep(2)
    killed = container_ids(pod for pod in world.pods(namespace, DEMO) if pod["spec"]["nodeName"] == victim)
    began = time.monotonic()
    world.lab.kill_node(victim)
    time.sleep(8)  # long enough for brokers to be fenced and leaders to move
    world.lab.up()
    gone = time.monotonic() - began

    def back():
        # Until Kubernetes notices that the node was away, its Pods keep the status that they had before.
        pods = world.pods(namespace, DEMO)
        return len(pods) == 6 and all(ready(pod) for pod in pods) and not killed & container_ids(pods)

    until("every pod is ready again", 120, back, explain=lambda: world.told(namespace))
    world.await_settled(namespace, DEMO, 120)
    took = time.monotonic() - began
    result = load.end()
    return (f"away for {gone:.0f} s, whole again after {took:.0f} s; {result['acked']} records, 0 failed, lost or doubled; "
            f"longest gap {result['gap']} s")


def refused_at_apply(world, namespace):
    """What can be seen to be wrong is refused by the API server, with the field's name."""
    for wrong, word in ((cluster(namespace, "bad", controllers=2), "controllers"),
                        (cluster(namespace, "bad", brokers=-1), "brokers"),
                        (cluster(namespace, "3d"), "must start with a letter"),
                        (cluster(namespace, "bad", colour="blue"), "colour")):
        try:
            world.api.request("POST", world.api.path("Cluster", namespace) + "?fieldValidation=Strict", wrong)
        except ApiError as error:
            check(error.status in (400, 422) and word in str(error), f"{wrong['spec']}: {error}")
        else:
            check(False, f"{wrong['spec']} was taken")


def watched(world, namespace):
    """`kubectl get -w` goes on after other kinds of objects have changed."""
    world.lab.kubectl("create", "configmap", "later", "-n", namespace)
    command = ["kubectl", "get", "cluster.moldau.dev", "-n", namespace, "-w", "-o", r"jsonpath={.metadata.labels.seen}{'\n'}"]
    with subprocess.Popen(["timeout", "60", *command], env=world.lab.environment(), stdout=subprocess.PIPE, text=True) as watch:
        watch.stdout.readline()
        world.api.patch("Cluster", DEMO, namespace, {"metadata": {"labels": {"seen": "yes"}}})
        seen = "yes\n" in watch.stdout
        watch.terminate()
    check(seen, "the watch ended before it showed the change")


def await_dns(world, namespace):
    """Waits until the DNS cache has dropped the addresses of earlier Services with the same names. Nothing answers at
    those, so a client would wait for its connection timeout."""
    wanted = {f"{each['metadata']['name']}.{namespace}.svc.cluster.local.": each["spec"]["clusterIP"]
              for each in world.api.list("Service", namespace) if each["spec"]["clusterIP"] != "None"}
    world.run_client(namespace, "resolve", "-c", RESOLVE, json.dumps(wanted), command=["python3"])


def deleted(world, namespace):
    """The resource goes, its pods go, its volumes stay; applied again it finds its data."""
    world.topic(namespace, DEMO, "kept", PARTITIONS)
    load = Load(world, namespace, DEMO, "kept", PARTITIONS)
    time.sleep(1)  # of records
    written = load.end()["acked"]
    volumes = {each["metadata"]["name"]: each["metadata"]["uid"] for each in world.api.list("PersistentVolumeClaim", namespace)}
    world.api.delete("Cluster", DEMO, namespace)
    until("its pods are gone", 60, lambda: not world.pods(namespace, DEMO), explain=lambda: world.told(namespace))
    equal(len(volumes), 6, "volumes")
    world.api.apply(cluster(namespace, DEMO, security={}))
    world.await_cluster(namespace, DEMO)
    equal({each["metadata"]["name"]: each["metadata"]["uid"] for each in world.api.list("PersistentVolumeClaim", namespace)},
          volumes, "volumes")
    await_dns(world, namespace)
    text = world.run_client(namespace, "after", "read", f"{DEMO}-bootstrap.{namespace}:9092", "kept", str(PARTITIONS))
    equal(json.loads(text)["records"], written, "records read after the cluster was deleted and applied again")
    return f"{written} records"


SHORT = (("samples", samples), ("clients", clients), ("restricted", nothing_open), ("refused", refused_at_apply), ("secrets", secrets),
         ("watch", watched), ("gateway", gateway), ("roll", roll), ("node-dies", node_killed), ("connect", connect),
         ("deleted", deleted))


def run_short(suite, world):
    """One cluster for all: the first test makes it, or this does when that one is not wanted."""
    wanted = [(name, f"kube: {name}: {test.__doc__.splitlines()[0]}", test) for name, test in SHORT]
    wanted = [(full, test) for name, full, test in wanted if suite.wants(full) and not suite.skips(name, full)]
    if not wanted:
        return
    with world.namespace("short-demo") as namespace:
        if wanted[0][1] is not samples:
            samples(world, namespace)
        for full, test in wanted:
            before = suite.failed
            suite.run(full, lambda test=test: test(world, namespace))
            if suite.failed > before:
                print(f"--- namespace {namespace}\n{world.told(namespace)}\n--- the operator\n{world.operator_log(40)}")
