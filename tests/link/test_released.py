"""A release creates a link and is killed. This tree's programs go on with its data, and finish the migration."""

import functools

from harness import releases
from harness.checks import equal
from harness.cluster import Commands
from harness.link import Link
from harness.process import run

SETTINGS = {"offsets.topic.num.partitions": 1}


def lines(start, end):
    return "".join(f"{number}\n" for number in range(start, end))


def goes_on(old, sites):
    source, target = sites.new_moldau(SETTINGS), sites.new_moldau(SETTINGS)
    source.binary = target.binary = str(old / "moldau")
    source.start()
    target.start()
    there, link = Commands(str(old), source.bootstrap), Link(old, target.bootstrap, "old")
    there.run("topic", "create", "orders", "moved", "private")
    for topic in "orders", "moved":
        there.run("produce", topic, lines=lines(0, 10))
    there.run("group", "seek", "billing", "--topic", "orders", "--to", "4", "--execute")
    link.run("create", "--source", source.bootstrap, "--topics", "*", "--exclude-topics", "private", "--groups", "*")
    link.run("status", "--wait")
    link.run("promote", "--topics", "moved", "--yes")
    target.kill()

    there.run("produce", "orders", lines=lines(10, 20))
    there.run("group", "seek", "billing", "--topic", "orders", "--to", "12", "--execute")
    there.run("topic", "create", "later")
    target.binary = str(sites.binaries / "moldau")
    target.start()
    here, link = sites.commands(target.bootstrap), sites.link(target.bootstrap, "old")

    def consume(*words):
        return run([here.program, "consume", *words, "-e", "--brokers", target.bootstrap]).out

    link.await_same_logs(source.bootstrap, ["orders", "later"])
    here.run("produce", "orders", "--timeout", "2s", lines="refused\n", code=1)
    here.run("produce", "moved", lines=lines(10, 12))
    equal(consume("moved"), lines(0, 12), "the topic that the release promoted")
    here.run("topic", "describe", "private", code=1)
    link.run("promote", "--yes")
    here.run("produce", "orders", lines=lines(20, 22))
    equal(consume("orders", "-g", "billing"), lines(12, 22), "what the group reads after the migration")
    equal(target.stop().status, 0, "the exit status")


def run_released(suite, sites):
    for name, old in releases.at_hand(suite, "released: a link of {} goes on", releases.WITH_GATEWAY, sites.long):
        sites.run(suite, name, functools.partial(goes_on, old))
