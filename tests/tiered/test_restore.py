"""Loses clusters with all their volumes, and restores them from MinIO."""

import datetime
import json
import os
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from confluent_kafka import Consumer, Producer, TopicPartition

from harness import link
from harness.checks import Failed, check, equal
from harness.cluster import Commands
from harness.gateway import Gateway
from harness.minio import Minio, TieredSites
from harness.node import Moldau, Settings
from harness.process import StartFailed
from harness.suite import Suite
from harness.wait import until
from tiered.backups import PROMPT, TIERED, await_backup, await_bucket, consume, lines, lose, new_node, output

# The heartbeat of a cluster that is meant to run must not expire on a busy machine.
LONG_LEASE = {"moldau.s3.owner.timeout.ms": "9000"}


def start_node(sites: TieredSites, minio: Minio, *flags: str,
               settings: Settings | None = None) -> tuple[Moldau, Commands]:
    node = new_node(sites, minio, *flags, settings=settings)
    node.start()
    return node, sites.commands(node.bootstrap)


def take_jobs(commands: Commands, count: int) -> str:
    return output(commands, "consume", "jobs", "-g", "workers", "--queue", "-n", str(count))


def commit(bootstrap: str, group: str, offsets: Sequence[TopicPartition]) -> None:
    consumer = Consumer({"bootstrap.servers": bootstrap, "group.id": group})
    consumer.commit(offsets=list(offsets), asynchronous=False)
    consumer.close()


def committed(bootstrap: str, group: str, *partitions: tuple[str, int]) -> list[tuple[int, Any]]:
    consumer = Consumer({"bootstrap.servers": bootstrap, "group.id": group})
    found = consumer.committed([TopicPartition(*each) for each in partitions], timeout=link.TIMEOUT)
    consumer.close()
    return [(each.offset, each.metadata or None) for each in found]


def expect_refusal(node: Moldau, saying: str) -> None:
    try:
        node.start()
    except StartFailed:
        check(saying in node.log(), f"the refusal should say {saying!r}:\n{node.log()}")
        equal(node.process.returncode, 3, "the exit status")
    else:
        raise Failed(f"the restore was not refused:\n{node.log()}")


def everything_comes_back(sites: TieredSites) -> None:
    minio = sites.start_minio()
    expect_refusal(new_node(sites, minio, "--restore"), "has no backup")
    old, before = start_node(sites, minio)
    before.run("topic", "create", "orders", "-p", "2", "-c", "retention.ms=999999999", *TIERED)
    before.run("topic", "create", "local")
    before.run("topic", "create", "_schemas", "-c", "cleanup.policy=compact")
    before.run("config", "set", "group", "workers", "share.auto.offset.reset=earliest")
    before.run("produce", "orders", "-p", "0", lines=lines(0, 100))
    before.run("produce", "local", lines=lines(0, 10))
    before.run("produce", "_schemas", "-K", ":", lines="a:1\nb:2\na:3\n")
    commit(old.bootstrap, "billing", [TopicPartition("orders", 0, 40, metadata="note"), TopicPartition("local", 0, 9)])
    await_bucket([old])
    stored = link.batches(old.bootstrap, "orders", 0)
    # These records are acknowledged and read, but they never reach the bucket.
    before.run("config", "set", "topic", "orders", "moldau.remote.upload.max.ms=-1")
    before.run("produce", "orders", "-p", "1", lines=lines(0, 5))
    commit(old.bootstrap, "billing", [TopicPartition("orders", 1, 5)])
    await_backup(old)
    described = json.loads(before.run("topic", "describe", "orders", "--json"))[0]
    lose(old)

    new, after = start_node(sites, minio, "--restore")
    equal(committed(new.bootstrap, "billing", ("orders", 0), ("orders", 1), ("local", 0)),
          [(40, "note"), (0, None), (0, None)], "the group's offsets")
    equal(link.batches(new.bootstrap, "orders", 0), stored, "the batches")
    restored = json.loads(after.run("topic", "describe", "orders", "--json"))[0]
    for key in ("topic_id", "configs"):
        equal(restored[key], described[key], f"the topic's {key}")
    equal(consume(after, "local"), "", "the topic that was not tiered")
    equal(consume(after, "_schemas"), "2\n3\n", "the last records of the keys")
    check("earliest" in after.run("config", "get", "group", "workers"), "the group's config is missing")

    # The option is harmless from now on.
    after.run("produce", "orders", "-p", "0", lines=lines(100, 110))
    commit(new.bootstrap, "billing", [TopicPartition("orders", 0, 105)])
    new.restart()
    equal(consume(after, "orders", "-p", "0"), lines(0, 110), "the records after a restart")
    equal(committed(new.bootstrap, "billing", ("orders", 0)), [(105, None)], "the offset after a restart")


