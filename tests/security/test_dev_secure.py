"""Tests `moldau dev --secure` as users meet it: the lines that it prints, its commands, Kafka's tools, and mistakes."""

import contextlib
import json
import os
import pathlib
import urllib.error
import urllib.request

from harness import deps, node as nodes
from harness.checks import check, equal
from harness.dev import MoldauCluster
from harness.kafka_tools import Tools
from harness.ports import free_port
from harness.process import run
from harness.sanitizer import scaled
from security.peer import Peer, disconnects, tls


def secure(world, kind):
    node = kind(str(world.new_folder()), world.moldau)
    node.flags.append("--secure")
    node.start()
    node.flags.remove("--secure")  # The data directory stays secured.
    return node, pathlib.Path(node.data)


def paste(world, node, data):
    lines = [
        line
        for line in node.log().splitlines()
        if line.startswith(("  export", "  moldau topic", "  echo", "  moldau consume", "  kcat", "  sed"))
    ]
    output = run(
        ["bash", "-ec", "\n".join(lines)], env={"PATH": f"{world.binaries}:{os.environ['PATH']}", "no_proxy": "*"}
    ).out
    check(all(each in output for each in ("it flows", 'topic "hello"', "moldau_logins_total")), output[:2000])
    password = (data / "secrets/admin.password").read_text().strip()
    check(password not in node.log(), "the password is on the screen")
    for path in data.rglob("*"):
        # The nodes are running, and they write checkpoints to temporary files that they then rename.
        with contextlib.suppress(FileNotFoundError):
            if path.is_file() and path.stat().st_mode & 0o77 and path.stat().st_size < 1 << 20:
                content = path.read_bytes()
                check(password.encode() not in content and b"PRIVATE KEY" not in content, f"others can read {path}")
    return password


def test_one_node_with_our_commands(world):
    node, data = secure(world, nodes.Moldau)
    paste(world, node, data)
    node.restart()
    (data / "moldau").mkdir()
    (data / "moldau/profiles").write_text(
        f"bootstrap.servers={node.bootstrap}\nssl.ca.location={data}/clients/ca.crt\n[bob]\nsasl.username=bob\nsasl.password=p\\w\n[anonymous]\n"
    )

    def says(command, wanted, status=0, stdin="", profile=f"{data}/clients/moldau.properties"):
        ended = run(
            [world.moldau, *command.split()],
            ok=False,
            stdin=stdin,
            env={"MOLDAU_PROFILE": profile, "XDG_CONFIG_HOME": str(data)},
        )
        output = ended.out + ended.err
        check(ended.status == status and wanted in output and "p\\w" not in output, ended.text())

    says("user create bob", "created user bob", stdin="p\\w\n")
    says("user create bob", "already exists", 1, "x")
    says("user list", "bob    SCRAM-SHA-256, SCRAM-SHA-512")
    says("profile list", "SASL_SSL  bob")
    says("--profile bob consume hello -e", "moldau acl explain", 1)
    says("acl explain bob --consume --topic hello", "no ACL allows it", 1)
    says("acl allow bob --consume --topic hel* --group g", "added: allow User:bob Read on Topic hel*")
    says("--profile bob consume hello -o beginning -e", "it flows")
    says("--profile bob produce hello", "AUTHORIZATION_FAILED", 1, "x")
    says("--profile bob cluster health", "CLUSTER_AUTHORIZATION_FAILED", 1)
    says("acl explain bob --operation describe --topic hello", "allow User:bob Read on Topic hel*")
    says("acl deny * --operation all --topic hello", "added: deny")
    says("acl explain bob --consume --topic hello", "deny User:* All on Topic hello", 1)
    says("acl explain admin --consume --topic hello", "super.users")
    says("acl list --topic hello", "hel*")
    says("acl remove bob", "--yes", 2)
    says("acl remove bob -y", "removed: allow User:bob Read on Group g")
    says("acl allow bob --operation raed --topic t", "the operations are All, Read", 2)
    says("quota set --user bob --client-id * producer_byte_rate=1MiB", "set")
    says("quota list --user bob", "MiB/s")
    says("quota set --user bob producer_byte_rat=1", "did you mean producer_byte_rate", 2)
    says("quota unset --user bob --client-id * producer_byte_rate", "unset")
    says("quota list", "no quotas")
    says("user password bob", "changed", stdin="other")
    says("--profile bob topic list", "SASL_AUTHENTICATION_FAILED", 1)
    says("user delete bob -y", "deleted")
    says("--profile prod topic list", "has no profile prod", 2)
    says("topic list -X sasl.password=p\\w", "other users can see", 2)
    says("--profile anonymous topic list", "may require authentication", 1)
    says(f"topic list -b {node.bootstrap} --timeout 2s", "may require TLS", 1, profile="")
    says(f"topic list -X ssl.ca.location={world.ca}", "the CA that signed", 1)
    says(f"topic list -b 127.1:{node.port}", "certificate is not valid for", 1)
    says("config set broker 1 super.users=User:bob", "Cannot update", 1)
    equal(node.stop().status, 0, "the exit status")


