"""Tests a ClusterLink between two Clusters: credentials, a promotion, and the way back.

`./dev kube test --all --only links` runs this."""

import base64
import json
import time
from typing import Any

from harness.checks import check, equal
from harness.tree import ROOT
from kube.api import condition
from kube.steps import Resource, cluster, expect, try_client, uids, wait
from kube.world import IMAGE, World

SECURED = {"controllers": 1, "security": {}}
SHARED = {"labels": {"moldau.dev/shared": "true"}}
END_OFFSETS = """
from pod_client import Consumer, end_offset, login
consumer = Consumer({**login(), "group.id": "kube.ends", "log_level": 0})
print([end_offset(consumer, "orders", partition) for partition in range(2)])
"""


def link(namespace: str, name: str, target: str, source: str, **spec: Any) -> Resource:
    """Returns a ClusterLink to the plaintext listener of the Cluster `source`."""
    return {"apiVersion": "moldau.dev/v1", "kind": "ClusterLink", "metadata": {"name": name, "namespace": namespace},
            "spec": {"clusterRef": {"name": target}, "source": {"bootstrapServers": f"{source}-bootstrap:9092"},
                     "topics": ["*"], "groups": ["*"], **spec}}


class Links:
    """The Clusters `old` and `demo` each have a User of their own name, which may do everything."""

    def __init__(self, world: World, namespace: str) -> None:
        self.world, self.namespace = world, namespace

    def get(self, kind: str, name: str) -> Resource:
        return self.world.api.get(kind, name, self.namespace)

    def patch(self, kind: str, name: str, **spec: Any) -> None:
        self.world.api.patch(kind, name, self.namespace, {"spec": spec})

    def await_reason(self, kind: str, name: str, which: str, reason: str) -> None:
        def has_reason() -> bool:
            found = self.get(kind, name)
            is_current = found.get("status", {}).get("observedGeneration") == found["metadata"]["generation"]
            return is_current and condition(found, which)[1] == reason
        wait(self.world, self.namespace, f"{which} of {kind} {name} is {reason}", has_reason)

    def await_gone(self, kind: str, name: str) -> None:
        wait(self.world, self.namespace, f"{kind} {name} is gone", lambda: self.get(kind, name) is None)

    def request(self, name: str, action: str, **more: Any) -> dict[str, Any]:
        """Sends a request with the current token, waits until it is done, and returns it."""
        request = {"action": action, "token": self.get("ClusterLink", name)["status"]["requestToken"], **more}
        self.patch("ClusterLink", name, request=request)
        self.await_reason("ClusterLink", name, "RequestDone", "AsWanted")
        return request

    def write(self, home: str) -> str:
        return try_client(self.world, self.namespace, home, "orders")

    def end_offsets(self, home: str) -> str:
        output = self.world.run_client(self.namespace, f"ends-{time.monotonic_ns()}", "-c", END_OFFSETS,
                                       command=["python3"], user=home)
        return output.splitlines()[-1]

    def await_same_offsets(self) -> None:
        wait(self.world, self.namespace, "both clusters have the same end offsets",
             lambda: self.end_offsets("old") == self.end_offsets("demo") != "[0, 0]")

    def command(self, home: str, *words: str) -> str:
        return self.world.run_client(self.namespace, words[0], "link", *words, image=IMAGE, command=["moldau"],
                                     user=home)

    def secured_link(self, name: str, target: str, source: str) -> Resource:
        """Returns the sample, with the names of this test."""
        path = str(ROOT / "manifests/samples/link.yaml")
        sample = json.loads(self.world.lab.kubectl("create", "--dry-run=client", "-o", "json", "-f", path))
        sample["metadata"] = {"name": name, "namespace": self.namespace}
        sample["spec"]["clusterRef"]["name"] = target
        sample["spec"]["source"]["bootstrapServers"] = f"{source}-bootstrap.{self.namespace}.svc:9092"
        for part in "tls", "authentication":
            sample["spec"]["source"][part]["secretName"] = source
        return sample


def create_clusters(links: Links) -> None:
    world, namespace = links.world, links.namespace
    world.api.apply(cluster(namespace, "old", brokers=1, **SECURED))
    world.api.apply(cluster(namespace, "demo", brokers=2, **SECURED))
    for name in "old", "demo":
        world.await_cluster(namespace, name, 300)
    world.user(namespace, "old", clusterRef={"name": "old"}, authentication={"passwordOverlap": "0s"})
    world.user(namespace, "demo", secretTemplate=SHARED)
    world.api.apply({"apiVersion": "moldau.dev/v1", "kind": "Topic",
                     "metadata": {"name": "source-orders", "namespace": namespace},
                     "spec": {"clusterRef": {"name": "old"}, "topicName": "orders", "partitions": 2}})
    links.await_reason("Topic", "source-orders", "Ready", "Ready")
    expect(links.write("old"), "written")


