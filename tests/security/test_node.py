"""Tests what a secured Moldau node adds to Kafka's behavior: limits, key file formats, reloads and the audit log."""

import http.server
import json
import ssl
import struct
import threading

from harness.checks import check, equal
from harness.process import run
from harness.wait import until
from security import keys
from security.peer import Peer, disconnects, records, tls
from security.secured_node import PASSWORD, SecuredNode, acl, credential


def test_authentication_reveals_nothing_and_accepts_old_clients(world):
    with SecuredNode(world, {"sasl.enabled.mechanisms": None}) as node:
        equal(
            node.peer().scram("alice", PASSWORD, nonce=lambda told: "mine" + told)["ErrorCode"], 0, "as old librdkafka"
        )
        equal(node.peer().scram("alice", PASSWORD, nonce=lambda told: "x" + told)["ErrorCode"], 58, "another prefix")
        equal(node.peer().scram("nobody", "x"), node.peer().scram("alice", "x"), "the answers to both kinds of failure")
        challenges = []
        for peer in node.peer(), node.peer():
            equal([peer.sasl_handshake("GSSAPI"), peer.sasl_handshake("SCRAM-SHA-512")], [33, 0], "mechanisms in turn")
            challenges.append(peer.token("n,,n=late,r=x")["AuthBytes"].split(",", 1))
        check(
            challenges[0][0] != challenges[1][0] and challenges[0][1] == challenges[1][1],
            f"nonces and salts: {challenges}",
        )
        node.add_users("late", "a,b=ü")
        check(disconnects(lambda: peer.token("c=biws,r=x,p=AAAA")), "a user who came meanwhile gets no fatal error")
        node.authenticate("a,b=ü")
        equal(node.peer().plain("late", PASSWORD)["ErrorCode"], 0, "PLAIN with SCRAM's password")
        equal(node.peer("SASL_PLAINTEXT").sasl_handshake("PLAIN"), 33, "PLAIN without TLS, unless it is named")
        for password in PASSWORD, "wrong":  # These requests do not wait for the result of authentication.
            peer = node.peer()
            peer.sasl_handshake("PLAIN")
            peer.wire.send(
                peer.frame("SaslAuthenticate", 1, AuthBytes=f"\0late\0{password}") + peer.frame("Metadata", 1)
            )
            peer.answer("SaslAuthenticate", 1)
            equal(disconnects(peer.wire.receive), password == "wrong", "what follows a login")
        peer = node.peer()
        peer.sasl_handshake("PLAIN")
        check(disconnects(peer.metadata), "Metadata between tokens")
        node.change("AlterUserScramCredentials", 0, Deletions=[credential("alice")])
        equal(node.peer().scram("alice", PASSWORD)["ErrorCode"], 58, "after its deletion")


def test_unauthenticated_connections_are_bounded(world):
    with SecuredNode(world, {"moldau.login.timeout.ms": 2000}) as node:
        inside, certified = node.authenticate(), node.peer("SSL", world.alice)
        half = Peer(node.ports["SSL"])
        half.wire.send(b"\x16\x03\x01\x10")
        for peer in half, Peer(node.ports["SSL"]), node.peer(), node.peer("SASL_PLAINTEXT"):
            check(peer.wire.closed_within(20), "one who does not go on")
        check(inside.metadata() and certified.metadata(), "who is in stays")
    with SecuredNode(
        world, {"moldau.login.pending.max": 30, "moldau.reactors": 1, "moldau.login.timeout.ms": 600_000}
    ) as node:
        silent = [node.peer("SASL_PLAINTEXT") for _ in range(31)]
        check(silent[0].wire.closed_within(20), "the oldest gives way")
        silent[1].wire.send(struct.pack(">i", 524_289))
        check(silent[1].wire.closed_within(20), "a long frame")
        for peer in silent[2:]:
            peer.wire.send(struct.pack(">i", 524_288))
        until("many long frames", 30, lambda: "use too much memory" in node.node.log(), every=0.02)
        node.authenticate()
        check(
            disconnects(Peer(node.ports["SSL"]).metadata)
            and disconnects(lambda: Peer(node.ports["PLAINTEXT"], tls(world.ca))),
            "wrong protocols",
        )
        check(
            "the client uses plaintext" in node.node.log() and "the client uses TLS" in node.node.log(),
            "why",
        )
    for key, value in (
        ("max.connections", 3),
        ("max.connections.per.ip", 3),
        ("max.connections.per.ip.overrides", "127.0.0.1:3"),
    ):
        with SecuredNode(world, {key: value}) as node:
            held = [node.authenticate(), node.authenticate()]
            check(disconnects(node.authenticate), f"one more than {key}")
            held[0].wire.socket.close()
            until("a place that is free again", 30, lambda: not disconnects(node.authenticate), every=0.02)


