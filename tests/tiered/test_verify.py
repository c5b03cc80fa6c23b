"""Runs `moldau bucket verify` on the prefixes of real clusters."""

import functools
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from harness import link, releases
from harness.checks import check, equal
from harness.minio import TieredSites
from harness.process import run
from harness.suite import Suite
from harness.wait import until
from tiered.backups import await_bucket, consume, lines, lose, new_node
from tiered.prefixes import fill, keys_of, problems, verify
from tiered.raw_topic import RawTopic, RawTransactions


def is_checked_and_rebuilt(writer: Path, sites: TieredSites) -> None:
    minio = sites.start_minio()
    proxy = sites.start_proxy(minio)
    old = new_node(sites, minio)
    old.binary = str(writer / "moldau")
    old.start()
    fill(sites, old, 0, 30)
    report = verify(sites, minio.settings("prod", proxy), "--read-all")
    check(report["passed"] and report["checked"]["segments"] == 3, str(report))
    equal({each["state"] for each in report["restore_points"]}, {"complete"}, f"the states in {report}")
    equal(set(proxy.counts()), {"GET", "LIST"}, "the kinds of requests")
    lose(old)

    for key in keys_of(minio, ".manifest"):
        minio.delete(key)
    equal(problems(sites, minio), ["missing-manifest"], "the problems")
    before = {key: minio.get(key) for key in minio.objects()}
    equal(problems(sites, minio, "--rebuild", "--read-all"), [], "the problems after the rebuild")
    equal({key: minio.get(key) for key in before}, before, "the earlier objects")
    new = new_node(sites, minio, "--restore")
    new.start()
    fill(sites, new, 30, 40)
    equal(consume(sites.commands(new.bootstrap), "orders"), lines(0, 40), "the restored records")
    equal(problems(sites, minio, "--read-all"), [], "the problems of two generations")


def options_and_failures(sites: TieredSites) -> None:
    minio = sites.start_minio()
    equal(problems(sites, minio), ["no-backup"], "the problems of an empty prefix")
    node = new_node(sites, minio)
    node.start()
    fill(sites, node, 0, 20)
    lose(node)
    config = Path(sites.new_folder(), "broker.yaml")
    config.write_text("node.id: 1\n" + "".join(f"{key}: {value}\n" for key, value in minio.settings("other").items()))
    command = [sites.binaries / "moldau", "bucket", "verify", "--config", config, "--s3-prefix", "prod"]
    text = run(command).out
    for words in ("1 partition", "2 segments", "contents were not checked", "s3://moldau/prod/ has passed"):
        check(words in text, f"the output lacks {words!r}:\n{text}")
    for misuse in (["--at", "soon"], ["--at", "1h", "--rebuild"], ["--with-holes"], ["--s3-provider", "tape"],
                   ["--at", "2200-01-01"]):
        equal(run([*command, *misuse], ok=False).status, 2, f"the exit status with {misuse}")
    equal(problems(sites, minio, "--at", "now"), [], "the problems of this time")
    equal(problems(sites, minio, "--at", "1h"), ["no-backup"], "the problems of an early time")
    equal(problems(sites, minio, "--topic", "orders", "--topic", "other*"), ["no-topic"], "the problems of a typo")
    equal(problems(sites, minio, "--s3-bucket", "absent"), ["bucket-error"], "the problems without a bucket")
    log = keys_of(minio, ".log")[0]
    minio.put(log, minio.get(log)[:-1] + b"\xff")
    equal(problems(sites, minio, "--read-all"), ["damaged-object"], "the problems with a changed byte")
    for key in keys_of(minio, ""):
        minio.delete(key)
    equal(problems(sites, minio, "--rebuild"), ["missing-folder", "hole"], "the problems without the folder")


def live_prefix(sites: TieredSites) -> None:
    minio = sites.start_minio()
    node = new_node(sites, minio, settings={"moldau.s3.delete.grace.ms": "1000", "moldau.s3.deleted.retention.ms": "0"})
    node.start()
    fill(sites, node, 0, 10)
    commands, is_done = sites.commands(node.bootstrap), threading.Event()
    commands.run("config", "set", "topic", "orders", "retention.ms=2000")

    def produce() -> None:
        while not is_done.wait(0.05):
            commands.run("produce", "orders", lines=lines(0, 10))

    def has_seen_deletions() -> bool:
        equal(problems(sites, minio, "--read-all"), [], "the problems of a live prefix")
        seen.update(present := keys_of(minio, ".log"))
        return len(seen) >= len(present) + 20

    seen: set[str] = set()
    with ThreadPoolExecutor() as pool:
        producing = pool.submit(produce)
        try:
            until("twenty segments have expired", 3 * link.TIMEOUT, has_seen_deletions)
        finally:
            is_done.set()
        producing.result()


def rebuild_beside_a_leader(sites: TieredSites) -> None:
    minio = sites.start_minio()
    node = new_node(sites, minio, settings={"moldau.s3.backup.retention.ms": "1000", "moldau.s3.merge.segments": "3"})
    node.start()
    fill(sites, node, 0, 50)
    until("three segments are merged", link.TIMEOUT, lambda: len(keys_of(minio, ".rsm-manifest")) > 5)
    transactions = RawTransactions(RawTopic(node, "orders"), "payments")
    transactions.write("aborted", int(time.time() * 1000))
    transactions.end(commits=False)
    await_bucket([node])
    for key in keys_of(minio, ".manifest"):
        minio.delete(key)
    equal(problems(sites, minio, "--rebuild", "--read-all"), [], "the problems after the rebuild")
    fill(sites, node, 52, 62)
    commands = sites.commands(node.bootstrap)
    equal(consume(commands, "orders"), lines(0, 50) + lines(52, 62), "the committed records")
    equal(problems(sites, minio, "--read-all"), [], "the problems after further uploads")
    check("No loss" in commands.run("loss", "list"), commands.run("loss", "list"))


def run_verify(suite: Suite, sites: TieredSites) -> None:
    sites.run(suite, "verify: a prefix is checked, rebuilt and restored",
              functools.partial(is_checked_and_rebuilt, sites.binaries))
    for name, test in (("options and failures", options_and_failures),
                       ("a live prefix raises no alarm", live_prefix),
                       ("merged segments are rebuilt beside their leader", rebuild_beside_a_leader)):
        sites.run(suite, f"verify: {name}", test, long=True)
    if sites.long:
        for name, old in releases.at_hand(suite, "verify: a prefix of {} is rebuilt", releases.WITH_GATEWAY, True):
            sites.run(suite, name, functools.partial(is_checked_and_rebuilt, old))
