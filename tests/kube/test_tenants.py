"""Tests Users that are deleted out of order, tenants in other namespaces, and generated Secrets.

`./dev kube test --all` runs this."""

import base64
import os
import re
import time

from harness.checks import check, equal
from harness.tree import ROOT
from kube.api import ApiError, condition
from kube.steps import cluster, create_cluster, expect, openssl_secret, patch, try_client, uids, wait
from kube.world import IMAGE, SYSTEM

SMALL = {"controllers": 1, "brokers": 1}
# These run in a client's Pod, and print what the broker answered.
READ = """
import sys, confluent_kafka, pod_client
consumer = confluent_kafka.Consumer({**pod_client.login(), "group.id": sys.argv[2], "auto.offset.reset": "earliest"})
consumer.subscribe([sys.argv[1]])
message = consumer.poll(40)
print(message.error().name() if message.error() else "was read")
"""
GROW = """
import sys, pod_client
from confluent_kafka import admin
client, topic = admin.AdminClient(pod_client.login()), sys.argv[1]
created = client.create_topics([admin.NewTopic(topic + "2", 9)])
for answers in created, client.create_partitions([admin.NewPartitions(topic, 9)]):
    for error in (each.exception(30) for each in answers.values()):
        print(error.args[0].name() if error else "done")
"""


def resource(kind, namespace, name, home, **spec):
    return {
        "apiVersion": "moldau.dev/v1",
        "kind": kind,
        "metadata": {"name": name, "namespace": namespace},
        "spec": {"clusterRef": {"name": "demo", "namespace": home}, **spec},
    }


def await_reason(world, kind, namespace, name, reason):
    def output():
        return condition(world.api.get(kind, name, namespace), "Ready")[1] == reason

    wait(world, namespace, f"{kind} {name} is {reason}", output, 90)


def delete(world, kind, namespace, name):
    world.api.delete(kind, name, namespace)
    wait(world, namespace, f"{kind} {name} is gone", lambda: world.api.get(kind, name, namespace) is None, 90)


def await_removal(world, namespace, user):
    def reported():
        events = world.api.list("Event", namespace)
        return any(each["reason"] == "UserRemoved" and f" {user} " in each["note"] for each in events)

    wait(world, namespace, f"the user {user} is removed", reported, 120)


def as_admin(world, namespace, *words):
    return world.run_client(namespace, "-".join(words[:2]), *words, image=IMAGE, command=["moldau"], user="admin")


def credentials(world, namespace, name):
    secret = world.secret(namespace, name)
    return f"sasl.username={secret['username']}", f"sasl.password={secret['password']}"


def deleted_user(world, namespace):
    """A User that is deleted while its Cluster is away has no access when the Cluster returns."""
    create_cluster(world, namespace, security={}, **SMALL)
    world.topic(namespace, "demo", "a", replication=1)
    for name in "admin", "gone":
        world.user(namespace, name)
    as_admin(world, namespace, "acl", "allow", "by-hand", "--produce", "--topic", "a")
    old = credentials(world, namespace, "gone")
    expect(try_client(world, namespace, "admin", "a", *old), "written")
    delete(world, "Cluster", namespace, "demo")
    wait(world, namespace, "the Pods are gone", lambda: not world.pods(namespace, "demo"))
    delete(world, "User", namespace, "gone")
    create_cluster(world, namespace, security={}, **SMALL)
    await_removal(world, namespace, "gone")
    # The DNS cache has the addresses of the deleted Services for up to 30 s.
    wait(world, namespace, "a record is written", lambda: "written" in try_client(world, namespace, "admin", "a"))
    expect(try_client(world, namespace, "admin", "a", *old), "_AUTHENTICATION")
    acls = as_admin(world, namespace, "acl", "list", "--json")
    check("User:by-hand" in acls and "gone" not in acls, acls)


