"""Failed authentications, denials and changes are logged once and counted, and no name breaks a log or a terminal."""

import contextlib
import json
import os
import pty
import re
import ssl
import subprocess
import urllib.request

from harness.checks import check, equal
from harness.cluster import Cluster
from harness.process import run
from harness.sanitizer import scaled
from harness.wait import until
from security import keys
from security.peer import Peer, disconnects, records, tls
from security.secured_node import PASSWORD, SecuredNode, acl

HOSTILE = 'x\x1b]0;t\x07\x1b[2J\r\nforged\u009b\u2028"\\'
CONTROLS = re.compile(r"[\x00-\x08\x0b-\x1f\x80-\x9f]|^forged", re.MULTILINE)


def audit(node, message):
    lines = [
        json.loads(line)
        for line in node.node.log().splitlines()
        if '"component":"audit"' in line
    ]
    return [line for line in lines if line["msg"] == message]


def test_a_broker_reports_each_failure_once(world):
    untrusted = keys.certificate(
        world.new_folder(), "/CN=eve", keys.certificate(world.new_folder(), "/CN=other")
    )
    with SecuredNode(world) as node:

        def bad_token():  # Like aiokafka, this client does not answer the error.
            peer = node.peer()
            peer.sasl_handshake("OAUTHBEARER")
            peer.token(
                f"n,,\1auth=Bearer {world.signer.token('alice', aud='other')}\1\1"
            )
            disconnects(peer.metadata)

        attempts = [
            (bad_token, {"mechanism": "OAUTHBEARER", "listener": "SASL_SSL"}, "aud"),
            (
                lambda: node.peer().scram("alice", "wrong"),
                {"principal": "User:alice"},
                "wrong password",
            ),
            (
                lambda: node.peer().sasl_handshake("GSSAPI"),
                {"mechanism": "GSSAPI"},
                "sasl.enabled.mechanisms",
            ),
            (
                lambda: disconnects(lambda: node.peer("SSL", untrusted).metadata()),
                {"subject": "CN=eve"},
                "verify failed",
            ),
            (
                lambda: disconnects(lambda: node.peer("SSL").metadata()),
                {"listener": "SSL"},
                "certificate",
            ),
        ]
        for count, (attempt, fields, why) in enumerate(attempts, 1):
            attempt()
            lines = until(why, 30, lambda n=count: audit(node, "login failed")[n - 1 :], every=0.02)
            check(
                len(lines) == 1
                and fields.items() <= lines[0].items()
                and why in lines[0]["why"],
                str(lines),
            )
            equal(node.metric("moldau_authentications_failed_total"), count, why)
        check(
            '"level":"warn","component":"reactor"' not in node.node.log(),
            "a second line",
        )
        changes = node.metric("moldau_security_changes_total")
        node.allow(acl("alice", "Read", "topic", "secret-*", allow=False))
        equal(node.metric("moldau_security_changes_total"), changes + 1, "the changes")
        equal(audit(node, "ACL added")[-1]["pattern"], "prefixed", "the pattern type")
        node.authenticate().fetch("secret-1")
        equal(
            [line["why"] for line in audit(node, "denied")],
            ["an ACL denies it"],
            "the reason",
        )


def test_a_controller_reports_failures_denials_and_changes(world):
    folder = world.new_folder()
    cluster = Cluster(str(folder), world.binaries, brokers=1, controllers=1)
    controller = cluster.controllers[0]

    def issue(who, to, ca="ca", name="cluster"):
        run(
            [
                world.moldau,
                "cert",
                "issue",
                who,
                "--ca",
                folder / ca,
                "--to",
                folder / to,
                "--cluster",
                name,
            ]
        )
        return folder / to

    def ask(who, method, request=""):
        address = controller.settings["moldau.grpc.listen"]
        return run(
            [world.binaries / "moldau-ask", address, method, 20_000, who],
            stdin=request,
            ok=False,
        ).status

    def lines(*words):
        found = [line for line in controller.log().splitlines() if " audit: " in line]
        return [
            line
            for line in found
            if all(word in line for word in (*words, "listener=CONTROLLER"))
        ]

    for member in cluster.members():
        member.settings["moldau.node.tls.location"] = issue(
            member.name.replace(" ", "/"), member.name
        )
    operator = issue("operator", "operator")
    cluster.start()
    # One change with one ACL: User:a may read the literal topic t from any host.
    rule = "\x0a\x06User:a\x12\x01*\x18\x02\x22\x01t\x28\x03\x30\x03\x38\x03"
    request = f"\x0a{chr(len(rule) + 2)}\x0a{chr(len(rule))}{rule}"
    equal(
        [ask(operator, "Admin/AlterAccess", request) for _ in range(2)],
        [0, 0],
        "the operator's calls",
    )
    equal(
        len(
            lines(
                "ACL added",
                "principal=moldau://cluster/operator",
                "User:a Read",
                "host=127.0.0.1",
            )
        ),
        1,
        "ACLs",
    )
    run(
        [world.moldau, "-b", cluster.bootstrap, "user", "create", "bob"], stdin=PASSWORD
    )
    equal(
        (lines("bob"), controller.metric("moldau_security_changes_total")),
        ([], 1),
        "what a broker logs itself",
    )
    equal(ask(operator, "Admin/DrainBroker", "\x08\x01"), 0, "a drain")
    equal(
        len(lines("change allowed", "api=Admin/DrainBroker", "resource=Broker:1")),
        1,
        "drains",
    )
    equal(ask(operator, "Quorum/Step"), 3, "a call of controllers")
    equal(
        (
            len(lines("denied", "api=Quorum/Step", "why=")),
            controller.metric("moldau_denials_total"),
        ),
        (1, 1),
        "denials",
    )

    port = int(controller.settings["moldau.grpc.listen"].split(":")[1])
    untrusted_peers = [
        (issue("operator", "a", ca="other"), "verify failed"),
        (issue("operator", "b", name="b"), "//b/operator"),
    ]
    for count, (untrusted, why) in enumerate(untrusted_peers, 1):
        context = tls(operator, untrusted)
        context.check_hostname = False
        context.set_alpn_protocols(["h2"])
        check(
            disconnects(lambda c=context: Peer(port, c, "node.moldau.invalid").metadata()),
            why,
        )
        equal(len(until(why, 30, lambda why=why: lines("login failed", why), every=0.02)), 1, why)
        for name in (
            "moldau_tls_handshakes_failed_total",
            "moldau_authentications_failed_total",
        ):
            equal(controller.metric(name), count, name)

    hello = ssl.MemoryBIO()
    with contextlib.suppress(ssl.SSLWantReadError):
        tls(operator).wrap_bio(
            ssl.MemoryBIO(), hello, server_hostname="localhost"
        ).do_handshake()
    first_flight, stalled = hello.read(), []
    for _ in range(70):
        stalled.append(Peer(port))
        stalled[-1].wire.send(first_flight)
        stalled[-1].wire.exactly(1)  # The controller has now begun this handshake.
    context = tls(operator, operator)
    context.check_hostname = False
    equal(
        Peer(port, context).ask("ApiVersions", 0)["ErrorCode"],
        0,
        "a tool behind unfinished handshakes",
    )
    check(
        lines("login failed", "too many handshakes", "host=127.0.0.1"),
        "the line of a closed handshake",
    )
    cluster.stop_cleanly()