def restore_to_a_time_twice(sites: TieredSites) -> None:
    minio = sites.start_minio()
    old, before = start_node(sites, minio)
    before.run("topic", "create", "orders", *TIERED)
    times = []
    for step in range(3):
        before.run("produce", "orders", lines=lines(10 * step, 10 * step + 10))
        before.run("topic", "create", f"step{step}")
        await_bucket([old])
        times.append(datetime.datetime.now(datetime.UTC).isoformat(timespec="milliseconds"))
    before.run("topic", "delete", "orders", "--yes")
    await_bucket([old])
    lose(old)

    expect_refusal(new_node(sites, minio, "--restore", "2020-01-01"), "The oldest is from")
    # The first time is too early, and the second restore corrects it. The third builds on the second.
    for point, end, last_step in ((times[0], 10, 0), (times[1], 20, 1), ("latest", 25, 1)):
        node, commands = start_node(sites, minio, "--restore", point)
        equal(consume(commands, "orders"), lines(0, end), f"the records as of {point}")
        topics = commands.run("topic", "list")
        check(f"step{last_step}" in topics and f"step{last_step + 1}" not in topics, f"as of {point}:\n{topics}")
        commands.run("produce", "orders", lines=lines(end, end + 5))
        await_bucket([node])
        lose(node)


def old_cluster_still_runs(sites: TieredSites) -> None:
    minio = sites.start_minio()
    old, before = start_node(sites, minio, settings=LONG_LEASE)
    before.run("topic", "create", "orders", *TIERED)
    before.run("produce", "orders", lines=lines(0, 10))
    await_bucket([old])

    stranger, _ = start_node(sites, minio)
    until("the stranger is refused", link.TIMEOUT, lambda: "belongs to another cluster" in stranger.log())
    equal(stranger.metric("moldau_s3_owner"), 0, "the stranger's ownership")
    stranger.kill()
    expect_refusal(new_node(sites, minio, "--restore"), "still running")
    equal([key for key in minio.objects("prod/moldau/owners/") if key.endswith(".owner")][1:], [], "further owners")

    new, after = start_node(sites, minio, "--restore", "--restore-force")
    equal(old.metric("moldau_s3_owner"), 0, "the old cluster's ownership")
    until("the old cluster notices", link.TIMEOUT, lambda: "never writes there again" in old.log())
    before.run("produce", "orders", lines="lost\n")
    after.run("produce", "orders", lines=lines(10, 20))
    await_bucket([new])
    lose(new)
    old.restart()
    until("the old cluster remembers", link.TIMEOUT, lambda: "never writes there again" in old.log())
    equal(consume(before, "orders"), lines(0, 10) + "lost\n", "the old cluster's records")
    _, last = start_node(sites, minio, "--restore")
    equal(consume(last, "orders"), lines(0, 20), "the records in the bucket")


