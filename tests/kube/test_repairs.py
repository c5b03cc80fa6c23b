"""Broken Clusters, and their repair by a change of the resource. `./dev test --long kube-repairs` runs this."""

import contextlib
import json

from harness.checks import check, equal
from kube.api import ApiError, is_ready
from kube.steps import PARTITIONS, cluster, cluster_condition, create_cluster, patch, uids, under_load, wait
from kube.world import Load, default_class, ready


def await_reason(world, namespace, kind, reason):
    """Returns the message."""
    wait(world, namespace, f"{kind} is {reason}", lambda: cluster_condition(world, namespace, kind)[1] == reason)
    return cluster_condition(world, namespace, kind)[2]


def await_stable(world, namespace, within=240):
    def is_stable():
        return (is_ready(world.api.get("Cluster", "demo", namespace))
                and cluster_condition(world, namespace, "Stable")[0] == "True")

    wait(world, namespace, "the Cluster is stable", is_stable, within)


def wrong_class(world, namespace):
    """A Cluster with a StorageClass that does not exist starts once the class is corrected."""
    wanted = cluster(namespace, brokers=1)
    for role in "brokers", "controllers":
        wanted["spec"][role]["storage"] = {"class": "ssd"}
    world.api.apply(wanted)
    said = await_reason(world, namespace, "Degraded", "PodStuck")
    check("PersistentVolumeClaim" in said, said)
    patch(world, namespace, {"brokers": {"storage": {"class": default_class(world.api)}},
                             "controllers": {"storage": {"class": None}}})
    await_stable(world, namespace)
    world.topic(namespace, "demo", "works", 1, 1)


def other_pool(world, namespace):
    """An impossible scale-down is declined, and all brokers move to another pool at a throttled rate, under load."""
    create_cluster(world, namespace, controllers=1)
    load = under_load(world, namespace, "moved")
    world.topic(namespace, "demo", "bulk", 3)
    world.run_client(namespace, "fill", "-c", FILL, f"demo-bootstrap.{namespace}:9092", command=["python3"])
    patch(world, namespace, {"brokers": {"replicas": 2}})
    declined = await_reason(world, namespace, "Stalled", "ScaleDownBlocked")
    world.topic(namespace, "demo", "meanwhile", 1, 3)
    try:
        patch(world, namespace, {"brokers": {"replicas": 0}})
        check(False, "a Cluster without brokers was accepted")
    except ApiError as error:
        check("unless another pool has brokers" in str(error), str(error))
    rate = 1 << 20
    patch(world, namespace, {"rebalance": {"throttleBytesPerSecond": rate}, "brokers": {"replicas": 0},
                             "brokerPools": [{"name": "fast", "replicas": 3}]})

    def figures():
        status = world.api.get("Cluster", "demo", namespace)["status"]
        return status if status.get("rebalance", {}).get("secondsLeft", 0) > 10 else None

    first = wait(world, namespace, "the status has the remaining time", figures)

    def has_advanced():
        status = figures()
        return status and status["rebalance"]["bytesLeft"] < first["rebalance"]["bytesLeft"] - 30 * rate and status

    later = wait(world, namespace, "the copy advances", has_advanced)
    # Three brokers fetch, and a throttle lets a first burst pass.
    check(later["rebalance"]["bytesPerSecond"] < 6 * rate, f"the copy is not throttled: {later['rebalance']}")
    patch(world, namespace, {"rebalance": None})
    await_stable(world, namespace)
    equal(sorted(uids(world, namespace)), ["demo-controller-1", "demo-fast-4", "demo-fast-5", "demo-fast-6"], "Pods")
    return f"{declined} {later['message']} {later['rebalance']} {load.end()}"


FILL = """
import os, sys
from confluent_kafka import Producer
producer = Producer({"bootstrap.servers": sys.argv[1], "acks": "all"})
for number in range(900):
    producer.produce("bulk", os.urandom(100_000), partition=number % 3)
sys.exit(producer.flush(50))
"""


def mistyped_rack(world, namespace):
    """A label that no Node has is named, and the budgets can be switched off."""
    world.api.apply(cluster(namespace, controllers=1, brokers=1, rack={"topologyKey": "topology.kubernetes.io/zoen"}))
    said = await_reason(world, namespace, "Degraded", "RackUnknown")
    check("has no label topology.kubernetes.io/zoen" in said, said)
    world.await_cluster(namespace, "demo")
    patch(world, namespace, {"rack": {"topologyKey": "topology.kubernetes.io/zone"}, "disruptionBudgets": False})
    await_stable(world, namespace)
    config = world.api.get("ConfigMap", "demo-broker-1-config", namespace)["data"]["broker.yaml"]
    check("broker.rack" in config, config)
    equal(world.api.list("PodDisruptionBudget", namespace), [], "the budgets")
    return said