def uninstalled(world, namespace):
    """The manual's command frees a namespace after an uninstall, and the next operator removes its users."""
    guests = namespace + "-guests"
    create_cluster(world, namespace, security={"userNamespaces": [{"name": guests}]}, **SMALL)
    world.topic(namespace, "demo", "a", replication=1)
    world.user(namespace, "admin")
    world.create_namespace(guests)
    world.user(guests, "app", clusterRef={"name": "demo", "namespace": namespace})
    old = credentials(world, guests, "app")

    def is_held():
        return "deletionTimestamp" in world.api.get("User", "app", guests)["metadata"]

    with open(os.path.join(ROOT, "docs/operations/troubleshooting.md")) as page:
        command = re.search(r"stays in `Terminating`.*?```sh\n(.*?)```", page.read(), re.S)[1]
    world.lab.run("helm", "uninstall", "moldau", "-n", SYSTEM, "--wait")
    try:
        wait(world, SYSTEM, "the operator is gone", lambda: not world.api.list("Pod", SYSTEM))
        world.api.delete("Namespace", guests)
        wait(world, guests, "the User is held", is_held)
        world.lab.run("bash", "-euo", "pipefail", "-c", command.replace("NAMESPACE", guests))
        wait(world, guests, "the namespace is gone", lambda: world.api.get("Namespace", guests) is None)
    finally:
        world.install()
    await_removal(world, namespace, guests + "_app")
    expect(try_client(world, namespace, "admin", "a", *old), "_AUTHENTICATION")


def guest_topics(world, namespace):
    """Another namespace manages topics within its prefix and limits, and losing the grant deletes nothing."""
    with world.namespace(namespace + "-pay") as pay:
        create_cluster(world, namespace, topicNamespaces=[{"name": pay, "prefix": "pay.", "maxPartitions": 4}], **SMALL)
        for name, reason in ("pay.orders", "Ready"), ("pay.more", "LimitExceeded"), ("other", "NotAllowed"):
            world.api.apply(resource("Topic", pay, name, namespace, partitions=3, deletionPolicy="Delete"))
            await_reason(world, "Topic", pay, name, reason)
        try:
            world.api.patch("Topic", "pay.orders", pay, {"spec": {"clusterRef": {"namespace": "elsewhere"}}})
            check(False, "the API server let clusterRef.namespace change")
        except ApiError as error:
            expect(str(error), "cannot be changed")
        first = world.api.get("Topic", "pay.orders", pay)["status"]["topicId"]
        patch(world, namespace, {"topicNamespaces": None})
        await_reason(world, "Topic", pay, "pay.orders", "NotAllowed")
        delete(world, "Topic", pay, "pay.orders")
    world.topic(namespace, "demo", "pay.orders", replication=1)
    equal(world.api.get("Topic", "pay.orders", namespace)["status"]["topicId"], first, "the ID of the adopted topic")


def run_script(world, namespace, script, *words):
    name = f"script-{time.monotonic_ns()}"
    return world.run_client(namespace, name, *words, command=["python3", "-c", script], user="app")


