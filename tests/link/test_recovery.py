"""Links between Moldau nodes: a failover and the way back, and the problems that a source can cause."""

import functools
import shutil
from pathlib import Path

from confluent_kafka import Producer

from harness.checks import check, equal
from harness.link import TIMEOUT, Sites, batches, end_offsets, offsets
from harness.process import start_together
from harness.suite import Suite
from link.clients import Reader, Transactor, check_exactly_once, commit, committed, read_all, write
from link.steps import (
    await_caught_up,
    await_problems,
    await_verified,
    create_topic,
    mirror_all,
    run_tests,
    states,
    two_nodes,
)


def fail_over_and_return(sites: Sites) -> None:
    first, second = two_nodes(sites)
    a, b = first.bootstrap, second.bootstrap
    create_topic(sites, a, "orders", 2)
    written = write(a, ["orders"], 5000, "early")
    read = Reader("shop", a, ["orders"]).start().stop_after(len(written))
    written += write(a, ["orders"], 50, "unread")
    Transactor("open", a, ["orders"], "billing").begin()
    link = mirror_all(sites, a, b)
    link.await_same_logs(a, ["orders"])
    await_caught_up(link)

    # The mirror is down while the source takes its last records, and then the source dies.
    second.stop()
    kept = end_offsets(a, "orders")
    write(a, ["orders"], 50, "lost")
    commit(a, "ahead", "orders", end_offsets(a, "orders"))
    commit(a, "new", "orders", kept)
    first.kill()
    second.start()
    link.run("failover", "--yes")
    equal(states(link), {"orders": "failed-over"}, "the states")
    written += write(b, ["orders"], 50, "late")
    read += Reader("shop", b, ["orders"], continues=True).start().stop_after(len(written) - len(read))
    check_exactly_once(read, written, "the group")

    first.start()
    back = sites.link(a, "back")
    preview = back.json("reverse", "--source", b, "--dry-run")["preview"]
    equal([(topic["name"], topic["reversed"], topic["discarded_records"]) for topic in preview["topics"]],
          [("orders", True, 50)], "what reversing would do")
    back.run("reverse", "--source", b, "--groups", "*", "--exclude-groups", "ahead", "--yes")
    back.await_same_logs(b, ["orders"])
    size = sum(len(batch.data) for partition in (0, 1) for batch in batches(b, "orders", partition))
    copied = first.metric("moldau_link_mirrored_bytes_total")
    check(0 < copied < size / 10, f"the reverse link has copied {copied} of {size} bytes")
    back.until("the end of the reversal", lambda: not back.json("status")["settings"]["reverse"])
    equal([offset for offset, _ in committed(a, "ahead", "orders")], kept, "the offsets in lost records")
    equal([offset for offset, _ in committed(a, "new", "orders")], [0, 0], "the offsets that the source lacks")
    back.run("promote", "--yes")
    written += write(a, ["orders"], 50, "home")
    read += Reader("shop", a, ["orders"], continues=True).start().stop_after(len(written) - len(read))
    check_exactly_once(read, written, "the group")
    equal([first.stop().status, second.stop().status], [0, 0], "the exit statuses")


def report_problems(sites: Sites) -> None:
    source, target = two_nodes(sites)
    a, b, at_source = source.bootstrap, target.bootstrap, sites.commands(source.bootstrap)
    topics = ["deleted", "healthy", "recreated"]
    for topic in topics:
        create_topic(sites, a, topic, 1)
    copied = write(a, topics, 10)
    link = mirror_all(sites, a, b)
    link.await_same_logs(a, topics)

    link.run("pause")
    target.stop()
    at_source.run("topic", "delete", "deleted", "recreated", "--yes")
    create_topic(sites, a, "recreated", 1)
    write(a, ["healthy", "recreated"], 20, "missed")
    target.start()
    link.run("resume")
    await_problems(link, {"deleted-0": "deleted", "recreated-0": "recreated"})
    check("moldau link failover" in link.run("status", code=1), "the status does not say how to keep the records")
    link.await_same_logs(a, ["healthy"])
    stopped = ["deleted", "recreated"]
    check_exactly_once(read_all(b, stopped), [record for record in copied if record.topic in stopped], "a consumer")
    if sites.long:  # The command takes five seconds to accept a refusal.
        refused = link.json("promote", "--yes", "--topics", ",".join(stopped), code=1)
        equal([topic["outcome"] for topic in refused["topics"]], ["refused"] * 2, f"the outcomes in {refused}")

    sites.commands(b).run("topic", "delete", "deleted", "recreated", "--yes")
    link.await_same_logs(a, ["recreated"])
    equal(offsets(b, "recreated"), [(0, 20)], "the offsets")
    await_problems(link, {})
    await_verified(link)


