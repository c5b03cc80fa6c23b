"""Tests secured clusters and their users over their lifetime. `./dev kube test --all` runs this."""

import json
import os
import pathlib
import tempfile
import time

from harness.checks import check, equal
from harness.tree import ROOT
from kube import kafka_image
from kube.steps import (
    LISTENERS,
    cluster_condition,
    create_cluster,
    expect,
    no_operator,
    openssl_secret,
    patch,
    try_client,
    uids,
    under_load,
    wait,
)
from kube.world import HERE, IMAGE, SYSTEM, ready, until
from security import keys

# This runs in a client's Pod, and writes one record with each token.
WITH_TOKENS = """
import sys, time, pod_client
settings = {**pod_client.login(), "sasl.mechanism": "OAUTHBEARER"}
for token in sys.argv[2:]:
    pod_client.login = lambda: {**settings, "oauth_cb": lambda _: (token, time.time() + 300)}
    pod_client.attempt("a", "bootstrap.servers=" + sys.argv[1])
"""


def renew(world, namespace, kind, name):
    world.api.patch(kind, name, namespace, {"metadata": {"annotations": {"moldau.dev/renew": str(time.time())}}})


def ca_count(world, namespace):
    return world.api.get("Cluster", "demo", namespace)["status"]["security"]["authorities"]


def users(world, namespace):
    """Each kind of User authenticates with its Secret alone, has its permissions, and loses them when deleted."""
    names = f"subjectAltName=DNS:demo-bootstrap.{namespace}.svc,DNS:*.demo-brokers.{namespace}.svc"
    own = {"secretName": "issued", "authority": openssl_secret(world, namespace, "issued", "-addext", names)}
    listeners = [
        *LISTENERS,
        {"name": "own", "port": 9096, "certificate": own},
        {"name": "mesh", "port": 9097, "tls": False},
    ]
    create_cluster(
        world,
        namespace,
        controllers=1,
        listeners=listeners,
        security={"userNamespaces": [{"name": "guests", "prefix": "a"}]},
    )
    for topic in "a", "b":
        world.topic(namespace, "demo", topic)
    rights = {"produce": ["a"]}
    for name, spec in {
        "scram": {"quotas": {"producerByteRate": 1234567}},
        "mutual": {"authentication": {"type": "tls"}},
        "default": {"authentication": {"type": "serviceAccount"}},
        "own": {"listener": "own"},
        "mesh": {"listener": "mesh"},
    }.items():
        world.user(namespace, name, rights=rights, **spec)
        expect(try_client(world, namespace, name, "a"), "written")
        expect(try_client(world, namespace, name, "b"), "TOPIC_AUTHORIZATION_FAILED")
    expect(try_client(world, namespace, None, "a", "bootstrap.servers=demo-bootstrap:9092"), "_MSG_TIMED_OUT")
    world.user(namespace, "outsider", username="CN=a,O=b", authentication={"type": "external"}, rights=rights)
    equal(world.api.get("Secret", "outsider", namespace), None, "the Secret of an external user")
    admin = world.user(namespace, "admin", authentication={"type": "tls"})
    for command, word in ("acl", "User:CN=a,O=b"), ("quota", "1234567"):
        expect(
            world.run_client(
                namespace, command, command, "list", "--json", image=IMAGE, command=["moldau"], user=admin
            ),
            word,
        )
    with world.namespace("guests") as guests:
        world.user(guests, "scram", clusterRef={"name": "demo", "namespace": namespace}, rights=rights)
        expect(try_client(world, guests, "scram", "a"), "written")
    first = "sasl.password=" + world.secret(namespace, "scram")["password"]
    world.lab.kubectl("create", "secret", "generic", "vault", "-n", namespace, "--from-literal=word=my own")
    world.lab.kubectl("label", "secret", "vault", "-n", namespace, "moldau.dev/shared=true")
    way = {"password": {"valueFrom": {"secretKeyRef": {"name": "vault", "key": "word"}}}}
    world.user(namespace, "scram", authentication=way)
    for password in first, "sasl.password=my own":
        expect(try_client(world, namespace, "scram", "a", password), "written")
    world.user(namespace, "scram", authentication={**way, "passwordOverlap": "0s"})
    expect(try_client(world, namespace, "scram", "a", first), "_AUTHENTICATION")
    world.lab.kubectl("delete", "user.moldau.dev/scram", "-n", namespace)
    expect(try_client(world, namespace, "own", "a", "sasl.username=scram", "sasl.password=my own"), "_AUTHENTICATION")
    return world.lab.kubectl("get", "moldau", "-n", namespace)


