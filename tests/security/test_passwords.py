"""A password ends for every mechanism that it was set for, and Kafka's separate credentials stay separate."""

import base64
import hashlib
import hmac

from harness.checks import check, equal
from harness.cluster import Cluster
from harness.process import run
from security.secured_node import PASSWORD, SecuredNode, credential

FOR_KAFKA_TOO = True


def ways_in(node, user, password):
    attempts = {
        256: lambda peer: peer.scram(user, password, 256),
        512: lambda peer: peer.scram(user, password, 512),
        "PLAIN": lambda peer: peer.plain(user, password),
    }
    return [
        way
        for way, attempt in attempts.items()
        if attempt(node.peer())["ErrorCode"] == 0
    ]


def alter(node, **values):
    equal(
        node.change("AlterUserScramCredentials", 0, **values)["Results"][0][
            "ErrorCode"
        ],
        0,
        str(values),
    )


def test_credentials_of_kafkas_api_stay_separate(world):
    plain = [] if world.is_kafka else ["PLAIN"]
    with SecuredNode(world) as node:
        node.add_users("bob")
        alter(node, Upsertions=[credential("bob", 256, "new")])
        equal(
            [ways_in(node, "bob", each) for each in (PASSWORD, "new")],
            [[512, *plain], [256]],
            "after a change",
        )
        alter(node, Deletions=[{"Name": "bob", "Mechanism": 1}])
        equal(ways_in(node, "bob", PASSWORD), [512, *plain], "after a deletion")


def test_a_password_of_our_command_ends_for_every_mechanism(world):
    if world.is_kafka:
        return
    with SecuredNode(world, {"connection.failed.authentication.delay.ms": 0}) as node:

        def moldau(*words):
            return run(
                [world.moldau, "-b", f"127.0.0.1:{node.node.port}", "user", *words],
                stdin=PASSWORD,
            ).out

        for bits in 256, 512:
            moldau("create", "bob")
            alter(node, Upsertions=[credential("bob", bits, "new")])
            equal(
                [ways_in(node, "bob", each) for each in (PASSWORD, "new")],
                [[], [bits, "PLAIN"]],
                "after a change",
            )
            equal(
                moldau("list").splitlines()[2].split(),
                ["bob", f"SCRAM-SHA-{bits}"],
                "what is listed",
            )
            moldau("password", "bob")
            equal(
                ways_in(node, "bob", PASSWORD), [256, 512, "PLAIN"], "after the command"
            )
            alter(node, Deletions=[{"Name": "bob", "Mechanism": bits // 256}])
            equal(ways_in(node, "bob", PASSWORD), [], "after a deletion")
        equal(
            [line.split()[0] for line in moldau("list").splitlines()],
            ["USER", "alice"],
            "the users",
        )
        alter(
            node, Deletions=[{"Name": "bob", "Mechanism": 1}]
        )  # A script that deletes both still works.
        check(
            "changed or deleted for the other mechanism" in node.node.log(),
            "the audit log",
        )


def test_the_salt_of_an_unknown_user_is_stable_and_secret(world):
    if world.is_kafka:
        return
    with SecuredNode(world) as node:

        def salt():
            peer = node.peer()
            peer.sasl_handshake("SCRAM-SHA-512")
            return base64.b64decode(
                peer.token("n,,n=nobody,r=mine")["AuthBytes"].split(",")[1][2:]
            ).decode()

        seed = hmac.digest(
            node.admin.metadata()["ClusterId"].encode(),
            b"SCRAM-SHA-512nobody",
            "sha256",
        )
        public = "".join(
            "0123456789abcdefghijklmnopqrstuvwxyz"[each % 36]
            for each in hashlib.sha256(seed).digest()
        )
        first = salt()
        check(first[-25:] != public[1:26], "the salt follows from the cluster ID")
        node.node.restart()
        equal(salt(), first, "after a restart")


def test_a_deleted_initial_user_stays_deleted(world):
    if world.is_kafka:
        return
    cluster = Cluster(str(world.new_folder()), world.binaries, brokers=1, controllers=1)
    cluster.controllers[0].settings["moldau.initial.users"] = "bob:initial"
    cluster.start()
    user = [world.moldau, "-b", cluster.bootstrap, "user"]
    run([*user, "delete", "bob", "-y"])
    cluster.controllers[0].restart()
    run(
        [*user, "create", "carol"], stdin=PASSWORD
    )  # By now the broker has everything that the controller added.
    equal(
        [line.split()[0] for line in run([*user, "list"]).out.splitlines()],
        ["USER", "carol"],
        "the users",
    )
    cluster.stop()