def outlast_tombstones(sites: Sites) -> None:
    source, target = sites.new_moldau({"log.cleaner.backoff.ms": 50}), sites.new_moldau()
    start_together([source, target])
    a = source.bootstrap
    producer = Producer({"bootstrap.servers": a})

    def put(topic: str, key: str, value: str | None) -> None:
        producer.produce(topic, key=key, value=value)
        equal(producer.flush(TIMEOUT), 0, "the unsent records")

    def is_compacted() -> bool:
        for topic in topics:
            put(topic, "filler", "value")
        return not any(b"doomed" in batch.data for topic in topics for batch in batches(a, topic, 0))

    topics = ["deleted", "purged", "replaced"]
    for topic in topics:
        create_topic(sites, a, topic, 1, "cleanup.policy=compact", "delete.retention.ms=0", "segment.ms=50",
                     "min.cleanable.dirty.ratio=0")
    # The mirror of this topic never learns that it was compacted.
    set_policy = functools.partial(sites.commands(a).run, "config", "set", "topic", "purged")
    set_policy("cleanup.policy=delete")
    put("purged", "doomed", "value")
    put("deleted", "doomed", "value")
    put("replaced", "key", "doomed")
    link = mirror_all(sites, a, target.bootstrap)
    link.await_same_logs(a, topics)
    target.stop()
    set_policy("cleanup.policy=compact")
    put("purged", "doomed", None)
    put("deleted", "doomed", None)
    put("replaced", "key", "doomed too")
    put("replaced", "key", "value")
    link.until("the compaction", is_compacted)
    set_policy("cleanup.policy=delete")
    target.start()
    await_problems(link, {"deleted-0": "missed-tombstones", "purged-0": "missed-tombstones"})
    link.run("resync", "--topics", "deleted,purged", "--yes")
    await_caught_up(link)
    await_verified(link)


def replace_records(sites: Sites) -> None:
    source, target = two_nodes(sites)
    a, b = source.bootstrap, target.bootstrap
    create_topic(sites, a, "orders", 1)
    write(a, ["orders"], 10)
    source.stop()
    backup = shutil.copytree(source.data, f"{source.data}-backup")
    source.start()
    write(a, ["orders"], 10, "lost")
    link = mirror_all(sites, a, b)
    link.await_same_logs(a, ["orders"])
    commit(b, "local", "orders", [20])
    running = Reader("running", b, ["orders"], commits=False).start()
    link.until("the consumer's position", lambda: len(running.records) == 20)
    source.stop()
    shutil.rmtree(source.data)
    shutil.move(backup, source.data)
    source.start()
    await_problems(link, {"orders-0": "truncated"})
    source.restart()  # The new records get a later leader epoch, as after an election.
    source.restart()
    new = write(a, ["orders"], 30, "new")
    link.run("resync", "--yes")
    equal([offset for offset, _ in committed(b, "local", "orders")], [10], "the offset without an epoch")
    check_exactly_once(running.stop_after(50)[20:], new, "a consumer that runs through the resync")


def lose_mirror_segment(sites: Sites) -> None:
    source, target = two_nodes(sites)
    a, b = source.bootstrap, target.bootstrap
    create_topic(sites, a, "orders", 1, "internal.segment.bytes=1000")
    link = mirror_all(sites, a, b)
    for part in "abcd":
        write(a, ["orders"], 1, part * 600)
        link.await_same_logs(a, ["orders"])
    target.stop()
    sorted(Path(target.partition_folder("orders", 0)).glob("*.log"))[1].unlink()
    target.start()
    await_problems(link, {"orders-0": "gap"})
    link.run("resync", "--yes")
    await_problems(link, {})
    link.await_same_logs(a, ["orders"])


def restore_the_sources_disk(sites: Sites) -> None:
    """The source writes other records in the leader epoch of those that it has lost."""
    source, target = two_nodes(sites)
    a, b = source.bootstrap, target.bootstrap
    topics = ["shorter", "longer", "equal"]
    for topic in topics:
        create_topic(sites, a, topic, 1)
    write(a, topics, 10)
    source.stop()
    backup = shutil.copytree(source.data, f"{source.data}-backup")
    source.start()
    write(a, topics, 20, "lost")
    link = mirror_all(sites, a, b)
    link.await_same_logs(a, topics)
    target.stop()
    source.stop()
    shutil.rmtree(source.data)
    shutil.move(backup, source.data)
    source.start()
    for name in "abc":
        write(a, ["longer"], 20, name)
    write(a, ["shorter"], 3, "new")
    write(a, ["equal"], 20, "new")
    source.restart()
    target.start()
    await_problems(link, {f"{topic}-0": "truncated" for topic in topics})
    promotion = link.attempt("promote", "--topics", "equal", "--yes", "--max-wait", "8s")
    check(promotion.status != 0, f"other records are promoted\n{promotion.text()}")
    target.restart()
    await_problems(link, {f"{topic}-0": "truncated" for topic in topics})
    link.run("resync", "--yes")
    link.await_same_logs(a, topics)


def run_recovery(suite: Suite, sites: Sites) -> None:
    run_tests(suite, sites, {
        "recovery: a failover from a dead source, and back with only the difference": fail_over_and_return,
        "recovery: a lagging compacted mirror stops only if it has missed a tombstone": outlast_tombstones,
        "recovery: no consumer skips the records that a resync replaces": replace_records,
        "recovery: a source that reuses a leader epoch stops the mirror": restore_the_sources_disk,
        "recovery: a resync copies a segment that the mirror has lost": lose_mirror_segment,
        "recovery: deleted and recreated topics are reported and resolved": report_problems})