def start_provider(world, namespace, folder, signer):
    """Serves the key set at https://provider.NAMESPACE.svc:8443/keys, and puts its CA into the Secret `provider`."""
    ca = keys.certificate(folder / "ca", "/CN=ca")
    server = keys.certificate(folder / "server", "/CN=provider", ca, f"DNS:provider.{namespace}.svc")
    world.lab.kubectl("create", "secret", "generic", "provider", "-n", namespace, f"--from-file=root.pem={ca}/tls.crt")
    meta = {"name": "provider", "namespace": namespace}
    files = {"keys": keys.key_set(signer), "both.pem": (server / "both.pem").read_text(),
             "server.py": pathlib.Path(HERE, "plugin_server.py").read_text()}
    world.api.apply({"apiVersion": "v1", "kind": "ConfigMap", "metadata": meta, "data": files})
    world.client_pod(namespace, "provider", "/opt/test", "0.0.0.0", "8443", "/opt/test/both.pem",
                     command=["python3", "/opt/test/server.py"], files="provider")
    world.api.patch("Pod", "provider", namespace, {"metadata": {"labels": {"app": "provider"}}})
    world.api.apply({"apiVersion": "v1", "kind": "Service", "metadata": meta,
                     "spec": {"selector": {"app": "provider"}, "ports": [{"port": 8443}]}})
    wait(world, namespace, "the provider listens", lambda: "listening" in world.api.log(namespace, "provider"))


def oauth(world, namespace):
    """Brokers fetch the keys from a provider with a private CA, and take the user and its admission from claims."""
    with tempfile.TemporaryDirectory() as folder:
        signer = keys.Signer(pathlib.Path(folder), "ec")
        start_provider(world, namespace, pathlib.Path(folder), signer)
        tokens = [signer.token("x", **claims) for claims in (
            {"name": "mia", "scope": "openid kafka"}, {"azp": "shop", "scope": "kafka"},
            {"azp": "mia", "scope": "kafka"}, {"name": "mia", "scope": "openid"})]
    provider = {"jwksUrl": f"https://provider.{namespace}.svc:8443/keys", "issuer": keys.ISSUER,
                "audience": keys.AUDIENCE, "jwksCA": {"secretName": "provider", "key": "root.pem"},
                "userNameClaim": "name", "userNamePrefix": "sso:",
                "fallbackUserNameClaim": "azp", "fallbackUserNamePrefix": "app:",
                "requiredClaims": [{"name": "scope", "value": "kafka"}]}
    listeners = [LISTENERS[0], {"name": "sso", "port": 9093, "authentication": "oauth", "oauth": provider}]
    create_cluster(world, namespace, controllers=1, brokers=1, security={}, listeners=listeners)
    world.topic(namespace, "demo", "a", replication=1)
    for name in "sso:mia", "app:shop":
        world.user(namespace, name[4:], username=name, authentication={"type": "external"}, rights={"produce": ["a"]})
    # The client takes only the Cluster's CA from this User's Secret.
    user = world.user(namespace, "trust", rights={})
    output = world.run_client(namespace, "tokens", f"demo-bootstrap.{namespace}.svc:9093", *tokens,
                              command=["python3", "-c", WITH_TOKENS], user=user)
    answers = "written", "written", "TOPIC_AUTHORIZATION_FAILED", "_AUTHENTICATION"
    for line, wanted in zip(output.splitlines(), answers, strict=True):
        expect(line, wanted)
    for path, reason in ("https://provider.{}.svc:8444/keys", "NoTokenKeys"), (provider["jwksUrl"], "AsWanted"):
        provider["jwksUrl"] = path.format(namespace)
        patch(world, namespace, {"listeners": listeners})
        wait(world, namespace, f"Degraded has the reason {reason}",
             lambda reason=reason: cluster_condition(world, namespace, "Degraded")[1] == reason, 180)


