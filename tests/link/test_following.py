"""What a link follows besides records, how `verify` names differences, and throttles and chains."""

import json
import shutil
import time

from client.streams_requests import StreamsMember, subtopology
from harness.checks import check, equal
from harness.link import Link, Sites, batches, end_offsets, offsets
from harness.process import start_together
from harness.suite import Suite
from link.clients import Reader, Writer, check_exactly_once, check_in_order, commit, committed, read_all, write
from link.steps import (
    ACLS,
    await_caught_up,
    await_problems,
    await_verified,
    check_prefix,
    create_topic,
    mirror_all,
    problems,
    run_tests,
    two_nodes,
)
from security.peer import Peer


def await_differences(link: Link, wanted: set[tuple[str, str]]) -> None:
    """Each is a kind, and a text that the name of such a difference contains."""
    def has_them() -> bool:
        result = link.json("verify", code=1)
        found = result["differences"]
        equal({each["kind"] for each in found}, {kind for kind, _ in wanted}, f"the kinds in {found}")
        return all(any(each["kind"] == kind and text in each["name"] for each in found) for kind, text in wanted)

    link.until(f"verify names {wanted}", has_them)


def fill(bootstrap: str, topic: str, count: int, size: int) -> None:
    """A batch has 16 KiB, or one larger record."""
    writer = Writer("filler", bootstrap, [topic], {"batch.size": 16384, "message.max.bytes": 5_000_000})
    before = sum(end_offsets(bootstrap, topic))
    for _ in range(count):
        writer.producer.produce(topic, bytes(size))
    writer.finish()
    equal(sum(end_offsets(bootstrap, topic)) - before, count, f"the records that were added to {topic}")


def follow_changes(sites: Sites) -> None:
    """The changes are made while the link is paused, so `verify` must name each of them first."""
    kafka, node = sites.new_kafka(ACLS), sites.new_moldau(ACLS)
    start_together([kafka, node])
    source, target = kafka.bootstrap, node.bootstrap
    at_source, at_target = sites.commands(source), sites.commands(target)
    for topic in ("orders", "grown", "trimmed", "private"):
        create_topic(sites, source, topic, 1, "retention.ms=86400000")
    for _ in range(3):
        write(source, ["orders", "trimmed"], 10)
    commit(source, "shop", "orders", [5])
    at_source.run("acl", "allow", "alice", "--operation", "Read", "--topic", "orders")
    link = mirror_all(sites, source, target, "--exclude-topics", "priv*")
    await_caught_up(link)
    equal(await_verified(link)["acls"], 1, "the ACLs that were compared")

    link.run("pause")
    node.restart()
    create_topic(sites, source, "added", 2)
    at_source.run("topic", "alter", "grown", "-p", "3")
    at_source.run("topic", "alter", "orders", "--delete-config", "retention.ms", "-c", "max.message.bytes=5000000")
    at_source.run("topic", "delete-records", "trimmed", "--before", "15", "--yes")
    at_source.run("acl", "remove", "alice", "--operation", "Read", "--topic", "orders", "--yes")
    at_source.run("acl", "allow", "bob", "--operation", "Read", "--group", "shop")
    commit(source, "shop", "orders", [25])
    write(source, ["orders"], 10)
    await_differences(link, {("topic", "added"), ("topic", "grown"), ("config", "orders"), ("group", "shop"),
                             ("acl", "alice"), ("acl", "bob"), ("offsets", "orders")})

    link.run("resume")
    write(source, ["added", "grown"], 30)
    fill(source, "orders", 1, 3_000_000)
    link.await_same_logs(source, ["orders", "grown", "trimmed", "added"])
    await_verified(link)
    equal(offsets(target, "trimmed"), [(15, 30)], "the offsets of the trimmed topic")
    equal(committed(target, "shop", "orders")[0][0], 25, "the group's offset")
    equal(at_target.run("acl", "list"), at_source.run("acl", "list"), "the ACLs")
    described = at_target.run("topic", "describe", "orders")
    check("5000000" in described and "86400000" not in described, described)
    check("private" not in at_target.run("topic", "list"), "an excluded topic is mirrored")


def restore_the_source(sites: Sites) -> None:
    """The source returns from a backup, and writes other records at offsets that the mirror has."""
    source, target = two_nodes(sites)
    a, b = source.bootstrap, target.bootstrap
    topics = ["orders", "short"]
    for topic in topics:
        create_topic(sites, a, topic, 1)
    written = write(a, topics, 10, "kept")
    source.stop()
    backup = shutil.copytree(source.data, source.data + ".backup")
    source.start()
    write(a, topics, 10, "lost")
    link = mirror_all(sites, a, b)
    link.await_same_logs(a, topics)
    target.stop()
    source.stop()
    shutil.rmtree(source.data)
    shutil.move(backup, source.data)
    source.start()
    written += write(a, ["orders"], 10, "anew")
    target.start()
    await_differences(link, {("batch", "orders-0"), ("offsets", "short-0")})

    link.until("the status names the truncation", lambda: problems(link).get("short-0") == "truncated")
    link.run("resync", "--topics", "short", "--yes")
    sites.commands(b).run("topic", "delete", "orders", "--yes")
    link.await_same_logs(a, topics)
    check_exactly_once(read_all(b, topics), written, "a consumer")
    await_problems(link, {})
    await_verified(link)


