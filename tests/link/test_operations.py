"""A mirror's disk is full, its controllers are restored, its source is recreated or has a quota, or a promotion
misses a broker."""

import os
import shutil
from pathlib import Path

from cluster.loop_disk import LoopDisk, run_on_disks
from harness import wire
from harness.checks import check, equal
from harness.link import Sites, end_offsets, leaders
from harness.node import Moldau
from harness.process import start_together
from harness.suite import Suite
from link.clients import check_exactly_once, read_all, write
from link.steps import await_problems, await_verified, create_topic, mirror_all, run_tests, states

BATCHES = 64
LARGE = wire.batch([(None, os.urandom(512 << 10))])


def fill_the_mirrors_disk(sites: Sites, folder: Path) -> None:
    disk = LoopDisk(folder / "disk", "xfs")
    source, target = sites.new_moldau(), Moldau(str(folder), sites.binaries / "moldau", data=f"{disk.path}/data")
    start_together((source, target))
    create_topic(sites, source.bootstrap, "orders", 1)
    link = mirror_all(sites, source.bootstrap, target.bootstrap)
    write(source.bootstrap, ["orders"], 10)
    link.await_same_logs(source.bootstrap, ["orders"])
    disk.leave_free(16)
    with wire.Connection(source) as connection:
        for _ in range(BATCHES):
            equal(wire.produce(connection, "orders", LARGE, -1)[0], 0, "the error of a write to the source")
    await_problems(link, {"orders-0": "storage"})
    check("No space left" in link.run("status", "--wide", code=1), "the status does not name the cause")
    check(end_offsets(target.bootstrap, "orders") < [10 + BATCHES], "the full disk has taken all records")
    refused = link.json("promote", "--yes", code=1)
    equal([topic["outcome"] for topic in refused["topics"]], ["refused"], f"the outcomes in {refused}")

    (disk.path / "ballast").unlink()
    link.await_same_logs(source.bootstrap, ["orders"])
    await_problems(link, {})
    await_verified(link)


def restore_the_controllers(sites: Sites) -> None:
    """The backup is from before the promotion, so the topic is a mirror again, with records that the source lacks."""
    source, cluster = sites.new_moldau(), sites.new_cluster(brokers=1)
    start_together((source, *cluster.members()))
    controller, broker, a, b = cluster.controllers[0], cluster.brokers[0], source.bootstrap, cluster.bootstrap
    create_topic(sites, a, "orders", 1)
    written = write(a, ["orders"], 50, "mirrored")
    link = mirror_all(sites, a, b)
    link.await_same_logs(a, ["orders"])
    controller.stop()
    backup = shutil.copytree(controller.data, sites.new_folder(), dirs_exist_ok=True)
    controller.start()
    link.until("the promotion", lambda: link.run("promote", "--yes"))
    written += write(b, ["orders"], 50, "promoted")
    # The old source goes its own way, and its retention passes the offset of the promotion.
    write(a, ["orders"], 200, "stray")
    sites.commands(a).run("topic", "delete-records", "orders", "--before", "75", "--yes")

    broker.stop()
    controller.stop()
    shutil.rmtree(controller.data)
    shutil.copytree(backup, controller.data)
    start_together(cluster.members())
    await_problems(link, {"orders-0": "recreated"})
    advice = " ".join(link.run("status", code=1).split())
    check("from before its promotion. `moldau link failover` keeps the records" in advice, f"the status says {advice}")
    link.run("failover", "--yes")
    equal(states(link), {"orders": "failed-over"}, "the states")
    written += write(b, ["orders"], 50, "restored")
    check_exactly_once(read_all(b, ["orders"]), written, "a consumer")