def new_key(world, namespace):
    """The CA is replaced under load by operators that are killed after one action each."""
    create_cluster(world, namespace, listeners=LISTENERS[:2], security={})
    kinds = {"scram": {}, "mutual": {"type": "tls"}}
    loads = [
        under_load(world, namespace, name, world.user(namespace, name, authentication=way))
        for name, way in kinds.items()
    ]
    first, pods, kills = world.secret(namespace, "demo-authority")["ca.crt"], uids(world, namespace), 0
    with no_operator(world):
        renew(world, namespace, "Cluster", "demo")
        while kills < 200:
            command = f"timeout 10 {world.binaries}/moldau-operator --no-lease --die-after-action"
            command += " --http-host 127.0.0.1 --http-port 0"
            *log, code = world.lab.enter(
                "cp",
                "sh",
                "-c",
                f"POD_NAMESPACE={SYSTEM} {command} --kubeconfig {world.lab.directory}/cp/admin.conf 2>&1; "
                "printf '\\n%s' $?",
            ).splitlines()
            check(int(code) in (124, 137), "\n".join([f"the operator exited with {code}", *log[-50:]]))
            if int(code) == 124 and cluster_condition(world, namespace, "Stable")[0] == "True":
                break
            kills += 1
    check(world.secret(namespace, "demo-authority")["ca.crt"] != first and kills < 200, world.told(namespace))
    equal(uids(world, namespace), pods, "the pods")
    # Next comes a user-provided CA. A rolling restart makes the clients, which know only the first CA, reconnect.
    own = openssl_secret(world, namespace, "company")
    world.lab.kubectl("label", "secret", "company", "-n", namespace, "moldau.dev/shared=true")
    patch(world, namespace, {"security": {"authority": {"secretName": "company"}}})
    wait(world, namespace, "it signs", lambda: world.secret(namespace, "demo-authority")["ca.crt"] == own)
    patch(world, namespace, {"config": {"moldau.reactors": "1"}})
    world.await_settled(namespace, "demo")
    results = [load.end() for load in loads]
    patch(world, namespace, {"security": {"authority": {"overlap": "0s"}}})
    wait(world, namespace, "the old ones are gone", lambda: world.secret(namespace, "mutual")["ca.crt"] == own)
    expect(try_client(world, namespace, "mutual", "mutual"), "written")
    return f"{kills} kills; {results}"


def expired(world, namespace):
    """The CA and certificates expire while no operator runs, and a broker is lost. The next operator repairs it all."""
    create_cluster(
        world,
        namespace,
        listeners=LISTENERS[:2],
        security={"certificateLifetime": "1m", "authority": {"lifetime": "1m"}},
    )
    world.topic(namespace, "demo", "a")
    user = world.user(namespace, "mutual", authentication={"type": "tls"})
    with no_operator(world):
        wait(world, namespace, "all has ended", lambda: "_SSL" in try_client(world, namespace, user, "a"))
        for pod in "demo-broker-1", "demo-controller-1", "demo-controller-2":
            world.api.delete("Pod", pod, namespace, grace=0)
        patch(world, namespace, {"security": {"certificateLifetime": None, "authority": None}})
    began = time.monotonic()
    world.await_settled(namespace, "demo")
    wait(world, namespace, "it serves", lambda: "written" in try_client(world, namespace, user, "a"))
    equal(ca_count(world, namespace), 1, "the number of CAs")
    return f"whole after {time.monotonic() - began:.0f} s"


