"""Tests log directories on which syncfs is unreliable: FUSE, overlayfs, and a partition that links to another disk.

A power loss is simulated by copying the image while it is mounted."""

import os
import shutil
from functools import partial
from pathlib import Path

from cluster.loop_disk import LoopDisk, delete_records, run_on_disks
from harness import machines, node as nodes, wire
from harness.checks import check, equal
from harness.cluster import Commands
from harness.wait import until

RECORDS, OUT_OF_RANGE = 200, 1


def started(binaries, folder, data):
    node = nodes.Moldau(str(folder), f"{binaries}/moldau", {"moldau.journal.bytes": "262144"}, str(data))
    node.ready_within = 60
    node.start()
    return node


def write_and_empty_the_journal(binaries, node):
    """Deleting a topic that is in the journal empties it, after a syncfs."""
    with wire.Connection(node) as connection:
        for i in range(RECORDS):
            for topic in ("kept", "other"):
                equal(wire.produce(connection, topic, wire.batch([(None, b"record %d;" % i)]), -1)[0], 0, "producing")
    Commands(binaries, node.bootstrap).run("topic", "delete", "other", "--yes")
    until("the topic is gone", 60, lambda: not os.path.exists(node.partition_folder("other", 0)))


def records_in(folder):
    return sum(path.read_bytes().count(b"record ") for path in folder.glob("*.log"))


def on_fuse(binaries, folder):
    disk, mount = LoopDisk(folder / "disk", "ext4"), folder / "fuse"
    mount.mkdir()
    machines.sh("bindfs", str(disk.path), str(mount))
    try:
        node = started(binaries, folder, mount / "data")
        Commands(binaries, node.bootstrap).run("topic", "create", "kept", "other")
        write_and_empty_the_journal(binaries, node)
        disk.after_power_loss(folder / "copy")
        equal(records_in(folder / "copy/data/logs/kept-0"), RECORDS, "the records after a loss of power")
        node.stop()
    finally:
        machines.sh("umount", "-l", str(mount))


def on_overlayfs(binaries, folder):
    disk, mount = LoopDisk(folder / "disk", "ext4"), folder / "overlay"
    for path in (mount, disk.path / "lower", disk.path / "upper", disk.path / "work"):
        path.mkdir()
    layers = f"lowerdir={disk.path}/lower,upperdir={disk.path}/upper,workdir={disk.path}/work"
    machines.sh("mount", "-t", "overlay", "overlay", "-o", layers, str(mount))
    try:
        node = started(binaries, folder, mount / "data")
        Commands(binaries, node.bootstrap).run("topic", "create", "kept", "other")
        write_and_empty_the_journal(binaries, node)
        check(not Path(node.logs, ".moldau-journal").exists(), "there is a journal, which only syncfs can empty")
        disk.after_power_loss(folder / "copy")
        equal(records_in(folder / "copy/upper/data/logs/kept-0"), RECORDS, "the records after a loss of power")
        node.stop()
    finally:
        machines.sh("umount", "-l", str(mount))


def with_a_linked_folder(binaries, folder):
    disk, other = LoopDisk(folder / "disk", "ext4"), LoopDisk(folder / "other", "ext4")
    node = started(binaries, folder, disk.path / "data")
    commands = Commands(binaries, node.bootstrap)
    commands.run("topic", "create", "kept", "other")
    commands.run("produce", "kept", lines="deleted\n" * 10)
    equal(delete_records(node, "kept", 10), 0, "DeleteRecords")
    node.stop()
    link = Path(node.partition_folder("kept", 0))
    link.symlink_to(shutil.move(link, other.path / "kept-0"))
    machines.sh("sync", "-f", str(other.path))
    node.start()
    write_and_empty_the_journal(binaries, node)
    other.after_power_loss(folder / "copy")
    equal(records_in(folder / "copy/kept-0"), RECORDS, "the records after a loss of power")
    for end_process in (node.kill, node.stop):
        end_process()
        node.start()
        with wire.Connection(node) as connection:
            equal(wire.fetch(connection, "kept", 0)[0], OUT_OF_RANGE, "reading deleted records")
    node.stop()


def run_file_systems(suite, binaries):
    run_on_disks(suite, [
        ("file systems: records on FUSE survive a loss of power", "ext4", ("bindfs",), partial(on_fuse, binaries)),
        ("file systems: files on overlayfs are synced one by one", "ext4", (), partial(on_overlayfs, binaries)),
        ("file systems: a folder may link to another disk", "ext4", (), partial(with_a_linked_folder, binaries))])
