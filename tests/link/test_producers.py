"""What each kind of producer gets from a mirror, with and without forwarding."""

import contextlib
import functools
import struct
from typing import Any

from confluent_kafka import KafkaError, KafkaException, Producer

from harness import wire
from harness.checks import Failed, check, equal
from harness.link import TIMEOUT, Sites, batches, connect, end_offsets, leaders
from harness.process import start_together
from harness.suite import Suite
from harness.wait import until, until_equal
from link.clients import QUICK, Transactor, Writer, check_exactly_once, check_in_order, read_all, refusal, write
from link.steps import await_caught_up, create_topic, mirror_all, run_tests, two_nodes
from security.peer import Peer


def send(producer: Any, topic: str) -> Any:
    """Returns the error with which a write fails, or None."""
    errors = []
    producer.produce(topic, "value", on_delivery=lambda error, _: errors.append(error))
    equal(producer.flush(TIMEOUT), 0, "the records without an answer")
    return errors[0]


def answer_producers(sites: Sites) -> None:
    source, node = two_nodes(sites)
    target = node.bootstrap
    create_topic(sites, source.bootstrap, "orders", 1)
    write(source.bootstrap, ["orders"], 1)
    link = mirror_all(sites, source.bootstrap, target)
    link.await_same_logs(source.bootstrap, ["orders"])

    equal(refusal(target, "orders").code(), KafkaError.POLICY_VIOLATION, "the error without forwarding")
    with connect(target) as connection:
        equal(wire.produce(connection, "orders", wire.batch(spoil_crc=True))[0], KafkaError.INVALID_MSG,
              "the error of a damaged batch")
        connection.send(wire.frame(wire.PRODUCE, 7, wire.produce_body("orders", wire.batch(), acks=0)))
        check(connection.closed_within(TIMEOUT), "a refusal with acks=0 should close the connection")
    output = sites.commands(target).run("topic", "delete-records", "orders", "--before", "end", "--yes", code=1)
    check("POLICY_VIOLATION" in output and "mirror" in output, output)

    link.run("update", "--forward-writes")
    link.until("a write is forwarded", lambda: refusal(target, "orders") is None)
    with connect(target) as connection:
        sent = [wire.batch([(b"k", b"%d" % number)]) for number in range(300)]
        connection.send(b"".join(wire.frame(wire.PRODUCE, 7, wire.produce_body("orders", each, acks=0))
                                 for each in sent))
        equal(wire.produce(connection, "orders", wire.batch(), acks=1), (0, 302), "the answer with acks=1")
        equal(end_offsets(target, "orders"), [303], "the mirror's end at the acknowledgement")
        equal([each.data[17:] for each in batches(source.bootstrap, "orders", 0)[2:302]],
              [each[17:] for each in sent], "the batches with acks=0")
        transactional = wire.batch(codec=0x10, producer=(1 << 45, 0, 0))
        answer = connection.ask(wire.PRODUCE, 8, wire.produce_body("orders", transactional, acks=-1))
        equal(struct.unpack_from(">h", answer, 20)[0], KafkaError.NOT_ENOUGH_REPLICAS, "the error of a transaction")
        check(b"cannot forward transactions" in answer, answer)
        connection.send(b"".join(wire.frame(wire.PRODUCE, 7, wire.produce_body("orders", each, acks=0))
                                 for each in sent))
    link.until("what a client sent before it left is forwarded", lambda: end_offsets(target, "orders") == [603])


def early_producers_go_on(sites: Sites) -> None:
    """Both clusters hand out the same IDs. The source's transactional producer has later epochs."""
    source, target = two_nodes(sites)
    for node, topic in (source, "orders"), (target, "local"):
        create_topic(sites, node.bootstrap, topic, 1)

    def commit(producer: Any, topic: str) -> None:
        producer.begin_transaction()
        equal(send(producer, topic), None, "the error in a transaction")
        producer.commit_transaction(TIMEOUT)

    def start_producers(bootstrap: str, topic: str) -> list[Any]:
        producers = []
        for _ in range(2):
            producers.append(Producer({"bootstrap.servers": bootstrap, "enable.idempotence": True, **QUICK}))
            equal(send(producers[-1], topic), None, "the error of a first write")
        producers.append(Producer({"bootstrap.servers": bootstrap, "transactional.id": "job", **QUICK}))
        producers[-1].init_transactions(TIMEOUT)
        commit(producers[-1], topic)
        return producers

    start_producers(source.bootstrap, "orders")
    source.restart()
    start_producers(source.bootstrap, "orders")
    forwarded, idle, transactional = start_producers(target.bootstrap, "local")
    link = mirror_all(sites, source.bootstrap, target.bootstrap, "--forward-writes")
    link.await_same_logs(source.bootstrap, ["orders"])
    equal(send(forwarded, "orders"), None, "the error of a forwarded write")
    link.run("failover", "--yes")
    for _ in range(2):
        equal([send(forwarded, "orders"), send(idle, "orders")], [None, None], "the errors after the failover")
        commit(transactional, "orders")
        target.restart()
    until_equal("the committed records", TIMEOUT, lambda: len(read_all(target.bootstrap, ["orders"])), 13)


