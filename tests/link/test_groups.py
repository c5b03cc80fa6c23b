"""A followed group skips no record when its source or its mirror loses some, or when it is reset."""

import json
import shutil
import struct
from pathlib import Path

from confluent_kafka import OFFSET_INVALID

from harness import wire
from harness.checks import check, equal
from harness.link import TIMEOUT, Sites
from harness.suite import Suite
from harness.wait import until_equal
from link.clients import Reader, commit, committed, write
from link.steps import await_caught_up, await_problems, create_topic, mirror_all, run_tests, two_nodes
from link.test_retention import losses


def await_offset(bootstrap: str, group: str, offset: int) -> None:
    until_equal(f"the offset of {group}", TIMEOUT, lambda: committed(bootstrap, group, "orders")[0][0], offset)


def truncate_the_source(sites: Sites) -> None:
    source, target = two_nodes(sites)
    a, b = source.bootstrap, target.bootstrap
    create_topic(sites, a, "orders", 1)
    write(a, ["orders"], 10)
    commit(a, "idle", "orders", [20])  # The backup has it, because the link removes an offset that the source lacks.
    source.stop()
    backup = shutil.copytree(source.data, f"{source.data}-backup")
    source.start()
    write(a, ["orders"], 10, "lost")
    link = mirror_all(sites, a, b)
    await_caught_up(link)
    await_offset(b, "idle", 20)
    source.stop()
    shutil.rmtree(source.data)
    shutil.move(backup, source.data)
    source.start()
    source.restart()  # The new records get a later leader epoch, as after an election.
    source.restart()
    await_problems(link, {"orders-0": "truncated"})
    write(a, ["orders"], 8, "new")
    commit(a, "busy", "orders", [18])
    await_offset(b, "busy", 0)  # Its results may be among the records that the mirror lacks.
    link.run("resync", "--yes")
    await_offset(b, "busy", 18)
    link.run("promote", "--yes")
    await_offset(b, "idle", 10)


def truncate_the_mirror(sites: Sites) -> None:
    source, target = two_nodes(sites)
    a, b = source.bootstrap, target.bootstrap
    create_topic(sites, a, "orders", 1, "internal.segment.bytes=1000")
    link = mirror_all(sites, a, b)
    for part in "abc":
        write(a, ["orders"], 1, part * 600)
    commit(a, "idle", "orders", [3])
    await_caught_up(link)
    await_offset(b, "idle", 3)
    source.stop()
    target.stop()
    max(Path(target.partition_folder("orders", 0)).glob("*.log")).unlink()
    target.start()
    link.until("the election", lambda: "elected" in sites.commands(b).run(
        "partition", "elect", "orders", "--unclean", "--yes"))
    link.run("failover", "--yes")
    link.run("delete", "--yes")
    write(b, ["orders"], 5)
    equal(committed(b, "idle", "orders")[0][0], 2, "the offset with which a consumer starts")


def reset_during_a_restart(sites: Sites) -> None:
    source, target = two_nodes(sites)
    a, b = source.bootstrap, target.bootstrap
    create_topic(sites, a, "orders", 1)
    write(a, ["orders"], 20)
    commit(a, "replay", "orders", [20])
    commit(a, "deleted", "orders", [20])
    link = mirror_all(sites, a, b)
    await_caught_up(link)
    commit(b, "own", "orders", [7])
    link.run("pause")
    target.stop()
    commit(a, "replay", "orders", [5])
    sites.commands(a).run("group", "delete", "deleted", "--yes")
    target.start()
    equal([each["name"] for each in link.json("verify", code=1)["differences"]], ["deleted", "replay"], "the groups")
    link.run("resume")
    link.run("promote", "--yes")
    equal([committed(b, group, "orders")[0][0] for group in ("replay", "deleted", "own")], [5, OFFSET_INVALID, 7],
          "the offsets after the promotion")
    link.run("verify")


def mirror_a_topic_of_a_moved_group(sites: Sites) -> None:
    a, b = (node.bootstrap for node in two_nodes(sites))
    for topic in "first", "later", "unread":
        create_topic(sites, a, topic, 1)
        write(a, [topic], 8)
        commit(a, "billing", topic, [2])
    link = sites.link(b, "dr")
    link.run("create", "--source", a, "--topics", "first", "--groups", "*")
    await_caught_up(link)
    # A partition without an offset is an error to this member, which gets a new topic with its next heartbeat.
    reader = Reader("billing", b, ["first", "later"], "consumer", continues=True).start()
    link.until("the member's commit", lambda: committed(b, "billing", "first")[0][0] == 8)
    link.run("update", "--topics", "first,later,unread")
    link.until("the later topic", lambda: committed(b, "billing", "later")[0][0] == 8)
    link.until("the source's offset", lambda: committed(b, "billing", "unread")[0][0] == 2)
    link.run("verify")
    link.run("promote", "--yes")
    reader.stop()
    equal([each.offset for each in reader.records if each.topic == "later"], list(range(2, 8)), "the backlog")
    equal(losses(sites, b), [], "the losses")


def fetch_in_the_current_epoch(sites: Sites) -> None:
    """@platformatic/kafka sends the current leader epoch as that of its last record."""
    source, target = two_nodes(sites)
    create_topic(sites, source.bootstrap, "orders", 1)
    last = write(source.bootstrap, ["orders"], 2)[-1]
    await_caught_up(mirror_all(sites, source.bootstrap, target.bootstrap))
    epoch = json.loads(sites.commands(target.bootstrap).run("partition", "list", "orders", "--json"))[0]["leader_epoch"]
    limits = struct.pack(">xiiiibii", -1, 0, 0, 1 << 20, 0, 0, -1)
    partition = struct.pack(">iiqiqix", 0, epoch, last.offset, epoch, -1, 1 << 20)
    with wire.Connection(target) as connection:
        answer = connection.ask(1, 12, limits + b"\x02\x07orders\x02" + partition + b"\x00\x01\x01\x00")
    check(last.value in answer, "the mirror does not return the record")


def run_groups(suite: Suite, sites: Sites) -> None:
    run_tests(suite, sites, {
        "groups: offsets stay where the source's log has diverged": truncate_the_source,
        "groups: a failover lowers offsets that a truncated mirror has lost": truncate_the_mirror,
        "groups: a reset and a deletion at the source survive a restart here": reset_during_a_restart})
    run_tests(suite, sites, {
        "groups: a moved group reads a later topic whole": mirror_a_topic_of_a_moved_group,
        "groups: a mirror serves a consumer that names its current epoch": fetch_in_the_current_epoch}, long=True)
