"""Every procedure of docs/operations/recovery.md, on a cluster that has the problem that the procedure is for."""

import functools
import glob
import json
import os
import pathlib
import re
import shutil
import subprocess

from cluster.procedures import Procedure, backup_of, procedures
from cluster.recovery_cluster import (
    SMALL_SEGMENTS,
    WAIT,
    flip_bit,
    numbered,
    remove_newest_segment_unnoticed,
    run_each,
    segments,
    stop,
)
from cluster.test_lost_segments import give_up_segment
from cluster.test_operator_faults import recent_snapshot
from cluster.test_verify import rebuild_differing_replicas
from harness.checks import check, equal
from harness.cluster import Controller
from harness.ports import free_port
from harness.process import start_together
from harness.wait import until

NAMES = {"TOPIC": "orders", "PARTITION": "0"}
RECORDS = numbered(12)


def with_records(site, **size):
    cluster = site.cluster(**size)
    cluster.create("orders", SMALL_SEGMENTS)
    cluster.produce("orders", RECORDS)
    return cluster


def await_ready(cluster):
    for member in cluster.members():
        member.await_ready()
    cluster.await_healthy()


def restore_controllers(procedure, site):
    """The backup knows neither the producer IDs nor the leader epochs that are in the logs."""
    cluster = site.cluster(controllers=3)
    cluster.create("orders")
    procedure.run(cluster, blocks=2)
    await_ready(cluster)
    before, after = numbered(9, "before"), numbered(9, "after")
    cluster.broker(cluster.partition("orders")["leader"]).restart()
    cluster.await_healthy()
    cluster.client("idempotent", "orders", *before)
    epoch = cluster.partition("orders")["leader_epoch"]
    for controller in cluster.controllers[:2]:
        controller.kill()
        shutil.rmtree(controller.data)
        os.mkdir(controller.data)

    procedure.run(cluster)
    await_ready(cluster)
    cluster.client("idempotent", "orders", *after)
    equal(cluster.consume("orders"), before + after, "the acknowledged records")
    check(cluster.partition("orders")["leader_epoch"] >= epoch, "the leader epoch went back")


def replace_controller(procedure, site):
    cluster = site.cluster(brokers=1, controllers=3)
    cluster.create("orders")
    cluster.controllers.pop().kill()
    port, first = free_port(), cluster.controllers[0]
    voters = first.settings["controller.quorum.voters"]
    new = Controller(os.path.join(cluster.folder, "controller-4"), first.binary, 4, port, voters)
    cluster.controllers.append(new)

    # The second run finds both changes made, as a loop does whose command has succeeded after its timeout.
    for steps in procedure, Procedure("Replace a controller"):
        steps.run(cluster, new, ADDRESS=f"127.0.0.1:{port}")
    await_ready(cluster)
    members = json.loads(cluster.moldau("quorum", "status", "--json"))["members"]
    equal(sorted(each["id"] for each in members if each["role"] == "controller"), [1, 2, 4], "the controllers")
    first.kill()  # the new one is needed for a majority
    until("a topic is created", WAIT, lambda: cluster.attempt("topic", "create", "later").returncode == 0
          or "later" in cluster.moldau("topic", "list"))


def replace_disk(procedure, site):
    cluster = with_records(site, controllers=3)
    broker, controller = cluster.broker(cluster.partition("orders")["leader"]), cluster.controllers[0]
    as_controller = Procedure("Replace a lost disk")
    as_controller.blocks = [block.replace("moldau-broker", "moldau-controller") for block in procedure.blocks]
    for node, steps in (broker, procedure), (controller, as_controller):
        node.kill()
        until(f"{node.name} is missed", WAIT, lambda: not cluster.is_healthy())
        shutil.rmtree(node.settings["log.dirs"])
        os.mkdir(node.settings["log.dirs"])
        steps.run(cluster, node)
        await_ready(cluster)
    equal(cluster.consume("orders"), RECORDS, "the records")
    cluster.check_replicas_hold("orders", RECORDS)


def repair_replica(procedure, site):
    cluster = with_records(site)
    broker = cluster.broker(cluster.partition("orders")["leader"])
    flip_bit(segments(broker, "orders")[0], RECORDS[1])

    [block] = procedure.blocks
    procedure.run(cluster, broker, BROKER=str(broker.id), **NAMES)
    equal(os.listdir(backup_of(broker)), ["orders-0"], "what was moved away")
    broker.await_ready()
    cluster.await_in_sync("orders", cluster.brokers)
    equal(cluster.consume("orders"), RECORDS, "the records")
    cluster.check_replicas_hold("orders", RECORDS)

    start_together(cluster.brokers)
    await_ready(cluster)
    cluster.moldau("topic", "create", "only", "-p", "1", "-r", "1")
    cluster.produce("only", RECORDS)
    broker = cluster.broker(cluster.partition("only")["leader"])
    flip_bit(segments(broker, "only")[0], RECORDS[1])
    names = NAMES | {"TOPIC": "only", "BROKER": str(broker.id)}
    said = procedure.run_on(broker, block.split("systemctl start")[0], cluster, names)
    check("was not replaced" in said and segments(broker, "only"), f"the only replica was moved: {said}")


