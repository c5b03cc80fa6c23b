"""The procedures of kubernetes-recovery.md that repair replicas. Each has a topic of its own."""

import glob
import os
import re
import shutil
import tarfile
from pathlib import Path

from cluster.recovery_cluster import SMALL_SEGMENTS, flip_bit, numbered, remove_newest_segment_unnoticed, segments
from cluster.test_verify import LOGS, replace_log, stored_batch
from harness.checks import check, equal
from kube.runbook import broker, give_to_node
from kube.steps import cluster_condition, patch, uids

CLUSTER = {"is_secured": True, "controllers": 1}
ALL = (1, 2, 3)
RECORDS = numbered(12)
# This stands for a container runtime that drops the end of the input.
CUT_INPUT = 'kubectl() { if [ "$1" = exec ]; then head -c 100; else cat; fi | command kubectl "$@"; }\n'


def names(topic, number=1):
    return {"TOPIC": topic, "PARTITION": "0", "POD": broker(number)}


def with_records(book, topic):
    book.create(topic, SMALL_SEGMENTS, "min.insync.replicas=1")
    book.produce(topic, RECORDS)


def saved(book, number):
    """Returns the contents of the segments in a broker's archive."""
    with tarfile.open(book.backup / f"{broker(number)}.tar") as archive:
        return b"".join(archive.extractfile(each).read() for each in archive if each.name.endswith(".log"))


def check_saved(book, number, values):
    equal([value for value in values if value.encode() not in saved(book, number)], [], "records that were not saved")


def start_with_setting(book, heading):
    """The brokers also get a second volume, which takes the next topics because the first has more partitions."""
    book.shell("moldau topic create filler -p 6 -r 3")
    book.stop(1)
    patch(book.world, book.namespace, {"brokers": {"storage": {"additionalVolumes": [{"name": "two"}]}}})
    book.follow(heading, KEY="max.connections", VALUE="5000")
    first = book.wait("all Pods exist", lambda: len(found := uids(book.world, book.namespace)) == 4 and found)
    book.await_healthy()
    for number in ALL:
        check("5000" in book.shell(f"moldau config get broker {number} | grep '^max.connections '"), "the old value")
    book.world.await_settled(book.namespace, "demo")
    now = uids(book.world, book.namespace)
    equal([name for name in map(broker, ALL) if now[name] != first[name]], [], "brokers that had to restart again")


def look_at_files(book, heading):
    """A node must not start beside its tools Pod, and a tools Pod must not touch a running node."""
    with_records(book, "seen")
    listing = book.follow(heading, **names("seen", 2))
    for path in segments(book.holder(2, "seen"), "seen"):
        check(os.path.basename(path) in listing, f"{path} is not in {listing}")
    book.check_whole("seen", RECORDS)
    before = uids(book.world, book.namespace)
    for script in "on demo-broker-2 true", "tools_pod demo-broker-2 | kubectl create -f -", "open_volumes demo-b-9":
        check(book.attempt(script)[0] != 0, f"{script} has succeeded")
    equal(uids(book.world, book.namespace), before, "the Pods")

    book.shell("open_volumes demo-broker-2; open_volumes demo-broker-2; save demo-broker-2 '*/logs/seen-0'")
    check(book.attempt("save demo-broker-2 data/logs")[0] != 0, "an archive was overwritten")
    check_saved(book, 2, RECORDS)
    book.shell("kubectl annotate cluster.moldau.dev/demo moldau.dev/stop-nodes-")
    book.wait("the Cluster says why the broker does not start",
              lambda: cluster_condition(book.world, book.namespace, "Degraded")[1] == "NameTaken")
    book.shell("on demo-broker-2 true; start_nodes")
    book.check_whole("seen", RECORDS)