def status_of(url):
    try:
        with urllib.request.urlopen(url, timeout=scaled(10)) as answer:
            return answer.status
    except urllib.error.HTTPError as error:
        return error.code


def try_every_port(world, data):
    for member in json.loads((data / "dev.json").read_text()):
        ports = {
            kind: int(member[kind].rsplit(":", 1)[1])
            for kind in ("kafka", "internal", "grpc", "http")
            if member.get(kind)
        }
        http = ports.pop("http")
        equal(
            [status_of(f"http://127.0.0.1:{http}/{page}") for page in ("livez", "readyz", "metrics", "")],
            [200, 200, 401, 404],
            "HTTP",
        )
        for kind, port in ports.items():
            for context in None, tls(data / "clients"), tls(data / "clients", world.alice):
                if context:
                    context.set_alpn_protocols(["h2"])
                check(
                    disconnects(lambda p=port, c=context: Peer(p, c).ask("DescribeCluster", 1, EndpointType=2)),
                    f"{kind} answers an untrusted peer",
                )


def try_roles(world, data, password):
    members = json.loads((data / "dev.json").read_text())
    controllers = ",".join(each["grpc"] for each in members if each["role"] == "controller")
    for who, more in ("user/eve", []), ("broker/9", ["--cluster", "another"]):
        run([world.moldau, "cert", "issue", who, "--ca", data / "secrets/ca", "--to", data / "secrets" / who, *more])
    for who, method, request, status in (
        ("operator", "Admin/ClusterHealth", "", 0),
        ("operator", "Broker/Heartbeat", "", 3),
        ("operator", "Quorum/Step", "", 3),
        ("broker/2", "Broker/Heartbeat", "\x08\x02", 0),
        ("broker/2", "Broker/Heartbeat", "\x08\x01", 3),
        ("broker/2", "Quorum/Step", "", 3),
        ("controller/1", "Admin/AlterAccess", "", 3),
        ("controller/1", "Quorum/Step", "\x12\x02\x08\x02", 3),
        ("broker/9", "Admin/ClusterHealth", "", 1),
        (None, "Admin/ClusterHealth", "", 1),
    ):
        ended = run(
            [
                world.binaries / "moldau-ask",
                controllers,
                method,
                700 if status == 1 else 20_000,
                *([data / "secrets" / who] if who else []),
            ],
            stdin=request,
            ok=False,
        )
        equal(ended.status, status, f"{method} by {who}: {ended.err}")
    kafka, internal = (int(members[0][kind].split(":")[1]) for kind in ("kafka", "internal"))

    def inside(who):
        return Peer(internal, tls(data / "clients", data / "secrets" / who))

    for who in "operator", "controller/1", "user/eve", "broker/9":
        check(disconnects(lambda who=who: inside(who).metadata()), f"{who} on the brokers' port")
    admin = Peer(kafka, tls(data / "clients"))
    admin.scram("admin", password)
    told = [
        peer.fetch("missing", ReplicaId=2)["Responses"][0]["Partitions"][0]["ErrorCode"]
        for peer in (admin, inside("broker/3"), inside("broker/2"))
    ]
    equal(told, [29, 29, 3], "who may follow as broker 2")
    run(
        [
            world.moldau,
            "--profile",
            data / "clients/moldau.properties",
            "quorum",
            "status",
            "-b",
            f"127.0.0.1:{free_port()}",
            "--controllers",
            controllers,
        ]
    )


def test_a_cluster_rejects_untrusted_peers_and_serves_kafkas_tools(world):
    node, data = secure(world, MoldauCluster)
    password = paste(world, node, data)
    try_every_port(world, data)
    try_roles(world, data, password)
    kafka = Tools(deps.kafka_lib(True), node.bootstrap, data)
    for command, wanted in (
        ("kafka-configs --alter --user carol --add-config SCRAM-SHA-512=[iterations=8192,password=hers]", "Completed"),
        ("kafka-configs --alter --user carol --add-config producer_byte_rate=1024", "Completed"),
        ("kafka-configs --describe --entity-type users", "iterations=8192 producer_byte_rate=1024.0"),
        ("kafka-acls --add --allow-principal User:carol --consumer --topic hello --group g", "Adding"),
        ("kafka-acls --remove --force --allow-principal User:carol --operation Read --group g", ""),
        ("kafka-acls --list", "User:carol operation=READ name=hello"),
    ):
        output = kafka.out(*command.split(), "--command-config", data / "clients/java.properties")
        check(all(word in output for word in wanted.split()), f"{command}: {output}")
    check("GROUP" not in output, output)
    carol = Peer(node.port, tls(data / "clients"))
    carol.scram("carol", "hers")
    equal([each["Name"] for each in carol.metadata()["Topics"]], ["hello"], "what carol sees")
    equal(node.stop().status, 0, "the exit status")
