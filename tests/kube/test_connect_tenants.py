"""Tests a Connect in a tenant's namespace, and a Cluster's policy for its own. `./dev kube test --all` runs this."""

import json
from pathlib import Path

from harness.checks import check, equal
from kube import kafka_image
from kube.connect import SINK, SOURCE, Kcat, Workers, said, share_secret
from kube.steps import create_cluster, expect, patch, try_client
from kube.test_connect_long import QUICK_JAVA, QUICK_START, STRINGS, load_converter
from kube.test_gateway import Caller
from kube.test_tenants import as_admin, credentials
from kube.world import World

TENANT = "payments"
TOPIC = "payments.lines"
GROUP = "payments.connect.team.workers"
USERS = {"security": {"userNamespaces": [{"name": TENANT, "prefix": "{namespace}."}]}}
TOPICS = {"topicNamespaces": [{"name": TENANT, "prefix": "payments.", "maxPartitions": 12}]}
FILE = "/opt/kafka/LICENSE"


def await_refusal(workers: Workers, reason: str, words: str) -> None:
    workers.await_status("Connect", workers.name, f"{reason}: {words}",
                         lambda status: said(status)[1] == reason and words in said(status)[2])


def await_admission(workers: Workers, home: str, is_admitted: bool) -> None:
    """The test cluster does not enforce NetworkPolicies, so this compares their peers with the workers' labels."""
    def admits(name: str) -> bool:
        rules = workers.world.api.get("NetworkPolicy", name, home)["spec"]["ingress"]
        peers = [peer for rule in rules for peer in rule.get("from", []) if TENANT in json.dumps(peer)]
        return bool(peers) and all(peer["podSelector"]["matchLabels"].items() <= pod["metadata"]["labels"].items()
                                   for peer in peers for pod in workers.pods())
    workers.wait(f"admission is {is_admitted}", lambda: admits("demo-moldau") == admits("demo-gateway") == is_admitted)


def start_within_grant(workers: Workers, home: str) -> None:
    """The Connect names each thing that it lacks, until it runs."""
    world = workers.world
    workers.apply(clusterRef={"name": "demo", "namespace": home}, exactlyOnce=True, jvmOptions=[QUICK_JAVA],
                  config={"key.converter": STRINGS, "value.converter": "RegistryConverter", **QUICK_START},
                  acls={"produce": [TOPIC + "*"], "consume": [TOPIC, "private"]},
                  plugins=[{"name": "converter", "image": {"reference": load_converter(world)}}])
    await_refusal(workers, "NotAllowed", "spec.security.userNamespaces")
    await_admission(workers, home, False)
    patch(world, home, USERS)
    await_refusal(workers, "NotAllowed", "spec.topicNamespaces")
    patch(world, home, TOPICS)
    await_refusal(workers, "LimitExceeded", "at most 12 partitions")
    workers.patch(config={"offset.storage.partitions": 2, "offset.flush.interval.ms": 1000})
    await_refusal(workers, "NotAllowed", "private")
    equal(workers.pods(), [], "the workers of a Connect that asks for another's topic")
    workers.patch(acls={"consume": [TOPIC]})
    equal(workers.await_ready()["groupId"], GROUP, "the group")
    await_admission(workers, home, True)


def check_connectors(workers: Workers, home: str, kcat: Kcat, lines: list[str]) -> None:
    """The workers' converter and a Connector's own reach the registry. Nothing outside the prefix is reachable."""
    world, caller = workers.world, Caller(workers.world, home, "tests")
    for topic, config in (TOPIC, {}), (TOPIC + "-own", {"value.converter": "RegistryConverter"}):
        world.topic(home, "demo", topic, 1, 1)
        workers.apply_connector(topic, SOURCE, {"file": FILE, "topic": topic, **config})
        workers.await_connector(topic)
        records = kcat.await_count(topic, len(lines))
        schema = caller.call("GET", f"/subjects/{topic}-value/versions/latest")["id"]
        equal(records, [f"{schema}:{line}" for line in lines], f"the records of {topic}")
    workers.apply_connector("sink", SINK, {"topics": TOPIC, "file": "/tmp/out", "value.converter": STRINGS})
    workers.apply_connector("reader", SINK, {"topics": "private", "value.converter": STRINGS})
    workers.apply_connector("writer", SOURCE, {"file": FILE, "topic": "private"})
    workers.wait("the sink writes", lambda: lines[-1] in workers.in_tmp("cat out"))
    expect(as_admin(world, home, "group", "list"), GROUP + "-sink")
    expect(said(workers.await_connector("reader", "TasksFailed"))[2], "TopicAuthorizationException")
    expect(said(workers.await_connector("writer", "TasksFailed"))[2], "RestClientException")
    world.lab.kubectl("delete", "-n", TENANT, "connectors", "reader", "writer")


