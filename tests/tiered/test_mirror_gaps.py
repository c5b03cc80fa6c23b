"""A source loses segments while its mirror has open transactions. The mirror ends them as the source does, or stops.

Each word of a script is a segment. A2 is a batch of two records in a transaction of the producer A, Ac and Aa are its
commit and its abort, and p2 has two plain records. The segments that begin with "!" get lost. The mirror ends at "^",
and the source restarts at "R"."""

import functools
import time
from pathlib import Path

from harness import link
from harness.checks import Failed, equal
from harness.minio import TieredSites
from harness.node import Moldau, Node
from harness.suite import Suite
from harness.wait import until
from tiered.backups import TIERED, consume, reported
from tiered.prefixes import keys_of
from tiered.raw_topic import LATEST, RawTopic, RawTransactions
from tiered.test_gaps import await_remote, gaps, start


class Script:
    def __init__(self, node: Node, is_tiered: bool) -> None:
        self.topic, self.is_tiered = RawTopic(node, "orders"), is_tiered
        self.writers: dict[str, RawTransactions] = {}
        self.lost: list[int] = []  # These are the first offsets of the segments that get lost.

    def write(self, words: str) -> int:
        """Returns the log's end."""
        for word in words.split():
            if word == "R":
                await_remote(self.topic)  # The earlier leader must have uploaded the transaction.
                self.topic.node.restart()
                self.topic.reconnect()
                continue
            if word.startswith("!"):
                self.lost.append(self.topic.offset(LATEST))
            self.write_batch(*word.lstrip("!"))
            if self.is_tiered:
                folder, end = self.topic.node.partition_folder("orders", 0), self.topic.offset(LATEST)
                until("the segment is closed", link.TIMEOUT, Path(folder, f"{end:020}.snapshot").exists)
        return self.topic.offset(LATEST)

    def write_batch(self, name: str, action: str) -> None:
        if name != "p" and name not in self.writers:
            self.writers[name] = RawTransactions(self.topic, name)
        if action in "ca":
            self.writers[name].end(commits=action == "c")
            return
        first = self.topic.offset(LATEST)
        batch = {"records": [[name, str(first + each)] for each in range(int(action))], "time": int(time.time() * 1000)}
        if name == "p":
            self.topic.produce(batch)
            return
        writer = self.writers[name]
        producer = (*writer.identity.values(), writer.sequence)
        self.topic.produce({**batch, "transactional": True, "producer": producer}, name)
        writer.sequence += int(action)


def start_mirror(sites: TieredSites, node: Node, end: int) -> tuple[Moldau, link.Link]:
    mirror = sites.new_moldau()
    mirror.start()
    copying = sites.link(mirror.bootstrap, "copying")
    copying.run("create", "--source", node.bootstrap, "--topics", "orders")
    until("the mirror's end", link.TIMEOUT, lambda: link.offsets(mirror.bootstrap, "orders") == [(0, end)],
          retry_on=(Failed,))
    return mirror, copying


def expect_same_records(sites: TieredSites, node: Node, mirror: Moldau) -> None:
    until("the mirror has the source's offsets", link.TIMEOUT,  # It refuses clients during a resync.
          lambda: link.offsets(mirror.bootstrap, "orders") == link.offsets(node.bootstrap, "orders"),
          retry_on=(Failed,))
    equal(*(consume(sites.commands(each.bootstrap), "orders") for each in (mirror, node)), "the mirror's records")


def lose_local_segments(sites: TieredSites, node: Node, script: str, policy: str = "delete",
                        keeps_snapshots: bool = False) -> tuple[Moldau, link.Link, int]:
    """Returns the mirror, its link, and where it ended before the loss."""
    node.start()
    writing, (before, behind) = Script(node, is_tiered=False), script.split("^")
    equal(writing.topic.create({"internal.segment.bytes": "130", "cleanup.policy": policy,
                                "min.compaction.lag.ms": "3600000"}), 0, "the error of the creation")
    mirror_end = writing.write(before)
    mirror, copying = start_mirror(sites, node, mirror_end)
    copying.run("pause")
    mirror.stop()
    writing.write(behind)
    node.stop()
    for file in list(Path(node.partition_folder("orders", 0)).glob("0*.*")):
        if int(file.name[:20]) in writing.lost or (file.suffix == ".snapshot" and not keeps_snapshots):
            file.unlink()
    node.start()
    if isinstance(node, Moldau):
        until("the source's last loss", link.TIMEOUT, lambda: any(
            loss["end_offset"] > writing.lost[-1] for loss in reported(sites.commands(node.bootstrap), kind="skipped")))
    mirror.start()
    copying.run("resume")
    return mirror, copying, mirror_end


def aborted_ranges(sites: TieredSites, node: Moldau) -> list[tuple[int, int]]:
    losses = reported(sites.commands(node.bootstrap), kind="aborted")
    return [(loss["start_offset"], loss["end_offset"]) for loss in losses]


def follow_kafka(script: str, sites: TieredSites) -> None:
    """Apache Kafka writes no marker into a gap."""
    node = sites.new_kafka()
    mirror, _, _ = lose_local_segments(sites, node, script, keeps_snapshots=True)
    expect_same_records(sites, node, mirror)


