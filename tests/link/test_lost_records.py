"""One cluster has lost records that the other one still has, or a group starts before the link knows its offset."""

import functools
from collections.abc import Iterable
from pathlib import Path
from typing import Any

from confluent_kafka import Consumer, Producer, TopicPartition

from harness.checks import check, equal
from harness.link import TIMEOUT, Sites, offsets
from harness.process import start_together
from harness.suite import Suite
from link.clients import QUICK, READING, Reader, check_exactly_once, commit, committed, read_all, write
from link.steps import await_caught_up, create_topic, mirror_all, run_tests, two_nodes
from link.test_retention import losses

ONE_BROKER = {"offsets.topic.replication.factor": 1, "transaction.state.log.replication.factor": 1,
              "transaction.state.log.min.isr": 1}


def lost_ranges(sites: Sites, bootstrap: str) -> list[tuple[int, int]]:
    return [(each["start_offset"], each["end_offset"]) for each in losses(sites, bootstrap)]


def fill_segments(bootstrap: str, count: int = 10) -> None:
    producer = Producer({"bootstrap.servers": bootstrap})
    for _ in range(count):
        producer.produce("t", "x" * 400)
        equal(producer.flush(TIMEOUT), 0, "the records without an answer")


def mirrored_segments(sites: Sites) -> Any:
    """Returns two clusters and their link. The topic `t` has ten records, two in each segment."""
    east, west = (sites.new_cluster(1, 1, ONE_BROKER) for _ in range(2))
    start_together(east.members() + west.members())
    create_topic(sites, east.bootstrap, "t", 1, "internal.segment.bytes=1000")
    fill_segments(east.bootstrap)
    link = mirror_all(sites, east.bootstrap, west.bootstrap)
    await_caught_up(link)
    return east, west, link


def lose_segments(broker: Any, bases: Iterable[int] = (0,)) -> None:
    broker.stop()
    for base in bases:
        for file in Path(broker.partition_folder("t", 0)).glob(f"{base:020}.*"):
            file.unlink()


def keep_until_acknowledged(sites: Sites) -> None:
    east, west, link = mirrored_segments(sites)
    a, b = east.bootstrap, west.bootstrap
    lose_segments(east.brokers[0])
    east.brokers[0].start()
    link.until("the source gives up its first records", lambda: offsets(a, "t") == [(2, 10)])
    for end in 11, 12:  # The second record follows an answer that the mirror has acted on.
        write(a, ["t"], 1)
        link.until("the mirror has the new record", lambda end=end: offsets(b, "t")[0][1] == end)
    await_caught_up(link)
    equal([record.offset for record in read_all(b, ["t"])], list(range(12)), "the mirror's records")
    check("acknowledging deletes that copy" in losses(sites, a)[0]["message"], losses(sites, a))
    sites.commands(a).run("loss", "acknowledge", "--all")
    link.until("the mirror follows the source's start", lambda: offsets(b, "t") == [(2, 12)])


def report_what_was_never_copied(sites: Sites) -> None:
    east, west, link = mirrored_segments(sites)
    a, b = east.bootstrap, west.bootstrap
    commit(a, "g", "t", [10])
    await_caught_up(link)
    link.run("pause")
    fill_segments(a)
    lose_segments(east.brokers[0], range(0, 12, 2))
    east.brokers[0].start()
    link.until("the source gives up its first records", lambda: offsets(a, "t") == [(12, 20)])
    link.run("resume")
    link.until("the mirror stops", lambda: lost_ranges(sites, b) == [(10, None)])
    equal([record.offset for record in read_all(b, ["t"])], list(range(10)), "the last copy")
    link.run("resync", "--yes")
    link.until("the mirror has the last record", lambda: offsets(b, "t")[0][1] == 20)
    check((10, 12) in lost_ranges(sites, b), losses(sites, b))


def report_a_gap_that_was_never_copied(sites: Sites) -> None:
    east, west, link = mirrored_segments(sites)
    a, b = east.bootstrap, west.bootstrap
    link.run("pause")
    fill_segments(a)
    lose_segments(east.brokers[0], [12, 14])
    east.brokers[0].start()
    link.run("resume")
    link.until("the mirror has the last record", lambda: offsets(b, "t")[0][1] == 20)
    equal(lost_ranges(sites, b), [(12, 16)], "the mirror's losses")