def recreate_the_source_topic(sites: Sites) -> None:
    """Follows the manual's steps for the problem `recreated` to their end."""
    source, target = sites.new_moldau(), sites.new_moldau()
    start_together((source, target))
    a, b = source.bootstrap, target.bootstrap
    create_topic(sites, a, "orders", 1)
    write(a, ["orders"], 5, "old")
    link = mirror_all(sites, a, b)
    link.await_same_logs(a, ["orders"])
    sites.commands(a).run("topic", "delete", "orders", "--yes")
    create_topic(sites, a, "orders", 1)
    written = write(a, ["orders"], 9, "new")
    await_problems(link, {"orders-0": "recreated"})
    link.run("failover", "--topics", "orders", "--yes")
    link.until("the new topic is listed as skipped", lambda: "another link" in str(link.json("status")["skipped"]))

    sites.commands(b).run("topic", "copy", "orders", "old-orders")
    sites.commands(b).run("topic", "delete", "orders", "--yes")
    check('leaves out "orders"' in link.run("verify"), "verify is silent about the deleted topic")
    equal(link.json("verify")["uncompared_topics"], ["orders"], "the topics that verify did not compare")
    check("deleted here" in link.run("verify", "--topics", "orders", code=1), "verify does not name the cause")
    link.until("the name is still listed", lambda: "promoted-topic orders" in link.run("status"))
    second = sites.link(b, "second")
    second.run("create", "--source", a, "--topics", "orders")
    second.await_same_logs(a, ["orders"])
    check_exactly_once(read_all(b, ["orders"]), written, "a consumer")
    equal(end_offsets(b, "old-orders"), [5], "the end of the saved records")
    link.run("update", "--exclude-topics", "orders")
    link.until("verify leaves out an excluded topic", lambda: link.json("verify")["uncompared_topics"] == [])


def freeze_a_follower_of_the_source(sites: Sites) -> None:
    """The frozen broker stays in the ISR, so it might be the leader by now."""
    source, target = sites.new_cluster(brokers=2, settings={"replica.lag.time.max.ms": 600_000}), sites.new_moldau()
    source.controllers[0].settings["broker.session.timeout.ms"] = 600_000
    start_together((target, *source.members()))
    create_topic(sites, source.bootstrap, "orders", 1, replicas=2)
    written = write(source.bootstrap, ["orders"], 50)
    leader, = leaders(source.bootstrap, "orders")
    follower, = (each for each in source.brokers if each.bootstrap != leader)
    link = sites.link(target.bootstrap, "dr")
    link.run("create", "--source", leader, "--topics", "orders")
    link.await_same_logs(leader, ["orders"])
    source.controllers[0].pause()  # It would fence the follower after 15 s, when gRPC's keepalive fails.
    follower.pause()

    def names_the_follower() -> bool:
        said = " ".join(link.run("promote", "--yes", "--max-wait", "30s", code=1).split())
        check(f"broker {follower.id} is an in-sync replica, and has not confirmed" in said, f"promote says {said}")
        return True

    link.until("promote names the frozen broker", names_the_follower)
    check(states(link) != {"orders": "promoted"}, "the topic was promoted")
    follower.resume()
    source.controllers[0].resume()
    link.until("the promotion", lambda: link.run("promote", "--yes"))
    check_exactly_once(read_all(target.bootstrap, ["orders"]), written, "a consumer")


def resume_behind_a_quota(sites: Sites) -> None:
    """One full response uses up the quota, and Kafka then answers the mirror's comparison without a partition."""
    source, target = sites.new_kafka(), sites.new_moldau()
    start_together((source, target))
    create_topic(sites, source.bootstrap, "orders", 2)
    link = mirror_all(sites, source.bootstrap, target.bootstrap)
    batch = wire.batch([(None, os.urandom(900_000))])

    def write_batches(count: int) -> None:
        with wire.Connection(source) as connection:
            for partition in [0, 1] * count:
                equal(wire.produce(connection, "orders", batch, -1, partition)[0], 0, "the error of a write")

    write_batches(1)
    link.await_same_logs(source.bootstrap, ["orders"])
    ends = end_offsets(target.bootstrap, "orders")
    link.run("pause")
    sites.commands(source.bootstrap).run("quota", "set", "--client-id", "*", "consumer_byte_rate=400000")
    write_batches(4)
    link.run("resume")
    link.until("the backlog", lambda: end_offsets(target.bootstrap, "orders") == [end + 4 for end in ends])


def run_operations(suite: Suite, sites: Sites) -> None:
    run_tests(suite, sites, {
        "operations: controllers are restored from before a promotion, and no record is lost": restore_the_controllers,
        "operations: the old and the new records of a recreated topic are kept": recreate_the_source_topic,
        "operations: a promotion waits for an in-sync follower of the source": freeze_a_follower_of_the_source,
        "operations: a mirror resumes behind a quota of Apache Kafka": resume_behind_a_quota,
    }, long=True)
    if sites.long:
        run_on_disks(suite, [("operations: a mirror reports its full disk, and continues when there is space", "xfs",
                              (), lambda folder: fill_the_mirrors_disk(sites, folder))])