def overlapping(world, namespace):
    """A tenant cannot read under the longer prefix of another, and a later one cannot take its topics."""
    create_cluster(world, namespace, security={"userNamespaces": [{"name": "*", "prefix": "{namespace}-"}]}, **SMALL)
    world.await_settled(namespace, "demo")
    expect(world.api.get("Cluster", "demo", namespace)["status"]["message"], 'such as "{namespace}."')

    def join(name, reason="Ready"):
        acls = dict.fromkeys(("produce", "consume", "groups"), [name + "-*"])
        world.user(name, "app", reason, clusterRef={"name": "demo", "namespace": namespace}, rights=acls)

    with world.namespace("pay") as pay, world.namespace("pay-prod") as prod:
        world.topic(namespace, "demo", "pay-prod-cards", 1, 1)
        world.topic(namespace, "demo", "pay-eu-orders", 1, 1)
        certainly_older = time.monotonic() + 62
        join(pay)
        expect(run_script(world, pay, READ, "pay-prod-cards", "pay-b"), "TOPIC_AUTHORIZATION_FAILED")
        join(prod)
        for name, topic in (pay, "pay-eu-orders"), (prod, "pay-prod-cards"):
            expect(try_client(world, name, "app", topic), "written")
        expect(run_script(world, prod, READ, "pay-prod-cards", "pay-prod-a"), "was read")
        expect(run_script(world, pay, READ, "pay-eu-orders", "pay-prod-a"), "GROUP_AUTHORIZATION_FAILED")
        time.sleep(max(0, certainly_older - time.monotonic()))
        with world.namespace("pay-eu") as late:
            join(late, "NotAllowed")
        expect(run_script(world, pay, READ, "pay-eu-orders", "pay-a"), "was read")
        # Nobody gets a topic that came just before its namespace, until the Cluster's owner decides.
        world.topic(namespace, "demo", "pay-us-cards", 1, 1)
        with world.namespace("pay-us") as rival:
            join(rival, "NotAllowed")
            wait(world, namespace, "the older tenant is told",
                 lambda: "may belong to" in world.api.get("User", "app", pay)["status"]["message"])
            expect(run_script(world, pay, READ, "pay-us-cards", "pay-c"), "TOPIC_AUTHORIZATION_FAILED")
            entries = [{"name": "*", "prefix": "{namespace}-"}, {"name": rival, "prefix": "pay-us-"}]
            patch(world, namespace, {"security": {"userNamespaces": entries}})
            join(rival)
            expect(try_client(world, rival, "app", "pay-us-cards"), "written")
        # The topic that was handed over stays private without its namespace and its entry.
        patch(world, namespace, {"security": {"userNamespaces": entries[:1]}})
        world.await_settled(namespace, "demo")
        expect(run_script(world, pay, READ, "pay-us-cards", "pay-c"), "TOPIC_AUTHORIZATION_FAILED")
        # The topic stays private without its tenant's Users, also from a User that is new.
        for name in prod, pay:
            delete(world, "User", name, "app")
        join(pay)
        expect(run_script(world, pay, READ, "pay-prod-cards", "pay-b"), "TOPIC_AUTHORIZATION_FAILED")
        join(prod)
        # It also stays private without the entry * that gave it to its tenant.
        patch(world, namespace, {"security": {"userNamespaces": [{"name": pay, "prefix": "{namespace}-"}]}})
        await_reason(world, "User", prod, "app", "NotAllowed")
        world.await_settled(namespace, "demo")
        expect(run_script(world, pay, READ, "pay-prod-cards", "pay-b"), "TOPIC_AUTHORIZATION_FAILED")


def changed_separator(world, namespace):
    """A tenant's topics stay private when a new separator puts them under the prefix of another."""
    def grant(separator):
        return {"userNamespaces": [{"name": "*", "prefix": "{namespace}" + separator}]}

    create_cluster(world, namespace, security=grant("."), **SMALL)
    world.await_settled(namespace, "demo")
    cluster = {"name": "demo", "namespace": namespace}
    with world.namespace("acc") as outer, world.namespace("acc-prod") as inner:
        world.user(inner, "app", clusterRef=cluster, rights={"produce": ["acc-prod.*"]})
        expect(try_client(world, inner, "app", "acc-prod.cards"), "written")
        patch(world, namespace, {"security": grant("-")})
        world.user(outer, "app", clusterRef=cluster, rights=dict.fromkeys(("produce", "consume", "groups"), ["acc-*"]))
        expect(try_client(world, outer, "app", "acc-orders"), "written")
        expect(run_script(world, outer, READ, "acc-prod.cards", "acc-a"), "TOPIC_AUTHORIZATION_FAILED")


