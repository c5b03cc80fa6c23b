"""Brokers die on either side of a link while it copies and forwards."""

from confluent_kafka import ElectionType, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic

from harness import deps
from harness.checks import Failed, check, equal
from harness.cluster import Cluster
from harness.link import TIMEOUT, Link, QuickKafka, Sites, end_offsets, leaders
from harness.node import Kafka, new_cluster_id
from harness.ports import free_port
from harness.process import start_together
from harness.suite import Suite
from harness.wait import until
from link.clients import QUICK, Reader, Transactor, Writer, check_exactly_once, check_in_order, read_all, write
from link.steps import await_problems, await_verified, check_prefix, create_topic, mirror_all, run_tests

REPLICATED = {"default.replication.factor": 3, "min.insync.replicas": 2}


def three_kafkas(sites: Sites) -> list[Kafka]:
    """The first is also the only controller, so the other two can be down together."""
    controller, cluster_id, nodes = free_port(), new_cluster_id(), []
    for number in (1, 2, 3):
        port = free_port()
        settings = {"node.id": number, "broker.session.timeout.ms": 4000, "broker.heartbeat.interval.ms": 500,
                    "offsets.topic.replication.factor": 3, "transaction.state.log.replication.factor": 3}
        if number > 1:
            settings |= {"process.roles": "broker", "listeners": f"PLAINTEXT://127.0.0.1:{port}"}
        nodes.append(QuickKafka(sites.new_folder(), deps.kafka_lib(True), settings, port, controller, cluster_id))
    return nodes


def await_in_sync(bootstrap: str, topic: str) -> None:
    admin = AdminClient({"bootstrap.servers": bootstrap, **QUICK})

    def is_in_sync() -> bool:
        partitions = admin.list_topics(topic, TIMEOUT).topics[topic].partitions.values()
        return bool(partitions) and all(len(each.isrs) == len(each.replicas) for each in partitions)

    until(f"all replicas of {topic} are in sync", TIMEOUT, is_in_sync)


def lose_source_leaders(link: Link, nodes: list[Kafka], source: str) -> None:
    direct, moved = Writer("direct", source, ["orders"]).start(), Writer("moved", link.bootstrap, ["orders"]).start()
    for node, end in ((nodes[1], nodes[1].kill), (nodes[2], nodes[2].stop)):
        moved.await_more()
        check(node.bootstrap in leaders(source, "orders"), "the broker leads no partition")
        end()
        link.until("the source has new leaders", lambda gone=node: gone.bootstrap not in leaders(source, "orders"))
        moved.await_more(300)
        node.start()
        await_in_sync(source, "orders")
    written = direct.stop() + moved.stop()
    check_in_order(moved)
    link.await_same_logs(source, ["orders"])
    check_exactly_once(read_all(link.bootstrap, ["orders"]), written, "a consumer")
    await_problems(link, {})


def elect_uncleanly(link: Link, nodes: list[Kafka], source: str, cluster: Cluster) -> None:
    """The source's new leader lacks 20 records, and writes 30 others at their offsets."""
    admin = AdminClient({"bootstrap.servers": nodes[0].bootstrap, **QUICK})
    admin.create_topics([NewTopic("risky", 1, replica_assignment=[[2, 3]])])["risky"].result()
    kept = write(source, ["risky"], 10, "kept")
    nodes[2].stop()
    lost = write(source, ["risky"], 20, "lost")
    link.await_same_logs(source, ["risky"])
    nodes[1].stop()
    await_problems(link, {"risky-0": "unavailable"})
    nodes[2].start()

    def is_elected() -> bool:
        # The first client may still take the stopped broker for the controller.
        fresh = AdminClient({"bootstrap.servers": nodes[0].bootstrap, **QUICK})
        fresh.elect_leaders(ElectionType.UNCLEAN, [TopicPartition("risky", 0)]).result()
        return end_offsets(source, "risky") == [10]

    until("the unclean election", TIMEOUT, is_elected, retry_on=(Failed,))
    kept += write(source, ["risky"], 30, "new")
    await_problems(link, {"risky-0": "truncated"})
    check_exactly_once(read_all(link.bootstrap, ["risky"]), kept[:10] + lost, "a consumer before the resync")
    link.run("resync", "--yes")
    link.await_same_logs(source, ["risky"])
    # The followers have truncated too, which shows when one of them leads.
    await_in_sync(link.bootstrap, "risky")
    next(each for each in cluster.brokers if each.bootstrap == leaders(link.bootstrap, "risky")[0]).stop()
    kept += write(source, ["risky"], 5, "last")
    link.await_same_logs(source, ["risky"])
    check_exactly_once(read_all(link.bootstrap, ["risky"]), kept, "a consumer after the resync")


def lose_leaders_at_the_source(sites: Sites) -> None:
    nodes, cluster = three_kafkas(sites), sites.new_cluster(settings=REPLICATED)
    start_together([*nodes, *cluster.members()])
    source = ",".join(node.bootstrap for node in nodes)
    until("the source has three brokers", TIMEOUT, lambda: sites.commands(source).run(
        "topic", "create", "probe", "-r", "3", "--dry-run"), retry_on=(Failed,))
    create_topic(sites, source, "orders", 6, "min.insync.replicas=2", replicas=3)
    link = mirror_all(sites, source, cluster.bootstrap, "--forward-writes")
    link.await_same_logs(source, ["orders"])
    lose_source_leaders(link, nodes, source)
    elect_uncleanly(link, nodes, source, cluster)
    await_verified(link)
    cluster.stop_cleanly()


def kill_the_mirrors_nodes(sites: Sites) -> None:
    """Each broker is killed once, so the link's coordinator is too. The promotion happens without the last one."""
    node, cluster = sites.new_moldau(), sites.new_cluster(controllers=3, settings=REPLICATED)
    start_together([node, *cluster.members()])
    source, target, topics = node.bootstrap, cluster.bootstrap, ["orders", "payments"]
    for topic in topics:
        create_topic(sites, source, topic, 3)
    link = mirror_all(sites, source, target, "--forward-writes")
    link.await_same_logs(source, topics)
    transactor, reader = Transactor("direct", source, ["payments"], "billing").start(), Reader("shop", source, topics)
    moved = Writer("moved", target, ["orders"]).start()
    reader.start().await_partitions(6)
    for broker, controller in zip(cluster.brokers, cluster.controllers, strict=True):
        for topic in topics:
            await_in_sync(target, topic)
        moved.await_more()
        broker.kill()
        controller.kill()
        link.until("the mirrors have new leaders", lambda gone=broker: gone.bootstrap not in leaders(target, "orders"))
        moved.await_more(300)
        if broker is not cluster.brokers[-1]:
            start_together([controller, broker])
    read = reader.stop()
    transactor.await_more()
    written = transactor.stop()
    transactor.begin()
    link.run("promote", "--yes", "--abort-transactions")
    start_together([cluster.controllers[-1], cluster.brokers[-1]])
    moved.await_more()
    written += moved.stop() + write(target, ["payments"], 30, "after")
    check_in_order(moved)
    read += Reader("shop", target, topics, continues=True).start().stop_after(len(written) - len(read))
    check_exactly_once(read, written, "the group")
    check_prefix(source, target, topics)
    equal(node.stop().status, 0, "the source's exit status")
    cluster.stop_cleanly()


def run_faults(suite: Suite, sites: Sites) -> None:
    run_tests(suite, sites, {
        "faults: three Apache Kafka brokers lose leaders and elect one uncleanly": lose_leaders_at_the_source,
        "faults: the mirrors' brokers and controllers are killed": kill_the_mirrors_nodes}, long=True)
