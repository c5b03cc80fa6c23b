"""Tests that one cluster writes under a prefix, beside drills, clones and forgotten restores."""

import functools
import re
import subprocess
from typing import Any

from harness import link
from harness.checks import check, equal
from harness.minio import Minio, TieredSites
from harness.node import Moldau
from harness.process import run
from harness.s3_proxy import FaultProxy
from harness.suite import Suite
from harness.wait import until, until_equal
from tiered.backups import TIERED, acknowledge_only, await_bucket, consume, lines, lose, new_node, reported, restore
from tiered.prefixes import fill
from tiered.raw_topic import EARLIEST_LOCAL, RawTopic
from tiered.test_outage import findings
from tiered.test_restore import expect_refusal, start_node

# The heartbeat of a cluster that is meant to run must not expire on a busy machine.
LEASE = {"moldau.s3.owner.timeout.ms": "4000"}
CHANGES = ("PUT", "POST", "DELETE")


def start_production(sites: TieredSites, minio: Minio, proxy: FaultProxy | None = None) -> Moldau:
    node, _ = start_node(sites, minio, settings={**LEASE, **minio.settings("prod", proxy)})
    fill(sites, node, 0, 10)
    return node


def clone_of(sites: TieredSites, minio: Minio, original: Moldau, proxy: FaultProxy | None = None) -> Moldau:
    clone = new_node(sites, minio, settings={**LEASE, **minio.settings("prod", proxy)})
    subprocess.run(["cp", "-aT", original.data, clone.data], check=True)
    return clone


def await_finding(sites: TieredSites, node: Moldau, kind: str, saying: str = "") -> str:
    def message() -> str:
        text = str(findings(sites.commands(node.bootstrap)).get(kind, {}).get("message", ""))
        return text if saying in text else ""
    return until(f"the finding {kind}", link.TIMEOUT, message)


def await_healthy(sites: TieredSites, node: Moldau, *notices: str) -> None:
    commands = sites.commands(node.bootstrap)
    until_equal("the findings", link.TIMEOUT, lambda: tuple(findings(commands)), notices)
    commands.run("cluster", "health")


def follow_advice(sites: TieredSites, node: Moldau, kind: str, key: str) -> None:
    """Restarts the node with the value for `key` that its health names."""
    node.settings[key] = re.findall(rf"{key}=(\S+)\.$", await_finding(sites, node, kind, f"{key}="))[0]
    node.restart()


def check_records(sites: TieredSites, node: Moldau, expected: str) -> None:
    equal(consume(sites.commands(node.bootstrap), "orders"), expected, "the records")


def drill_only_reads(sites: TieredSites) -> None:
    """The drill's proxy denies all changes, as a policy for readers would, and counts the attempts."""
    minio = sites.start_minio()
    production, proxy = start_production(sites, minio), sites.start_proxy(minio)
    proxy.set(denied=CHANGES)
    eager = {f"moldau.s3.{key}.ms": "50" for key in ("cleanup.interval", "orphan.interval", "delete.delay")}
    drill, commands = start_node(sites, minio, "--restore-read-only", settings=eager | minio.settings("prod", proxy))
    fill(sites, production, 10, 20)
    commands.run("produce", "orders", lines="rehearsed\n")
    drill.restart()
    mistaken = run([sites.binaries / "moldau", "dev", "--restore-read-only", "--data-dir", production.data], ok=False)
    check("has the data of another cluster" in mistaken.err, mistaken.text())
    drill.flags.remove("--restore-read-only")
    drill.restart()
    check_records(sites, drill, lines(0, 10) + "rehearsed\n")
    commands.run("loss", "acknowledge", "--all")
    await_healthy(sites, drill, "bucket-read-only")
    equal(re.findall(r"(?m)^moldau_(s3_owner|backup_age_seconds|tier_copy_lag_seconds)", drill.get("/metrics")), [],
          "the series that would fire alerts")
    commands.run("topic", "delete", "orders", "--yes")
    fill(sites, production, 20, 30)
    drill.stop()
    equal(set(proxy.counts()), {"GET", "LIST"}, "the drill's requests")
    check_records(sites, production, lines(0, 30))
    await_healthy(sites, production)


