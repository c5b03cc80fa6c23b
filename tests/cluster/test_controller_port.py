"""A controller serves Kafka's tools while no broker runs, and closes silent or malformed connections."""

import contextlib
import re
import socket

from harness import deps, wire
from harness.checks import check, equal
from harness.cluster import Cluster
from harness.kafka_tools import Tools
from harness.wait import until


def look(folder, binaries):
    cluster = Cluster(folder, binaries, brokers=0, controllers=3)
    cluster.start()
    follower = until("a follower", 30, lambda: [each for each in cluster.controllers if " following" in each.log()])[0]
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
        output = tools.out("kafka-metadata-quorum", "--bootstrap-controller", address, "describe", "--status",
                         bootstrap=False)
        check(re.search(r"LeaderId:\s+[123]", output) and address in output, output)
        output = tools.out("kafka-features", "--bootstrap-controller", address, "describe", bootstrap=False)
        check(re.search(r"moldau.version.*FinalizedVersionLevel: \d", output), output)
        silent[-1].sendall(wire.frame(18, 0, b""))
        check(silent[-1].recv(1), "no answer to ApiVersions")
        cluster.stop_cleanly()


def run_controller_port(suite, binaries):
    suite.run_in_folder("quorum: Kafka's tools with --bootstrap-controller",
                        lambda folder: look(folder, binaries))
