"""A release fills a bucket and is killed. This tree's programs go on with its data, or restore from its backup."""

import functools
from pathlib import Path

from harness import link, releases
from harness.checks import check, equal
from harness.cluster import Commands
from harness.gateway import Gateway
from harness.wait import until
from tiered.backups import (
    PROMPT,
    TIERED,
    await_bucket,
    await_retention,
    consume,
    lines,
    lose,
    new_node,
    output,
    reported,
    restore,
)
from tiered.test_undo import now


def local_segments(node):
    """Returns their base offsets. An empty active segment has no file, so there may be none."""
    return [int(path.stem) for path in Path(node.partition_folder("orders", 0)).iterdir() if path.suffix == ".log"]


def fill(old, sites, minio):
    """Returns a killed node whose first records are only in the bucket, and the ID of a schema."""
    node = new_node(sites, minio)
    node.binary = str(old / "moldau")
    node.start()
    commands, gateway = Commands(str(old), node.bootstrap), Gateway(sites.new_folder(), old, node.bootstrap)
    gateway.start()
    commands.run("topic", "create", "orders", *TIERED, "-c", "local.retention.ms=1", "-c", "segment.ms=1")
    for start in range(0, 30, 10):
        commands.run("produce", "orders", "-z", "zstd", lines=lines(start, start + 10))
        await_bucket([node])
    until("the first segments are only in the bucket", link.TIMEOUT,
          lambda: all(base >= 20 for base in local_segments(node)))
    commands.run("group", "seek", "billing", "--topic", "orders", "--to", "5", "--execute")
    schema_id = gateway.call("POST", "/subjects/orders-value/versions", {"schema": '"long"'})["id"]
    await_bucket([node])
    gateway.kill()
    node.kill()
    return node, schema_id


def check_application(sites, node, schema_id, end, committed):
    """The records up to `end` are there, and ten more can be added."""
    commands, gateway = sites.commands(node.bootstrap), Gateway(sites.new_folder(), sites.binaries, node.bootstrap)
    gateway.start()
    equal(gateway.call("GET", f"/schemas/ids/{schema_id}")["schema"], '"long"', "the schema")
    gateway.stop()
    commands.run("produce", "orders", lines=lines(end, end + 10))
    equal(consume(commands, "orders"), lines(0, end + 10), "the records")
    equal(output(commands, "consume", "orders", "-g", "billing", "-e"), lines(committed, end + 10),
          "what the group reads")


def goes_on(old, sites):
    minio = sites.start_minio()
    node, schema_id = fill(old, sites, minio)
    node.binary = str(sites.binaries / "moldau")
    node.start()
    check_application(sites, node, schema_id, end=30, committed=5)
    # The bucket now has objects of both releases.
    await_bucket([node])
    lose(node)
    restored = new_node(sites, minio, "--restore")
    restored.start()
    check_application(sites, restored, schema_id, end=40, committed=40)


def is_restored(old, sites):
    minio = sites.start_minio()
    node, schema_id = fill(old, sites, minio)
    lose(node)
    drill = new_node(sites, minio, "--restore-read-only", settings={"moldau.s3.restore.rewind": "false"})
    drill.start()
    check_application(sites, drill, schema_id, end=30, committed=5)
    # The backup does not tell the old brokers' retention, and that of the new ones must not apply.
    restored, commands = restore(sites, minio, {"log.retention.ms": "1"})
    await_retention(restored, commands)
    check(reported(commands, kind="not-restored", topic="orders", start_offset=30), "the report should name the end")
    # The backup has no ends, and the group had no offset half an hour before it.
    check_application(sites, restored, schema_id, end=30, committed=0)


def runs_beside(old, sites):
    """Each time of the upgrade can be restored afterwards."""
    cluster = sites.new_cluster(2, 1, {**PROMPT, **sites.start_minio().settings("prod"), "min.insync.replicas": "1"})
    for member in cluster.members():
        member.binary = str(old / Path(member.binary).name)
    cluster.start()
    commands, times = sites.commands(cluster.bootstrap), []
    commands.run("topic", "create", "orders", "-r", "2", *TIERED, "-c", "local.retention.ms=1")
    first, second, new = *cluster.brokers, sites.binaries
    for member, release in (first, new), (first, old), (second, new), (first, new), (cluster.controllers[0], new):
        commands.run("produce", "orders", lines=lines(10 * len(times), 10 * len(times) + 10))
        await_bucket(cluster.brokers)
        times.append(now())
        member.binary = str(release / Path(member.binary).name)
        member.restart()
        until("the cluster is healthy", link.TIMEOUT,
              lambda: commands.run("cluster", "health", code=None).startswith("healthy"))
        equal(consume(commands, "orders"), lines(0, 10 * len(times)), "the records")
    check("needs feature version" in commands.run("loss", "list", code=1), "no losses are recorded yet")
    until("the restarted controller has a heartbeat of each broker", link.TIMEOUT,
          lambda: "upgrade finalize`" in commands.run("cluster", "upgrade", "status"))
    commands.run("cluster", "upgrade", "finalize", "--yes")
    await_bucket(cluster.brokers)
    for count, time in enumerate(times, 1):
        commands.run("topic", "restore", "orders", "--time", time, "--as", f"copy{count}")
        equal(consume(commands, f"copy{count}"), lines(0, 10 * count), f"the records of {time}")


def run_released(suite, sites):
    for title, test in (("a bucket of {} goes on", goes_on), ("a backup of {} is restored", is_restored),
                        ("brokers of {} run beside these", runs_beside)):
        for name, old in releases.at_hand(suite, f"released: {title}", releases.WITH_GATEWAY, sites.long):
            sites.run(suite, name, functools.partial(test, old), long=test is runs_beside)
