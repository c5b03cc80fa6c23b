"""Tests the operator with foreign objects, invalid specs and manual control. `./dev kube test --all` runs this."""

import contextlib
import copy
import itertools

from harness.checks import check, equal
from kube.old_images import LAST
from kube.steps import (
    cluster,
    cluster_condition,
    create_cluster,
    expect,
    no_operator,
    patch,
    try_client,
    uids,
    under_load,
    wait,
)
from kube.world import IMAGE, NEXT, ready

CRD = "clusters.moldau.dev"
SMALL = {"requests": {"memory": "128Mi"}}


def says(world, namespace, kind, reason, name="demo"):
    """Waits until that condition is true for that reason, and returns its message."""
    wait(world, namespace, f"{kind} is {reason}",
         lambda: cluster_condition(world, namespace, kind, name)[:2] == ("True", reason))
    return cluster_condition(world, namespace, kind, name)[2]


def annotate(world, namespace, kind, name, key, value):
    world.api.patch(kind, name, namespace, {"metadata": {"annotations": {"moldau.dev/" + key: value}}})


def await_new(world, namespace, name, before):
    """Waits until another Pod of that name is ready, and returns it."""

    def replaced():
        pod = world.api.get("Pod", name, namespace)
        return pod if pod and pod["metadata"]["uid"] != before[name] and ready(pod) else None

    return wait(world, namespace, f"{name} is recreated", replaced)


def changed(world, namespace, before):
    now = uids(world, namespace)
    return sorted(name for name in before if now.get(name) != before[name])


def delete_cluster(world, namespace):
    def gone():
        return not any(uids(world, namespace, kind) for kind in ("Pod", "ConfigMap", "Service"))

    world.api.delete("Cluster", "demo", namespace)
    wait(world, namespace, "only the PVCs are left", gone)


def foreign(world, namespace):
    """A Cluster beside objects with its names creates nothing, and neither changes nor deletes them."""
    storage = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    others = {
        ("PersistentVolumeClaim", "data-demo-broker-1"): {"spec": storage},
        ("Service", "demo-bootstrap"): {"spec": {"selector": {"app": "other"}, "ports": [{"port": 9092}]}},
        ("ConfigMap", "demo-state"): {"data": {"of": "others"}},
    }
    for (kind, name), body in others.items():
        metadata = {"name": name, "namespace": namespace, "labels": {"strimzi.io/cluster": "demo"}}
        world.api.apply({"apiVersion": "v1", "kind": kind, "metadata": metadata, **body})

    def essence():
        found = [world.api.get(kind, name, namespace) for kind, name in others]
        keys = ("uid", "labels", "ownerReferences", "deletionTimestamp")
        return [([each["metadata"].get(key) for key in keys], each.get("spec"), each.get("data")) for each in found]

    before = essence()
    world.api.apply(cluster(namespace, controllers=1, brokers=1, deletionPolicy="Delete"))
    output = says(world, namespace, "Stalled", "NameTaken")
    for kind, name in others:
        expect(output, f"{kind}/{name}")
    for kind in ("Pod", "PersistentVolumeClaim", "Service", "ConfigMap", "PodDisruptionBudget"):
        equal(uids(world, namespace, kind), {}, f"the Cluster's objects of kind {kind}")
    world.api.delete("Cluster", "demo", namespace)
    create_cluster(world, namespace, name="moved", controllers=1, brokers=1)
    equal(essence(), before, "the objects of others")
    return output


def bad_spec(world, namespace):
    """Pods that Kubernetes rejects restart nothing, and a lost Pod returns from the last spec that worked."""
    wanted = cluster(namespace, controllers=1)
    wanted["spec"]["brokers"]["resources"] = SMALL
    world.api.apply(wanted)
    world.await_settled(namespace, "demo")
    load, before = under_load(world, namespace, "kept"), uids(world, namespace)
    twice = [{"name": name, "containerPort": 7000} for name in ("one", "two")]
    for word, brokers in (
        ("PodSecurity", {"template": {"container": {"securityContext": {"runAsUser": 0}}}}),
        ("unheardOf", {"template": {"container": {"securityContext": None, "unheardOf": 1}}}),
        ("duplicate", {"template": {"container": {"unheardOf": None, "ports": twice}}}),
        ("memory", {"template": {"container": None}, "resources": {"limits": {"memory": "64Mi"}}}),
    ):
        patch(world, namespace, {"brokers": brokers})
        wait(world, namespace, f"it says {word}",
             lambda word=word: word in cluster_condition(world, namespace, "Degraded")[2])
        equal(cluster_condition(world, namespace, "Stalled")[:2], ("True", "PodRejected"), "Stalled")
    world.api.delete("Pod", "demo-broker-2", namespace)
    pod = await_new(world, namespace, "demo-broker-2", before)
    equal(pod["spec"]["containers"][0]["resources"], SMALL, "the resources of the recreated Pod")
    patch(world, namespace, {"brokers": {"resources": {"limits": None}}})
    says(world, namespace, "Stable", "AsWanted")
    equal(changed(world, namespace, before), ["demo-broker-2"], "the Pods that were replaced")
    return load.end()


