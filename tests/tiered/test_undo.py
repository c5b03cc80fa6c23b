"""Undoes accidents with `moldau topic restore`, and with a restore of the whole cluster to the time before them."""

import datetime
import json
import os
import re
import shutil
from pathlib import Path
from typing import Any

from confluent_kafka import Producer

from harness import link
from harness.checks import check, equal
from harness.cluster import Commands
from harness.minio import Minio, TieredSites
from harness.node import Moldau, Settings
from harness.suite import Suite
from harness.wait import until
from tiered.backups import PROMPT, TIERED, await_backup, await_bucket, consume, lines, lose, new_node, output
from tiered.raw_topic import RawTopic

INCOMPLETE = 7
# Only the first setting keeps deleted objects for longer than a moment.
KEEPING = {"moldau.s3.deleted.retention.ms": "3600000", "moldau.s3.delete.grace.ms": "0",
           "moldau.s3.delete.delay.ms": "0", "moldau.s3.cleanup.interval.ms": "500"}


def now() -> str:
    return datetime.datetime.now(datetime.UTC).isoformat(timespec="milliseconds")


def start(sites: TieredSites, minio: Minio, *flags: str, settings: Settings | None = None) -> tuple[Moldau, Commands]:
    node = new_node(sites, minio, *flags, settings={**KEEPING, **(settings or {})})
    node.start()
    return node, sites.commands(node.bootstrap)


def restore(commands: Commands, topic: str, time: str, name: str, *words: str, code: int | None = 0) -> Any:
    answer = commands.run("topic", "restore", topic, "--time", time, "--as", name, "--json", *words, code=code)
    return json.loads(answer)


def missing(result: Any) -> list[tuple[int, int | None]]:
    return [(each["start_offset"], each["end_offset"]) for each in result["missing"]]


def last_restore(commands: Commands) -> Any:
    return json.loads(commands.run("topic", "restore", "--list", "--json"))["restores"][-1]


def keys(minio: Minio, topic: str, suffix: str) -> list[str]:
    return sorted(key for key in minio.objects(f"prod/{topic}-") if key.endswith(suffix))


def fill(node: Moldau, commands: Commands, first: int, segments: int) -> None:
    for start_offset in range(first, first + 10 * segments, 10):
        commands.run("produce", "orders", "-p", "0", lines=lines(start_offset, start_offset + 10))
        await_bucket([node])


def every_accident(sites: TieredSites) -> None:
    minio = sites.start_minio()
    node, commands = start(sites, minio)
    emptied, deleted = ("expired", "trimmed", "untiered"), ("deleted", "reused")
    commands.run("topic", "create", *emptied, *deleted, *TIERED, "-c", "local.retention.ms=1")
    for topic in emptied + deleted:
        commands.run("produce", topic, lines=lines(0, 1000))
    await_bucket([node])
    until("the local copy is freed", link.TIMEOUT,
          lambda: not os.path.exists(os.path.join(node.partition_folder("untiered", 0), f"{0:020}.log")))
    stored = {topic: link.batches(node.bootstrap, topic, 0) for topic in emptied + deleted}
    manifests = {topic: keys(minio, topic, ".manifest")[0] for topic in emptied}
    time = now()

    commands.run("topic", "alter", "expired", "-c", "retention.ms=1")
    commands.run("topic", "delete-records", "trimmed", "--before", "1000", "--yes")
    commands.run("topic", "alter", "untiered", "-c", "remote.storage.enable=false",
                 "-c", "remote.log.delete.on.disable=true")
    commands.run("topic", "delete", *deleted, "--yes")
    commands.run("topic", "create", "reused", *TIERED)
    commands.run("produce", "reused", lines="other\n")
    until("the records have left the manifests", link.TIMEOUT,
          lambda: all(keys(minio, topic, ".manifest")[0] != manifests[topic] for topic in emptied))

    check("never overwrites" in commands.run("topic", "restore", "reused", "--time", time, code=1), "the refusal")
    for topic, batches in stored.items():
        name = topic if topic == "deleted" else f"{topic}2"
        # Nothing shows that a deleted topic got no record between its last upload and the time.
        result = restore(commands, topic, time, name, code=None if topic in deleted else 0)
        equal(missing(result), [] if result["state"] == "done" else [(1000, None)], f"what {name} lacks")
        equal(consume(commands, name), lines(0, 1000), f"the records of {name}")
        equal(link.batches(node.bootstrap, name, 0), batches, f"the batches of {name}")
    equal([consume(commands, topic) for topic in (*emptied, "reused")], ["", "", "", "other\n"], "the sources")
    lose(node)

    _, commands = start(sites, minio, "--restore", time)
    for topic in stored:
        equal(consume(commands, topic), lines(0, 1000), f"{topic} in the restored cluster")


