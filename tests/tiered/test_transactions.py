"""Tests transactions after a return to volume snapshots, and after an unclean election."""

import contextlib
import functools
import itertools
import subprocess
import time
from datetime import UTC, datetime

from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition
from confluent_kafka.admin import AdminClient

from harness.checks import equal
from harness.minio import TieredSites
from harness.node import Moldau
from harness.suite import Suite
from harness.wait import retry_while, until, until_equal
from tiered.backups import TIERED, await_bucket, consume, lose, new_node, output, reported
from tiered.raw_topic import LATEST, WAIT, RawTopic, RawTransactions

SMALL_COORDINATORS = {"transaction.state.log.num.partitions": "1", "min.insync.replicas": "1",
                      "transaction.state.log.min.isr": "1", "offsets.topic.num.partitions": "1"}


def run_application(node: Moldau, transactional_id: str, value: str) -> None:
    producer = Producer({"bootstrap.servers": node.bootstrap, "transactional.id": transactional_id, "log_level": 0})
    producer.init_transactions(WAIT)
    producer.begin_transaction()
    producer.produce("events", value, partition=0)
    producer.commit_transaction(WAIT)


def begin_with(producer: Producer, value: str) -> None:
    producer.begin_transaction()
    producer.produce("events", value, partition=0)
    equal(producer.flush(WAIT), 0, "the unsent records")


def take_snapshot(sites: TieredSites, broker: Moldau) -> str:
    snapshot = str(sites.new_folder())
    broker.pause()
    subprocess.run(["cp", "-aT", broker.data, snapshot], check=True)
    broker.resume()
    return snapshot


def put_back(broker: Moldau, snapshot: str) -> None:
    lose(broker)
    subprocess.run(["cp", "-aT", snapshot, broker.data], check=True)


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


def lost_abort_is_not_committed(case: str, sites: TieredSites) -> None:
    """Broker 2 misses the abort of a record and an offset. It then is elected, or returns to a snapshot."""
    is_unclean = "unclean" in case
    cluster = sites.new_cluster(3, 1, SMALL_COORDINATORS)
    cluster.start()
    commands = sites.commands(cluster.broker(1).bootstrap)
    commands.run("topic", "create", "events", "input")
    commands.run("produce", "input", lines="unread\n")
    commands.run("group", "seek", "job", "--topic", "input", "--to", "0", "--execute")
    client = {"bootstrap.servers": cluster.bootstrap, "log_level": 0}
    group = Consumer({**client, "group.id": "job"}).consumer_group_metadata()

    def new_producer() -> Producer:
        made = Producer({**client, "transactional.id": "job", "transaction.timeout.ms": 600_000})
        made.init_transactions(WAIT)
        return made

    def write(value: str, consumed: str) -> None:
        producer.begin_transaction()
        producer.produce("events", value, partition=0)
        producer.send_offsets_to_transaction([TopicPartition(consumed, 0, 1)], group, WAIT)
        equal(producer.flush(WAIT), 0, "the unsent records")

    producer, topics = new_producer(), ["__consumer_offsets", "events"]
    topics += ["__transaction_state"] * (case == "an unclean coordinator")
    for topic in sorted({"__transaction_state", "input", *topics}):
        brokers = "1" if topic not in topics else "3,2" if is_unclean else "2"
        commands.run("partition", "move", topic, "0", "--to", brokers, "--yes")
    write("aborted", "input")
    replica = cluster.broker(2)
    snapshot = take_snapshot(sites, replica)
    if is_unclean:
        replica.stop()
    producer.abort_transaction(WAIT)
    until("the abort is complete", WAIT, lambda: "CompleteAbort" in commands.run("txn", "describe", "job"))
    if case == "a snapshot before the commit":
        write("lost", "events")
    if is_unclean:
        for topic in topics:
            commands.run("config", "set", "topic", topic, "unclean.leader.election.enable=true")
        lose(cluster.broker(3))
    else:
        put_back(replica, snapshot)
    replica.start()
    if case == "a snapshot before the commit":
        producer.commit_transaction(WAIT)
    elif case == "an unclean coordinator":
        with contextlib.suppress(KafkaException):
            write("fenced", "events")
            producer.commit_transaction(WAIT)
    if case not in ("a snapshot", "an unclean leader"):
        producer = new_producer()
    write("new", "events")
    producer.commit_transaction(WAIT)
    until_equal("the committed records", WAIT, lambda: consume(commands, "events"), "new\n")
    equal(output(commands, "consume", "input", "-g", "job", "-e"), "unread\n", "what the group reads")
    until_equal("the losses", WAIT,
                lambda: sorted(loss["topic"] for loss in reported(commands)), sorted(topics))