def ephemeral(world, namespace):
    """A Cluster without PVCs is rolled under load, and starts empty after it has lost all its controllers."""
    wanted = cluster(namespace)
    for role in "brokers", "controllers":
        wanted["spec"][role]["storage"] = {"ephemeral": True}
    world.api.apply(wanted)
    world.await_cluster(namespace, "demo")
    load, before = under_load(world, namespace, "kept"), uids(world, namespace)
    patch(world, namespace, {"config": {"num.partitions": 2}})
    await_stable(world, namespace, 400)
    equal(before.items() & uids(world, namespace).items(), set(), "the Pods that were not restarted")
    result = load.end()
    equal(world.api.list("PersistentVolumeClaim", namespace), [], "the PVCs")
    cluster_id = world.api.get("Cluster", "demo", namespace)["status"]["clusterId"]
    world.lab.kubectl("delete", "pod", "-n", namespace, "-l", "app.kubernetes.io/component=controller")
    wait(world, namespace, "the Topic is in the new cluster", lambda: (
        (topic := world.api.get("Topic", "kept", namespace))["status"]["clusterId"] != cluster_id and is_ready(topic)))
    await_stable(world, namespace)
    text = world.run_client(namespace, "after", "read", f"demo-bootstrap.{namespace}:9092", "kept", str(PARTITIONS))
    equal(json.loads(text)["records"], 0, "the records of the new cluster")
    return result


def volume_lost(world, namespace):
    """The volumes of a deleted Node are named, and replaced on request, under load."""
    create_cluster(world, namespace, config={"min.insync.replicas": "2"})
    world.topic(namespace, "demo", "bereft", PARTITIONS)
    hosts = [pod["spec"]["nodeName"] for pod in world.pods(namespace, "demo")]
    victim = next(node for node in ("n3", "n2", "n1") if node != world.operator_node() and hosts.count(node) == 2)
    load = Load(world, namespace, "demo", "bereft", PARTITIONS, node=world.operator_node())
    world.lab.kill_node(victim)
    try:
        world.lab.kubectl("delete", "node", victim)
        said = await_reason(world, namespace, "Degraded", "VolumeLost")
        check(f"Node {victim}, which no longer exists" in said, said)
        replace = {"storage": {"replaceLost": True}}
        patch(world, namespace, {"brokers": replace, "controllers": replace})
        await_stable(world, namespace, 400)
        equal(sum(map(ready, world.pods(namespace, "demo"))), 6, "the ready Pods")
        return f"{said} {load.end()}"
    finally:
        world.lab.up()


@contextlib.contextmanager
def rewritten_images(world, namespace):
    """An admission policy replaces each image of the namespace's Pods and Deployments with an equal one."""
    version, made = "admissionregistration.k8s.io/v1beta1", []
    for group, resource, path in ("", "pods", "/spec"), ("apps", "deployments", "/spec/template/spec"):
        change = f'[JSONPatch{{op: "replace", path: "{path}/containers/0/image", value: "localhost/moldau:next"}}]'
        rule = {"apiGroups": [group], "apiVersions": ["v1"], "resources": [resource],
                "operations": ["CREATE", "UPDATE"] if group else ["CREATE"]}
        selector = {"matchLabels": {"kubernetes.io/metadata.name": namespace}}
        for plural, kind, spec in (
            ("mutatingadmissionpolicies", "MutatingAdmissionPolicy", {
                "matchConstraints": {"resourceRules": [rule], "namespaceSelector": selector},
                "reinvocationPolicy": "Never",
                "mutations": [{"patchType": "JSONPatch", "jsonPatch": {"expression": change}}]}),
            ("mutatingadmissionpolicybindings", "MutatingAdmissionPolicyBinding", {"policyName": resource}),
        ):
            world.api.request("POST", f"/apis/{version}/{plural}",
                              {"apiVersion": version, "kind": kind, "metadata": {"name": resource}, "spec": spec})
            made.append(f"/apis/{version}/{plural}/{resource}")
    try:
        wait(world, namespace, "the policies are in force", lambda: "moldau:next" in world.lab.kubectl(
            "create", "deployment", "probe", "-n", namespace, "--image=x", "--dry-run=server", "-o", "json"))
        yield
    finally:
        for path in made:
            world.api.request("DELETE", path)


def rewritten(world, namespace):
    """A Cluster with a gateway becomes stable although admission rewrites its images."""
    with rewritten_images(world, namespace):
        world.api.apply(cluster(namespace, controllers=1, brokers=1, gateway={"replicas": 1}))
        await_stable(world, namespace)
        images = {pod["spec"]["containers"][0]["image"] for pod in world.api.list("Pod", namespace)}
        equal(images, {"localhost/moldau:next"}, "the images")
        equal(cluster_condition(world, namespace, "Reconciling")[0], "False", "Reconciling")


REPAIRS = (("wrong-class", wrong_class), ("other-pool", other_pool), ("mistyped-rack", mistyped_rack),
           ("ephemeral", ephemeral), ("rewritten", rewritten), ("volume-lost", volume_lost))