def restore_segment(procedure, site):
    cluster = with_records(site, settings={"moldau.scrub.interval.ms": 300})
    stop(cluster.brokers)
    broker = cluster.broker(1)
    intact = shutil.copy(segments(broker, "orders")[0], backup_of(broker))
    for each in cluster.brokers:
        flip_bit(segments(each, "orders")[0], RECORDS[1])
    start_together(cluster.brokers)
    until("a broker logs the damage", WAIT, lambda: "a damaged batch cannot be repaired at present" in broker.log())

    procedure.run(cluster, broker, SEGMENT=os.path.basename(intact), **NAMES)
    until("every replica is repaired", WAIT, lambda: all(
        pathlib.Path(segments(each, "orders")[0]).read_bytes() == pathlib.Path(intact).read_bytes()
        for each in cluster.brokers))
    await_ready(cluster)
    equal(cluster.consume("orders"), RECORDS, "the records")


def truncate_damaged_offsets(procedure, site):
    cluster = with_records(site, brokers=2, settings={"offsets.topic.num.partitions": 1})
    topic = "__consumer_offsets"
    cluster.moldau("consume", "orders", "--group", "earlier", "--count", str(cluster.first_offset + 5))
    cluster.moldau("consume", "orders", "--group", "damaged", "--count", "3")
    stop(cluster.brokers)
    for broker in cluster.brokers:
        flip_bit(segments(broker, topic)[0], "damaged")
    start_together(cluster.brokers)
    until("health names the partition", WAIT, lambda: f"{topic}-0" in cluster.attempt("cluster", "health").stdout)
    logged = until("the broker logs the position", WAIT, lambda: re.search(
        r"(\d+\.log): at (\d+)", "".join(each.log() for each in cluster.brokers)))

    names = {"TOPIC": topic, "PARTITION": "0"}
    procedure.run(cluster, SEGMENT=logged[1], POSITION=logged[2], **names)
    for broker in cluster.brokers:
        broker.await_ready()
    cluster.await_offline(topic)
    Procedure("All replicas are damaged or lost").run(cluster, **names)
    cluster.await_healthy()
    equal(cluster.consume("orders", "--group", "earlier"), RECORDS[5:], "what the earlier group has left to read")


def recover_partition(procedure, site):
    cluster = with_records(site)
    stop(cluster.brokers)
    for broker in cluster.brokers:
        newest = segments(broker, "orders")[-1]
        os.truncate(newest, os.path.getsize(newest) - 1)
    start_together(cluster.brokers)
    cluster.await_offline("orders")
    check(not cluster.is_healthy(), "the cluster is healthy with an offline partition")

    procedure.run(cluster, **NAMES)
    cluster.await_healthy()
    cluster.produce("orders", ["later"])
    equal(cluster.consume("orders"), RECORDS[:-1] + ["later"], "the records")
    check(glob.glob(cluster.folder + "/*/data/logs/orders-0/damaged-*.log"), "the damaged bytes were not kept")


def elect_unclean(procedure, site):
    cluster = site.cluster(brokers=2)
    cluster.create("orders", "min.insync.replicas=1")
    behind, last = cluster.brokers
    cluster.produce("orders", ["kept"])
    stop([behind])
    cluster.await_in_sync("orders", [last])
    cluster.produce("orders", ["lost"])
    last.kill()
    behind.start()
    cluster.await_offline("orders")

    procedure.run(cluster, **NAMES)
    cluster.await_in_sync("orders", [behind])
    cluster.produce("orders", ["later"])
    last.start()
    cluster.await_healthy()  # the loss was asked for, so nothing has diverged
    equal(cluster.consume("orders"), ["kept", "later"], "the records")