def restore_waits_out_an_outage(only: str, sites: TieredSites) -> None:
    """The restore gets the bucket back first, while production's heartbeat looks expired."""
    minio = sites.start_minio()
    ours, theirs = sites.start_proxy(minio), sites.start_proxy(minio)
    production = start_production(sites, minio, ours)
    for proxy in ours, theirs:
        proxy.set(refused=1, only=only)
    forgotten = new_node(sites, minio, "--restore", settings={**LEASE, **minio.settings("prod", theirs)})
    forgotten.launch()
    until("the outage has lasted", link.TIMEOUT,
          lambda: production.metric("moldau_s3_owner") == 0 and theirs.counts()["refused"] > 20)
    theirs.set()
    until("the restore uses the bucket", link.TIMEOUT, lambda: minio.objects("prod/moldau/owners/watch"))
    ours.set()
    until("the restore ends", link.TIMEOUT, lambda: not forgotten.alive())
    check("still running" in forgotten.log(), forgotten.log())
    fill(sites, production, 10, 20)
    production.stop()
    expect_refusal(forgotten, "or was when this restore began")
    forgotten.flags.append("--restore-force")
    forgotten.start()
    check_records(sites, forgotten, lines(0, 20))


def superseded_owner_comes_back(sites: TieredSites) -> None:
    minio = sites.start_minio()
    production = start_production(sites, minio)
    other, commands = start_node(sites, minio, "--restore", "--restore-force")
    commands.run("produce", "orders", lines="foreign\n")
    await_bucket([other])
    sites.commands(production.bootstrap).run("produce", "orders", lines=lines(10, 20))
    follow_advice(sites, production, "bucket-not-owned", "moldau.s3.take.over.generation")
    fill(sites, production, 20, 30)
    check_records(sites, production, lines(0, 30))
    acknowledge_only(sites.commands(production.bootstrap), "has taken the prefix")
    await_healthy(sites, production)
    await_finding(sites, other, "bucket-not-owned", "generation 3")
    # The forgotten config must not take the prefix from a later owner.
    production.kill()
    check_records(sites, restore(sites, minio)[0], lines(0, 30))
    production.start()
    await_finding(sites, production, "bucket-not-owned", "take.over.generation=4")


def copy_objects(source: Minio, target: Minio, prefix: str) -> None:
    for key in source.objects("prod/"):
        status, body = source.request("GET", key)
        if status == 200:
            target.put(prefix + key.removeprefix("prod"), body)


def clone_only_reads(was_stopped: bool, sites: TieredSites) -> None:
    minio = sites.start_minio()
    production, proxy = start_production(sites, minio), sites.start_proxy(minio)
    (production.stop if was_stopped else production.pause)()
    clone = clone_of(sites, minio, production, proxy)
    (production.start if was_stopped else production.resume)()
    await_healthy(sites, production)
    clone.start()
    sites.commands(clone.bootstrap).run("produce", "orders", lines=lines(100, 110))
    await_finding(sites, clone, "bucket-clone")
    fill(sites, production, 10, 30)
    check_records(sites, clone, lines(0, 10) + lines(100, 110))
    equal(set(proxy.counts()), {"GET", "LIST"}, "the clone's requests")

    copy_objects(minio, minio, "staging")
    clone.settings |= {"moldau.s3.prefix": "staging", "moldau.s3.moved.from": f"{minio.bucket}/prod"}
    clone.restart()
    fill(sites, clone, 20, 30)
    check_records(sites, clone, lines(0, 10) + lines(100, 110) + lines(20, 30))
    check_records(sites, production, lines(0, 30))
    acknowledge_only(sites.commands(clone.bootstrap), "has taken the prefix")
    for node in clone, production:
        await_healthy(sites, node)


def clone_starts_first(sites: TieredSites) -> None:
    """A clone that is declared leaves the prefix alone. Another one gets it, and the original takes it back."""
    minio = sites.start_minio()
    production = start_production(sites, minio)
    production.stop()
    declared, clone = clone_of(sites, minio, production), clone_of(sites, minio, production)
    declared.settings["moldau.s3.restore.read.only"] = "true"
    declared.start()
    await_finding(sites, declared, "bucket-clone", "read.only is set")
    del declared.settings["moldau.s3.restore.read.only"]
    declared.restart()
    await_finding(sites, declared, "bucket-clone", "is a clone")
    clone.start()
    sites.commands(clone.bootstrap).run("produce", "orders", lines=lines(100, 110))
    fill(sites, clone, 20, 30)
    clone.stop()
    production.start()
    follow_advice(sites, production, "bucket-clone", "moldau.s3.take.over.generation")
    fill(sites, production, 10, 20)
    check_records(sites, production, lines(0, 20))
    clone.start()
    await_finding(sites, clone, "bucket-not-owned", "taken over")


