"""A source gives up segments while its mirror has open transactions. The mirror must end them as the source does, or stop.

Each word of a script is a segment. A2 is a batch of two records in a transaction of the producer A, Ac and Aa are its
commit and its abort, and p2 has two plain records. The bucket loses the segments that begin with "!". The mirror ends at
"^", and the source restarts at "R"."""

import functools
import time
from pathlib import Path

from harness import link
from harness.checks import Failed, equal
from harness.minio import TieredSites
from harness.node import Moldau
from harness.suite import Suite
from harness.wait import until, until_equal
from tiered.backups import TIERED, consume, reported
from tiered.prefixes import keys_of
from tiered.raw_topic import LATEST, RawTopic, RawTransactions
from tiered.test_gaps import await_remote, gaps, start


def write_segment(topic: RawTopic, writers: dict[str, RawTransactions], word: str) -> None:
    name, action = word
    first, time_ms = topic.offset(LATEST), int(time.time() * 1000)
    if name != "p" and name not in writers:
        writers[name] = RawTransactions(topic, name)
    if action in "ca":
        writers[name].end(commits=action == "c")
    else:
        batch = {"records": [[None, str(first + each)] for each in range(int(action))], "time": time_ms}
        if name == "p":
            topic.produce(batch)
        else:
            writer = writers[name]
            topic.produce({**batch, "transactional": True, "producer": (*writer.identity.values(), writer.sequence)}, name)
            writer.sequence += int(action)
    snapshot = Path(topic.node.partition_folder("orders", 0), f"{topic.offset(LATEST):020}.snapshot")
    until("the segment is closed", link.TIMEOUT, snapshot.exists)


def write_script(node: Moldau, script: str) -> tuple[list[int], int]:
    """Returns the first offsets of the segments that get lost, and the mirror's end."""
    topic, lost, mirror_end = RawTopic(node, "orders"), [], 0
    writers: dict[str, RawTransactions] = {}
    for word in script.split():
        if word == "^":
            mirror_end = topic.offset(LATEST)
        elif word == "R":
            node.stop()
            node.start()
            topic.reconnect()
        else:
            if word.startswith("!"):
                lost.append(topic.offset(LATEST))
            write_segment(topic, writers, word.lstrip("!"))
    await_remote(topic)
    return lost, mirror_end


def give_up_segments(script: str, outcome: str, restarts: bool, sites: TieredSites) -> None:
    minio = sites.start_minio()
    node, source = start(sites, minio)
    source.run("topic", "create", "orders", *TIERED, "-c", "local.retention.ms=1")
    lost, mirror_end = write_script(node, script)
    keys = {offset: key for offset in lost for key in keys_of(minio, ".log") if f"/{offset:020}" in key}
    for offset in lost:
        if offset >= mirror_end:
            minio.delete(keys[offset])
    mirror = sites.new_moldau()
    mirror.start()
    here, copying = sites.commands(mirror.bootstrap), sites.link(mirror.bootstrap, "copying")
    copying.run("create", "--source", node.bootstrap, "--topics", "orders")
    until("the mirror waits at the gap", link.TIMEOUT,
          lambda: link.offsets(mirror.bootstrap, "orders") == [(0, mirror_end)], retry_on=(Failed,))
    if restarts:  # The mirror then checks whether compaction has caused the gap.
        mirror.stop()
    for offset in lost:
        if offset < mirror_end:
            minio.delete(keys[offset])
    until("the gaps have all lost segments", link.TIMEOUT, lambda: all(
        any(gap["start_offset"] <= offset < gap["end_offset"] for gap in gaps(source)) for offset in lost))
    source.run("loss", "acknowledge", *(str(gap["id"]) for gap in gaps(source)), "--give-up")
    if restarts:
        mirror.start()
    if outcome == "stops":
        until("the mirror stops", link.TIMEOUT, lambda: reported(here, kind="not-mirrored", start_offset=mirror_end))
        equal(link.offsets(mirror.bootstrap, "orders"), [(0, mirror_end)], "the offsets of the stopped mirror")
        copying.run("resync", "--yes")
    until_equal("the mirror's offsets", link.TIMEOUT, lambda: link.offsets(mirror.bootstrap, "orders"),
                link.offsets(node.bootstrap, "orders"))
    equal(consume(here, "orders"), consume(source, "orders"), "the mirror's records")
    equal([(loss["start_offset"], loss["end_offset"]) for loss in reported(here, kind="aborted")],
          [(2, 4)] if outcome == "reports" else [], "the aborts that the mirror reports")


def run_mirror_gaps(suite: Suite, sites: TieredSites) -> None:
    for script, outcome, restarts in (("p2 A2 B1 ^ !Aa !Bc !p3 A1 Ac B1 Ba p1", "follows", False),
                                      ("p2 A2 ^ !Ac R !p1 p1", "reports", False),
                                      ("p2 !A1 ^ !Aa A1 Ac", "stops", True),
                                      ("p2 C1 !A1 !B1 ^ !Aa !Ba !Cc A1 Ac B1 Bc", "stops", False),
                                      ("p2 A1 !Aa !A1 p1 !A2 ^ !Ac !p3 p1", "stops", False),
                                      ("p2 !A2 p1 ^ !Ac !p3 p1", "stops", True)):
        sites.run(suite, f"gaps: a {'restarted ' if restarts else ''}mirror {outcome} in {script}",
                  functools.partial(give_up_segments, script, outcome, restarts), long=True)