def changed_prefix_is_noticed(sites: TieredSites) -> None:
    minio = sites.start_minio()
    node, commands = start_node(sites, minio)
    await_bucket([node])
    node.settings["moldau.s3.prefix"] = "second"
    node.restart()
    commands.run("topic", "create", "orders", *TIERED)
    commands.run("produce", "orders", lines=lines(0, 10))
    await_bucket([node])
    node.settings["moldau.s3.prefix"] = "third"
    node.restart()
    until("the change is refused", link.TIMEOUT, lambda: "such as orders is tiered" in node.log())
    equal(minio.objects("third/"), {}, "the objects under the wrong prefix")
    node.settings["moldau.s3.prefix"] = "second"
    node.restart()
    until("the cluster owns its prefix again", link.TIMEOUT, lambda: node.metric("moldau_s3_owner") == 1)

    node.stop()
    for key in minio.objects("second/moldau/owners/"):
        minio.delete(key)
    node.flags.append("--restore")
    node.start()
    check("empty --data-dir" in node.log() and "this cluster is not new" in node.log(), node.log())
    until("the deleted owner object is written again", link.TIMEOUT, lambda: node.metric("moldau_s3_owner") == 1)


def damaged_backup_is_skipped(sites: TieredSites) -> None:
    minio = sites.start_minio()
    old, before = start_node(sites, minio)
    for topic in ("first", "second"):
        before.run("topic", "create", topic)
        await_bucket([old])
    lose(old)
    newest = min(minio.objects("prod/moldau/backups/"))
    minio.put(newest, minio.get(newest)[:-1])
    new, after = start_node(sites, minio, "--restore")
    check("a backup is damaged" in new.log() and "first" in after.run("topic", "list"), new.log())


def interrupted_restore_of_a_cluster(sites: TieredSites) -> None:
    minio = sites.start_minio()
    proxy = sites.start_proxy(minio)
    old = sites.new_cluster(3, 1, {**PROMPT, **minio.settings("prod")})
    old.start()
    before = sites.commands(old.bootstrap)
    before.run("topic", "create", "orders", "-p", "6", "-r", "3", *TIERED)
    before.run("produce", "orders", "-K", ":", lines="".join(f"{number}:{number}\n" for number in range(300)))
    ends = link.end_offsets(old.bootstrap, "orders")
    commit(old.bootstrap, "billing", [TopicPartition("orders", index, end - 1) for index, end in enumerate(ends)])
    await_bucket(old.brokers)
    stored = [link.batches(old.bootstrap, "orders", index) for index in range(6)]
    lose(*old.members())

    proxy.set(delay=0.2)
    new = sites.new_cluster(2, 1, {**PROMPT, **minio.settings("prod", proxy), "moldau.s3.owner.timeout.ms": "3000",
                                   "moldau.s3.restore": "latest", "moldau.s3.restore.brokers": "2"})
    for member in new.members():
        member.ready_within = link.TIMEOUT
        member.launch()
    for stage in ("clients are not served", "has taken over the prefix", "fewer replicas"):
        until(stage, link.TIMEOUT, lambda stage=stage: any(stage in each.whole_log() for each in new.brokers),
              explain=new.logs)
        for member in new.members():
            member.kill()
        for member in new.members():
            member.launch()
    proxy.set()
    for member in new.members():
        member.await_ready()
    equal(committed(new.bootstrap, "billing", *(("orders", index) for index in range(6))),
          [(end - 1, None) for end in ends], "the group's offsets")
    until("the batches are the same", link.TIMEOUT, retry_on=(Failed, OSError),
          condition=lambda: [link.batches(new.bootstrap, "orders", index) for index in range(6)] == stored)


