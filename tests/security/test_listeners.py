"""The inter-broker listener is the one that the settings name, and the limits per address apply on it."""

import pathlib

from harness import releases
from harness.checks import check, equal
from harness.cluster import Cluster
from harness.process import run
from harness.wait import until
from security import keys
from security.peer import Peer, disconnects, tls
from security.secured_node import credential


def ssl_then_plaintext(world, binaries, has_node_certificates):
    folder = world.new_folder()
    cluster = Cluster(str(folder), binaries, brokers=2, controllers=1)
    ca = keys.certificate(folder / "ca", "/CN=nodes")
    for member in cluster.members() if has_node_certificates else []:
        name = f"URI:moldau://c/{member.name.replace(' ', '/')}"
        member.settings["moldau.node.tls.location"] = keys.certificate(
            folder / member.name, "/CN=node", ca, name
        )
    for broker in cluster.brokers:
        del broker.settings["inter.broker.listener.name"]
        broker.settings |= {
            "listeners": f"SSL://{broker.bootstrap},PLAINTEXT://127.0.0.1:{broker.internal}",
            "security.inter.broker.protocol": "PLAINTEXT",
            "ssl.keystore.location": world.server,
        }
    return cluster


def moldau(world, cluster, *words, **options):
    security = [
        "-X",
        "security.protocol=SSL",
        "-X",
        f"ssl.ca.location={world.ca}/ca.crt",
    ]
    return run([world.moldau, "-b", cluster.bootstrap, *security, *words], **options)


def replicates(world, cluster, topic):
    moldau(
        world, cluster, "topic", "create", topic, "-p", 2, "-c", "min.insync.replicas=2"
    )
    for partition in 0, 1:  # Each broker leads one partition.
        moldau(world, cluster, "produce", topic, "-p", partition, stdin="replicated")


def served(connect):
    """Opens six connections and keeps them open. Returns how many of them are served."""
    held = []
    return sum(
        not disconnects(lambda: (held.append(connect()), held[-1].metadata()))
        for _ in range(6)
    )


def test_the_settings_name_the_listener_and_no_limit_stops_brokers(world):
    for has_node_certificates in True, False:
        cluster = ssl_then_plaintext(world, world.binaries, has_node_certificates)
        cluster.start()
        first = cluster.brokers[0]
        equal(
            disconnects(lambda b=first: Peer(b.internal).metadata()),
            has_node_certificates,
            "a client is refused",
        )
        moldau(
            world,
            cluster,
            "config",
            "set",
            "broker",
            "default",
            "max.connections.per.ip=3",
        )
        until("the limit for clients", 30, lambda b=first: served(lambda: Peer(b.port, tls(world.ca))) == 3, every=0.02)
        if not has_node_certificates:
            until(
                "the limit on the brokers' listener",
                30,
                lambda b=first: served(lambda: Peer(b.internal)) == 3,
                every=0.02,
            )
        replicates(world, cluster, "t")
        cluster.stop()


def test_a_broker_logs_no_revocation_that_an_earlier_controller_skips(world):
    settings = {"authorizer.class.name": "moldau", "super.users": "User:ANONYMOUS"}
    cluster = Cluster(
        str(world.new_folder()),
        world.binaries,
        brokers=1,
        controllers=1,
        settings=settings,
    )
    cluster.controllers[0].binary = (
        releases.programs_of("f734dc8") + "/moldau-controller"
    )
    cluster.start()
    run([world.moldau, "-b", cluster.bootstrap, "user", "create", "bob"], stdin="old")
    Peer(cluster.brokers[0].port).ask(
        "AlterUserScramCredentials", 0, Upsertions=[credential("bob", 256)]
    )
    equal(
        [
            cluster.brokers[0].log().count(f"password {word}")
            for word in ("set", "removed")
        ],
        [3, 0],
        "audit lines",
    )
    cluster.stop()


def test_a_rolling_upgrade_moves_the_brokers_to_that_listener(world):
    for has_node_certificates in [True, False] if world.runs_all else [False]:
        cluster = ssl_then_plaintext(
            world, releases.programs_of("f734dc8"), has_node_certificates
        )
        cluster.start()
        for step, member in enumerate([*cluster.members(), *cluster.brokers]):
            if step == len(cluster.members()):
                moldau(world, cluster, "cluster", "upgrade", "finalize", "-y")
            member.stop()
            member.binary = str(world.binaries / pathlib.Path(member.binary).name)
            member.start()
            until(
                "health",
                60,
                lambda c=cluster: (
                    not moldau(world, c, "cluster", "health", ok=False).status
                ),
            )
            replicates(world, cluster, f"t{step}")
        check(
            not cluster.stop(),
            "a member did not exit with status 0",
        )