def repair_replica(book, heading):
    with_records(book, "damaged")
    book.follow(heading, **names("damaged"))
    equal(os.listdir(book.backup), [], "what was saved of an intact replica")
    equal(book.holder(1, "damaged").logs, str(book.volume("data-demo-broker-1-two") / "logs"), "the replica's place")
    flip_bit(segments(book.holder(1, "damaged"), "damaged")[0], RECORDS[1])

    book.follow(heading, **names("damaged"))
    check_saved(book, 1, RECORDS[2:])
    book.check_whole("damaged", RECORDS)

    book.shell("moldau topic create only -p 1 -r 1")
    book.produce("only", RECORDS)
    [number] = (each for each in ALL if book.attempt(f"has_other_leader {broker(each)} only 0")[0] != 0)
    book.shell(f"stop_nodes {broker(number)}")
    file = Path(segments(book.holder(number, "only"), "only")[0])
    intact = file.read_bytes()
    flip_bit(file, RECORDS[1])
    book.shell("start_nodes")
    book.wait("the broker is back", lambda: (report := book.health()) and "broker-away" not in report)
    status, _, errors = book.attempt(book.sections[heading][0], **names("only", number))
    check(status != 0 and "may be the only complete one" in errors, f"status {status}: {errors}")
    check(RECORDS[-1].encode() in file.read_bytes(), "the only replica has lost its records")
    file.write_bytes(intact)
    book.shell("start_nodes")
    book.await_healthy()
    equal(book.consume("only"), RECORDS, "the records")
    book.shell("moldau topic delete only --yes")


def restore_segment(book, heading):
    with_records(book, "everywhere")
    book.shell("stop_nodes brokers")
    files = [segments(book.holder(number, "everywhere"), "everywhere")[0] for number in ALL]
    intact = Path(shutil.copy(files[0], book.backup))
    for path in files:
        flip_bit(path, RECORDS[1])
    patch(book.world, book.namespace, {"config": {"moldau.scrub.interval.ms": "2000"}})
    book.shell("start_nodes")
    book.wait("a broker logs the damage", lambda: "a damaged batch cannot be repaired at present" in book.log(*ALL))

    damaged = Path(files[0]).read_bytes()
    status, _, errors = book.attempt(CUT_INPUT + "set +e\n" + book.sections[heading][0].replace("start_nodes", ""),
                                     SEGMENT=intact.name, **names("everywhere"))
    check(status != 0 and "did not arrive completely" in errors, f"status {status}: {errors}")
    equal(Path(files[0]).read_bytes(), damaged, "the segment after an incomplete upload")

    book.follow(heading, SEGMENT=intact.name, **names("everywhere"))
    book.wait("all replicas are intact", lambda: all(Path(path).read_bytes() == intact.read_bytes() for path in files))
    book.check_whole("everywhere", RECORDS)


def truncate_offsets(book, heading):
    topic = "__consumer_offsets"
    with_records(book, "grouped")
    book.shell("moldau consume grouped --group earlier --count 5; moldau consume grouped --group broken --count 3")
    book.await_in_sync(topic, ALL)
    book.shell("stop_nodes brokers")
    for number in ALL:
        flip_bit(segments(book.holder(number, topic), topic)[0], "broken")
    book.shell("start_nodes")
    book.await_finding("coordinator-failed")
    logged = book.wait("a broker logs the position", lambda: re.search(r"(\d+\.log): at (\d+)", book.log(*ALL)))

    book.follow(heading, SEGMENT=logged[1], POSITION=logged[2], **names(topic))
    await_offline_on_all(book, topic)
    book.follow("All replicas are damaged or lost", **names(topic))
    book.await_healthy()
    equal(book.consume("grouped", "--group earlier"), RECORDS[5:], "what the earlier group has left to read")


def await_offline_on_all(book, topic):
    """A partition is also offline while its brokers start."""
    book.wait("all brokers are back", lambda: (report := book.health()) and "broker-away" not in report)
    book.await_offline(topic)


def recover_partition(book, heading):
    with_records(book, "cut")
    book.shell("stop_nodes brokers")
    for number in ALL:
        newest = segments(book.holder(number, "cut"), "cut")[-1]
        os.truncate(newest, os.path.getsize(newest) - 1)
    book.shell("start_nodes")
    await_offline_on_all(book, "cut")

    book.follow(heading, **names("cut"))
    book.produce("cut", ["later"])
    book.check_whole("cut", RECORDS[:-1] + ["later"])