def stop_within_a_gap(sites: Sites, is_acknowledged: bool = False) -> None:
    east, west, link = mirrored_segments(sites)
    a, b = east.bootstrap, west.bootstrap
    fill_segments(a, 1)
    await_caught_up(link)
    link.run("pause")
    fill_segments(a, 9)
    commit(b, "local", "t", [11])
    lose_segments(east.brokers[0], [10, 12])
    east.brokers[0].start()
    if is_acknowledged:
        link.until("the source's loss", lambda: losses(sites, a))
        sites.commands(a).run("loss", "acknowledge", "--all")
    link.run("resume")
    link.until("the mirror stops", lambda: lost_ranges(sites, b) == [(11, None)])
    status = " ".join(link.run("status", code=1).split())
    check("the only copy" in status and "drop all records here" in status, status)
    link.run("resync", "--yes")
    link.until("the mirror has the last record", lambda: offsets(b, "t")[0][1] == 20)
    equal((10, 14) in lost_ranges(sites, b), not is_acknowledged, "whether the mirror reports the gap")
    equal([record.offset for record in read_all(b, ["t"])], [*range(10), *range(14, 20)], "the mirror's records")
    equal(committed(b, "local", "t")[0][0], 0, "the offset of a group that had read the dropped records")


def stop_between_the_epochs_of_a_gap(sites: Sites) -> None:
    """The source loses a transaction's abort marker. Its producer's next marker must not commit it in the mirror."""
    east, west, link = mirrored_segments(sites)
    a, b = east.bootstrap, west.bootstrap
    producer = Producer({"bootstrap.servers": a, "transactional.id": "aborts", "transaction.timeout.ms": 600_000,
                         **QUICK})
    producer.list_topics("t", TIMEOUT)
    producer.init_transactions(TIMEOUT)
    producer.begin_transaction()
    producer.produce("t", "x" * 400)
    equal(producer.flush(TIMEOUT), 0, "the records without an answer")
    link.until("the mirror has the open transaction", lambda: offsets(b, "t")[0][1] == 11)
    link.run("pause")
    east.brokers[0].restart()
    producer.abort_transaction(TIMEOUT)
    producer.begin_transaction()
    producer.produce("t", "y" * 800)
    producer.commit_transaction(TIMEOUT)
    lose_segments(east.brokers[0], [10])
    east.brokers[0].start()
    link.until("the source's loss", lambda: lost_ranges(sites, a) == [(10, 12)])
    sites.commands(a).run("loss", "acknowledge", "--all")
    link.run("resume")
    link.until("the mirror stops", lambda: lost_ranges(sites, b) == [(11, None)])
    equal([record.offset for record in read_all(b, ["t"])], list(range(10)), "the committed records")
    link.run("resync", "--yes")
    link.await_same_logs(a, ["t"])
    equal([record.offset for record in read_all(b, ["t"])], [*range(10), 12], "the records after the resync")


def move_a_group_that_is_among_lost_records(sites: Sites) -> None:
    east, west, link = mirrored_segments(sites)
    a, b = east.bootstrap, west.bootstrap
    commit(a, "g", "t", [1])
    lose_segments(east.brokers[0])
    east.brokers[0].start()
    link.until("the source gives up its first records", lambda: offsets(a, "t") == [(2, 10)])
    sites.commands(a).run("loss", "acknowledge", "--all")
    link.until("the mirror follows the source's start", lambda: offsets(b, "t") == [(2, 10)])
    link.run("promote", "--yes")
    read = Reader("g", b, ["t"], continues=True).start().stop_after(8)
    equal([record.offset for record in read], list(range(2, 10)), "the records that are left")


def keep_on_the_way_back(sites: Sites) -> None:
    east, west, link = mirrored_segments(sites)
    a, b = east.bootstrap, west.bootstrap
    lose_segments(east.brokers[0])
    link.run("failover", "--yes")
    link.run("delete", "--yes")
    east.brokers[0].start()
    back = sites.link(a, "back")
    back.until("the former primary gives up its first records", lambda: offsets(a, "t") == [(2, 10)])
    sites.commands(a).run("loss", "acknowledge", "--all")
    back.run("reverse", "--source", b, "--groups", "*", "--yes")
    await_caught_up(back)
    equal(lost_ranges(sites, a), [(0, 2)], "the losses after the reversal")
    back.run("promote", "--yes")
    back.run("delete", "--yes")
    link.run("reverse", "--source", a, "--groups", "*", "--yes")
    write(a, ["t"], 1)
    await_caught_up(link)
    equal([record.offset for record in read_all(b, ["t"])], list(range(11)), "the standby's records")


