"""Enables security on a plaintext cluster under load, by the steps of docs/operations/security.md.

Then its certificates are replaced again and again. No record fails, and each is stored once and in order."""

import os
import subprocess
import time

from crash.numbered import WORKER
from harness import deps
from harness.checks import check, equal
from harness.cluster import Cluster
from harness.process import run, spawn
from harness.wait import until
from security import keys
from security.client_config import write_client_config
from security.peer import Peer, disconnects, tls
from security.secured_node import PASSWORD


class SecuredCluster:
    def __init__(self, world):
        self.world, self.folder = world, world.new_folder()
        self.cluster = Cluster(str(self.folder), world.binaries)
        self.login, self.profile = write_client_config(world, "SASL_SSL", "SCRAM-SHA-512"), []
        self.node_ca = keys.certificate(self.folder / "ca", "/CN=nodes")

    def moldau(self, *arguments, **options):
        return run([self.world.moldau, "-b", self.cluster.bootstrap, *self.profile, *arguments], **options)

    def issue(self):
        self.world.server_certificate(self.folder / "server")
        for member in self.cluster.members():
            keys.certificate(
                self.folder / member.name, "/CN=node", self.node_ca, f"URI:moldau://c/{member.name.replace(' ', '/')}"
            )

    def roll(self, mode, of_brokers):
        for member in self.cluster.members():
            member.settings |= {"moldau.node.tls.location": self.folder / member.name, "moldau.node.tls.mode": mode}
            if member in self.cluster.brokers:
                member.settings = {key: value for key, value in (member.settings | of_brokers).items() if value}
            equal(member.stop().status, 0, f"the exit status of {member.name}")
            member.start()
            until(f"health after {member.name}", 60, lambda: self.moldau("cluster", "health", ok=False).status == 0)

    def write(self, topic, **environment):
        self.moldau("topic", "create", topic, "-p", 3)
        with open(self.folder / topic, "w") as out:
            command = [deps.python(), WORKER, "write", self.cluster.bootstrap, topic, "3"]
            return spawn(command, stdin=subprocess.PIPE, stdout=out, env=os.environ | environment)

    def judge(self, topic, writer):
        writer.communicate(timeout=90)
        told = [line.split("\t") for line in (self.folder / topic).read_text().splitlines()]
        equal({line[0] for line in told}, {"acked"}, f"what became of the records of {topic}")
        read = run(
            [deps.python(), WORKER, "read", self.cluster.bootstrap, topic, 3],
            env={"MOLDAU_TEST_LOGIN": str(self.login)},
        ).out
        check(
            sorted(read.splitlines()) == sorted(f"record\t{line[1]}\t{line[2]}\t{line[2]}" for line in told),
            f"{topic} has other records",
        )
        return len(told)

    def total(self, metric):
        return sum(each.metric(metric) for each in self.cluster.members())


def enable_security(it):
    it.cluster.start()
    old = it.write("old")
    it.moldau("user", "create", "alice", stdin=PASSWORD)
    it.issue()
    former = "listener.name.plaintext.moldau.former.protocol"
    it.roll(
        "accept",
        {
            "listener.security.protocol.map": "PLAINTEXT:SASL_SSL,INTERNAL:PLAINTEXT",
            former: "PLAINTEXT",
            "ssl.keystore.location": it.folder / "server",
            "authorizer.class.name": "moldau",
            "super.users": "User:alice;User:ANONYMOUS",
        },
    )
    it.profile = ["--profile", it.login / "java"]
    new = it.write("new", MOLDAU_TEST_LOGIN=str(it.login))
    it.roll("use", {})
    until("the plain client is counted", 30, lambda: it.total("moldau_former_protocol_connections") > 0, every=0.02)
    count = it.judge("old", old)
    until("nobody is plain", 30, lambda: it.total("moldau_former_protocol_connections") == 0, every=0.02)
    it.roll("require", {former: None, "super.users": "User:alice"})
    check(all(disconnects(Peer(each.port).metadata) for each in it.cluster.brokers), "a plain client")
    return new, count


def test_security_is_enabled_and_certificates_are_replaced_under_load(world):
    it = SecuredCluster(world)
    new, count = enable_security(it)
    broker, controller = it.cluster.brokers[0], it.cluster.controllers[0]
    held = Peer(broker.port, tls(world.ca))
    held.scram("alice", PASSWORD)

    def shows(port, folder):
        context = tls(folder, it.folder / broker.name)
        context.check_hostname = False
        context.set_alpn_protocols(["h2"])
        return Peer(port, context).wire.socket.getpeercert(True) == keys.openssl(
            "x509", "-in", folder / "tls.crt", "-outform", "DER"
        )

    grpc = int(controller.settings["moldau.grpc.listen"].split(":")[1])
    for _ in range(30 if world.runs_all else 3):
        it.issue()
        for port, name in (broker.port, "server"), (broker.internal, broker.name), (grpc, controller.name):
            until(f"the new certificate of {name}", 30, lambda p=port, n=name: shows(p, it.folder / n), every=0.02)
        time.sleep(0.5)
    check(held.metadata(), "a connection from before")
    equal(it.total("moldau_tls_certificate_troubled"), 0, "certificates that could not be loaded")
    count += it.judge("new", new)
    it.cluster.stop_cleanly()
    return f"{count} records"


def test_brokers_share_one_listener_with_clients(world):
    for has_node_certificates in True, False:
        it = SecuredCluster(world)
        it.issue()
        it.profile = ["--profile", write_client_config(world, "SSL", "") / "java"]
        for member in it.cluster.members() if has_node_certificates else []:
            member.settings["moldau.node.tls.location"] = it.folder / member.name
        for broker in it.cluster.brokers:
            broker.settings |= {
                "listeners": f"SSL://{broker.bootstrap}",
                "inter.broker.listener.name": "SSL",
                "ssl.keystore.location": world.server,
                "ssl.client.auth": "required",
                "authorizer.class.name": "moldau",
                "super.users": "User:CN=Alice,O=Acme;User:CN=server",
            }
        it.cluster.start()
        it.moldau("topic", "create", "t", "-c", "min.insync.replicas=3")
        it.moldau("produce", "t", stdin="replicated")
        # A certificate from the clients' CA never identifies a node, whatever it contains.
        context = tls(world.ca, keys.certificate(world.new_folder(), "/CN=eve", world.ca, "URI:moldau://c/broker/2"))
        equal(
            Peer(broker.port, context).fetch("t", ReplicaId=2)["Responses"][0]["Partitions"][0]["ErrorCode"],
            29,
            "eve follows",
        )
        if has_node_certificates:
            context.check_hostname = False
            context.load_verify_locations(it.node_ca / "ca.crt")
            check(
                disconnects(lambda port=broker.port, c=context: Peer(port, c, "node.moldau.invalid").metadata()),
                "eve as a node",
            )
        it.cluster.stop()