def caps(world, namespace):
    """A tenant's Users share its quotas, and cannot add partitions through Kafka's API once that is closed."""
    with world.namespace(namespace + "-pay") as pay:
        topics = {"name": pay, "prefix": "pay.", "maxPartitions": 4}
        users = {"name": pay, "prefix": "pay.", "quotas": {"producerByteRate": 1000000}}
        create_cluster(world, namespace, security={"userNamespaces": [users]}, topicNamespaces=[topics], **SMALL)
        world.await_settled(namespace, "demo")
        expect(world.api.get("Cluster", "demo", namespace)["status"]["message"], "allowKafkaAdmin")
        pods = uids(world, namespace)
        world.user(namespace, "admin")
        spec = {"clusterRef": {"name": "demo", "namespace": namespace},
                "rights": {"allow": [{"topic": "pay.*", "operations": ["All"]}]}}
        world.user(pay, "app", **spec)
        world.user(pay, "small", quotas={"producerByteRate": 123456}, **spec)
        wait(world, namespace, "the quota is shared",
             lambda: "876544" in as_admin(world, namespace, "quota", "list", "--json"))
        for name in "pay.open", "pay.closed":
            world.api.apply(resource("Topic", pay, name, namespace, partitions=1))
            await_reason(world, "Topic", pay, name, "Ready")
        equal(run_script(world, pay, GROW, "pay.open").split(), ["done"] * 2, "the answers of the open API")
        patch(world, namespace, {"topicNamespaces": [{**topics, "allowKafkaAdmin": False}]})
        wait(world, namespace, "the API is closed",
             lambda: "AlterConfigs" in as_admin(world, namespace, "acl", "list", "--json"))
        equal(run_script(world, pay, GROW, "pay.closed").split(), ["TOPIC_AUTHORIZATION_FAILED"] * 2, "the answers")
        expect(try_client(world, pay, "app", "pay.closed"), "written")
        check("written" not in try_client(world, pay, "app", "pay.automatic"), "a producer created a topic")
        equal(uids(world, namespace), pods, "the Pods")


def secrets(world, namespace):
    """A first install is never Degraded, and Secrets follow their templates and the issuer's ca.crt."""
    names = f"subjectAltName=DNS:demo-bootstrap.{namespace}.svc,DNS:*.demo-brokers.{namespace}.svc"
    first = openssl_secret(world, namespace, "issued", "-addext", names)

    def issue(pem):
        change = {"data": {"ca.crt": base64.b64encode(pem.encode()).decode()}}
        change["metadata"] = {"labels": {"moldau.dev/shared": "true"}}
        world.api.patch("Secret", "issued", namespace, change)

    def installed():
        both = [world.api.get(kind, "shop", namespace) for kind in ("User", "Topic")]
        check(all(condition(each, "Degraded")[0] != "True" for each in both), world.told(namespace))
        return all(condition(each, "Ready")[0] == "True" for each in both)

    def labelled():
        found = [world.api.get("Secret", name, namespace)["metadata"] for name in ("shop", "demo-cluster-ca-cert")]
        return [(each["labels"].get("team"), each["annotations"].get("example.com/note")) for each in found]

    issue(first)
    template = {"labels": {"team": "shop"}, "annotations": {"example.com/note": "a b"}}
    world.api.apply(resource("User", namespace, "shop", namespace, acls={"produce": ["shop"]}, secretTemplate=template))
    world.api.apply(resource("Topic", namespace, "shop", namespace, replicationFactor=1))
    listeners = [{"name": "client", "port": 9092, "certificate": {"secretName": "issued"}}]
    world.api.apply(cluster(namespace, security={}, listeners=listeners, caSecretTemplate=template, **SMALL))
    wait(world, namespace, "the User and the Topic are Ready", installed)
    world.await_cluster(namespace, "demo")
    expect(try_client(world, namespace, "shop", "shop"), "written")
    equal(labelled(), [("shop", "a b")] * 2, "the labels and annotations")
    world.api.patch("User", "shop", namespace, {"spec": {"secretTemplate": None}})
    patch(world, namespace, {"caSecretTemplate": {"labels": None}})
    wait(world, namespace, "the entries are removed", lambda: labelled() == [(None, None), (None, "a b")])
    both = first + openssl_secret(world, namespace, "next")
    issue(both)
    wait(world, namespace, "the User has the new CA", lambda: world.secret(namespace, "shop")["ca.crt"] == both)


TENANTS = (
    ("deleted-user", deleted_user),
    ("uninstalled", uninstalled),
    ("guest-topics", guest_topics),
    ("overlapping", overlapping),
    ("changed-separator", changed_separator),
    ("caps", caps),
    ("secrets", secrets),
)