def test_keys_as_people_have_them(world):
    folder, own = world.new_folder(), world.server
    pem = (own / "both.pem").read_bytes()
    stores = {
        "new.p12": keys.openssl("pkcs12", "-export", "-in", own / "both.pem", "-passout", "pass:secret"),
        "old.p12": keys.openssl("pkcs12", "-export", "-legacy", "-in", own / "both.pem", "-passout", "pass:secret"),
        "windows.pem": b"\xef\xbb\xbfBag Attributes\r\n" + pem.replace(b"\n", b"\r\n"),
        "authority-first.pem": (own / "ca.crt").read_bytes() + pem,
        "encrypted.pem": keys.openssl("pkcs8", "-topk8", "-passout", "pass:secret", stdin=pem)
        + (own / "tls.crt").read_bytes(),
        "traditional.pem": keys.openssl("ec", "-aes128", "-passout", "pass:secret", stdin=pem)
        + (own / "tls.crt").read_bytes(),
    }
    wrong = {
        "keytool -importkeystore": b"\xce\xce\xce\xce",
        "truncated JKS": b"\xfe\xed\xfe\xed",
        "does not match": (world.alice / "tls.key").read_bytes() + (own / "tls.crt").read_bytes(),
        "no private key": (own / "tls.crt").read_bytes(),
        "truncated": pem[:-100],
        "neither PEM nor": b"",
        "cannot be opened": stores["new.p12"],
    }
    trust = keys.openssl("pkcs12", "-export", "-nokeys", "-in", own / "ca.crt", "-passout", "pass:secret")
    for name, data in (stores | {"trust.p12": trust}).items():
        (folder / name).write_bytes(data)
    inline = {
        f"ssl.keystore.{key}": " ".join((own / file).read_text().split())
        for key, file in (("key", "tls.key"), ("certificate.chain", "tls.crt"))
    }
    for settings in (
        *({"ssl.keystore.location": folder / name, "ssl.keystore.password": "secret"} for name in stores),
        {"ssl.keystore.location": own, "ssl.truststore.location": None},
        {"ssl.keystore.location": None, **inline},
        {
            "listener.name.ssl.ssl.truststore.location": folder / "trust.p12",
            "listener.name.ssl.ssl.truststore.password": "secret",
        },
    ):
        with SecuredNode(world, settings) as node:
            told = str(
                node.peer("SSL", world.alice).ask(
                    "DescribeConfigs", 4, IncludeSynonyms=True, Resources=[{"ResourceType": 4, "ResourceName": "1"}]
                )
            ).replace("moldau.s3.secret.key.file", "")  # This config's name contains the keystore's password.
            check(
                "sasl_ssl.plain" in told and not any(each in told for each in ("secret", PASSWORD, "PRIVATE")),
                "secrets are told",
            )
    with SecuredNode(world, {"ssl.cipher.suites": "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384"}) as node:
        equal(node.authenticate().wire.socket.cipher()[:2], ("ECDHE-ECDSA-AES256-GCM-SHA384", "TLSv1.2"),
              "by Java's name")

    def refused(settings, why):
        ended = run(SecuredNode(world, settings).node.command(), ok=False)
        check(ended.status == 3 and why in ended.err, f"{why}: {ended.text()[-400:]}")

    for why, data in wrong.items():
        (folder / "wrong").write_bytes(data)
        refused({"ssl.keystore.location": folder / "wrong"}, why)
    for key in (
        "ssl.keystore.location",
        "ssl.truststore.location",
        "sasl.oauthbearer.jwks.endpoint.url",
        "sasl.oauthbearer.expected.issuer",
        "sasl.oauthbearer.expected.audience",
    ):
        refused({key: None}, key)
    refused({"listener.name.sll.ssl.client.auth": "required"}, "sll is not the lowercase name of a listener")
    refused({"ssl.principal.mapping.rules": "DEFAULT,RULE:(?=a)/b/"}, "rule 2")
    refused({"super.users": "User:a,User:b"}, "User:alice;User:bob")


def test_a_bad_certificate_keeps_the_one_before(world):
    own = world.server_certificate(world.new_folder())
    with SecuredNode(world, {"ssl.keystore.location": own}) as node:

        def shown():
            return node.peer().wire.socket.getpeercert()["serialNumber"]

        before, connected = shown(), node.authenticate()
        (own / "tls.key").write_bytes((world.alice / "tls.key").read_bytes())
        until(
            "the alarm",
            30,
            lambda: node.metric("moldau_tls_certificate_troubled") and "does not match" in node.node.log(),
            every=0.02,
        )
        equal(shown(), before, "the certificate in use")
        world.server_certificate(own)
        until(
            "the new one",
            30,
            lambda: shown() != before and not node.metric("moldau_tls_certificate_troubled"),
            every=0.02,
        )
        check(connected.metadata(), "the connection from before")