def add_group_while_paused(sites: Sites, is_promoted: bool = False) -> None:
    a, b = (node.bootstrap for node in two_nodes(sites))
    create_topic(sites, a, "t", 1)
    written = write(a, ["t"], 40)
    commit(a, "late", "t", [15])
    link = sites.link(b, "dr")
    link.run("create", "--source", a, "--topics", "*", "--groups", "other")
    await_caught_up(link)
    if is_promoted:
        link.run("promote", "--yes")
    link.run("pause")
    link.run("update", "--groups", "*")
    read = Reader("late", b, ["t"], continues=True).start().stop_after(len(written))
    check_exactly_once(read, written, "the group, which repeats records")


def add_group_with_a_lost_place_after_the_promotion(sites: Sites) -> None:
    a, b = (node.bootstrap for node in two_nodes(sites))
    create_topic(sites, a, "t", 1)
    write(a, ["t"], 40)
    commit(a, "late", "t", [2])
    sites.commands(a).run("topic", "delete-records", "t", "--before", "10", "--yes")
    link = sites.link(b, "dr")
    link.run("create", "--source", a, "--topics", "*", "--groups", "other")
    await_caught_up(link)
    link.run("promote", "--yes")
    link.run("pause")
    link.run("update", "--groups", "*")
    link.run("status", "--wait", code=1)
    equal(Reader("late", b, ["t"], continues=True).start().stop_after(30)[0].offset, 10, "the first record")
    link.run("resume")
    link.until("the loss", lambda: [each["application"] for each in losses(sites, b)] == ["late"])


def start_before_a_lost_place_is_copied(sites: Sites) -> None:
    a, b = (node.bootstrap for node in two_nodes(sites))
    create_topic(sites, a, "t", 1)
    write(a, ["t"], 40)
    producer = Producer({"bootstrap.servers": a, "transactional.id": "hides-the-offsets"})
    producer.init_transactions(TIMEOUT)
    producer.begin_transaction()
    for group in "early", "idle":
        commit(a, group, "t", [2])
        consumer = Consumer({"bootstrap.servers": a, "group.id": group, **READING})
        producer.send_offsets_to_transaction([TopicPartition("t", 0, 3)], consumer.consumer_group_metadata(), TIMEOUT)
        consumer.close()
    sites.commands(a).run("topic", "delete-records", "t", "--before", "10", "--yes")
    link = sites.link(b, "dr")
    link.run("create", "--source", a, "--topics", "*", "--groups", "*")
    link.await_same_logs(a, ["t"])
    equal(Reader("early", b, ["t"], continues=True).start().stop_after(30)[0].offset, 10, "the first record")
    producer.abort_transaction(TIMEOUT)
    await_caught_up(link)
    link.until("the loss", lambda: losses(sites, b))
    equal(committed(b, "idle", "t")[0][0], 2, "the offset of the group that no client has asked for")
    equal([each["application"] for each in losses(sites, b)], ["early"], "the groups with a loss")


def run_lost_records(suite: Suite, sites: Sites) -> None:
    run_tests(suite, sites, {
        "lost records: a mirror keeps them until the source acknowledges": keep_until_acknowledged,
        "lost records: a mirror that was behind stops, and reports what it skips": report_what_was_never_copied,
        "lost records: a mirror reports the gap that it copies": report_a_gap_that_was_never_copied,
        "lost records: a mirror that has a part of a gap stops": stop_within_a_gap,
        "lost records: the same after an acknowledgement": functools.partial(stop_within_a_gap, is_acknowledged=True),
        "lost records: the same between two leader epochs": stop_between_the_epochs_of_a_gap,
        "lost records: a group among them goes on after its move": move_a_group_that_is_among_lost_records,
        "lost records: the way back reports and keeps them": keep_on_the_way_back,
        "lost records: a group that is added to a paused link skips none": add_group_while_paused,
        "lost records: the same after a promotion": functools.partial(add_group_while_paused, is_promoted=True),
        "lost records: such a group had lost its place": add_group_with_a_lost_place_after_the_promotion,
        "lost records: a group that starts before its deleted offset is copied": start_before_a_lost_place_is_copied},
        long=True)
