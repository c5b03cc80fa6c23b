"""Merges the small segments of a topic with transactions, and reads them after a restart."""

import time

from harness.checks import check, equal
from harness.minio import TieredSites
from harness.suite import Suite
from harness.wait import until, until_equal
from tiered.prompt_nodes import PROMPT_MOLDAU
from tiered.raw_topic import EARLIEST_LOCAL, LATEST, WAIT, RawTopic, RawTransactions

SEGMENTS = 6


def small_segments(sites: TieredSites) -> None:
    minio = sites.start_minio()
    node = sites.new_moldau({**PROMPT_MOLDAU, **minio.settings(), "moldau.s3.merge.segments": "3",
                             "moldau.s3.backup.retention.ms": "1000", "moldau.s3.delete.grace.ms": "1"})
    node.start()
    topic = RawTopic(node, "slow")
    equal(topic.create({"remote.storage.enable": "true", "retention.ms": "-1", "local.retention.ms": "1"}), 0,
          "the error of creating the topic")
    transactions = RawTransactions(topic, "writer")
    now = int(time.time() * 1000) - 60_000
    for number in range(SEGMENTS):
        transactions.write(str(number), now + number)
        transactions.end(commits=number % 2 == 0)
        until_equal("the local start", WAIT, lambda: topic.offset(EARLIEST_LOCAL), topic.offset(LATEST))
    uploads = int(node.metric("moldau_tier_copied_segments_total"))
    check(uploads >= SEGMENTS, f"only {uploads} segments were uploaded")
    until_equal("the segments in the bucket", WAIT, lambda: sum(key.endswith(".log") for key in minio.objects("slow-")),
                uploads // 3 + uploads % 3)

    node.kill()
    node.start()
    topic.reconnect()
    until("the manifest", WAIT, lambda: node.metric("moldau_tier_remote_segments") > 0)
    equal(topic.offset(now), 0, "the offset of the first timestamp")
    for number in range(SEGMENTS):
        answer = topic.fetch_some(2 * number, IsolationLevel=1)
        aborted = [each["FirstOffset"] for each in answer["AbortedTransactions"] or []]
        equal(2 * number in aborted, number % 2 == 1, f"whether transaction {number} is aborted")


def run_merging(suite: Suite, sites: TieredSites) -> None:
    sites.run(suite, "merging: small segments become few, with the same transactions", small_segments)