def reversal_aborts_open_transactions(sites: Sites, stops_coordinator: bool = False) -> None:
    cluster = sites.new_cluster(settings={"transaction.state.log.num.partitions": "1",
                                          "transaction.state.log.replication.factor": "1",
                                          "transaction.state.log.min.isr": "1"})
    standby = sites.new_moldau()
    start_together([*cluster.members(), standby])
    east, west = cluster.bootstrap, standby.bootstrap
    create_topic(sites, east, "invoices", 1, replicas=3)
    job = Transactor("job", east, ["invoices"], "job")
    job.begin()
    link = mirror_all(sites, east, west)
    link.await_same_logs(east, ["invoices"])
    link.run("failover", "--yes")
    link.run("delete", "--yes")
    away = [broker for broker in cluster.brokers
            if stops_coordinator and broker.bootstrap in leaders(east, "__transaction_state")]
    equal(len(away), int(stops_coordinator), "the number of brokers to stop")
    for broker in away:
        broker.stop()
    back = sites.link(east, "back")
    back.run("reverse", "--source", west, "--yes")
    await_caught_up(back)
    back.run("promote", "--yes")
    back.run("delete", "--yes")
    start_together(away)
    with contextlib.suppress(KafkaException):
        job.producer.commit_transaction(TIMEOUT)
        raise Failed("a transaction was committed without its records")
    equal(read_all(east, ["invoices"]), [], "the committed records")


def new_topics_are_not_split(sites: Sites) -> None:
    """The pause stands for the time until the link's next pass."""
    source, target = two_nodes(sites)
    link = mirror_all(sites, source.bootstrap, target.bootstrap, "--forward-writes")
    await_caught_up(link)
    link.run("pause")
    create_topic(sites, source.bootstrap, "orders", 1)
    commands = sites.commands(target.bootstrap)

    def first_use(*topics: str) -> list[int]:
        answer = Peer(target.port).ask("Metadata", 4, Topics=[{"Name": name} for name in topics],
                                       AllowAutoTopicCreation=True)
        return [topic["ErrorCode"] for topic in answer["Topics"]]

    equal(first_use("orders", "own"), [KafkaError.LEADER_NOT_AVAILABLE, 0], "the errors of automatic creation")
    output = commands.run("topic", "create", "orders", code=1)
    check("The source of the cluster link dr has this topic" in output, output)
    link.run("resume")
    write(target.bootstrap, ["orders"], 1)
    equal(end_offsets(source.bootstrap, "orders"), [1], "the end at the source")
    source.stop()
    equal(first_use("unknown"), [KafkaError.LEADER_NOT_AVAILABLE], "the error without the source")
    commands.run("topic", "create", "unknown")


def promote_under_load(sites: Sites) -> None:
    """The producers without retries would report any error that the promotion caused. A transaction waits for it."""
    old, node = two_nodes(sites)
    source, target = old.bootstrap, node.bootstrap
    create_topic(sites, source, "orders", 20)
    link = mirror_all(sites, source, target, "--forward-writes")
    link.await_same_logs(source, ["orders"])
    plain = {"enable.idempotence": False, "retries": 0, "linger.ms": 0}
    writers = [Writer(name, target, ["orders"], settings).start() for name, settings in
               (("idempotent", {"linger.ms": 0}), ("all", plain), ("one", {**plain, "acks": 1}))]
    for writer in writers:
        writer.await_more()
    writers.append(Transactor("transactional", target, ["orders"], "payments").start())
    until("a transaction is refused", TIMEOUT, lambda: "cannot forward transactions" in node.whole_log())
    link.run("promote", "--yes")
    for writer in writers:
        writer.await_more()
    written = [record for writer in writers for record in writer.stop()]
    check_exactly_once(read_all(target, ["orders"]), written, "a consumer")
    for writer in writers:
        check_in_order(writer)


def run_producers(suite: Suite, sites: Sites) -> None:
    run_tests(suite, sites, {"producers: a mirror refuses or forwards each kind of write": answer_producers,
                             "producers: those from before the link need no restart": early_producers_go_on,
                             "producers: a new topic of the source is not created twice": new_topics_are_not_split})
    run_tests(suite, sites, {"producers: a promotion causes no error": promote_under_load,
                             "producers: a reversal aborts open transactions": reversal_aborts_open_transactions,
                             "producers: a reversal aborts those of a coordinator that is away":
                             functools.partial(reversal_aborts_open_transactions, stops_coordinator=True)},
              long=True)
