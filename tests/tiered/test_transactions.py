"""Tests transactions after a return to volume snapshots."""

import subprocess
import time

from confluent_kafka import Producer

from harness.checks import equal
from harness.minio import TieredSites
from harness.node import MoldauNode
from harness.suite import Suite
from harness.wait import until, until_equal
from tiered.backups import TIERED, await_bucket, consume, lose, new_node, reported
from tiered.raw_topic import LATEST, WAIT, RawTopic, RawTransactions


def run_application(node: MoldauNode, transactional_id: str, value: str) -> None:
    producer = Producer({"bootstrap.servers": node.bootstrap, "transactional.id": transactional_id, "log_level": 0})
    producer.init_transactions(WAIT)
    producer.begin_transaction()
    producer.produce("events", value, partition=0)
    producer.commit_transaction(WAIT)


def applications_restart_after_a_snapshot(sites: TieredSites) -> None:
    """The ID `same` gets the bucket's epoch again, `older` a lower one, and `open` has a transaction to abort."""
    node = new_node(sites, sites.start_minio())
    node.start()
    commands = sites.commands(node.bootstrap)
    commands.run("topic", "create", "events", *TIERED)
    topic = RawTopic(node, "events")
    RawTransactions(topic, "same")
    RawTransactions(topic, "older")
    RawTransactions(topic, "open").write("aborted", int(time.time() * 1000))
    node.stop()
    snapshot = sites.new_folder()
    subprocess.run(["cp", "-aT", node.data, snapshot], check=True)
    node.start()
    for _ in range(3):  # The bucket gets a later coordinator epoch too.
        node.restart()
    topic.reconnect()
    run_application(node, "same", "before")
    until_equal("the end after the marker", WAIT, lambda: topic.offset(LATEST), 3)
    for name in "older", "open":
        application = RawTransactions(topic, name)
        for commits in False, True, False:
            application.write("before" if commits else "aborted", int(time.time() * 1000))
            application.end(commits)
    await_bucket([node])
    end = topic.offset(LATEST)

    lose(node)
    subprocess.run(["cp", "-aT", snapshot, node.data], check=True)
    node.start()
    run_application(node, "same", "same")
    run_application(node, "open", "open")
    topic.reconnect()
    until_equal("the end after three markers", WAIT, lambda: topic.offset(LATEST), end + 5)
    node.restart()
    run_application(node, "older", "older")
    until_equal("the committed records", WAIT, lambda: consume(commands, "events").split(),
                ["before"] * 3 + ["same", "open", "older"])
    equal("refuses a transaction's marker" in node.log(), False, "whether a marker was refused")


def lost_abort_is_not_committed(sites: TieredSites) -> None:
    """The snapshot of the partition's only replica is older than that of the coordinator."""
    cluster = sites.new_cluster(2, 1, {"transaction.state.log.num.partitions": "1", "min.insync.replicas": "1",
                                       "transaction.state.log.replication.factor": "1",
                                       "transaction.state.log.min.isr": "1"})
    cluster.start()
    commands = sites.commands(cluster.bootstrap)
    commands.run("topic", "create", "events", "-r", "1")
    producer = Producer({"bootstrap.servers": cluster.bootstrap, "transactional.id": "job", "log_level": 0})
    producer.init_transactions(WAIT)
    for topic, broker in ("__transaction_state", "1"), ("events", "2"):
        commands.run("partition", "move", topic, "0", "--to", broker, "--yes")
    producer.begin_transaction()
    producer.produce("events", "aborted", partition=0)
    equal(producer.flush(WAIT), 0, "the unsent records")
    replica, snapshot = cluster.broker(2), sites.new_folder()
    replica.kill()
    subprocess.run(["cp", "-aT", replica.data, snapshot], check=True)
    replica.start()
    producer.abort_transaction(WAIT)
    run_application(replica, "job", "lost")
    until("the commit is complete", WAIT, lambda: "CompleteCommit" in commands.run("txn", "describe", "job"))
    lose(replica)
    subprocess.run(["cp", "-aT", snapshot, replica.data], check=True)
    replica.start()
    run_application(replica, "job", "new")
    until_equal("the committed records", WAIT, lambda: consume(commands, "events"), "new\n")
    equal([(loss["kind"], loss["end_offset"]) for loss in reported(commands)], [("aborted", 1)], "the losses")


def run_transactions(suite: Suite, sites: TieredSites) -> None:
    sites.run(suite, "transactions: restarted applications work after a return to a volume snapshot",
              applications_restart_after_a_snapshot, long=True)
    sites.run(suite, "transactions: a lost abort is not committed later", lost_abort_is_not_committed, long=True)