def secured_cluster_of_moldau_dev(sites: TieredSites) -> None:
    minio = sites.start_minio()

    def start(*flags: str) -> tuple[Moldau, Commands, tuple[str, str]]:
        node = Moldau(sites.new_folder(), sites.binaries / "moldau", {**PROMPT, **minio.settings("prod")},
                      flags=["--secure", *flags])
        sites.made.append(node)
        node.ready_within = link.TIMEOUT
        node.start()
        return node, sites.commands(node.bootstrap), ("--profile", os.path.join(node.data, "clients/moldau.properties"))

    old, before, admin = start()
    before.run("topic", "create", "orders", *TIERED, *admin)
    before.run("produce", "orders", *admin, lines=lines(0, 10))
    before.run("user", "create", "alice", *admin, lines="a long password\n")
    before.run("acl", "allow", "alice", "--consume", "--topic", "orders", "--group", "billing", *admin)
    before.run("quota", "set", "--user", "alice", "producer_byte_rate=10MB", *admin)
    listed = [before.run(what, "list", *admin) for what in ("acl", "quota")]
    # The metrics of a secured node need a token, so this waits for the objects themselves.
    until("the records are copied", link.TIMEOUT, lambda: any(key.endswith(".manifest") for key in minio.objects()))
    for number in range(2):
        backups = set(minio.objects("prod/moldau/backups/"))
        before.run("topic", "create", f"later{number}", *admin)
        until("a backup is written", link.TIMEOUT,
              lambda known=backups: set(minio.objects("prod/moldau/backups/")) - known)
    lose(old)

    _, after, admin = start("--restore", "--brokers", "2", "--controllers", "1")
    equal([after.run(what, "list", *admin) for what in ("acl", "quota")], listed, "the ACLs and quotas")
    password = Path(sites.new_folder(), "password")
    password.write_text("a long password")
    alice = (*admin, "-X", "sasl.username=alice", "-X", f"sasl.password.file={password}")
    equal(consume(after, "orders", *alice), lines(0, 10), "the records that alice reads")
    refusal = after.run("produce", "orders", *alice, lines="x\n", code=None)
    check("TOPIC_AUTHORIZATION_FAILED" in refusal, f"alice should not be allowed to produce: {refusal}")


def abort_and_commit(bootstrap: str) -> None:
    producer = Producer({"bootstrap.servers": bootstrap, "transactional.id": "payments"})
    producer.init_transactions(link.TIMEOUT)
    for value, end in (("aborted", producer.abort_transaction), ("3", producer.commit_transaction)):
        producer.begin_transaction()
        producer.produce("jobs", value)
        producer.flush(link.TIMEOUT)
        end(link.TIMEOUT)


def schemas_queues_and_transactions(sites: TieredSites) -> None:
    minio = sites.start_minio()
    old, before = start_node(sites, minio)
    gateway = Gateway(sites.new_folder(), sites.binaries, old.bootstrap)
    gateway.start()
    ids = [gateway.call("POST", f"/subjects/{kind}-value/versions", {"schema": f'"{kind}"'})["id"]
           for kind in ("int", "long")]
    before.run("topic", "create", "jobs", *TIERED)
    before.run("config", "set", "group", "workers", "share.auto.offset.reset=earliest")
    before.run("produce", "jobs", lines=lines(0, 3))
    equal(take_jobs(before, 3), lines(0, 3), "the first jobs")
    abort_and_commit(old.bootstrap)
    until("the commit is visible", link.TIMEOUT, lambda: consume(before, "jobs") == lines(0, 4))
    await_bucket([old])
    gateway.kill()
    lose(old)

    new, after = start_node(sites, minio, "--restore")
    equal(consume(after, "jobs"), lines(0, 4), "the committed records")
    after.run("config", "set", "group", "workers", "share.isolation.level=read_committed")
    equal(take_jobs(after, 1), "3\n", "the next job")
    gateway = Gateway(sites.new_folder(), sites.binaries, new.bootstrap)
    gateway.start()
    equal(gateway.call("GET", f"/schemas/ids/{ids[1]}")["schema"], '"long"', "the restored schema")
    added = gateway.call("POST", "/subjects/s-value/versions", {"schema": '"string"'})
    check(added["id"] > max(ids), "a schema's ID is used again")


def run_restore(suite: Suite, sites: TieredSites) -> None:
    sites.run(suite, "restore: everything comes back after all volumes are lost", everything_comes_back)
    for name, test in (("a wrong time is corrected by restoring again", restore_to_a_time_twice),
                       ("the old cluster still runs", old_cluster_still_runs),
                       ("a changed prefix and a deleted owner are noticed", changed_prefix_is_noticed),
                       ("a damaged backup is skipped", damaged_backup_is_skipped),
                       ("a cluster's restore is interrupted", interrupted_restore_of_a_cluster),
                       ("a secured node becomes two brokers", secured_cluster_of_moldau_dev),
                       ("schemas, queues and transactions", schemas_queues_and_transactions)):
        sites.run(suite, f"restore: {name}", test, long=True)