def enable_security(world, namespace):
    """Security is enabled under load. The cluster waits for its plaintext client, and then rejects such clients."""
    create_cluster(world, namespace)
    equal(cluster_condition(world, namespace, "Locked")[:2], ("False", "Open"), "Locked")
    plain = under_load(world, namespace, "plain")
    patch(world, namespace, {"security": {"plainClientsQuiet": "1s"}})
    wait(world, namespace, "it waits", lambda: cluster_condition(world, namespace, "Locked")[1] == "PlainClients")
    moved = under_load(world, namespace, "moved", world.user(namespace, "moved"))
    time.sleep(12)  # This is long enough for two reconciles.
    equal(cluster_condition(world, namespace, "Locked")[1], "PlainClients", "Locked")
    results = [plain.end()]
    wait(world, namespace, "it is secured", lambda: cluster_condition(world, namespace, "Locked")[0] == "True")
    world.await_settled(namespace, "demo")
    expect(try_client(world, namespace, None, "plain", "bootstrap.servers=demo-bootstrap:9092"), "_MSG_TIMED_OUT")
    check(world.api.get("NetworkPolicy", "demo-moldau", namespace), "no policy")
    return [*results, moved.end()]


def drained(world, namespace):
    """Every machine is emptied in turn, twice, with no pause between them."""
    create_cluster(world, namespace, security={})
    load = under_load(world, namespace, "kept", world.user(namespace, "tests"))
    before = uids(world, namespace)
    for machine in ("n1", "n2", "n3") * 2:
        try:
            world.lab.kubectl(
                "drain", machine, "--delete-emptydir-data", "--pod-selector=app.kubernetes.io/name=moldau"
            )
        finally:
            world.lab.kubectl("uncordon", machine)
    wait(world, namespace, "all are back", lambda: sum(map(ready, world.pods(namespace, "demo"))) == 6)
    equal(before.items() & uids(world, namespace).items(), set(), "pods that were not evicted")
    return load.end()


def connect(world, namespace):
    """The manifests for Kafka's own worker and MirrorMaker 2 carry a file into one cluster and on to another."""

    def apply(*names):
        world.lab.kubectl(
            "apply", "-n", namespace, *(f"--filename={ROOT}/manifests/samples/{name}.yaml" for name in names)
        )

    kafka_image.load(world.lab)
    apply("cluster", "cluster-small", "topic")
    world.await_cluster(namespace, "demo")
    # This gives Java's clients a chain with a cross-signed certificate.
    renew(world, namespace, "Cluster", "demo")
    apply("connect", "mirror-maker")
    pod = wait(
        world,
        namespace,
        "the worker runs",
        lambda: next(filter(ready, world.api.list("Pod", namespace, "app=connect")), None),
    )
    source = {"connector.class": "FileStreamSource", "file": "/etc/connect/connect.properties", "topic": "orders"}
    machine, container = pod["spec"]["nodeName"], pod["status"]["containerStatuses"][0]["containerID"].split("/")[-1]
    pid = next(
        line.split()[1]
        for line in world.lab.enter(machine, *"ctr -n k8s.io tasks list".split()).splitlines()
        if container in line
    )
    put = f"nsenter -t {pid} -n curl -fsS -m 20 --noproxy * -XPUT -HContent-Type:application/json"
    put += " 127.0.0.1:8083/connectors/file/config"
    until(
        "the connector is made",
        180,
        lambda: world.lab.enter(machine, *put.split(), "-d", json.dumps(source)),
        every=2,
        explain=lambda: world.api.log(namespace, pod["metadata"]["name"])[-3000:],
    )
    reader = world.user(namespace, "reader", clusterRef={"name": "small"})
    world.client_pod(namespace, "reader", user=reader)
    read = ("exec", "-n", namespace, "reader", "--", *"kcat -C -e -t orders".split())
    until(
        "the lines arrive",
        180,
        lambda: "group.id=connect" in world.lab.kubectl(*read),
        every=2,
        explain=lambda: world.lab.kubectl("logs", "-n", namespace, "deployment/mirror", "--tail=40"),
    )
    data = world.secret(namespace, "demo-cluster-ca-cert")
    with tempfile.TemporaryDirectory() as folder:
        with open(os.path.join(folder, "ca.p12"), "wb") as file:
            file.write(data["ca.p12"].encode("latin-1"))
        listed = world.lab.run("keytool", "-list", "-keystore", file.name, "-storepass", data["ca.password"])
    equal(listed.count("trustedCertEntry"), 2, "CAs that Java finds in ca.p12")


SECURED = (
    ("users", users),
    ("oauth", oauth),
    ("new-key", new_key),
    ("expired", expired),
    ("enable-security", enable_security),
    ("drained", drained),
    ("mirror-maker", connect),
)
