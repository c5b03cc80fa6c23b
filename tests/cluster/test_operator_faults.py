"""What people do to a cluster between its starts never loses an acknowledged record or brings a deleted one back."""

import contextlib
import fcntl
import functools
import glob
import os
import shutil
import signal
import time

from cluster.recovery_cluster import (
    SMALL_SEGMENTS,
    WAIT,
    flip_bit,
    numbered,
    put_back,
    remove_newest_segment,
    remove_newest_segment_unnoticed,
    run_each,
    segments,
    set_checkpoint,
    stop,
)
from harness import node as nodes
from harness.checks import check, equal
from harness.process import start_together
from harness.wait import until

RECORDS = numbered(25)


def remove_folder(broker, _):
    shutil.rmtree(broker.partition_folder("orders", 0))


def remove_segment(broker, _):
    remove_newest_segment(broker, "orders")


def remove_older_segment(index, broker, _):
    for path in glob.glob(segments(broker, "orders")[index].removesuffix("log") + "*"):
        os.remove(path)


def remove_segment_unnoticed(broker, _):
    remove_newest_segment_unnoticed(broker, "orders")


def restore_folder(broker, copy):
    put_back(os.path.join(copy, "orders-0"), broker.partition_folder("orders", 0))


def restore_log_directory(broker, copy):
    put_back(copy, broker.logs)


def last_leader_has_less(lose, site):
    """Broker 3 is the last to stop and the first to start."""
    cluster = site.cluster()
    cluster.create("orders", SMALL_SEGMENTS)
    *others, last = cluster.brokers
    copy = os.path.join(site.folder, "copy")
    cluster.produce("orders", RECORDS[:10])
    stop([last])
    shutil.copytree(last.logs, copy)
    last.start()
    cluster.await_in_sync("orders", cluster.brokers)
    cluster.produce("orders", RECORDS[10:])
    stop(cluster.brokers)
    lose(last, copy)
    check_comes_back_whole(cluster, last, others)


def check_comes_back_whole(cluster, first, others):
    first.start()
    start_together(others)
    cluster.await_in_sync("orders", cluster.brokers)
    equal(cluster.consume("orders"), RECORDS, "the records")
    cluster.await_healthy()
    cluster.check_replicas_hold("orders", RECORDS)


def recent_snapshot(returning, site):
    """The followers are killed before a checkpoint shows that the records which broker 3 loses are committed."""
    cluster = site.cluster(settings={"moldau.handover.wait.ms": 1000})
    cluster.create("orders")
    last = cluster.broker(3)
    copy = os.path.join(site.folder, "copy")
    cluster.moldau("produce", "orders", lines=RECORDS[:10])
    last.pause()
    shutil.copytree(last.logs, copy)
    last.resume()
    cluster.await_in_sync("orders", cluster.brokers)
    cluster.moldau("produce", "orders", lines=RECORDS[10:])
    for count in 1, 2:
        cluster.broker(count).kill()
        cluster.await_in_sync("orders", cluster.brokers[count:])
        set_checkpoint(cluster.broker(count), "replication-offset-checkpoint", "orders", 10)
    last.kill()
    put_back(copy, last.logs)
    last.start()
    cluster.await_in_sync("orders", [last])
    cluster.broker(returning).start()
    until("the returning broker leads", WAIT, lambda: cluster.partition("orders")["leader"] == returning)
    check_comes_back_whole(cluster, cluster.broker(3 - returning), [])


def damaged_journal(site):
    """After a loss of power the newest records are only in the journal, and one of its frames is corrupt."""
    cluster = site.cluster(settings={"log.retention.check.interval.ms": 3_600_000})
    cluster.create("orders")
    *others, last = cluster.brokers
    cluster.produce("orders", RECORDS)
    stop(others)
    cluster.await_in_sync("orders", [last])
    last.kill()
    journal = os.path.join(last.logs, ".moldau-journal")
    with open(journal, "rb") as file:
        frames = file.read()
    journaled = [value for value in RECORDS[10:] if value.encode() in frames]
    if len(journaled) > 1:  # The journal is not used on every file system.
        flip_bit(journal, journaled[0])
        with open(segments(last, "orders")[0], "r+b") as file:
            file.truncate(file.read().index(journaled[0].encode()))
    check_comes_back_whole(cluster, last, others)


@contextlib.contextmanager
def opening_blocked(path):
    """Another process that opens the file waits until the block ends. Yields a function that says whether one does."""
    with open(path, "r+b") as file:
        fcntl.fcntl(file, fcntl.F_SETSIG, signal.SIGURG)  # SIGURG is ignored, while SIGIO would kill this process.
        fcntl.fcntl(file, fcntl.F_SETLEASE, fcntl.F_WRLCK)
        yield lambda: fcntl.fcntl(file, fcntl.F_GETLEASE) != fcntl.F_WRLCK


def terminate_while_logs_are_opened(node, topic):
    with opening_blocked(segments(node, topic)[0]) as is_waiting:
        node.launch()
        until(f"{node.name} opens its first log", WAIT, is_waiting)
        node.process.terminate()
        time.sleep(0.5)  # If the signal takes longer, the start completes normally and the test proves less.
    equal(node.process.wait(WAIT), 0, f"the exit status of {node.name} at SIGTERM during its start")


