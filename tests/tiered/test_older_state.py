"""Tests that a cluster reports what its bucket has beyond its own state, and follows the advice of those reports."""

import re
import time

from harness import link
from harness.checks import Failed, check, equal
from harness.cluster import Commands
from harness.minio import TieredSites
from harness.suite import Suite
from harness.wait import until, until_equal
from tiered.backups import TIERED, await_backup, await_bucket, consume, lines, lose, output, reported, stop_uploads
from tiered.prefixes import fill, keys_of
from tiered.raw_topic import RawTopic
from tiered.test_ownership import await_finding, check_records, clone_of, follow_advice, start_production
from tiered.test_restore import start_node

TAKE_OVER = "moldau.s3.take.over.generation"
EAGER = {f"moldau.s3.{key}.ms": "50" for key in ("cleanup.interval", "orphan.interval", "orphan.grace", "delete.grace",
                                                 "deleted.retention")} | {"moldau.s3.backup.retention.ms": "1000"}


def await_loss(commands: Commands, saying: str) -> str:
    return until(f"a loss that says {saying!r}", link.TIMEOUT, lambda: next(
        (str(loss["message"]) for loss in reported(commands) if saying in loss["message"]), ""))


def named_time(message: str) -> str:
    return str(re.findall(r"moldau\.s3\.restore=(\S+Z)", message)[0])


def seek(commands: Commands, offset: int) -> None:
    commands.run("group", "seek", "g", "--topic", "orders", "--to", str(offset), "--execute")


def check_group(commands: Commands, offset: int) -> None:
    equal(output(commands, "consume", "orders", "--group", "g", "--count", "1"), f"{offset}\n", "the group's record")


def old_retention_waits(sites: TieredSites) -> None:
    minio = sites.start_minio()
    production = start_production(sites, minio)
    before = sites.commands(production.bootstrap)
    before.run("topic", "create", "kept", *TIERED, "-c", "retention.ms=3600000")
    production.pause()
    snapshot = clone_of(sites, minio, production)
    production.resume()
    before.run("config", "set", "topic", "kept", "retention.ms=-1")
    RawTopic(production, "kept").produce({"records": [[None, "old"]], "time": int(time.time() - 7200) * 1000})
    await_bucket([production])
    lose(production)
    snapshot.start()
    commands = sites.commands(snapshot.bootstrap)
    check("other configs of kept" in await_loss(commands, "is older than"), f"{reported(commands)}")
    fill(sites, snapshot, 10, 20)
    snapshot.restart()
    fill(sites, snapshot, 20, 30)
    equal(consume(commands, "kept"), "old\n", "the record that the newer retention keeps")
    equal(len(reported(commands)), 1, "the number of losses")
    commands.run("loss", "acknowledge", "--all")
    until_equal("the offsets", link.TIMEOUT, lambda: link.offsets(snapshot.bootstrap, "kept"), [(1, 1)])


def old_retention_in_an_outage_is_undone(sites: TieredSites) -> None:
    minio = sites.start_minio()
    production, proxy = start_production(sites, minio), sites.start_proxy(minio)
    before = sites.commands(production.bootstrap)
    before.run("topic", "create", "kept", *TIERED)
    before.run("produce", "kept", lines="old\n")
    await_bucket([production])
    production.pause()
    snapshot = clone_of(sites, minio, production, proxy)
    production.resume()
    before.run("config", "set", "topic", "kept", "retention.ms=-1")
    await_backup(production)
    lose(production)
    proxy.set(refused=1)
    snapshot.settings |= EAGER | {"log.retention.ms": "1"}
    snapshot.start()
    until("the record expires", link.TIMEOUT, lambda: link.offsets(snapshot.bootstrap, "kept") == [(1, 1)],
          retry_on=(Failed,))
    proxy.set()
    commands = sites.commands(snapshot.bootstrap)
    when = named_time(await_loss(commands, "is older than"))
    fill(sites, snapshot, 10, 30)
    commands.run("topic", "restore", "kept", "--time", when, "--as", "former")
    equal(consume(commands, "former"), "old\n", "the restored topic")


