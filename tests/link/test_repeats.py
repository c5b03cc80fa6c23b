"""Retention does not make a group skip records while it repeats others."""

import struct
from typing import Any

from confluent_kafka import OFFSET_INVALID, Consumer, ConsumerGroupTopicPartitions, KafkaError, TopicPartition
from confluent_kafka.admin import AdminClient

from harness import wire
from harness.checks import check, equal
from harness.link import TIMEOUT, Sites
from harness.suite import Suite
from link.clients import READING, Reader, commit, committed, write
from link.steps import await_caught_up, create_topic, mirror_all, run_tests, two_nodes
from link.test_groups import await_offset
from link.test_retention import losses


def fetch_offset_once(node: Any) -> tuple[int, int]:
    """Returns the offset and the partition's error from OffsetFetch 3, which is all that aiokafka reads."""
    partitions = wire.array([wire.string("orders") + wire.array([struct.pack(">i", 0)])])
    with wire.Connection(node) as connection:
        answer = connection.ask(9, 3, wire.string("billing") + partitions)
    offset, _, error = struct.unpack_from(">qhh", answer, 4 + len(partitions))
    return offset, error


def listed_offset(node: Any) -> int:
    admin = AdminClient({"bootstrap.servers": node.bootstrap, "client.id": "enumerator"})
    listing = admin.list_consumer_group_offsets([ConsumerGroupTopicPartitions("billing")])
    return listing["billing"].result().topic_partitions[0].offset


def losses_of_billing(sites: Sites, bootstrap: str, kind: str) -> list[Any]:
    return [each for each in losses(sites, bootstrap) if each["kind"] == kind and each["application"] == "billing"]


def first_from(node: Any, position: int, client_id: str = "wire", commits: bool = False) -> int | str:
    """Returns the first offset that a consumer gets, or "reset" if its auto.offset.reset applies."""
    consumer = Consumer({**READING, "bootstrap.servers": node.bootstrap, "group.id": "audit", "client.id": client_id,
                         "auto.offset.reset": "error", "enable.auto.commit": False})
    if commits:
        consumer.commit(offsets=[TopicPartition("orders", 0, position)], asynchronous=False)
    consumer.assign([TopicPartition("orders", 0, position)])
    message, = consumer.consume(1, TIMEOUT)
    consumer.close()
    return "reset" if "out of range" in str(message.error()) else message.offset()


def delete_before(sites: Sites, node: Any, offset: int) -> None:
    sites.commands(node.bootstrap).run("topic", "delete-records", "orders", "--before", str(offset), "--yes")


def pass_a_group_that_was_set_back(sites: Sites) -> None:
    source, target = two_nodes(sites)
    a, b = source.bootstrap, target.bootstrap
    equal(fetch_offset_once(target), (-1, KafkaError.NOT_COORDINATOR), "the answer without a coordinator")
    for topic in "orders", "results":
        create_topic(sites, a, topic, 1)
        write(a, [topic], 20)
    link = mirror_all(sites, a, b)
    await_caught_up(link)
    link.run("promote", "--topics", "results", "--yes")
    write(a, ["results"], 1)  # No mirror gets this record, so it holds the offset back.
    commit(a, "billing", "orders", [15])
    await_offset(b, "billing", 0)
    equal(fetch_offset_once(target), (0, 0), "the held offset")
    equal(losses(sites, b), [], "the losses before retention")
    link.run("failover", "--yes")
    target.restart()
    delete_before(sites, target, 10)
    equal((first_from(target, 3), first_from(target, 3, "unknown")), (10, 10), "the starts of two clients")
    loss, = link.until("a loss", lambda: losses_of_billing(sites, b, "repeated"))
    equal((loss["application"], loss["start_offset"], loss["end_offset"]), ("billing", 3, 10), "the loss")
    equal(first_from(target, 3, "audit", commits=True), "reset", "the start of another group")
    commit(b, "billing", "orders", [4])
    equal(Reader("billing", b, ["orders"], continues=True).start().stop_after(10)[0].offset, 10, "a member's start")
    equal(first_from(target, 3), "reset", "the start after the group has caught up")


def move_on_to_a_third_cluster(sites: Sites) -> None:
    source, target = two_nodes(sites)
    a, b = source.bootstrap, target.bootstrap
    create_topic(sites, a, "orders", 1)
    write(a, ["orders"], 20)
    commit(a, "billing", "orders", [2])
    link = mirror_all(sites, a, b)
    await_caught_up(link)
    link.run("pause")
    equal(fetch_offset_once(target), (2, 0), "the offset during the pause")
    commit(a, "billing", "orders", [15])
    link.run("resume")
    await_offset(b, "billing", 15)
    commit(a, "billing", "orders", [5])
    await_offset(b, "billing", 5)
    link.run("promote", "--yes")
    link.run("delete", "--yes")
    commit(b, "billing", "orders", [3])  # The consumer has not seen that the link has raised the offset.
    third = sites.new_moldau()
    third.start()
    further = mirror_all(sites, b, third.bootstrap)
    await_caught_up(further)
    further.run("promote", "--yes")
    equal(fetch_offset_once(third), (3, 0), "the offset in the third cluster")
    delete_before(sites, third, 15)
    equal(first_from(third, 3), 15, "the start while the first cluster's offset exists")
    delete_before(sites, third, 16)
    equal(first_from(third, 3), "reset", "the start after that is deleted")