def check_revocation(workers: Workers, home: str, kcat: Kcat, lines: list[str]) -> None:
    """The workers and their password go with the grant, and the connectors continue once it is back."""
    world, former = workers.world, credentials(workers.world, TENANT, "team-connect-user")
    workers.wait("the source commits", lambda: workers.rest("GET", f"/connectors/{TOPIC}/offsets")["offsets"])
    workers.wait("the sink commits", lambda: any(each["offset"]["kafka_offset"] >= len(lines) for each in
                                                 workers.rest("GET", "/connectors/sink/offsets")["offsets"]))
    expect(try_client(world, home, "admin", TOPIC + "-own", *former), "written")
    patch(world, home, {"topicNamespaces": []})
    await_refusal(workers, "NotAllowed", "spec.topicNamespaces")
    workers.wait("the workers are gone", lambda: not workers.pods() and not world.api.list("User", TENANT))
    await_admission(workers, home, False)
    expect(try_client(world, home, "admin", TOPIC + "-own", *former), "_AUTHENTICATION")
    patch(world, home, TOPICS)
    workers.await_pods(1)
    workers.wait("the new worker runs the sink", lambda: "out" in workers.in_tmp("ls"))
    kcat.write(TOPIC, "after the revocation")
    workers.wait("the sink continues", lambda: "after the revocation" in workers.in_tmp("cat out"))
    check(lines[-1] not in workers.in_tmp("cat out"), "the sink has lost its offsets")
    equal(len(kcat.read(TOPIC)), len(lines) + 1, "the records")


def check_forbidden_secret(workers: Workers, kcat: Kcat, lines: list[str]) -> None:
    """A connector and its values go when the policy forbids their Secret. It continues once that is allowed again."""
    world, home = workers.world, workers.namespace
    world.topic(home, "demo", "shop.lines", 1, 1)
    share_secret(world, home, "source", file=FILE)
    patch(world, home, {"connectPolicy": {"secretNames": ["source"]}})
    workers.apply_connector("source", SOURCE, {"topic": "shop.lines"},
                            secretConfig={"file": {"name": "source", "key": "file"}})
    workers.patch(replicas=1, jvmOptions=[QUICK_JAVA],
                  config={"key.converter": STRINGS, "value.converter": STRINGS, "offset.flush.interval.ms": 1000,
                          "offset.storage.partitions": 2, **QUICK_START})
    workers.await_ready()
    kcat.await_count("shop.lines", len(lines))
    end = [{"partition": {"filename": FILE}, "offset": {"position": Path(kafka_image.LICENSE).stat().st_size}}]
    workers.wait("the source commits", lambda: workers.rest("GET", "/connectors/source/offsets")["offsets"] == end)

    def has_value() -> bool:
        return FILE in world.secret(home, "narrow-connect-secrets").values()
    check(has_value(), "the workers' Secret lacks the connector's value")
    patch(world, home, {"connectPolicy": {"secretNames": []}})
    expect(said(workers.await_connector("source", "SecretRefused"))[2], "does not list the Secret source")
    workers.wait("the value is gone", lambda: not has_value())
    equal(workers.rest("GET", "/connectors/source"), None, "the connector with a forbidden Secret")
    patch(world, home, {"connectPolicy": {"secretNames": ["source"]}})
    workers.await_connector("source")
    equal(workers.rest("GET", "/connectors/source/offsets")["offsets"], end, "the offsets")
    equal(kcat.read("shop.lines"), lines, "the records")


def check_policy(world: World, home: str, kcat: Kcat, lines: list[str]) -> None:
    """A policy takes the rights of an administrator's Connect away, and admits a restricted one."""
    wide, narrow = Workers(world, home, "wide"), Workers(world, home, "narrow")
    wide.apply(replicas=0, acls={"admin": True})
    wide.await_ready()
    patch(world, home, {"connectPolicy": {"prefixes": ["shop."]}})
    await_refusal(wide, "NotAllowed", "spec.restricted")
    wide.wait("its User is gone", lambda: not world.api.get("User", "wide-connect", home))
    narrow.apply(replicas=0, restricted=True, acls={"produce": ["shop.*"]})
    narrow.await_ready()
    check_forbidden_secret(narrow, kcat, lines)
    narrow.patch(template={"pod": {"volumes": [{"name": "key", "secret": {"secretName": "demo-authority"}}]}})
    await_refusal(narrow, "NotAllowed", "spec.template.pod")


def connect_tenants(world: World, namespace: str) -> None:
    """A Connect in another namespace has only that tenant's rights, and loses them with the grant."""
    kafka_image.load(world.lab)
    create_cluster(world, namespace, controllers=1, brokers=1, security={}, gateway={"replicas": 1},
                   listeners=[{"name": "client", "port": 9092, "networkPolicyPeers": [{"podSelector": {}}]}])
    world.user(namespace, "admin")
    world.topic(namespace, "demo", "private", 1, 1)
    kcat, lines = Kcat(world, namespace), Path(kafka_image.LICENSE).read_text().splitlines()
    with world.namespace(TENANT):
        workers = Workers(world, TENANT, "team")
        start_within_grant(workers, namespace)
        check_connectors(workers, namespace, kcat, lines)
        check_revocation(workers, namespace, kcat, lines)
    check_policy(world, namespace, kcat, lines)


CONNECT_TENANTS = (("connect-tenants", connect_tenants),)