def commit_meets_an_unclean_election(topic: str, sites: TieredSites) -> None:
    """Broker 2 misses the end of a commit, and is elected for `topic`."""
    cluster = sites.new_cluster(3, 1, SMALL_COORDINATORS)
    cluster.start()
    commands = sites.commands(cluster.broker(1).bootstrap)
    commands.run("topic", "create", "events")
    producer = Producer({"bootstrap.servers": cluster.bootstrap, "transactional.id": "job", "log_level": 0})
    producer.init_transactions(WAIT)
    commands.run("partition", "move", "events", "0", "--to", "3,2", "--yes")
    commands.run("partition", "move", "__transaction_state", "0", "--to", "1" if topic == "events" else "3,2", "--yes")

    def elect() -> None:
        commands.run("config", "set", "topic", topic, "unclean.leader.election.enable=true")
        lose(cluster.broker(3))
        cluster.broker(2).start()

    if topic == "events":
        begin_with(producer, "committed")
        cluster.broker(2).stop()
        producer.commit_transaction(WAIT)
        until("the commit is complete", WAIT, lambda: "CompleteCommit" in commands.run("txn", "describe", "job"))
        elect()
        begin_with(producer, "aborted")
        producer.abort_transaction(WAIT)
    else:
        commands.run("partition", "move", "events", "0", "--to", "1", "--yes")
        # The leader must not assume that a marker was among the deleted records.
        commands.run("produce", "events", lines="deleted\n")
        admin = AdminClient({"bootstrap.servers": cluster.bootstrap, "log_level": 0})
        for deletion in admin.delete_records([TopicPartition("events", 0, 1)]).values():
            deletion.result(WAIT)
        begin_with(producer, "committed")
        cluster.broker(1).stop()
        producer.commit_transaction(WAIT)
        cluster.broker(2).stop()
        commands = sites.commands(cluster.bootstrap)
        elect()
        cluster.broker(1).start()
        until_equal("the committed records", WAIT, lambda: consume(commands, "events"), "committed\n")
    until_equal("the losses", WAIT, lambda: [loss["topic"] for loss in reported(commands)], [topic])


def coordinator_returns_to_a_snapshot(case: str, sites: TieredSites) -> None:
    """Broker 1 coordinates and broker 2 leads. Both forget an abort, while the producer keeps running."""
    cluster = sites.new_cluster(2, 1, SMALL_COORDINATORS)
    cluster.start()
    commands = sites.commands(cluster.bootstrap)
    commands.run("topic", "create", "events")
    producer = Producer({"bootstrap.servers": cluster.bootstrap, "transactional.id": "job", "log_level": 0})
    producer.init_transactions(WAIT)
    for topic, to in ("__transaction_state", "1"), ("events", "2"):
        commands.run("partition", "move", topic, "0", "--to", to, "--yes")
    before = take_snapshot(sites, cluster.broker(1))
    begin_with(producer, "aborted")
    snapshots = [take_snapshot(sites, broker) for broker in cluster.brokers]
    if case == "before the transaction":
        snapshots[0] = before
    producer.abort_transaction(WAIT)
    is_declared = case == "declared"
    if is_declared:
        begin_with(producer, "lost")
    for broker, snapshot in zip(cluster.brokers, snapshots, strict=True):
        put_back(broker, snapshot)
        if is_declared:
            broker.settings["moldau.transaction.fence.before"] = datetime.now(UTC).isoformat(timespec="milliseconds")
    for broker in cluster.brokers:
        broker.start()
    with contextlib.suppress(KafkaException):
        if not is_declared:
            begin_with(producer, "fenced")
        producer.commit_transaction(WAIT)
    run_application(cluster.broker(1), "job", "new")
    until_equal("the committed records", WAIT, lambda: consume(commands, "events"), "new\n")
    equal(sorted(loss["topic"] for loss in reported(commands)), ["__transaction_state"] * is_declared + ["events"],
          "the losses")


