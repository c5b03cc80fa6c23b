"""Tests the behavior of authentication that Moldau and Apache Kafka share."""

import hmac
import struct
import time

from harness.checks import check, equal
from security import keys
from security.peer import disconnects
from security.secured_node import MECHANISMS, PASSWORD, SecuredNode, acl

FOR_KAFKA_TOO = True


def test_passwords_and_the_order_of_requests(world):
    with SecuredNode(world) as node:
        for listener in "SASL_SSL", "SASL_PLAINTEXT":
            for user, password, code in ("alice", PASSWORD, 0), ("alice", "wrong", 58), ("nobody", PASSWORD, 58):
                for way, more in ("scram", [256]), ("scram", [512]), ("plain", []):
                    peer = node.peer(listener)
                    equal(getattr(peer, way)(user, password, *more)["ErrorCode"], code, f"{way} of {user}")
                    equal(disconnects(peer.metadata), code != 0, "the connection ends")
        check(disconnects(node.peer().metadata), "Metadata before a login")
        peer = node.peer()
        peer.ask("ApiVersions", 0)
        check(disconnects(lambda: peer.ask("ApiVersions", 0)), "a second ApiVersions")
        told = node.peer().ask("SaslHandshake", 1, Mechanism="GSSAPI")
        equal((told["ErrorCode"], sorted(told["Mechanisms"])), (33, sorted(MECHANISMS)), "an unknown mechanism")
        equal(node.admin.sasl_handshake("PLAIN"), 34, "a login where there is none")
        equal(node.peer().scram("alice", PASSWORD, nonce=lambda _: "foo")["ErrorCode"], 58, "another nonce")
        old, token = node.peer(), f"\0alice\0{PASSWORD}".encode()
        old.sasl_handshake("PLAIN", 0)
        old.wire.send(struct.pack(">i", len(token)) + token)
        equal(old.wire.exactly(4), bytes(4), "the answer to a bare token")
        check(old.metadata()["Brokers"], "after SaslHandshake 0")


def test_tokens_that_are_taken_and_those_that_must_not_be(world):
    sign, now = world.signer.token, int(time.time())
    head, body, signature = sign("alice").split(".")
    confused = f"{keys.encoded({'alg': 'HS256', 'kid': 'rsa'})}.{body}"
    public = keys.openssl("rsa", "-in", world.signer.file, "-pubout")
    untrusted = keys.Signer(world.new_folder(), "rsa")
    bad = {
        "unsigned": f"{keys.encoded({'alg': 'none'})}.{body}.",
        "alg none, signed": sign("alice", {"alg": "none"}),
        "no signature": f"{head}.{body}.",
        "the public key as a secret": f"{confused}.{keys.encoded(hmac.digest(public, confused.encode(), 'sha256'))}",
        "another's claims": f"{head}.{sign('mallory').split('.')[1]}.{signature}",
        "a key that it brings": untrusted.token("alice", {"jwk": untrusted.public}),
        "a signature of zeros": f"{world.ec_signer.token('alice').rsplit('.', 1)[0]}.{keys.encoded(bytes(64))}",
        "an unknown key": sign("alice", {"kid": "other"}),
        "a key of another kind": sign("alice", {"kid": "ec"}),
        "an extension": sign("alice", {"crit": ["x"], "x": 1}),
        "no JWT": "abc",
        "no user": sign(None),
    }
    for claims in (
        {"aud": "other"},
        {"aud": None},
        {"iss": "other"},
        {"iss": None},
        {"exp": now - 99},
        {"exp": None},
        {"iat": None},
        {"nbf": now + 999},
    ):
        bad[str(claims)] = sign("alice", **claims)
    with SecuredNode(world) as node:
        for token in (
            sign("alice"),
            sign("alice", aud=keys.AUDIENCE),
            sign("alice", {"alg": "PS256"}),
            world.ec_signer.token("alice"),
        ):
            told = node.peer().bearer(token)
            check(told["ErrorCode"] == 0 and 3e6 < told["SessionLifetimeMs"] <= 3.6e6, f"a good token: {told}")
        for name, token in bad.items():
            equal(node.peer().bearer(token)["ErrorCode"], 58, name)
        check(world.is_kafka or body not in node.node.log(), "a token is in the log")


def test_a_session_expires_unless_the_same_user_reauthenticates(world):
    with SecuredNode(world, {"listener.name.sasl_ssl.scram-sha-512.connections.max.reauth.ms": 3000}) as node:
        node.add_users("bob")
        renews, forgets, changes = node.authenticate(), node.authenticate(), node.authenticate()
        equal(node.peer().scram("alice", PASSWORD, 256)["SessionLifetimeMs"], 0, "another mechanism's")
        time.sleep(3.1)
        equal(renews.scram("alice", PASSWORD)["SessionLifetimeMs"], 3000, "the new lifetime")
        check(renews.metadata()["Brokers"], "after the renewal")
        check(disconnects(forgets.metadata), "after the end")
        check(disconnects(lambda: (changes.scram("bob", PASSWORD), changes.metadata())), "as another user")


def test_subjects_of_certificates_are_spelled_as_by_java(world):
    subjects = {
        "/O=Acme/CN=JÖRG": "jörg",
        '/DC=com/O=Ac, me/OU=A+UID=u7/CN=Jörg "x"/emailAddress=j@x.de/serialNumber=12': (
            "2.5.4.5=#13023132,1.2.840.113549.1.9.1=#16066a40782e6465,"
            r"CN=Jörg \"x\",OU=A+UID=u7,O=Ac\, me,DC=com"
        ),
        "/C=CZ/ST=a=b/L=#1;<x>/street=s/CN= edge ": r"CN=\ edge\ ,STREET=s,L=\#1\;\<x\>,ST=a\=b,C=CZ",
    }
    with SecuredNode(world) as node:
        for i, (subject, user) in enumerate(subjects.items()):
            node.add_topic(f"t{i}")
            node.allow(acl(user, "Read", "topic", f"t{i}"))
            peer = node.peer("SSL", keys.certificate(world.new_folder(), subject, world.ca))
            equal([each["Name"] for each in peer.metadata()["Topics"]], [f"t{i}"], subject)
        check(disconnects(lambda: node.peer("SSL").metadata()), "without a certificate")
        forged = keys.certificate(
            world.new_folder(), "/O=Acme/CN=Alice", keys.certificate(world.new_folder(), "/CN=authority")
        )
        check(disconnects(lambda: node.peer("SSL", forged).metadata()), "by another CA")
