"""The source is the oldest Apache Kafka that links support. It has ZooKeeper, and fetches by topic name."""

import os

from harness import deps
from harness.checks import check, equal
from harness.link import Sites, end_offsets
from harness.node import Node
from harness.suite import Suite
from link.clients import Reader, Transactor, Writer, check_exactly_once, check_in_order, write
from link.steps import ACLS, await_caught_up, await_problems, check_prefix, create_topic, mirror_all, run_tests


class OldNode(Node):
    ready_within = 90

    def __init__(self, folder: str, main_class: str, ready_text: str) -> None:
        super().__init__(folder)
        self.name, self.ready_text, self.settings = main_class, ready_text, {}

    def command(self) -> list[str]:
        deps.require_java()
        path = os.path.join(self.folder, "node.properties")
        with open(path, "w") as file:
            file.writelines(f"{key}={value}\n" for key, value in self.settings.items())
        return ["java", "-Xmx512M", "-XX:TieredStopAtLevel=1", "-Dzookeeper.jmx.log4j.disable=true", "-cp",
                os.path.join(deps.fetched("oldest"), "*"), self.name, path]

    def is_ready(self) -> bool:
        return self.ready_text in self.log()


def start_kafka(sites: Sites) -> OldNode:
    keeper = OldNode(sites.new_folder(), "org.apache.zookeeper.server.ZooKeeperServerMain", "binding to port")
    keeper.settings = {"dataDir": keeper.data, "clientPort": keeper.port, "clientPortAddress": "127.0.0.1",
                       "admin.enableServer": "false"}
    kafka = OldNode(sites.new_folder(), "kafka.Kafka", "] started")
    kafka.settings = {
        "zookeeper.connect": keeper.bootstrap, "listeners": f"PLAINTEXT://{kafka.bootstrap}", "log.dirs": kafka.logs,
        "offsets.topic.replication.factor": 1, "offsets.topic.num.partitions": 4, "transaction.state.log.min.isr": 1,
        "transaction.state.log.replication.factor": 1, "transaction.state.log.num.partitions": 2,
        "group.initial.rebalance.delay.ms": 0, **ACLS,
        "authorizer.class.name": "kafka.security.authorizer.AclAuthorizer"}
    keeper.start()
    kafka.start()
    return kafka


def migrate(sites: Sites) -> None:
    node = sites.new_moldau(ACLS)
    node.start()
    source, target = start_kafka(sites).bootstrap, node.bootstrap
    at_source, at_target = sites.commands(source), sites.commands(target)
    create_topic(sites, source, "orders", 3, "retention.ms=86400000", "message.timestamp.difference.max.ms=3600000")
    create_topic(sites, source, "payments", 2)
    create_topic(sites, source, "recreated", 1)
    create_topic(sites, source, "ancient", 1, "message.format.version=0.10.2")
    Writer("ancient", source, ["ancient"], {"enable.idempotence": False}).write(10)
    write(source, ["recreated"], 10)
    at_source.run("acl", "allow", "alice", "--consume", "--topic", "orders", "--group", "shop")
    topics = ["orders", "payments"]
    direct = Writer("direct", source, ["orders"], {"compression.type": "gzip"}).start()
    transactor = Transactor("before", source, ["payments"], "billing").start()
    reader = Reader("shop", source, topics).start()

    link = mirror_all(sites, source, target, "--forward-writes")
    link.await_same_logs(source, ["recreated"])
    at_source.run("topic", "delete", "recreated", "--yes")
    link.until("the topic is created again", lambda: at_source.run("topic", "create", "recreated", "-p", "1"))
    write(source, ["recreated"], 20)
    await_problems(link, {"ancient-0": "invalid-batch", "recreated-0": "recreated"})
    equal([end_offsets(target, "ancient"), end_offsets(target, "recreated")], [[0], [10]], "the stopped mirrors' ends")
    link.run("update", "--exclude-topics", "ancient,recreated")
    at_target.run("topic", "delete", "ancient", "recreated", "--yes")
    await_problems(link, {})
    reader.await_partitions(5)
    await_caught_up(link)
    link.run("verify")
    equal(at_target.run("acl", "list"), at_source.run("acl", "list"), "the ACLs")
    check("86400000" in at_target.run("topic", "describe", "orders"), "the mirror lacks the source's retention.ms")

    read = reader.stop()
    moved = Writer("moved", target, ["orders"]).start()
    moved.await_more()
    written = direct.stop() + transactor.stop()
    await_caught_up(link)  # This source cannot list its transactions, so an open one holds the offsets back.
    transactor.begin()
    link.run("promote", "--yes", "--abort-transactions")
    moved.await_more()
    written += moved.stop() + write(target, ["payments"], 20, "after")
    check_in_order(moved)
    read += Reader("shop", target, topics, continues=True).start().stop_after(len(written) - len(read))
    check_exactly_once(read, written, "the group")
    check_prefix(source, target, topics)
    equal(node.stop().status, 0, "the exit status")


def run_oldest_kafka(suite: Suite, sites: Sites) -> None:
    run_tests(suite, sites, {"oldest: Apache Kafka 2.8 moves, but for an old message format": migrate}, long=True)