def forgotten_transaction_is_reported(sites: TieredSites) -> None:
    """Only the coordinator returns to a snapshot, and the producer never uses the partition again."""
    cluster = sites.new_cluster(2, 1, {**SMALL_COORDINATORS, "transaction.max.timeout.ms": "10000",
                                       "transaction.abort.timed.out.transaction.cleanup.interval.ms": "100"})
    cluster.start()
    commands = sites.commands(cluster.bootstrap)
    commands.run("topic", "create", "events")
    producer = Producer({"bootstrap.servers": cluster.bootstrap, "transactional.id": "job", "log_level": 0,
                         "transaction.timeout.ms": 10000})
    producer.init_transactions(WAIT)
    for topic, to in ("__transaction_state", "1"), ("events", "2"):
        commands.run("partition", "move", topic, "0", "--to", to, "--yes")
    snapshot = take_snapshot(sites, cluster.broker(1))
    begin_with(producer, "forgotten")
    put_back(cluster.broker(1), snapshot)
    cluster.broker(1).start()
    until_equal("the losses", WAIT + 60, lambda: [(loss["topic"], loss["kind"]) for loss in reported(commands)],
                [("events", "hanging")])
    commands.run("cluster", "health", code=1)


def offline_partition_is_added_after_a_restart(sites: TieredSites) -> None:
    """The coordinator cannot ask the leader of `away`. That holds up neither another partition nor the abort."""
    cluster = sites.new_cluster(2, 1, SMALL_COORDINATORS)
    cluster.start()
    commands = sites.commands(cluster.broker(1).bootstrap)
    commands.run("topic", "create", "events", "away")
    producer = Producer({"bootstrap.servers": cluster.bootstrap, "transactional.id": "job", "log_level": 0})
    producer.init_transactions(WAIT)
    for topic, to in ("__transaction_state", "1"), ("events", "1"), ("away", "2"):
        commands.run("partition", "move", topic, "0", "--to", to, "--yes")
    cluster.broker(1).restart()
    cluster.broker(2).stop()
    producer.begin_transaction()
    for topic in "away", "events":
        producer.produce(topic, "aborted", partition=0)
    until_equal("the unsent records", WAIT, lambda: producer.flush(0.1), 1)
    producer.abort_transaction(WAIT)
    cluster.broker(2).start()
    begin_with(producer, "new")
    producer.produce("away", "new", partition=0)
    producer.commit_transaction(WAIT)
    until_equal("the committed records", WAIT, lambda: consume(commands, "events") + consume(commands, "away"),
                "new\nnew\n")
    equal(reported(commands), [], "the losses")


def no_batch_overtakes_an_unverified_one(sites: TieredSites) -> None:
    """The coordinator is away for a producer's first batch, and is back for a later one."""
    cluster = sites.new_cluster(2, 1, SMALL_COORDINATORS)
    cluster.start()
    commands = sites.commands(cluster.bootstrap)
    commands.run("topic", "create", "events")
    run_application(cluster.broker(1), "other", "first")
    for name, to in ("__transaction_state", "1"), ("events", "2"):
        commands.run("partition", "move", name, "0", "--to", to, "--yes")
    coordinator, leader = (RawTopic(broker, "events") for broker in cluster.brokers)
    producer_id, epoch = RawTransactions(coordinator, "job").identity.values()
    coordinator.peer.ask("AddPartitionsToTxn", 3, V3AndBelowTransactionalId="job", V3AndBelowProducerId=producer_id,
                         V3AndBelowProducerEpoch=epoch, V3AndBelowTopics=[{"Name": "events", "Partitions": [0]}])

    def send(sequence: int) -> int:
        batch = {"records": [[None, "x"]], "time": 0, "transactional": True, "producer": (producer_id, epoch, sequence)}
        answer = leader.peer.ask("Produce", 9, TransactionalId="job", Acks=-1, TimeoutMs=20000,
                                 TopicData=[{"Name": "events", "PartitionData": [{"Index": 0, "Records": [batch]}]}])
        return int(answer["Responses"][0]["PartitionResponses"][0]["ErrorCode"])

    not_leader, not_enough_replicas = 6, 19
    cluster.broker(1).stop()
    equal(send(0), not_enough_replicas, "the error without a coordinator")
    cluster.broker(1).start()
    later = itertools.count(1)
    equal([retry_while({not_enough_replicas}, lambda: send(next(later))), send(0), send(1)], [not_leader, 0, 0],
          "the errors of a later batch and of two retries")