def report_local_abort(sites: TieredSites) -> None:
    node = sites.new_moldau()
    mirror, _, _ = lose_local_segments(sites, node, "p2 A2 B1 ^ !Ac !p1 Bc p1", keeps_snapshots=True)
    expect_same_records(sites, node, mirror)
    equal([aborted_ranges(sites, each) for each in (node, mirror)], [[(2, 5)]] * 2, "the aborts that both report")


def stop_at_local_gap(script: str, policy: str, sites: TieredSites) -> None:
    node = sites.new_moldau()
    mirror, copying, mirror_end = lose_local_segments(sites, node, script, policy)
    until("the mirror stops", link.TIMEOUT, lambda: "missed-tombstones" in copying.describe())
    equal(link.offsets(mirror.bootstrap, "orders"), [(0, mirror_end)], "the offsets of the stopped mirror")
    copying.run("resync", "--yes")
    expect_same_records(sites, node, mirror)


def settled_gaps(listed: list[dict], lost: list[int]) -> list[str]:
    """Returns their IDs, or none yet. A gap that has grown is stored before the shorter one is withdrawn."""
    counts = {sum(gap["start_offset"] <= offset < gap["end_offset"] for gap in listed) for offset in lost}
    return [str(gap["id"]) for gap in listed if counts == {1}]


def give_up_segments(script: str, outcome: str, restarts: bool, sites: TieredSites) -> None:
    minio = sites.start_minio()
    node, source = start(sites, minio)
    source.run("topic", "create", "orders", *TIERED, "-c", "local.retention.ms=1")
    writing, (before, behind) = Script(node, is_tiered=True), script.split("^")
    mirror_end, lost = writing.write(before), writing.lost
    writing.write(behind)
    await_remote(writing.topic)
    keys = {offset: key for offset in lost for key in keys_of(minio, ".log") if f"/{offset:020}" in key}
    for offset in lost:
        if offset >= mirror_end:
            minio.delete(keys[offset])
    mirror, copying = start_mirror(sites, node, mirror_end)
    here = sites.commands(mirror.bootstrap)
    if restarts:  # The mirror then checks whether compaction has caused the gap.
        mirror.stop()
    for offset in lost:
        if offset < mirror_end:
            minio.delete(keys[offset])
    ids = until("one gap has each lost segment", link.TIMEOUT, lambda: settled_gaps(gaps(source), lost))
    source.run("loss", "acknowledge", *ids, "--give-up")
    if restarts:
        mirror.start()
    if outcome == "stops":
        until("the mirror stops", link.TIMEOUT, lambda: reported(here, kind="not-mirrored", start_offset=mirror_end))
        equal(link.offsets(mirror.bootstrap, "orders"), [(0, mirror_end)], "the offsets of the stopped mirror")
    if outcome == "stops" and restarts:  # Only the stored loss tells the new leader why it resyncs.
        node.stop()
        copying.run("resync", "--yes", "--max-wait", "2s", code=1)
        mirror.restart()
        node.start()
    elif outcome == "stops":
        copying.run("resync", "--yes")
    expect_same_records(sites, node, mirror)
    equal(aborted_ranges(sites, mirror), [(2, 4)] if outcome == "reports" else [], "the aborts that the mirror reports")


def run_mirror_gaps(suite: Suite, sites: TieredSites) -> None:
    for script, outcome, restarts in (("p2 A2 B1 ^ !Aa !Bc !p3 A1 Ac B1 Ba p1", "follows", False),
                                      ("p2 A1 B1 ^ !Bc Ac B1 Ba p1", "follows", False),
                                      ("p2 A2 ^ !Ac R !p1 p1", "reports", False),
                                      ("p2 !A1 ^ !Aa A1 Ac", "stops", True),
                                      ("p2 C1 !A1 !B1 ^ !Aa !Ba !Cc A1 Ac B1 Bc", "stops", False),
                                      ("p2 A1 !Aa !A1 p1 !A2 ^ !Ac !p3 p1", "stops", False),
                                      ("p2 !A2 p1 ^ !Ac !p3 p1", "stops", True)):
        sites.run(suite, f"gaps: a {'restarted ' if restarts else ''}mirror {outcome} in {script}",
                  functools.partial(give_up_segments, script, outcome, restarts), long=True)
    for script, policy in (("p2 !A1 B1 ^ !Aa Bc A1 Ac p1", "delete"), ("p2 !A1 B1 ^ !Aa Bc A1 Ac p1", "compact"),
                           ("p2 !A1 p1 ^ !Aa !p1 A1 Ac p1", "delete")):
        sites.run(suite, f"gaps: with the policy {policy} and no bucket, a mirror stops in {script}",
                  functools.partial(stop_at_local_gap, script, policy), long=True)
    sites.run(suite, "gaps: without a bucket, a source and its mirror report an abort", report_local_abort, long=True)
    script = "p2 A1 B1 ^ !Bc B1 Ac Ba p1"
    sites.run(suite, f"gaps: a mirror follows Apache Kafka in {script}",
              functools.partial(follow_kafka, script), long=True)