def records_left_behind_come_back(sites: TieredSites) -> None:
    """Production has moved to other directories since the snapshot, so its later records look like a clone's."""
    minio = sites.start_minio()
    production = start_production(sites, minio)
    production.stop()
    snapshot, moved = clone_of(sites, minio, production), clone_of(sites, minio, production)
    moved.start()
    fill(sites, moved, 10, 30)
    lose(moved)
    segments = set(keys_of(minio, ".log"))
    snapshot.settings |= EAGER | {"moldau.s3.restore.read.only": "true"}
    snapshot.start()
    await_finding(sites, snapshot, "bucket-clone")
    del snapshot.settings["moldau.s3.restore.read.only"]
    snapshot.restart()
    await_finding(sites, snapshot, "bucket-clone", "records behind")
    follow_advice(sites, snapshot, "bucket-clone", TAKE_OVER)
    commands = sites.commands(snapshot.bootstrap)
    when = named_time(await_loss(commands, "has taken the prefix"))
    fill(sites, snapshot, 10, 200)
    drill, _ = start_node(sites, minio, "--restore-read-only", "--restore", when)
    check_records(sites, drill, lines(0, 30))
    commands.run("topic", "restore", "orders", "--time", when, "--as", "former", code=None)
    equal(consume(commands, "former"), lines(0, 30), "the restored topic")
    commands.run("loss", "acknowledge", "--all")
    until("they are deleted", link.TIMEOUT, lambda: segments - set(keys_of(minio, ".log")))


def offsets_survive_a_take_back(sites: TieredSites) -> None:
    minio = sites.start_minio()
    production = start_production(sites, minio)
    commands = sites.commands(production.bootstrap)
    commands.run("topic", "create", "out", *TIERED)
    stop_uploads(commands, "out")
    seek(commands, 7)
    await_backup(production)
    lose(start_node(sites, minio, "--restore", "--restore-force")[0])
    commands.run("produce", "out", lines="x\n")
    seek(commands, 9)
    follow_advice(sites, production, "bucket-not-owned", TAKE_OVER)
    until("it owns the prefix", link.TIMEOUT, lambda: production.metric("moldau_s3_owner"))
    await_backup(production)
    lose(production)
    check_group(start_node(sites, minio, "--restore")[1], 7)


def restore_is_repeated(sites: TieredSites) -> None:
    minio = sites.start_minio()
    node, commands = start_node(sites, minio, settings={"moldau.s3.backup.topics": "prices",
                                                        "moldau.s3.backup.retention.ms": "9999999999"})
    fill(sites, node, 0, 10)
    commands.run("topic", "create", "prices", "-c", "cleanup.policy=compact")
    commands.run("produce", "prices", "-K", ":", lines="a:1\n")
    commands.run("topic", "create", "out", *TIERED)
    stop_uploads(commands, "out")
    commands.run("produce", "out", lines="x\n")
    seek(commands, 9)
    await_backup(node)
    lose(node)

    node, commands = start_node(sites, minio, "--restore")
    when = named_time(await_loss(commands, "To repeat this restore"))
    await_loss(commands, "backup.retention.ms=9999999999")
    await_loss(commands, "backup.topics: prices")
    node.restart()
    commands.run("produce", "prices", "-K", ":", lines="b:2\n")
    await_backup(node)
    lose(node)
    node, commands = start_node(sites, minio, "--restore", "2999-01-01T00:00:00Z")
    check("is in the future" in node.log(), node.log())
    equal(consume(commands, "prices"), "1\n2\n", "the compacted topic after two restores")
    lose(node)
    check_group(start_node(sites, minio, "--restore", when, settings={"moldau.s3.restore.rewind": "false"})[1], 9)


def run_older_state(suite: Suite, sites: TieredSites) -> None:
    tests = {"the retention of a snapshot waits": old_retention_waits,
             "what it expires in an outage comes back": old_retention_in_an_outage_is_undone,
             "records that a take-back leaves come back": records_left_behind_come_back,
             "offsets survive a take-back": offsets_survive_a_take_back,
             "a restore is repeated": restore_is_repeated}
    for name, test in tests.items():
        sites.run(suite, f"older state: {name}", test, long=True)