def mirror(links: Links) -> None:
    """The link waits for the label on its Secret, and a Topic of the same name waits for the link."""
    world, namespace = links.world, links.namespace
    world.api.apply(links.secured_link("in", "demo", "old"))
    links.await_reason("ClusterLink", "in", "Ready", "SecretRefused")
    world.api.apply({"apiVersion": "moldau.dev/v1", "kind": "Topic",
                     "metadata": {"name": "orders", "namespace": namespace},
                     "spec": {"clusterRef": {"name": "demo"}, "config": {"retention.ms": 86400000}}})
    links.await_reason("Topic", "orders", "Ready", "WaitingForLink")
    world.lab.kubectl("label", "-n", namespace, "secret", "old", "moldau.dev/shared=true")
    links.await_reason("ClusterLink", "in", "CaughtUp", "AsWanted")
    links.await_reason("Topic", "orders", "Ready", "Mirrored")
    links.await_same_offsets()
    expect(links.write("demo"), "POLICY_VIOLATION")
    expect(world.lab.kubectl("get", "-n", namespace, "clusterlinks"), "PROMOTED")


def rotate(links: Links) -> list[str]:
    """Renews the source's password, waits until the brokers have the new one, and returns both."""
    world, namespace = links.world, links.namespace
    first = world.secret(namespace, "old")["password"]
    world.lab.kubectl("annotate", "-n", namespace, "users.moldau.dev", "old", "moldau.dev/renew=1")
    wait(world, namespace, "a new password", lambda: world.secret(namespace, "old")["password"] != first)
    second = world.secret(namespace, "old")["password"]
    wait(world, namespace, "the brokers' Secret has it",
         lambda: second in world.secret(namespace, "demo-link-credentials")["in.properties"])
    # A restart of the source ends the connections that the first password has opened.
    before = links.get("Pod", "old-broker-1")["metadata"]["uid"]
    world.api.delete("Pod", "old-broker-1", namespace)
    wait(world, namespace, "a new Pod",
         lambda: (links.get("Pod", "old-broker-1") or {}).get("metadata", {}).get("uid", before) != before)
    wait(world, namespace, "the source takes a write", lambda: "written" in links.write("old"))
    links.await_same_offsets()
    return [first, second]


def check_hidden(links: Links, passwords: list[str]) -> None:
    world, namespace = links.world, links.namespace
    public = json.dumps([world.api.list(kind, namespace) for kind in ("ClusterLink", "Event", "Pod", "ConfigMap")])
    public += world.operator_log(10000)
    public += "".join(world.api.log(namespace, name) for name in uids(world, namespace))
    public += links.command("demo", "list", "--json")
    for password in passwords:
        check(password not in public and base64.b64encode(password.encode()).decode() not in public,
              "a password is in a resource, an event, a log or the link's status")


def go_back(links: Links) -> None:
    """The old cluster drops a record that was written after the promotion, and copies the new cluster's."""
    world = links.world
    expect(links.write("old"), "written")
    for _ in range(2):
        expect(links.write("demo"), "written")
    back = links.secured_link("back", "old", "demo")
    world.api.apply(back)
    links.await_reason("ClusterLink", "back", "Ready", "Ready")
    equal(links.get("ClusterLink", "back")["status"]["topics"], 0, "topics before the request")
    source = back["spec"]["source"]["bootstrapServers"]
    expect(links.command("old", "reverse", "test", "--source", source, "--credentials", "back", "--dry-run"), "orders")
    links.request("back", "Reverse", discardRecords=True)
    links.await_reason("Topic", "source-orders", "Ready", "Mirrored")
    links.await_same_offsets()
    links.command("old", "verify", "back")


def links_migrate(world: World, namespace: str) -> str:
    """A ClusterLink mirrors a secured Cluster, survives a new password, is promoted, and is reversed."""
    links = Links(world, namespace)
    create_clusters(links)
    pods = uids(world, namespace)
    mirror(links)
    check_hidden(links, rotate(links))
    world.api.delete("ClusterLink", "in", namespace)
    links.await_reason("ClusterLink", "in", "Ready", "MirrorsRemain")
    links.patch("ClusterLink", "in", deletionPolicy="Retain")
    links.await_gone("ClusterLink", "in")

    # The resource is created again from a manifest that has an old request.
    again = links.secured_link("in", "demo", "old")
    again["spec"]["request"] = {"action": "Failover", "topics": ["*"], "token": "t0123456789abcdef"}
    world.api.apply(again)
    links.await_reason("ClusterLink", "in", "RequestDone", "RequestIgnored")
    equal(links.get("ClusterLink", "in")["status"]["promotedTopics"], 0, "promoted topics")
    links.request("in", "Promote", topics=["orders"])
    links.await_reason("Topic", "orders", "Ready", "Ready")
    world.api.delete("ClusterLink", "in", namespace)
    links.await_gone("ClusterLink", "in")
    check(not links.get("Secret", "demo-link-credentials").get("data"), "the credentials are still there")
    go_back(links)
    equal(uids(world, namespace), pods, "the Pods of the target")

    # The link `back` still has a mirror, which must not hold up the namespace.
    world.api.delete("Namespace", namespace)
    wait(world, namespace, "the namespace is gone", lambda: world.api.get("Namespace", namespace) is None)
    return "no broker of the target was restarted"


LINKS = (("links", links_migrate),)
