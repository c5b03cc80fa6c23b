"""What platforms ask of an operator. Run by `./dev kube test --all`."""

import time

from api import ApiError
from harness.suite import check, equal
from test_life import made, patch, told
from test_locked import LISTENERS, expect, tries, wait
from test_short import cluster
from world import SYSTEM, until

UID = 1000680000


def doors(world, namespace):
    """TLS by fixed ports of the machines; routes of both kinds are told while unknown, then made, then removed."""
    # A Service's fixed port is taken from the low ones, which Kubernetes gives away last.
    ports = {"name": "ports", "port": 9095, "type": "nodePort", "nodePort": 30010, "externalTrafficPolicy": "Local"}

    def hosts(name):
        return {"bootstrapHost": name + ".example", "advertisedHost": name + "-{nodeId}.example"}

    routes = [
        {"name": "shift", "port": 9096, "type": "route", **hosts("a")},
        {"name": "gate", "port": 9097, "type": "tlsRoute", "gateway": {"name": "edge"}, **hosts("b")},
    ]
    made(world, namespace, controllers=1, security={}, listeners=[LISTENERS[0], ports, *routes])
    world.topic(namespace, "demo", "a")
    expect(tries(world, namespace, world.user(namespace, "far", listener="ports"), "a"), "written")
    expect(told(world, namespace, "Progressing")[2], "no such kind in route.openshift.io/v1")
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
    """Under an admission that refuses fixed ids, as OpenShift's does, nodes run as whoever it names."""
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
        # What the platform would fill in. The controller is left with nothing.
        wanted["spec"]["brokers"]["template"] = {
            "pod": {"securityContext": {"runAsUser": UID, "runAsGroup": 0, "fsGroup": UID}}
        }
        world.api.apply(wanted)
        wait(world, namespace, "the refusal is told", lambda: "'ids'" in told(world, namespace, "Progressing")[2])
        world.install("--set", "assignedIds=true")
        world.await_cluster(namespace, "demo")
        world.topic(namespace, "demo", "a", replication=1)
        expect(tries(world, namespace, world.user(namespace, "tests"), "a"), "written")
    finally:
        world.lab.kubectl("delete", "validatingadmissionpolicybinding,validatingadmissionpolicy", "ids")
        world.install("--wait")


def slow_api(world, namespace):
    """The API server stands still for longer than a Lease lasts. The same operator goes on afterwards."""
    until("the operator leads", 60, lambda: world.operator_metric("moldau_operator_leader") == 1)
    world.lab.enter(
        "cp", "sh", "-c", f"p=$(cat {world.lab.directory}/cp/apiserver.pid); kill -STOP $p; sleep 16; kill -CONT $p"
    )
    made(world, namespace, controllers=1, brokers=1)
    expect(world.operator_log(500), "waits until it has the Lease again")
    equal(
        [pod["status"]["containerStatuses"][0]["restartCount"] for pod in world.api.list("Pod", SYSTEM)],
        [0],
        "restarts",
    )


def fifty(world, namespace):
    """An operator with rights in each of so many namespaces, and in no other, stays within its memory."""
    names = [namespace, *(f"team-{number}" for number in range(49))]
    for name in names[1:]:
        world.api.apply({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}})
    try:
        world.install("--wait", "--set", "watchNamespaces={" + ",".join(names) + "}")
        made(world, namespace, controllers=1, brokers=1, security={})
        time.sleep(5)  # for what is free to go back
        memory = world.operator_metric("process_resident_memory_bytes")
        check(memory < 128e6, f"{memory / 1e6:.0f} MB")
        return f"{memory / 1e6:.0f} MB"
    finally:
        world.install("--wait")
        for name in names[1:]:
            world.api.delete("Namespace", name)


PLATFORMS = (("doors", doors), ("assigned", assigned), ("slow-api", slow_api), ("fifty", fifty))