def records_of_another_copy_are_reported(sites: TieredSites) -> None:
    """The second copy could be a snapshot of the first, or its original on another machine."""
    minio = sites.start_minio()
    production = start_production(sites, minio)
    production.stop()
    first, second = clone_of(sites, minio, production), clone_of(sites, minio, production)
    first.start()
    fill(sites, first, 10, 20)
    await_healthy(sites, first)
    first.stop()
    second.start()
    await_finding(sites, second, "records-lost")
    loss, = reported(sites.commands(second.bootstrap), kind="application")
    check("Another copy" in loss["message"], str(loss))
    fill(sites, second, 20, 30)
    check_records(sites, second, lines(0, 30))


def restart_in_place_does_not_wait(sites: TieredSites) -> None:
    """A wait for this timeout would outlast the test."""
    node, _ = start_node(sites, sites.start_minio(), settings={"moldau.s3.owner.timeout.ms": "3600000"})
    fill(sites, node, 0, 10)
    node.kill()
    node.start()
    fill(sites, node, 10, 20)
    await_healthy(sites, node)


def cluster_moves_to_another_bucket(sites: TieredSites) -> None:
    """The cluster has been restored before, so its objects are of two generations."""
    minio, target = sites.start_minio(), Minio(sites.new_folder(), bucket="elsewhere")
    target.start()
    lose(start_production(sites, minio))
    node, commands = restore(sites, minio)
    commands.run("loss", "acknowledge", "--all")
    fill(sites, node, 10, 20)
    node.settings |= target.settings("moved")
    node.restart()
    follow_advice(sites, node, "bucket-not-owned", "moldau.s3.moved.from")
    await_finding(sites, node, "bucket-not-owned", "is no copy")
    node.stop()
    copy_objects(minio, target, "moved")
    minio.kill()
    node.start()
    fill(sites, node, 20, 30)
    check_records(sites, node, lines(0, 30))
    equal(reported(commands), [], "the losses")
    lose(node)
    check_records(sites, restore(sites, target, target.settings("moved"))[0], lines(0, 30))


def missing_permissions_are_reported(sites: TieredSites) -> None:
    minio = sites.start_minio()
    proxy = sites.start_proxy(minio)
    proxy.set(denied=["GET"])
    node, commands = start_node(sites, minio, settings=minio.settings("prod", proxy))

    def missing() -> list[str]:
        return [each for each in ("write", "read", "delete")
                if node.metric("moldau_s3_permission_missing", f'operation="{each}"')]

    await_finding(sites, node, "bucket-permission", "may not read")
    equal(missing(), ["read"], "the missing permissions")
    commands.run("cluster", "health", code=1)
    commands.run("topic", "create", "orders", *TIERED, "-c", "local.retention.ms=1")
    commands.run("produce", "orders", lines=lines(0, 10))
    until("the segment is uploaded", link.TIMEOUT, lambda: node.metric("moldau_tier_remote_segments"))
    commands.run("topic", "create", "expiring", "-c", "retention.ms=1")
    commands.run("produce", "expiring", lines="x\n")
    until_equal("the offsets after retention", link.TIMEOUT, lambda: link.offsets(node.bootstrap, "expiring"), [(1, 1)])
    topic = RawTopic(node, "orders")
    equal(topic.offset(EARLIEST_LOCAL), 0, "the local start")

    proxy.set(denied=["POST", "DELETE"])
    until_equal("the missing permissions", link.TIMEOUT, missing, ["delete"])
    until_equal("the local start", link.TIMEOUT, lambda: topic.offset(EARLIEST_LOCAL), 10)
    proxy.set()
    await_healthy(sites, node)


def run_ownership(suite: Suite, sites: TieredSites) -> None:
    sites.run(suite, "ownership: a drill only reads", drill_only_reads)
    sites.run(suite, "ownership: missing permissions are reported", missing_permissions_are_reported)
    tests: dict[str, Any] = {
        "a forgotten restore waits out an outage": functools.partial(restore_waits_out_an_outage, ""),
        "a forgotten restore waits out failing writes": functools.partial(restore_waits_out_an_outage, "PUT "),
        "a superseded owner takes the prefix back": superseded_owner_comes_back,
        "a clone of a running node only reads, and moves": functools.partial(clone_only_reads, False),
        "a clone of a stopped node only reads, and moves": functools.partial(clone_only_reads, True),
        "a clone starts while the original is stopped": clone_starts_first,
        "the records of another copy are reported": records_of_another_copy_are_reported,
        "a restart in place does not wait": restart_in_place_does_not_wait,
        "a cluster moves to another bucket": cluster_moves_to_another_bucket}
    for name, test in tests.items():
        sites.run(suite, f"ownership: {name}", test, long=True)
