"""Tests TLS on the HTTP port, and Kafka's tools against secured controllers."""

import contextlib
import http.client
import re
import socket
import ssl

from harness import deps, wire
from harness.checks import check, equal
from harness.cluster import Cluster
from harness.kafka_tools import Tools
from harness.process import run
from harness.sanitizer import scaled
from harness.wait import until
from security import keys
from security.peer import Peer, disconnects, tls
from security.secured_node import SecuredNode


def get(connection, path, headers=None):
    connection.request("GET", path, headers=headers or {})
    answer = connection.getresponse()
    return answer.status, answer.read().decode()


def check_http_port(world, port):
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=scaled(30))) as plain:
        for path, status in ("/livez", 200), ("/readyz", 200), ("/security", 200), ("/metrics", 400):
            equal(get(plain, path, {"OVER_TLS": "true", "Connection": "close"})[0], status, f"{path} without TLS")
    secured = http.client.HTTPSConnection("127.0.0.1", port, timeout=scaled(30), context=tls(world.ca))
    with contextlib.closing(secured):
        equal(get(secured, "/readyz"), (200, "ok\n"), "/readyz over TLS")
        check('certificate="HTTP port"' in get(secured, "/metrics")[1], "the metrics lack the certificate")


def test_the_http_port_of_moldau_dev_uses_tls(world):
    own = world.server_certificate(world.new_folder())
    with SecuredNode(world, {"moldau.http.tls.location": own}) as node:
        port = node.node.http_port
        check_http_port(world, port)
        until("the greeting", 30, lambda: f"https://127.0.0.1:{port}" in node.node.log(), every=0.02)
        check(disconnects(lambda: Peer(port, ssl.create_default_context())), "a client that does not know the CA")
        until("the warning", 30, lambda: "TLS handshake failed" in node.node.log(), every=0.02)
        wanted = ssl.PEM_cert_to_DER_cert((world.server_certificate(own) / "tls.crt").read_text())
        until(
            "the new certificate",
            30,
            lambda: Peer(port, tls(world.ca)).wire.socket.getpeercert(True) == wanted,
            every=0.02,
        )
    ended = run(SecuredNode(world, {"moldau.http.tls.location": own / "tls.crt"}).node.command(), ok=False)
    check(ended.status == 3 and "moldau.http.tls.location" in ended.err, ended.text())


def test_the_http_ports_of_brokers_and_controllers_use_tls(world):
    cluster = Cluster(str(world.new_folder()), world.binaries, brokers=1, controllers=1)
    for member in cluster.members():
        member.settings["moldau.http.tls.location"] = world.server / "both.pem"
    cluster.start()
    for member in cluster.members():
        check_http_port(world, member.http_port)
    cluster.stop_cleanly()


def check_a_split_hello(port, context):
    """Another connection is served between the halves of the hello, so the server has seen the first half alone."""
    received, to_send = ssl.MemoryBIO(), ssl.MemoryBIO()
    session = context.wrap_bio(received, to_send, server_hostname="localhost")
    with socket.create_connection(("127.0.0.1", port), 30) as connection:

        def complete(step):
            while True:
                with contextlib.suppress(ssl.SSLWantReadError):
                    return step()
                connection.sendall(to_send.read())
                check(received.write(connection.recv(4096)), "the controller has closed the connection")

        with contextlib.suppress(ssl.SSLWantReadError):
            session.do_handshake()
        connection.sendall(to_send.read(50))
        Peer(port, context).ask("ApiVersions", 0)
        complete(session.do_handshake)
        session.write(wire.frame(18, 0, b""))
        equal(complete(session.read)[8:10], bytes(2), "the error code of ApiVersions")


def check_an_unfinished_handshake_is_closed(port, context):
    hello = ssl.MemoryBIO()
    with contextlib.suppress(ssl.SSLWantReadError):
        context.wrap_bio(ssl.MemoryBIO(), hello, server_hostname="localhost").do_handshake()
    with socket.create_connection(("127.0.0.1", port), 60) as connection:
        connection.sendall(hello.read())
        check(connection.makefile("rb").read().startswith(b"\x16"), "the server's hello before the end")


def test_kafkas_tools_ask_secured_controllers(world):
    folder = world.new_folder()
    cluster = Cluster(str(folder), world.binaries, brokers=0, controllers=3)
    for each in cluster.controllers:
        names = f"URI:moldau://c/controller/{each.id},DNS:localhost,IP:127.0.0.1"
        each.settings["moldau.node.tls.location"] = keys.certificate(world.new_folder(), "/CN=node", world.ca, names)
    cluster.start()
    address = cluster.controllers[0].settings["moldau.grpc.listen"]
    port = int(address.split(":")[1])

    def operator(name, ca):
        return keys.certificate(world.new_folder(), "/CN=operator", ca, f"URI:moldau://{name}/operator")

    own = operator("c", world.ca)
    for who, context in (
        ("plaintext", None),
        ("no certificate", tls(world.ca)),
        ("a user", tls(world.ca, world.alice)),
        ("another cluster's operator", tls(world.ca, operator("d", world.ca))),
        ("another CA", tls(world.ca, operator("c", keys.certificate(world.new_folder(), "/CN=other")))),
    ):
        check(disconnects(lambda context=context: Peer(port, context).ask("ApiVersions", 0)), f"{who} gets an answer")
    check_a_split_hello(port, tls(world.ca, own))
    (own / "tool.properties").write_text(
        f"security.protocol=SSL\nssl.keystore.type=PEM\nssl.keystore.location={own}/both.pem\n"
        f"ssl.truststore.type=PEM\nssl.truststore.location={own}/ca.crt\n"
    )
    tools = Tools(deps.kafka_lib(True), "", folder)
    options = ["--bootstrap-controller", address, "--command-config", own / "tool.properties", "describe"]
    output = tools.out("kafka-metadata-quorum", *options, "--status", bootstrap=False)
    check(re.search(r"LeaderId:\s+[123]", output), output)
    if world.runs_all:
        output = tools.out("kafka-features", *options, bootstrap=False)
        check(re.search(r"moldau.version.*FinalizedVersionLevel: \d", output), output)
        check_an_unfinished_handshake_is_closed(port, tls(world.ca))
    cluster.stop_cleanly()
