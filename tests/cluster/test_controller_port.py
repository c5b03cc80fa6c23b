"""Kafka's tools at a controller, while no broker runs; and what else may come to that port."""

import contextlib
import re
import socket
import tempfile

from cluster import Cluster
from harness import deps, wire
from harness import node as nodes
from harness.suite import check, equal
from tools import Tools


def look(folder, binaries):
    cluster = Cluster(folder, binaries, brokers=0, controllers=3)
    cluster.start()
    follower = next(each for each in cluster.controllers if " following" in each.log())
    address = follower.settings["moldau.grpc.listen"]
    where = "127.0.0.1", int(address.split(":")[1])
    with contextlib.ExitStack() as open_ones:
        silent = [open_ones.enter_context(socket.create_connection(where, 20)) for _ in range(300)]
        equal(silent[0].recv(1), b"", "the oldest of many that say nothing")
        for wrong in b"\0\xff\xff\xff", b"\0\0\0\1x", wire.frame(3, 0, bytes(4)), wire.frame(55, 99, b""):
            with socket.create_connection(where, 20) as connection:
                connection.sendall(wrong)
                equal(connection.recv(1), b"", f"the answer to {wrong}")
        tools = Tools(deps.kafka_lib(True), "", folder)
        said = tools.out("kafka-metadata-quorum", "--bootstrap-controller", address, "describe", "--status",
                         bootstrap=False)
        check(re.search(r"LeaderId:\s+[123]", said) and address in said, said)
        said = tools.out("kafka-features", "--bootstrap-controller", address, "describe", bootstrap=False)
        check(re.search(r"moldau.version.*FinalizedVersionLevel: \d", said), said)
        silent[-1].sendall(wire.frame(18, 0, b""))
        check(silent[-1].recv(1), "no answer to ApiVersions")
        equal([each for each in cluster.stop() if each[2] != 0], [], "members that did not end well")


def run_controller_port(suite, binaries):
    with tempfile.TemporaryDirectory(prefix="moldau-port-") as folder:
        suite.run("quorum: Kafka's tools with --bootstrap-controller", lambda: look(folder, binaries))
        nodes.end_all()