def throttle(sites: Sites) -> None:
    """A slow machine copies less, so only an excess over the limit is a failure."""
    rate, size = 500_000, 60_000_000
    source, target = two_nodes(sites)
    a, b = source.bootstrap, target.bootstrap
    create_topic(sites, a, "orders", 8)
    fill(a, "orders", size // 1000, 1000)
    began = time.monotonic()
    link = mirror_all(sites, a, b, "--throttle", str(rate))
    link.until("the copy makes progress", lambda: sum(end_offsets(b, "orders")) * 1000 > 8 * rate)
    status = link.json("status")
    copied, seconds = sum(end_offsets(b, "orders")) * 1000, time.monotonic() - began
    # Each connection may be one response ahead, and the link may save up for a second.
    check(copied <= rate * (seconds + 1) + (1 << 20), f"{copied} bytes were copied in {seconds:.1f} s")
    check(status["lag_records"] > 0 and status["lag_ms"] > 0 and not status["caught_up"], json.dumps(status))
    link.run("update", "--throttle", "none")
    link.await_same_logs(a, ["orders"])


def chain(sites: Sites) -> None:
    """C mirrors B, which mirrors A. A producer that points at C runs through both promotions."""
    nodes = [sites.new_moldau() for _ in range(3)]
    start_together(nodes)
    a, b, c = (node.bootstrap for node in nodes)
    create_topic(sites, a, "orders", 2)
    written = write(a, ["orders"], 100)
    read = Reader("shop", a, ["orders"]).start().stop_after(100)
    first, second = mirror_all(sites, a, b, "--forward-writes"), mirror_all(sites, b, c, "--forward-writes")
    second.await_same_logs(a, ["orders"])
    writer = Writer("far", c, ["orders"]).start()
    writer.await_more()
    first.run("promote", "--yes")
    writer.await_more(300)
    await_verified(second)
    second.run("promote", "--yes")
    writer.await_more(300)
    written += writer.stop()
    check_in_order(writer)
    read += Reader("shop", c, ["orders"], continues=True).start().stop_after(len(written) - len(read))
    check_exactly_once(read, written, "the group")
    check_prefix(a, b, ["orders"])
    check_prefix(b, c, ["orders"])
    epochs = [batches(each, "orders", 0)[-1].leader_epoch for each in (a, b, c)]
    check(epochs[0] < epochs[1] < epochs[2], f"each cluster should have led with a higher epoch: {epochs}")


def streams_group(sites: Sites) -> None:
    """The application runs at the source, then at the target, and then at the source again."""
    nodes = [sites.new_moldau({"group.streams.initial.rebalance.delay.ms": "0"}) for _ in range(2)]
    start_together(nodes)
    a, b = (node.bootstrap for node in nodes)
    create_topic(sites, a, "orders", 1)
    write(a, ["orders"], 30)
    topology = [subtopology("0", ["orders"], [{"Name": "app-changelog"}])]
    there = StreamsMember(Peer(nodes[0].port), "app", topology)
    there.await_tasks()
    there.commit("orders", 10)
    link = mirror_all(sites, a, b)

    def await_offset(offset: int) -> None:
        link.until(f"the target has offset {offset}", lambda: committed(b, "app", "orders")[0][0] == offset)

    link.await_same_logs(a, ["orders", "app-changelog"])
    await_offset(10)
    here = StreamsMember(Peer(nodes[1].port), "app", topology)
    equal(here.await_tasks(), there.tasks["ActiveTasks"], "the tasks at the target")
    equal(committed(b, "app", "orders")[0][0], 10, "the offset after the group has become a Streams group")
    here.leave()
    there.commit("orders", 20)
    await_offset(20)


def run_following(suite: Suite, sites: Sites) -> None:
    run_tests(suite, sites, {
        "following: verify names changes of topics, configs, groups and ACLs, and the link makes them": follow_changes,
        "following: verify names the batches and offsets that a restored source has lost": restore_the_source,
        "following: the offsets of a Streams group are copied, also into one": streams_group,
        "following: a throttle limits the copy": throttle,
        "following: a chain of two links is promoted under a producer": chain}, long=True)