def full_quota(world, namespace):
    """A ResourceQuota without room for one more Pod does not block a rolling restart."""
    create_cluster(world, namespace, controllers=1, brokers=1)
    world.lab.kubectl("create", "quota", "full", "-n", namespace, "--hard=pods=2")
    path = f"/api/v1/namespaces/{namespace}/resourcequotas/full"
    full = {"pods": "2"}
    wait(world, namespace, "the quota is full", lambda: world.api.request("GET", path)["status"].get("used") == full)
    before = uids(world, namespace)
    patch(world, namespace, {"image": NEXT})
    for name in before:
        await_new(world, namespace, name, before)
    says(world, namespace, "Stable", "AsWanted")
    equal({pod["spec"]["containers"][0]["image"] for pod in world.pods(namespace, "demo")}, {NEXT}, "the images")


def old_volumes(world, namespace):
    """Volumes of the first release start under a secured manifest, keep their identity and end up secured."""
    create_cluster(world, namespace, controllers=1, brokers=1, image=LAST)
    identity = world.api.get("Cluster", "demo", namespace)["status"]["clusterId"]
    delete_cluster(world, namespace)
    spec = {"security": {"plainClients": "Refuse"}, "updatePolicy": {"finalizeAfterSeconds": 1}}
    world.api.apply(cluster(namespace, controllers=1, brokers=1, image=IMAGE, **spec))

    def secured():
        return all(cluster_condition(world, namespace, kind)[0] == "True" for kind in ("Secured", "Stable"))

    wait(world, namespace, "it is secured and stable", secured, 400)
    equal(world.api.get("Cluster", "demo", namespace)["status"]["clusterId"], identity, "the cluster's ID")
    expect(try_client(world, namespace, None, "plain", "bootstrap.servers=demo-bootstrap:9092"), "_MSG_TIMED_OUT")


@contextlib.contextmanager
def older_crd(world):
    """While it lasts, the CRD lacks spec.security and spec.updatePolicy.followOperator."""
    world.unguard_crds()
    versions = world.api.get("CustomResourceDefinition", CRD)["spec"]["versions"]
    older = copy.deepcopy(versions)
    fields = older[0]["schema"]["openAPIV3Schema"]["properties"]["spec"]["properties"]
    del fields["security"], fields["updatePolicy"]["properties"]["followOperator"]
    world.api.patch("CustomResourceDefinition", CRD, None, {"spec": {"versions": older}})
    try:
        yield
    finally:
        world.api.patch("CustomResourceDefinition", CRD, None, {"spec": {"versions": versions}})


def pruned(world, namespace):
    """Fields that an older CRD prunes stay in force, even without the ConfigMap that records them."""

    def spec():
        return world.api.get("Cluster", "demo", namespace)["spec"]

    def write_pruned():
        world.api.patch("Cluster", "demo/status", namespace, {"status": {"message": str(next(writes))}})
        return "security" not in spec()

    writes = itertools.count()
    options = {"controllers": 1, "brokers": 1, "security": {}, "updatePolicy": {"followOperator": False}}
    create_cluster(world, namespace, **options)
    says(world, namespace, "Stable", "AsWanted")
    before = uids(world, namespace)
    with no_operator(world):
        with older_crd(world):
            wait(world, namespace, "the fields are pruned", write_pruned)
            write_pruned()
        wait(world, namespace, "the default is back", lambda: spec()["updatePolicy"].get("followOperator"))
        world.api.delete("ConfigMap", "demo-state", namespace)
    output = says(world, namespace, "Degraded", "FieldsMissing")
    check("spec.security" in output and "spec.updatePolicy.followOperator" in output, output)
    expect(try_client(world, namespace, None, "plain", "bootstrap.servers=demo-bootstrap:9092"), "_MSG_TIMED_OUT")
    world.install()  # This restores the policies that guard the CRDs.
    world.api.apply(cluster(namespace, **options))
    says(world, namespace, "Stable", "AsWanted")
    equal(changed(world, namespace, before), [], "the Pods that were replaced")
    return output


def controls(world, namespace):
    """Annotations restart one Pod, pause the operator and choose the broker that leaves, all under load."""
    create_cluster(world, namespace, controllers=1, brokers=4)
    load, before = under_load(world, namespace, "steered"), uids(world, namespace)
    annotate(world, namespace, "Pod", "demo-broker-3", "restart", "true")
    await_new(world, namespace, "demo-broker-3", before)
    says(world, namespace, "Stable", "AsWanted")
    equal(changed(world, namespace, before), ["demo-broker-3"], "the Pods that were replaced")
    annotate(world, namespace, "Cluster", "demo", "pause-reconciliation", "true")
    says(world, namespace, "UpgradeBlocked", "ReconciliationPaused")
    annotate(world, namespace, "Cluster", "demo", "remove-brokers", "2")
    patch(world, namespace, {"brokers": {"replicas": 3}})
    world.await_cluster(namespace, "demo")
    volume = world.api.get("PersistentVolumeClaim", "data-demo-broker-2", namespace)
    equal(volume["metadata"]["annotations"]["moldau.dev/state"], "member", "broker 2 during the pause")
    annotate(world, namespace, "Cluster", "demo", "pause-reconciliation", None)
    wait(world, namespace, "broker 2 is removed", lambda: "demo-broker-2" not in uids(world, namespace))
    says(world, namespace, "Stable", "AsWanted")
    equal(changed(world, namespace, before), ["demo-broker-2", "demo-broker-3"], "the Pods that were replaced")
    return load.end()


SAFETY = (
    ("foreign", foreign),
    ("bad-spec", bad_spec),
    ("full-quota", full_quota),
    ("old-volumes", old_volumes),
    ("pruned", pruned),
    ("controls", controls),
)