def late_uploads_and_transactions(sites: TieredSites) -> None:
    minio = sites.start_minio()
    node, commands = start(sites, minio)
    commands.run("topic", "create", "orders", *TIERED, "-c", "moldau.remote.upload.max.ms=-1")
    await_backup(node)
    client = {"bootstrap.servers": node.bootstrap}
    plain, writer = Producer({**client, "enable.idempotence": True}), Producer({**client, "transactional.id": "w"})
    plain.produce("orders", b"first")
    plain.flush(link.TIMEOUT)
    writer.init_transactions(link.TIMEOUT)
    for value, end in ((b"aborted", writer.abort_transaction), (b"committed", writer.commit_transaction),
                       (b"open", writer.commit_transaction)):
        writer.begin_transaction()
        writer.produce("orders", value)
        writer.flush(link.TIMEOUT)
        time = now()
        await_backup(node)
        end(link.TIMEOUT)
    commands.run("produce", "orders", lines="later\n")
    refusal = commands.run("topic", "restore", "orders", "--time", time, "--as", "copy", code=1)
    check("have not been uploaded" in refusal, refusal)

    commands.run("topic", "alter", "orders", "-c", "moldau.remote.upload.max.ms=3600000")
    restore(commands, "orders", time, "copy", "--no-wait")
    until("the restore waits", link.TIMEOUT, lambda: "source has uploaded" in last_restore(commands)["message"])
    commands.run("topic", "alter", "orders", "-c", "moldau.remote.upload.max.ms=100")
    until("the restore is done", link.TIMEOUT, lambda: last_restore(commands)["state"] == "done")
    # This batch has the producer ID and the sequence of the first one, and is no duplicate.
    plain.produce("copy", b"second")
    equal(plain.flush(link.TIMEOUT), 0, "the unsent records")
    writer.begin_transaction()
    writer.produce("copy", b"third")
    writer.commit_transaction(link.TIMEOUT)
    equal(consume(commands, "copy"), "first\ncommitted\nsecond\nthird\n", "the committed records")


def later_records_with_old_timestamps(sites: TieredSites) -> None:
    """The idle cluster writes no backup between the time and these records."""
    node, commands = start(sites, sites.start_minio())
    commands.run("topic", "create", "orders", *TIERED)
    fill(node, commands, 0, 1)
    earlier_ms, time = int(datetime.datetime.now().timestamp() - 60) * 1000, now()
    await_backup(node)
    RawTopic(node, "orders").produce({"records": [[None, "later"]], "time": earlier_ms})
    await_bucket([node])
    restore(commands, "orders", time, "copy")
    equal(consume(commands, "copy"), lines(0, 10), "the restored records")


def missing_records_are_named(sites: TieredSites) -> None:
    minio = sites.start_minio()
    node, commands = start(sites, minio)
    commands.run("topic", "create", "orders", *TIERED, "-c", "retention.ms=3600000")
    commands.run("topic", "create", "local")
    fill(node, commands, 0, 3)
    commands.run("topic", "alter", "orders", "-c", "moldau.remote.upload.max.ms=-1")
    commands.run("produce", "orders", lines=lines(30, 35))
    time = now()
    commands.run("topic", "delete-records", "orders", "--before", "35", "--yes")
    minio.delete(keys(minio, "orders", ".log")[1])
    for words, saying in ((("local", "--time", time), "No tiered topic"),
                          (("orders", "--time", "2020-01-01"), "The oldest is from"),
                          (("orders", "--time", time, "-c", "retention.ms=soon"), "retention.ms"),
                          (("orders", "--time", time, "-c", "cleanup.policy=compact"), "compact"),
                          (("orders", "--time", "2200-01-01"), "in the past")):
        refusal = commands.run("topic", "restore", *words, "--as", "copy", code=None)
        check(saying in refusal and "copy" not in commands.run("topic", "list"), refusal)

    result = restore(commands, "orders", time, "copy", code=INCOMPLETE)
    equal(missing(result), [(10, 20), (30, 35)], "the missing offsets")
    check("retention.ms=-1" in result["message"], result["message"])
    equal(consume(commands, "copy"), lines(0, 10) + lines(20, 30), "the other records")
    check("records-lost" in commands.run("cluster", "health", "--json", code=None), "the health hides the loss")