def remove_strays(procedure, site):
    cluster = with_records(site)
    away = cluster.broker(3)
    stop([away])
    cluster.moldau("topic", "delete", "orders", "--yes")
    away.start()
    until("the stray replica is counted", WAIT, lambda: away.metric("moldau_stray_replicas") == 1)
    check(not os.path.exists(away.partition_folder("orders", 0)), "the deleted topic's directory is still there")
    until("health reports it", WAIT, lambda: "stray-replicas" in cluster.findings())
    cluster.await_healthy()

    procedure.run(cluster, away)
    equal(len(glob.glob(backup_of(away) + "/orders-0.*-stray")), 1, "directories that were saved")
    until("no stray replica is counted", WAIT, lambda: away.metric("moldau_stray_replicas") == 0)


def diverge(site):
    """The last leader loses a segment unnoticed and commits a record of its own. Returns where the logs diverge."""
    cluster = site.cluster()
    cluster.create("orders", SMALL_SEGMENTS, "min.insync.replicas=1")
    cluster.produce("orders", RECORDS)
    *followers, leader = cluster.brokers
    stop(cluster.brokers)
    end = remove_newest_segment_unnoticed(leader, "orders")
    leader.settings["controlled.shutdown.enable"] = "false"  # else its next stop waits for followers to catch up
    leader.start()
    cluster.await_in_sync("orders", [leader])
    cluster.produce("orders", ["the-leaders"])
    start_together(followers)
    followers[0].restart()
    until("both followers report it", WAIT, lambda: all(each.metric("moldau_diverged_replicas") for each in followers))
    until("health reports it", WAIT, lambda: "replica-diverged" in cluster.findings())
    check(not cluster.is_healthy(), "the cluster is healthy with diverged replicas")
    return cluster, end


def resolve_divergence(procedure, site):
    for keeps_leader in True, False:
        cluster, end = diverge(site)
        procedure.run(cluster, cluster.broker(3), blocks=1 if keeps_leader else None, **NAMES)
        await_ready(cluster)
        cluster.await_in_sync("orders", cluster.brokers)
        leaders = RECORDS[:end - cluster.first_offset] + ["the-leaders"]
        kept, saved = (leaders, RECORDS) if keeps_leader else (RECORDS, leaders)
        equal(cluster.consume("orders"), kept, "the records that were chosen")
        copy = os.path.join(backup_of(cluster.broker(1 if keeps_leader else 3)), "orders-0")
        shown = subprocess.run([site.binaries + "/moldau", "log", "dump", "--records", copy], capture_output=True)
        equal([value for value in saved if value.encode() not in shown.stdout], [], "records that were not saved")
        stop(cluster.brokers + cluster.controllers)


def take_over(procedure, site):
    source = site.cluster(brokers=1)
    source.create("orders")
    before, after = numbered(9, "before"), numbered(9, "after")
    source.client("idempotent", "orders", *before)
    equal(source.client("delete", "orders", "6"), "deleted", "DeleteRecords")
    stop(source.brokers + source.controllers)
    cluster = site.cluster()
    variables = {"TOPIC": "orders", "PARTITIONS": "1", "SOURCE": source.broker(1).logs}
    procedure.run(cluster, blocks=1, **variables)
    until("every broker has its replica", WAIT, lambda: all(
        os.path.isdir(each.partition_folder("orders", 0)) for each in cluster.brokers))

    procedure.run(cluster, **variables)
    await_ready(cluster)
    cluster.client("idempotent", "orders", *after)
    equal(cluster.consume("orders"), before[6:] + after, "the records that were not deleted")
    stop(cluster.brokers)
    start_together(cluster.brokers)
    cluster.await_healthy()
    equal(cluster.consume("orders"), before[6:] + after, "the records after a restart")


TESTS = {
    "Back up and restore the controllers": restore_controllers,
    "Replace a controller": replace_controller,
    "Replace a lost disk": replace_disk,
    "Repair a damaged replica": repair_replica,
    "A segment is missing": give_up_segment,
    "Replicas differ": rebuild_differing_replicas,
    "A batch is damaged on every replica": restore_segment,
    "A coordinator's partition does not load": truncate_damaged_offsets,
    "All replicas are damaged or lost": recover_partition,
    "Force an unclean leader election": elect_unclean,
    "Stray replicas": remove_strays,
    "Restore a broker's disk from a snapshot": lambda _, site: recent_snapshot(2, site),
    "Committed records were truncated": resolve_divergence,
    "Take over another cluster's data": take_over,
}


def follow(heading, site):
    procedure = Procedure(heading)
    TESTS[heading](procedure, site)
    equal(procedure.blocks, [], "commands that the test did not run")


def run_recovery(suite, binaries):
    suite.run("recovery: every procedure in the manual has a test",
              lambda: equal(sorted(procedures()), sorted(TESTS), "the page's sections"))
    run_each(suite, binaries, {f"recovery: {heading}": functools.partial(follow, heading) for heading in TESTS})
