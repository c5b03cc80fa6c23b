"""The last in-sync replica loses segments while the other brokers are stopped."""

import glob
import os
import subprocess

from cluster.recovery_cluster import SMALL_SEGMENTS, WAIT, numbered, run_each, segments, stop
from harness.checks import check, equal
from harness.process import start_together
from harness.wait import until

COMMITTED = numbered(5, "committed")
LATER = numbered(10)


def lose(broker, index):
    for path in glob.glob(segments(broker, "orders")[index].removesuffix("log") + "*"):
        os.remove(path)


def stopped_with_transactions(site):
    """Broker 3 is the only one in the ISR. Each segment has a marker of a transaction that began in the one before."""
    cluster = site.cluster()
    cluster.create("orders", "internal.segment.bytes=256", "min.insync.replicas=1")
    cluster.client("transactions", "orders", "0")
    cluster.moldau("topic", "alter", "orders", "-c", SMALL_SEGMENTS)
    cluster.produce("orders", LATER)
    stop(cluster.brokers)
    return cluster


def await_wait_for_others(broker):
    broker.start()
    until("the leader names the absent brokers", WAIT, lambda: "broker 1: its replica is offline" in broker.log())


def read_committed(cluster):
    return cluster.consume("orders", "--isolation", "committed")


def each_loses_another_segment(site):
    cluster = stopped_with_transactions(site)
    first, second, last = cluster.brokers
    for broker, indexes in (last, (2, 1)), (first, (2, 0)), (second, (-1, 1)):
        for index in indexes:
            lose(broker, index)
    await_wait_for_others(last)
    command = [os.path.join(cluster.binaries, "moldau"), "consume", "orders", "--isolation", "committed",
               "--brokers", last.bootstrap, "-n", str(len(COMMITTED + LATER))]
    with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True) as waiting:
        try:
            start_together([first, second])
            equal(waiting.communicate(timeout=WAIT)[0].splitlines(), COMMITTED + LATER, "what a waiting consumer reads")
        finally:
            waiting.kill()
    cluster.await_in_sync("orders", cluster.brokers)
    cluster.await_healthy()
    cluster.moldau("cluster", "verify", "orders")
    cluster.check_replicas_hold("orders", COMMITTED + LATER)


def transaction_indexes_are_lost(site):
    cluster = stopped_with_transactions(site)
    for broker, lost in zip(cluster.brokers, (["txnindex"], ["txnindex", "summary"], []), strict=True):
        indexes = glob.glob(os.path.join(broker.partition_folder("orders", 0), "*.txnindex"))
        check(indexes, "the partition has no transaction index")
        for path in indexes:
            os.truncate(path, 0)
            for suffix in lost:
                os.remove(path.removesuffix("txnindex") + suffix)
    start_together(cluster.brokers)
    cluster.await_in_sync("orders", cluster.brokers)
    equal(read_committed(cluster), COMMITTED + LATER, "the committed records")
    cluster.moldau("cluster", "verify", "orders")


def give_up_segment(procedure, site):
    """The lost segment has the marker of the first aborted transaction."""
    cluster = stopped_with_transactions(site)
    *others, last = cluster.brokers
    lose(last, 1)
    await_wait_for_others(last)

    procedure.run(cluster, blocks=1, TOPIC="orders", PARTITION="0", KEPT=str(last.id))
    equal(read_committed(cluster), [COMMITTED[0], *COMMITTED[2:], *LATER], "the records that the leader has")
    check("no replica has a missing segment" in last.log(), "the leader does not log the loss")
    start_together(others)
    procedure.run(cluster, TOPIC="orders", PARTITION="0", ALL="1,2,3")
    cluster.await_in_sync("orders", cluster.brokers)
    cluster.moldau("cluster", "verify", "orders")


def run_lost_segments(suite, binaries):
    run_each(suite, binaries, {"lost segments: replicas that lack different ones complete each other":
                               each_loses_another_segment,
                               "lost segments: transaction indexes are written again": transaction_indexes_are_lost})