def topic_is_replaced(sites: TieredSites) -> None:
    """Follows the manual. The first segment is missing, and a consumer that remembers offset 0 must go on behind it."""
    minio = sites.start_minio()
    node, commands = start(sites, minio)
    commands.run("topic", "create", "orders", *TIERED)
    fill(node, commands, 0, 3)
    minio.delete(keys(minio, "orders", ".log")[0])
    advice = commands.run("topic", "restore", "orders", "--time", now(), "--as", "checked", code=INCOMPLETE)
    equal(RawTopic(node, "checked").fetch(0)["ErrorCode"], 0, "the error at a missing offset")
    seek = re.findall(r"moldau (group seek .*--execute)", advice)[0]
    commands.run(*seek.replace("GROUP", "billing").replace("OFFSET", "15").split())
    equal(output(commands, "consume", "checked", "-g", "billing", "-e"), lines(15, 30), "what the group reads")
    commands.run("topic", "delete", "orders", "--yes")
    await_backup(node)
    restore(commands, "checked", "now", "orders")
    equal(consume(commands, "orders"), lines(10, 30), "the replaced topic")


def cut_records_come_back(sites: TieredSites) -> None:
    minio = sites.start_minio()
    proxy = sites.start_proxy(minio)
    node, commands = start(sites, minio, settings={**minio.settings("prod", proxy),
                                                   "remote.log.manager.task.retry.backoff.max.ms": "200"})
    commands.run("topic", "create", "orders", *TIERED)
    fill(node, commands, 0, 1)
    node.stop()
    snapshot = shutil.copytree(node.data, os.path.join(sites.new_folder(), "snapshot"))
    node.start()
    fill(node, commands, 10, 3)
    time = now()
    lose(node)
    shutil.move(snapshot, node.data)
    proxy.set(refused=1, only="manifests")
    node.start()
    commands.run("produce", "orders", "--timeout", "55s", lines="other\n")
    proxy.set()
    until("the cut is recorded", link.TIMEOUT, lambda: '"cut"' in commands.run("loss", "list", "--json"))
    await_bucket([node])
    equal(consume(commands, "orders"), lines(0, 10) + "other\n", "the records after the cut")

    equal(missing(restore(commands, "orders", time, "copy", code=INCOMPLETE)), [(40, None)], "what may be missing")
    equal(consume(commands, "copy"), lines(0, 40), "the restored topic")
    lose(node)
    _, commands = start(sites, minio, "--restore", time)
    equal(consume(commands, "orders"), lines(0, 40), "the topic in the restored cluster")


def earlier_generations(sites: TieredSites) -> None:
    minio = sites.start_minio()
    node, commands = start(sites, minio)
    commands.run("topic", "create", "orders", *TIERED)
    times = []
    for step in range(3):
        fill(node, commands, 10 * step, 1)
        times.append(now())
        await_backup(node)
    lose(node)
    node, commands = start(sites, minio, "--restore", times[0])
    fill(node, commands, 100, 1)
    restore(commands, "orders", now(), "both")
    restore(commands, "orders", times[1], "abandoned")
    commands.run("produce", "abandoned", lines="new\n")
    await_bucket([node])
    lose(node)
    for key in minio.objects("prod/orders-"):
        minio.delete(key)
    _, commands = start(sites, minio, "--restore")
    equal(consume(commands, "both"), lines(0, 10) + lines(100, 110), "the records of two generations")
    equal(consume(commands, "abandoned"), lines(0, 20) + "new\n", "the records that the first restore left out")


def partitions_after_the_backup(sites: TieredSites) -> None:
    minio = sites.start_minio()
    node, commands = start(sites, minio)
    commands.run("topic", "create", "orders", *TIERED)
    fill(node, commands, 0, 1)
    before, kept = now(), set(minio.objects("prod/moldau/backups/"))
    commands.run("topic", "alter", "orders", "-p", "2")
    commands.run("topic", "create", "young", *TIERED)
    commands.run("produce", "orders", "-p", "1", lines="added\n")
    commands.run("produce", "young", lines="young\n")
    await_bucket([node])
    time = now()
    await_backup(node)
    # The backups in between are thinned out.
    for key in set(minio.objects("prod/moldau/backups/")) - kept:
        minio.delete(key)
    fill(node, commands, 10, 1)
    for topic, at, name, count in (("orders", before, "small", 1), ("orders", time, "grown", 2),
                                   ("young", time, "y", 1)):
        restore(commands, topic, at, name)
        equal(len(json.loads(commands.run("topic", "describe", name, "--json"))[0]["partitions"]), count, name)
    equal(consume(commands, "grown", "-p", "1") + consume(commands, "y"), "added\nyoung\n", "the records")


