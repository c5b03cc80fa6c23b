"""Tests what Kubernetes platforms require of an operator. `./dev kube test --all` runs this."""

import time

from harness.checks import check, equal
from kube.api import ApiError
from kube.steps import LISTENERS, cluster, cluster_condition, create_cluster, expect, patch, try_client, wait
from kube.world import SYSTEM, until

UID = 1000680000


def external_listeners(world, namespace):
    """TLS works on fixed node ports. Routes of both kinds are reported while unknown, then created, then removed."""
    # A Service's fixed port comes from the low range, which Kubernetes assigns last.
    ports = {"name": "ports", "port": 9095, "type": "nodePort", "nodePort": 30010, "externalTrafficPolicy": "Local"}

    def hosts(name):
        return {"bootstrapHost": name + ".example", "advertisedHost": name + "-{nodeId}.example"}

    routes = [
        {"name": "shift", "port": 9096, "type": "route", **hosts("a")},
        {"name": "gate", "port": 9097, "type": "tlsRoute", "gateway": {"name": "edge"}, **hosts("b")},
    ]
    create_cluster(world, namespace, controllers=1, security={}, listeners=[LISTENERS[0], ports, *routes],
                   updatePolicy={"minReadySeconds": 5})
    world.topic(namespace, "demo", "a")
    expect(try_client(world, namespace, world.user(namespace, "far", listener="ports"), "a"), "written")
    expect(cluster_condition(world, namespace, "Progressing")[2], "does not serve this kind in route.openshift.io/v1")
    paths = []
    for kind, group in ("Route", "route.openshift.io"), ("TLSRoute", "gateway.networking.k8s.io"):
        schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
        world.api.apply(
            {
                "apiVersion": "apiextensions.k8s.io/v1",
                "kind": "CustomResourceDefinition",
                "metadata": {
                    "name": f"{kind.lower()}s.{group}",
                    "annotations": {"api-approved.kubernetes.io": "unapproved, a stand-in"},
                },
                "spec": {
                    "group": group,
                    "scope": "Namespaced",
                    "names": {"kind": kind, "plural": kind.lower() + "s"},
                    "versions": [{"name": "v1", "served": True, "storage": True, "schema": schema}],
                },
            }
        )
        paths.append(world.api.path(kind, namespace, None, group + "/v1"))

    def counts():
        return [len(world.api.request("GET", path)["items"]) for path in paths]

    wait(world, namespace, "the routes are made", lambda: counts() == [4, 4])
    patch(world, namespace, {"listeners": [LISTENERS[0], ports]})
    wait(world, namespace, "the routes are gone", lambda: counts() == [0, 0])
    return world.secret(namespace, "far")["bootstrap.servers"]


def assigned(world, namespace):
    """Under an admission policy that refuses fixed IDs, as OpenShift's does, nodes run as the user that it assigns."""
    head = {"apiVersion": "admissionregistration.k8s.io/v1", "metadata": {"name": "ids"}}
    rule = " && ".join(
        f"object.spec.securityContext.?{each}.orValue({UID}) == {UID}" for each in ("runAsUser", "fsGroup")
    )
    pods = {"apiGroups": [""], "apiVersions": ["v1"], "resources": ["pods"], "operations": ["CREATE"]}
    ours = {"resourceRules": [pods], "objectSelector": {"matchLabels": {"app.kubernetes.io/name": "moldau"}}}
    world.api.apply(
        {
            **head,
            "kind": "ValidatingAdmissionPolicy",
            "spec": {"matchConstraints": ours, "validations": [{"expression": rule}]},
        }
    )
    world.api.apply(
        {
            **head,
            "kind": "ValidatingAdmissionPolicyBinding",
            "spec": {"policyName": "ids", "validationActions": ["Deny"]},
        }
    )

    def refuses():
        pod = world.api.list("Pod", SYSTEM)[0]
        try:
            pod["metadata"] = {"name": "trial", "labels": pod["metadata"]["labels"]}
            world.api.request("POST", world.api.path("Pod", SYSTEM) + "?dryRun=All", pod)
        except ApiError as error:
            return "'ids'" in str(error)

    try:
        until("the admission is in force", 30, refuses)
        wanted = cluster(namespace, controllers=1, brokers=1, security={})
        # The platform would fill in these values. The controller gets none.
        wanted["spec"]["brokers"]["template"] = {
            "pod": {"securityContext": {"runAsUser": UID, "runAsGroup": 0, "fsGroup": UID}}
        }
        world.api.apply(wanted)
        wait(world, namespace, "the refusal is told",
             lambda: "'ids'" in cluster_condition(world, namespace, "Progressing")[2])
        world.install("--set", "assignedIds=true")
        world.await_cluster(namespace, "demo")
        world.topic(namespace, "demo", "a", replication=1)
        expect(try_client(world, namespace, world.user(namespace, "tests"), "a"), "written")
    finally:
        world.lab.kubectl("delete", "validatingadmissionpolicybinding,validatingadmissionpolicy", "ids")
        world.install("--wait")


def slow_api(world, namespace):
    """The API server stands still for longer than a Lease lasts. The same operator goes on afterwards."""
    until("the operator leads", 60, lambda: world.operator_metric("moldau_operator_leader") == 1)
    world.lab.enter(
        "cp", "sh", "-c", f"p=$(cat {world.lab.directory}/cp/apiserver.pid); kill -STOP $p; sleep 16; kill -CONT $p"
    )
    create_cluster(world, namespace, controllers=1, brokers=1)
    expect(world.operator_log(500), "waiting to acquire the Lease again")
    equal(
        [pod["status"]["containerStatuses"][0]["restartCount"] for pod in world.api.list("Pod", SYSTEM)],
        [0],
        "restarts",
    )


def fifty(world, namespace):
    """An operator with permissions in many namespaces, and in no others, stays within its memory limit."""
    names = [namespace, *(f"team-{number}" for number in range(49))]
    for name in names[1:]:
        world.create_namespace(name)
    try:
        world.install("--wait", "--set", "watchNamespaces={" + ",".join(names) + "}")
        create_cluster(world, namespace, controllers=1, brokers=1, security={})
        time.sleep(5)  # This gives the allocator time to return free memory.
        memory = world.operator_metric("process_resident_memory_bytes")
        check(memory < 128e6, f"{memory / 1e6:.0f} MB")
        return f"{memory / 1e6:.0f} MB"
    finally:
        world.install("--wait")
        for name in names[1:]:
            world.api.delete("Namespace", name)


PLATFORMS = (("routes", external_listeners), ("assigned", assigned), ("slow-api", slow_api), ("fifty", fifty))