def elect_unclean(book, heading):
    book.create("behind", "min.insync.replicas=1")
    book.produce("behind", ["kept"])
    book.stop(1, 2)
    book.await_in_sync("behind", [3])
    book.produce("behind", ["lost"])
    book.stop(3)
    book.start_all_but(3)
    book.await_offline("behind")

    book.follow(heading, **names("behind"))
    book.produce("behind", ["later"])
    book.shell("start_nodes")
    book.check_whole("behind", ["kept", "later"])


def give_up_segment(book, heading):
    with_records(book, "gap")
    book.stop(*ALL)
    _, lost, following, *_ = segments(book.holder(3, "gap"), "gap")
    start, end = (int(Path(path).stem) for path in (lost, following))
    for path in glob.glob(lost.removesuffix("log") + "*"):
        os.remove(path)
    book.start_all_but(1, 2)
    book.wait("the leader names the absent brokers", lambda: "broker 1: its replica is offline" in book.log(3))
    book.await_in_sync("gap", [3])

    book.follow(heading, 0, KEPT="3", **names("gap"))
    equal(book.consume("gap"), RECORDS[:start] + RECORDS[end:], "the records that the leader has")
    book.await_finding("records-lost")
    book.shell("moldau loss acknowledge --all; start_nodes")
    book.await_healthy()
    book.follow(heading, 1, ALL="1,2,3", **names("gap"))
    book.await_in_sync("gap", ALL)
    book.check_whole("gap", RECORDS[:start] + RECORDS[end:])


def rebuild_replicas(book, heading):
    book.create("tombstone", "cleanup.policy=compact")
    book.shell("stop_nodes brokers")
    for number, log in zip(ALL, LOGS["tombstone"], strict=True):
        folder = book.holder(number, "tombstone").partition_folder("tombstone", 0)
        replace_log(folder, [stored_batch(offset, word) for offset, word in enumerate(log.split()) if word != "."])
        give_to_node(folder)
    book.shell("start_nodes")
    book.await_healthy()
    book.wait("verify finds the stale value", lambda: "--to 3 " in book.attempt("moldau cluster verify tombstone")[1])

    book.follow(heading, RIGHT="3", ALL="1,2,3", **names("tombstone"))
    book.check_whole("tombstone", ["2"])


def remove_strays(book, heading):
    with_records(book, "deleted")
    book.stop(3)
    book.shell("moldau topic delete deleted --yes; start_nodes")
    book.await_finding("stray-replicas")
    book.await_healthy()

    book.follow(heading, POD=broker(3))
    check_saved(book, 3, RECORDS)
    book.await_healthy()
    book.wait("broker 3 has no strays", lambda: (report := book.health()) and "stray-replicas" not in report)


def diverge(book, topic):
    """The last leader loses a segment unnoticed and commits a record of its own. Returns the records that it has."""
    with_records(book, topic)
    book.stop(*ALL)
    end = remove_newest_segment_unnoticed(book.holder(3, topic), topic)
    book.start_all_but(1, 2)
    book.await_in_sync(topic, [3])
    book.produce(topic, ["the-leaders"])
    book.shell("start_nodes")
    book.await_finding("replica-diverged")
    book.wait("all brokers are back", lambda: (report := book.health()) and "broker-away" not in report)
    return RECORDS[:end] + ["the-leaders"]


def resolve_divergence(book, heading):
    leaders = diverge(book, "leaders")
    for number in 1, 2:
        book.follow(heading, 0, **names("leaders", number))
        check_saved(book, number, RECORDS)
    book.check_whole("leaders", leaders)

    leaders = diverge(book, "followers")
    book.follow(heading, 1, 2, **names("followers", 3))
    check_saved(book, 3, leaders)
    book.check_whole("followers", RECORDS)


TESTS = {
    "Start the brokers with another setting": start_with_setting,
    "Look at a broker's files": look_at_files,
    "Repair a damaged replica": repair_replica,
    "Stray replicas": remove_strays,
    "A batch is damaged on every replica": restore_segment,
    "All replicas are damaged or lost": recover_partition,
    "A coordinator's partition does not load": truncate_offsets,
    "Force an unclean leader election": elect_unclean,
    "A segment is missing": give_up_segment,
    "Replicas differ": rebuild_replicas,
    "Committed records were truncated": resolve_divergence,
}