def another_broker_continues(sites: TieredSites) -> None:
    minio = sites.start_minio()
    proxy = sites.start_proxy(minio)
    cluster = sites.new_cluster(3, 1, {**PROMPT, **KEEPING, **minio.settings("prod", proxy)})
    cluster.start()
    commands = sites.commands(cluster.bootstrap)
    commands.run("topic", "create", "orders", *TIERED, "-c", "moldau.remote.upload.max.ms=-1")
    records = "".join(f"{os.urandom(10_000).hex()}\n" for _ in range(2000))
    commands.run("produce", "orders", lines=records)
    commands.run("topic", "alter", "orders", "-c", "moldau.remote.upload.max.ms=100")
    await_bucket(cluster.brokers)
    time = now()
    proxy.set(refused=1, only=".indexes")
    restore(commands, "orders", time, "unwanted", "--no-wait")
    restore(commands, "orders", time, "copy", "--no-wait")
    commands.run("topic", "restore", "unwanted", "--cancel")
    proxy.set(refused=1, only=f"{last_restore(commands)['topic_id']}/0/manifests")
    until("the segment is copied", link.TIMEOUT, lambda: keys(minio, "copy", ".rsm-manifest"))
    check("copy" not in commands.run("topic", "list"), "the topic exists too early")
    cluster.broker(1).kill()
    proxy.set()
    until("the restore is done", link.TIMEOUT, lambda: last_restore(commands)["state"] == "done")
    check(consume(commands, "copy") == records, "the restored records differ")
    equal(len(keys(minio, "copy", ".log")), 1, "the copies of the segment")
    check("unwanted" not in commands.run("topic", "list"), "the cancelled restore has created its topic")


def permissions(sites: TieredSites) -> None:
    minio = sites.start_minio()
    node = Moldau(sites.new_folder(), sites.binaries / "moldau", {**PROMPT, **minio.settings("prod")},
                  flags=["--secure"])
    sites.made.append(node)
    node.ready_within = link.TIMEOUT
    node.start()
    commands = sites.commands(node.bootstrap)
    admin = ("--profile", os.path.join(node.data, "clients/moldau.properties"))
    until("a backup is written", link.TIMEOUT, lambda: minio.objects("prod/moldau/backups/"))
    password = Path(sites.new_folder(), "password")
    password.write_text("a long password")
    needed = [("--operation", "Alter", "--cluster"), ("--operation", "Read", "--topic", "orders"),
              ("--operation", "Create", "--topic", "copy")]
    for lacking in range(len(needed) + 1):
        user = f"user{lacking}"
        commands.run("user", "create", user, *admin, lines="a long password\n")
        for acl in needed[:lacking] + needed[lacking + 1:]:
            commands.run("acl", "allow", user, *acl, *admin)
        is_allowed = lacking == len(needed)
        answer = commands.run("topic", "restore", "orders", "--as", "copy", "--time", "now", "--no-wait", *admin, "-X",
                              f"sasl.username={user}", "-X", f"sasl.password.file={password}", code=int(not is_allowed))
        check(("requested" if is_allowed else "authoriz") in answer.lower(), answer)


def run_undo(suite: Suite, sites: TieredSites) -> None:
    sites.run(suite, "undo: both kinds of restore undo every accident", every_accident)
    for name, test in (("late uploads and transactions end at the time", late_uploads_and_transactions),
                       ("later records with old timestamps stay out", later_records_with_old_timestamps),
                       ("missing records are named", missing_records_are_named),
                       ("a checked copy replaces its topic", topic_is_replaced),
                       ("cut records come back after a return to a snapshot", cut_records_come_back),
                       ("earlier generations are restored", earlier_generations),
                       ("partitions and topics that the backup lacks are found", partitions_after_the_backup),
                       ("another broker continues the copy", another_broker_continues),
                       ("each permission is needed", permissions)):
        sites.run(suite, f"undo: {name}", test, long=True)
