"""Follows one topic through the upload quota, a restart, total retention and the end of its tiering."""

import json

from harness.checks import equal
from harness.minio import TieredSites
from harness.suite import Suite
from harness.wait import until, until_equal
from tiered.prompt_nodes import PROMPT_MOLDAU
from tiered.raw_topic import EARLIEST, EARLIEST_LOCAL, WAIT, RawTopic

QUOTA = "remote.log.manager.copy.max.bytes.per.second"
BROKER_RESOURCE = 4
RECORD_SIZE = 600_000  # Two of them do not fit into one segment.


def life_of_a_topic(sites: TieredSites) -> None:
    minio = sites.start_minio()
    node = sites.new_moldau({**PROMPT_MOLDAU, **minio.settings(), QUOTA: "1", "moldau.s3.delete.grace.ms": "1"})
    node.start()
    topic = RawTopic(node, "events")
    equal(topic.create({"remote.storage.enable": "true", "segment.bytes": "1048576", "retention.ms": "-1",
                        "local.retention.ms": "1"}), 0, "the error of creating the topic")

    def keys(suffix: str) -> list[str]:
        return sorted(key for key in minio.objects("events-") if key.endswith(suffix))

    def write(count: int) -> None:
        for _ in range(count):
            topic.produce({"records": [[None, "x" * RECORD_SIZE]], "time": 1000})

    write(4)
    until_equal("the segments that the quota allows", WAIT, lambda: len(keys(".log")), 1)
    until("the next segment is late", WAIT, lambda: node.metric("moldau_tier_copy_lag_seconds") > 0.3)
    equal(len(keys(".log")), 1, "the segments while the quota is used up")
    resource = {"ResourceType": BROKER_RESOURCE, "ResourceName": "",
                "Configs": [{"Name": QUOTA, "Value": str(1 << 30)}]}
    equal(topic.peer.ask("IncrementalAlterConfigs", 1, Resources=[resource])["Responses"][0]["ErrorCode"], 0, QUOTA)
    until_equal("the local start", WAIT, lambda: topic.offset(EARLIEST_LOCAL), 4)
    equal(node.metric("moldau_tier_remote_segments"), 4, "the remote segments")

    last = json.loads(minio.get(keys(".rsm-manifest")[-1]))
    epochs = last["segmentIndexes"]["leaderEpoch"]
    equal((last["chunkIndex"]["originalFileSize"], epochs["position"] + epochs["size"],
           last["remoteLogSegmentMetadata"]["endOffset"]),
          (len(minio.get(keys(".log")[-1])), len(minio.get(keys(".indexes")[-1])), 3), "the segment's description")

    node.kill()
    node.start()
    topic.reconnect()
    write(1)
    until_equal("the local start after a restart", WAIT, lambda: topic.offset(EARLIEST_LOCAL), 5)
    equal(len(keys(".log")), 5, "the segments after a restart")

    equal(topic.alter({"retention.bytes": str(2 * RECORD_SIZE)}), 0, "the error of setting the retention")
    until_equal("the log start", WAIT, lambda: topic.offset(EARLIEST), 3)
    until_equal("the retained segments", WAIT, lambda: len(keys(".log")), 2)
    topic.fetch_some(3)

    equal(topic.alter({"remote.storage.enable": "false", "remote.log.delete.on.disable": "true"}), 0, "leaving tiering")
    until_equal("the objects that are left", WAIT, lambda: [key.rsplit(".")[-1] for key in keys("")], ["manifest"])
    equal((topic.offset(EARLIEST), node.metric("moldau_tier_copy_errors_total")), (5, 0), "the log start and errors")
    equal(node.stop().status, 0, "the exit status")


def run_copying(suite: Suite, sites: TieredSites) -> None:
    sites.run(suite, "copying: the quota, a restart, retention and leaving tiering", life_of_a_topic)