def offsets_wait_for_a_check(sites: TieredSites) -> None:
    """The group's broker is away when a restarted coordinator asks it. All clients know the resulting errors."""
    cluster = sites.new_cluster(2, 1, SMALL_COORDINATORS)
    cluster.start()
    commands = sites.commands(cluster.bootstrap)
    commands.run("topic", "create", "events")
    run_application(cluster.broker(1), "other", "first")
    commands.run("group", "seek", "job", "--topic", "events", "--to", "0", "--execute")
    for name, to in ("__transaction_state", "1"), ("__consumer_offsets", "2"):
        commands.run("partition", "move", name, "0", "--to", to, "--yes")
    names = {"TransactionalId": "job", "GroupId": "job",
             **RawTransactions(RawTopic(cluster.broker(1), "events"), "job").identity}
    cluster.broker(1).restart()
    cluster.broker(2).stop()
    coordinator_errors, peer = {14, 15, 16}, RawTopic(cluster.broker(1), "events").peer
    equal(retry_while(coordinator_errors, lambda: peer.ask("AddOffsetsToTxn", 3, **names)["ErrorCode"]), 0, "adding")
    cluster.broker(2).start()
    peer = RawTopic(cluster.broker(2), "events").peer

    def commit() -> int:
        answer = peer.ask("TxnOffsetCommit", 2, **names, Topics=[{"Name": "events", "Partitions": [{}]}])
        return int(answer["Topics"][0]["Partitions"][0]["ErrorCode"])
    equal(retry_while(coordinator_errors, commit), 0, "the error of the offsets")


def wrong_time_is_refused(sites: TieredSites) -> None:
    for value, words in ("2026-01-01", "a time of day"), ("2999-01-01T00:00Z", "in the future"):
        node = sites.new_moldau({"moldau.transaction.fence.before": value})
        ended = subprocess.run(node.command(), capture_output=True, text=True, timeout=WAIT, check=False)
        equal((ended.returncode != 0, words in ended.stderr), (True, True), f"the refusal in {ended.stderr!r}")


def run_transactions(suite: Suite, sites: TieredSites) -> None:
    sites.run(suite, "transactions: restarted applications work after a return to a volume snapshot",
              applications_restart_after_a_snapshot, long=True)
    for case in ("a snapshot", "a snapshot before the commit", "a snapshot and a new producer", "an unclean leader",
                 "an unclean coordinator"):
        sites.run(suite, f"transactions: a lost abort is not committed with {case}",
                  functools.partial(lost_abort_is_not_committed, case), long=True)
    for case in "before the transaction", "within the transaction", "declared":
        sites.run(suite, f"transactions: a producer is fenced after its coordinator's snapshot, {case}",
                  functools.partial(coordinator_returns_to_a_snapshot, case), long=True)
    sites.run(suite, "transactions: a forgotten one is reported", forgotten_transaction_is_reported, long=True)
    sites.run(suite, "transactions: a restarted coordinator adds an offline partition",
              offline_partition_is_added_after_a_restart, long=True)
    sites.run(suite, "transactions: no batch overtakes an unverified one", no_batch_overtakes_an_unverified_one,
              long=True)
    sites.run(suite, "transactions: offsets wait for a coordinator's check", offsets_wait_for_a_check, long=True)
    sites.run(suite, "transactions: a wrong time for fencing is refused", wrong_time_is_refused, long=True)
    sites.run(suite, "transactions: an abort after a lost commit marker reports the loss",
              functools.partial(commit_meets_an_unclean_election, "events"), long=True)
    sites.run(suite, "transactions: an unclean coordinator completes a prepared commit",
              functools.partial(commit_meets_an_unclean_election, "__transaction_state"), long=True)