def fail_over_with_old_offsets(sites: Sites) -> None:
    source, target = two_nodes(sites)
    a, b = source.bootstrap, target.bootstrap
    create_topic(sites, a, "orders", 1)
    write(a, ["orders"], 20)
    for group in "billing", "early":
        commit(a, group, "orders", [2])
    link = mirror_all(sites, a, b)
    await_caught_up(link)
    source.stop()
    commit(b, "early", "orders", [1])
    link.run("failover", "--yes")
    equal(fetch_offset_once(target), (2, 0), "the offset after the failover")
    write(b, ["orders"], 20)
    for start, wanted in (10, 10), (30, "reset"):
        delete_before(sites, target, start)
        equal([first_from(target, 3, each) for each in ("wire", "rdkafka")], [wanted] * 2, f"the starts below {start}")


def start_from_a_listed_offset(sites: Sites) -> None:
    source, target = two_nodes(sites)
    a, b = source.bootstrap, target.bootstrap
    create_topic(sites, a, "orders", 1)
    write(a, ["orders"], 20)
    commit(a, "billing", "orders", [2])
    link = mirror_all(sites, a, b)
    await_caught_up(link)
    link.run("failover", "--yes")
    sites.commands(b).run("group", "describe", "billing")
    delete_before(sites, target, 5)
    equal(first_from(target, 3), "reset", "the start before an application has got the offset")
    equal(listed_offset(target), 5, "the listed offset")
    target.restart()
    delete_before(sites, target, 10)
    equal(first_from(target, 5), 10, "the start at the listed offset")
    write(b, ["orders"], 20)
    delete_before(sites, target, 30)
    equal(listed_offset(target), 30, "the listed offset without copied records")
    link.until("a loss", lambda: losses_of_billing(sites, b, "application"))


def delete_groups_at_the_source(sites: Sites) -> None:
    source, target = two_nodes(sites)
    a, b = source.bootstrap, target.bootstrap
    create_topic(sites, a, "orders", 1)
    write(a, ["orders"], 20)
    for group in "billing", "moved":
        commit(a, group, "orders", [2])
    link = mirror_all(sites, a, b)
    await_caught_up(link)
    link.run("pause")
    commit(a, "moved", "orders", [8])
    commit(b, "moved", "orders", [3])
    link.run("resume")
    await_offset(b, "moved", 8)
    link.run("pause")
    equal(listed_offset(target), 2, "the offset during the pause")
    for group in "moved", "billing":
        sites.commands(a).run("group", "delete", group, "--yes")
    link.run("resume")
    await_offset(b, "billing", OFFSET_INVALID)
    write(a, ["orders"], 20)
    await_caught_up(link)
    await_offset(b, "moved", 8)
    commit(a, "moved", "orders", [1])
    await_offset(b, "moved", 1)
    link.run("promote", "--yes")
    for start, wanted in (15, 15), (30, "reset"):
        delete_before(sites, target, start)
        equal(first_from(target, 3), wanted, f"the start below {start}")


def create_a_used_group_again(sites: Sites) -> None:
    source, target = two_nodes(sites)
    a, b = source.bootstrap, target.bootstrap
    create_topic(sites, a, "orders", 2)
    write(a, ["orders"], 40)
    commit(a, "billing", "orders", [2, 2])
    link = mirror_all(sites, a, b)

    def offsets_here() -> list[int]:
        link.run("status", "--wait")
        return [offset for offset, _ in committed(b, "billing", "orders")]

    equal(offsets_here(), [2, 2], "the copied offsets")
    commit(b, "billing", "orders", [3])
    equal(offsets_here(), [3, 2], "the offsets after a trial here")
    commit(a, "billing", "orders", [8, 8])
    equal(offsets_here(), [8, 8], "the raised offsets")
    sites.commands(a).run("group", "delete", "billing", "--yes")
    link.until("status names the deletion", lambda: "has deleted offsets" in link.run("status"))
    equal(offsets_here(), [8, 8], "the offsets after the deletion")
    link.run("verify")
    commit(a, "billing", "orders", [1])
    check("orders-1 is 8 here and missing" in link.run("verify", code=1), "verify names the old group's offset")
    sites.commands(b).run("group", "delete", "billing", "--yes")
    link.until("the new group's offsets", lambda: offsets_here() == [1, OFFSET_INVALID])
    link.run("verify")


def run_repeats(suite: Suite, sites: Sites) -> None:
    run_tests(suite, sites, {
        "repeats: retention does not send a repeating group to the end": pass_a_group_that_was_set_back,
        "repeats: after a failover, they end with the copied records": fail_over_with_old_offsets,
        "repeats: an admin client passes the offset to a consumer": start_from_a_listed_offset,
        "repeats: they outlast a deletion at the source": delete_groups_at_the_source,
        "repeats: a used group keeps its offsets until it is deleted here": create_a_used_group_again,
        "repeats: a group keeps its place in a third cluster": move_on_to_a_third_cluster}, long=True)
