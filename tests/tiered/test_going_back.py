"""Tests that the bucket keeps its records when a log goes back, to a volume snapshot or in a failback."""

import functools
import shutil
import subprocess

from confluent_kafka import Producer

from harness import link
from harness.checks import equal
from harness.minio import TieredSites
from harness.process import start_together
from harness.suite import Suite
from tiered.backups import acknowledge_only, await_backup
from tiered.prompt_nodes import PROMPT_MOLDAU
from tiered.raw_topic import WAIT
from tiered.test_outage import TIERED, Events, Reader, losses, value_at


def volumes_return_to_a_snapshot(was_stopped: bool, sites: TieredSites) -> None:
    """A producer is waiting when the node returns, and is much faster than the bucket."""
    minio = sites.start_minio()
    proxy = sites.start_proxy(minio)
    node = sites.new_moldau({**PROMPT_MOLDAU, **minio.settings(through=proxy), "moldau.s3.owner.timeout.ms": "6000",
                             "moldau.s3.backup.interval.ms": "100"})
    node.start()
    events = Events(sites.commands(node.bootstrap), "events", *TIERED)
    events.write(100)
    events.await_upload()
    (node.stop if was_stopped else node.kill)()
    snapshot = f"{sites.new_folder()}/data"
    subprocess.run(["cp", "-a", node.data, snapshot], check=True)
    node.start()
    events.write(900)
    events.await_upload()
    await_backup(node)
    node.kill()
    shutil.rmtree(node.data)
    shutil.move(snapshot, node.data)

    proxy.set(delay=0.2)
    offsets: list[int] = []
    producer = Producer({"bootstrap.servers": node.bootstrap, "reconnect.backoff.ms": 5, "reconnect.backoff.max.ms": 5,
                         "retry.backoff.ms": 5, "retry.backoff.max.ms": 20, "log_level": 0})
    producer.produce("events", value_at(1000), partition=0, on_delivery=lambda _, sent: offsets.append(sent.offset()))
    node.start()
    producer.flush(WAIT)
    equal(offsets, [1000], "the offset of the first new record")
    proxy.set()
    events.end += 1
    Reader(node.bootstrap, events=0).read(events)
    acknowledge_only(events.commands, "is older than")


def failback_copies_the_difference(sites: TieredSites) -> None:
    """The logs diverge inside a segment that only the old primary's bucket has."""
    primary, standby = sites.new_moldau({**PROMPT_MOLDAU, **sites.start_minio().settings()}), sites.new_moldau()
    start_together([primary, standby])
    events = Events(sites.commands(primary.bootstrap), "events", "-c", "segment.bytes=1048576")
    events.write(2000)
    there = sites.link(standby.bootstrap, "there")
    there.run("create", "--source", primary.bootstrap, "--topics", "*")
    there.await_same_logs(primary.bootstrap, ["events"])
    there.run("failover", "--yes")
    events.end = 9000  # The extra records get other values than the standby's.
    events.write(5)
    events.end = 2005
    events.commands.run("topic", "alter", "events", *TIERED)
    events.await_upload()
    events.end = 2000
    events.producer = Producer({"bootstrap.servers": standby.bootstrap, "enable.idempotence": True, "log_level": 0})
    events.write(10)

    back = sites.link(primary.bootstrap, "back")
    back.run("reverse", "--source", standby.bootstrap, "--yes")
    back.await_same_logs(standby.bootstrap, ["events"])
    difference = sum(len(each.data) for each in link.batches(standby.bootstrap, "events", 0) if each.offset >= 2000)
    equal(primary.metric("moldau_link_mirrored_bytes_total"), difference, "the bytes that the reverse link has copied")
    events.await_upload()
    standby.kill()
    Reader(primary.bootstrap, events=0).read(events)
    equal(losses(events.commands), [], "the losses")


def run_going_back(suite: Suite, sites: TieredSites) -> None:
    sites.run(suite, "going back: a failback copies only the difference", failback_copies_the_difference)
    for was_stopped, kind in (True, "stopped"), (False, "crashed"):
        sites.run(suite, f"going back: a snapshot of a {kind} node continues behind the bucket's records",
                  functools.partial(volumes_return_to_a_snapshot, was_stopped), long=True)