def on_a_terminal(command):
    ours, theirs = pty.openpty()
    process = subprocess.Popen(
        command, stdin=subprocess.DEVNULL, stdout=theirs, stderr=theirs
    )
    os.close(theirs)
    shown = b""
    try:
        while piece := os.read(ours, 1 << 16):
            shown += piece
    except OSError:  # The command has closed its side.
        pass
    os.close(ours)
    process.wait()
    return re.sub(r"\x1b\[[013;]+m", "", shown.decode().replace("\r\n", "\n"))


def test_no_name_breaks_the_metrics_the_log_or_a_terminal(world):
    with SecuredNode(world) as node:
        node.add_topic("t")
        node.add_users(HOSTILE)
        node.allow(
            *(
                acl(HOSTILE, "All", kind, name)
                for kind, name in (("topic", "t"), ("group", HOSTILE))
            )
        )
        quota = [{"EntityType": "client-id", "EntityName": HOSTILE}]
        node.change(
            "AlterClientQuotas",
            1,
            Entries=[
                {"Entity": quota, "Ops": [{"Key": "request_percentage", "Value": 99}]}
            ],
        )
        peer = node.authenticate(client=HOSTILE)
        peer.ask("Produce", 9, Acks=1, TimeoutMs=30_000, TopicData=[records("t")])
        moldau = [world.moldau, "-b", f"127.0.0.1:{node.node.port}"]
        for group in HOSTILE, "m\udcfcn", "m\udcfdn", "$(id)", "plain":
            run([*moldau, "consume", "t", "-e", "-o", "beginning", "--group", group])
        peer.ask("FindCoordinator", 3, Key=HOSTILE, KeyType=1)
        until(
            "a transactional ID",
            30,
            lambda: (
                not peer.ask(
                    "InitProducerId",
                    1,
                    TransactionalId=HOSTILE,
                    TransactionTimeoutMs=60_000,
                )["ErrorCode"]
            ),
            every=0.02,
        )
        until("lag", 30, lambda: "forged" in page(node), every=0.02)
        series = [
            line.rsplit(" ", 1)[0]
            for line in page(node).split("\n")
            if line and not line.startswith("#")
        ]
        equal(len(series), len(set(series)), "distinct series")
        for text in page(node), node.node.log():
            check(
                not CONTROLS.search(text),
                f"control characters: {CONTROLS.search(text)}",
            )
        for words in (
            ["group", "list"],
            ["group", "list", "--json"],
            ["group", "describe", HOSTILE],
            ["group", "describe", HOSTILE[:-1]],
            ["topic", "describe", "t"],
            ["user", "list"],
            ["acl", "list"],
            ["acl", "explain", HOSTILE, "--consume", "--group", HOSTILE],
            ["quota", "list"],
            ["txn", "list"],
            ["top", "--once"],
            ["group", "delete", HOSTILE, "-y"],
        ):
            shown = on_a_terminal([*moldau, *words])
            check(not CONTROLS.search(shown), f"{words}: {shown!r}")
            check(
                "forged" in shown or words[0] in ("topic", "top"),
                f"{words} does not show the name: {shown!r}",
            )
        names = run(
            [world.moldau, "complete-names", "groups"],
            env={"MOLDAU_BROKERS": f"127.0.0.1:{node.node.port}"},
        ).out
        equal(names, "plain\n", "the names that a shell may expand")


def page(node):
    with urllib.request.urlopen(
        f"http://127.0.0.1:{node.node.http_port}/metrics", timeout=scaled(10)
    ) as answer:
        return answer.read().decode()