def sigterm_during_recovery(site):
    cluster = site.cluster(brokers=1, settings={"num.recovery.threads.per.data.dir": 1})
    broker = cluster.broker(1)
    cluster.moldau("topic", "create", "orders", "-p", "20")
    for partition in "0", "19":
        cluster.moldau("produce", "orders", "-p", partition, lines=["first"])
    broker.restart()
    cluster.client("transactions", "orders", "19")
    expected = ["first", *numbered(5, "committed")]
    read = functools.partial(cluster.consume, "orders", "-p", "19", "--isolation", "committed")
    until("the transactions have ended", WAIT, lambda: read() == expected)
    broker.kill()
    terminate_while_logs_are_opened(broker, "orders")
    broker.start()
    cluster.await_healthy()
    equal(read(), expected, "what read_committed returns")


def sigterm_during_start_of_dev(site):
    cluster = site.cluster(brokers=0, controllers=0)
    node = nodes.Moldau(site.folder, os.path.join(site.binaries, "moldau"), {"num.recovery.threads.per.data.dir": 1})
    cluster.brokers.append(node)
    node.start()
    cluster.moldau("topic", "create", "orders", "-p", "20")
    cluster.moldau("produce", "orders", "-p", "0", lines=["kept"])
    node.kill()
    terminate_while_logs_are_opened(node, "orders")
    node.start()
    equal(cluster.consume("orders"), ["kept"], "the records")


def interrupted_takeover(site):
    """The files are those that a broker leaves if it is killed right after it has adopted a partition."""
    before, after = numbered(9, "before"), numbered(9, "after")
    source, cluster = site.cluster(brokers=1), site.cluster(brokers=1)
    for each in source, cluster:
        each.create("orders")
    source.client("idempotent", "orders", *before)
    stop(source.brokers + cluster.brokers)
    shutil.copytree(source.broker(1).partition_folder("orders", 0), cluster.broker(1).partition_folder("orders", 0),
                    ignore=shutil.ignore_patterns("partition.metadata"), dirs_exist_ok=True)
    start_together(cluster.brokers)
    cluster.await_healthy()
    cluster.client("idempotent", "orders", *after)
    equal(cluster.consume("orders"), before + after, "the acknowledged records")


def away_during_reassignment(site):
    cluster = site.cluster(settings={"log.cleaner.backoff.ms": 50})
    cluster.create("users", "cleanup.policy=compact", "delete.retention.ms=0", "min.cleanable.dirty.ratio=0",
                   "internal.segment.bytes=100")
    away = cluster.broker(3)
    cluster.moldau("produce", "users", "-k", "alice", lines=["old"])
    stop([away])
    cluster.moldau("partition", "move", "users", "0", "--to", "1,2", "--yes")
    away.start()
    cluster.moldau("produce", "users", "-k", "alice", "--empty-as-null", lines=[""])

    def keys():
        cluster.moldau("produce", "users", "-k", "bob", lines=["rolls the segment"])
        return set(cluster.consume("users", "-f", "%k"))

    until("the tombstone is compacted away", WAIT, lambda: keys() == {"bob"})
    cluster.moldau("partition", "move", "users", "0", "--to", "3,1,2")
    cluster.await_in_sync("users", cluster.brokers)
    stop([cluster.broker(1)])
    until("broker 3 leads", WAIT, lambda: cluster.attempt("partition", "elect", "users")
          and cluster.partition("users")["leader"] == 3)
    equal(keys(), {"bob"}, "the keys on the replica that came back")
    equal(len(glob.glob(away.logs + "/users-0.*-stray")), 1, "stray directories")


def deleted_while_followers_are_frozen(site):
    cluster = site.cluster()
    cluster.create("orders")
    cluster.moldau("produce", "orders", lines=RECORDS)
    leader = cluster.broker(cluster.partition("orders")["leader"])
    followers = cluster.paused = [each for each in cluster.brokers if each is not leader]
    for each in followers:
        each.pause()
    cluster.await_in_sync("orders", [leader])
    answer = cluster.client("delete", "orders", "20")
    leader.kill()
    for each in followers:
        each.resume()
    cluster.paused = []
    cluster.await_in_sync("orders", followers)
    if answer != "deleted":  # Nothing was promised, so the client tries again.
        until("DeleteRecords succeeds", WAIT, lambda: cluster.client("delete", "orders", "20") == "deleted")
    equal(cluster.consume("orders"), RECORDS[20:], "the records after DeleteRecords was answered with success")
    leader.start()
    cluster.await_healthy()
    check(cluster.consume("orders") == RECORDS[20:], "deleted records are back after the old leader's return")


def run_operator_faults(suite, binaries):
    losses = {"its directory is removed": remove_folder, "its newest segment is removed": remove_segment,
              "its directory is an old copy": restore_folder, "its disk is an old copy": restore_log_directory,
              "its oldest segment is removed": functools.partial(remove_older_segment, 0),
              "a middle segment is removed": functools.partial(remove_older_segment, 2),
              "it cannot know what it lost": remove_segment_unnoticed}
    tests = {f"the last leader erases nothing when {name}": functools.partial(last_leader_has_less, lose)
             for name, lose in losses.items()}
    tests.update({
        "the last leader erases nothing when its journal is damaged": damaged_journal,
        "a recent snapshot yields to a replica that left the ISR earlier": functools.partial(recent_snapshot, 1),
        "SIGTERM during recovery does not expose aborted records": sigterm_during_recovery,
        "moldau dev exits cleanly at SIGTERM during recovery": sigterm_during_start_of_dev,
        "an interrupted takeover does not reuse producer IDs": interrupted_takeover,
        "a replica that was moved away in its absence does not come back": away_during_reassignment,
        "records that are deleted while the followers are frozen stay deleted": deleted_while_followers_are_frozen,
    })
    run_each(suite, binaries, {f"operator faults: {name}": test for name, test in tests.items()})