def test_large_and_many_frames_pass_tls_to_a_slow_reader(world):
    with SecuredNode(world) as node:
        node.add_topic("t")
        peer = node.authenticate()
        frames = [
            peer.frame("Produce", 9, Acks=-1, TimeoutMs=30_000, TopicData=[records("t", size)])
            for size in (1, 16_300, 70_000, 1_000_000)
        ]
        peer.wire.send(b"".join(frames) * 10)
        equal(
            [peer.answer("Produce", 9)["Responses"][0]["PartitionResponses"][0]["BaseOffset"] for _ in range(40)],
            [*range(40)],
            "offsets",
        )
        fetch = peer.frame("Fetch", 12, Topics=[{"Topic": "t", "Partitions": [{"PartitionMaxBytes": 1 << 20}]}])
        peer.wire.send(fetch * 300)
        node.admin.wire.send(fetch)
        plain = node.admin.wire.receive()
        check(all(peer.wire.receive() == plain for _ in range(300)), "what came by TLS differs")


def test_a_service_account_and_keys_from_a_server_like_kubernetes(world):
    folder, served = world.new_folder(), []
    (folder / "token").write_text("of-the-broker\n")

    class Keys(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response_only(200 if served and self.headers["Authorization"] == "Bearer of-the-broker" else 401)
            self.send_header("Content-Length", len(keys.key_set(*served)))
            self.end_headers()
            self.wfile.write(keys.key_set(*served).encode())

    server, context = http.server.HTTPServer(("127.0.0.1", 0), Keys), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(world.server / "both.pem")
    server.socket = context.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    account = "system:serviceaccount:shop:billing"
    old, new = (
        each.token(account, **{"kubernetes.io": {"namespace": "shop"}}) for each in (world.signer, world.ec_signer)
    )
    settings = {
        "sasl.oauthbearer.jwks.endpoint.url": f"https://127.0.0.1:{server.server_port}/openid/v1/jwks",
        "moldau.jwks.token.file": folder / "token",
    }
    with SecuredNode(world, settings | {"moldau.jwks.ca.file": world.ca / "ca.crt"}) as node:
        check(disconnects(lambda: node.peer().bearer(old)), "without keys there is no fatal error")
        served[:] = [world.signer]
        node.add_topic("t")
        node.allow(acl(account, "Read", "topic"))
        peer = node.peer()
        check(peer.bearer(old)["ErrorCode"] == 0 and peer.metadata()["Topics"], "the account's permissions")
        served[:] = [world.ec_signer]
        equal([node.peer().bearer(each)["ErrorCode"] for each in (new, old)], [0, 58], "after the keys have changed")
    with SecuredNode(world, settings) as node:
        check(disconnects(lambda: node.peer().bearer(new)), "keys from a server that nobody vouches for")
    server.shutdown()


def test_the_audit_log_has_refusals_and_changes_within_a_bound(world):
    with SecuredNode(world) as node:
        node.add_users("bob")
        node.add_topic("t")
        node.peer().plain('eve"\n', PASSWORD)
        bob = node.authenticate("bob")
        bob.fetch("t")
        own = ("MoldauAdmin", "MoldauRelocate", "MoldauLogBase")
        equal([bob.ask(api, 0)["ErrorCode"] for api in own], [31, 31, 31], "our own APIs")
        bob.ask("Metadata", 12, Topics=[{"Name": f"t{i}"} for i in range(20_000)])
        until(
            "the count of what was dropped",
            30,
            lambda: bob.fetch("t") and "suppressed" in node.node.log(),
            every=0.02,
        )
        lines = [json.loads(line) for line in node.node.log().splitlines() if '"audit"' in line]
        check(len(lines) < 10_000 < node.metric("moldau_denials_total"), f"{len(lines)} lines")
        for wanted in (
            {
                "msg": "denied",
                "principal": "User:bob",
                "api": "Fetch",
                "operation": "Read",
                "resource": "Topic:t",
                "host": "127.0.0.1",
            },
            {"msg": "login failed", "event": "authentication failed", "user": 'eve"\n'},
            {"msg": "ACL added", "acl": "allow User:alice All on Topic *"},
            {"msg": "password set", "user": "bob"},
            {"msg": "change allowed", "api": "CreateTopics", "resource": "Topic:t"},
        ):
            check(any(wanted.items() <= line.items() for line in lines), f"no line like {wanted}")
