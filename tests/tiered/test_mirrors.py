"""Links a cluster to a source whose records are in a bucket."""

from typing import Any

from harness.checks import check, equal
from harness.minio import TieredSites
from harness.process import start_together
from harness.suite import Suite
from tiered.backups import TIERED, consume, new_node
from tiered.raw_topic import RawTopic
from tiered.test_gaps import await_remote


def tier_mirrors(sites: TieredSites) -> None:
    minio = sites.start_minio()
    source, target = (new_node(sites, minio, settings={**minio.settings(prefix), "log.local.retention.ms": "1"})
                      for prefix in ("east", "west"))
    plain = sites.new_moldau()
    start_together([source, target, plain])
    there, link = sites.commands(source.bootstrap), sites.link(target.bootstrap, "old")
    there.run("topic", "create", "early", "late", *TIERED)
    there.run("topic", "create", "table", "-c", "cleanup.policy=compact")
    for topic in "early", "late":
        there.run("produce", topic, lines="record\n")
        await_remote(RawTopic(source, topic))
    create = ("create", "--source", source.bootstrap, "--topics")

    def column(preview: Any, key: str) -> list[bool]:
        return [bool(topic[key]) for topic in preview["topics"]]

    preview = link.json(*create, "*", "--dry-run")["preview"]
    for key in "bytes", "tiered_at_source":
        equal(column(preview, key), [True, True, False], key)
    check("--tier-mirrors" in "".join(preview["warnings"]), "the preview warns of the disks")
    link.run(*create, "early")
    link.await_same_logs(source.bootstrap, ["early"])
    preview = link.json("update", "--topics", "*", "--tier-mirrors")["preview"]
    equal((column(preview, "tiered_here"), preview["warnings"]), ([True, True, False], []), "the second preview")
    link.await_same_logs(source.bootstrap, ["late", "table"])
    for topic in "early", "late":
        await_remote(RawTopic(target, topic))
        equal(consume(sites.commands(target.bootstrap), topic), "record\n", f"the records of {topic}")

    link = sites.link(plain.bootstrap, "old")
    check("no bucket" in link.run(*create, "*", "--tier-mirrors", code=1), "a cluster without a bucket refuses")
    link.run(*create, "*", "--tier-mirrors", "--no-check")
    link.until("the status says why", lambda: "no bucket" in str(link.json("status", code=None)))
    equal([each["name"] for each in link.json("status", code=None)["topics"]], ["table"], "the mirrors")


def run_mirrors(suite: Suite, sites: TieredSites) -> None:
    sites.run(suite, "mirrors: a link tiers its mirrors", tier_mirrors, long=True)
