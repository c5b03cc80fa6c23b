"""The manual's way back to Apache Kafka: MirrorMaker 2 appends to the old topics what Moldau has got since."""

from pathlib import Path

from harness import deps
from harness.checks import check, equal
from harness.kafka_tools import Tools
from harness.link import TIMEOUT, MirrorMaker, Sites, end_offsets
from harness.process import run, start_together
from harness.suite import Suite
from harness.wait import until
from link.clients import Reader, Record, Transactor, by_partition, check_exactly_once, committed, read_all, write
from link.steps import create_topic, mirror_all, run_tests

TOPICS = ["orders", "payments", "unused"]
POSITIONS = "mm2-offsets.moldau.internal"
# MirrorMaker stores the last offset that it has copied, and looks it up by exactly this key.
TO_POSITIONS = (r"""{ printf "[\"MirrorSourceConnector\",{\"cluster\":\"moldau\",\"partition\":%s,"""
                r"""\"topic\":\"%s\"}]\t{\"offset\":%.0f}\n", $2, $1, $3 - 1 }""")
SETTINGS = {
    "moldau->old.topics": ",".join(TOPICS), "moldau.consumer.isolation.level": "read_committed",
    "old.producer.enable.idempotence": "true", "sync.topic.configs.enabled": "false",
    "sync.topic.acls.enabled": "false"}


def contents(records: list[Record]) -> dict[tuple[str, int], list[tuple[bytes | None, bytes | None]]]:
    return {partition: [record[3:] for record in found] for partition, found in by_partition(records).items()}


def start_copying(sites: Sites, moldau: str, old: Tools) -> MirrorMaker:
    old.run("kafka-topics", "--create", "--topic", POSITIONS, "--partitions", 1, "--config", "cleanup.policy=compact")
    ends = old.out("kafka-get-offsets", "--topic", "|".join(TOPICS))
    old.run("kafka-console-producer", "--topic", POSITIONS, "--property", "parse.key=true",
            stdin=run(["awk", "-F:", TO_POSITIONS], stdin=ends).out)
    maker = MirrorMaker(sites.new_folder(), {"moldau": moldau, "old": old.bootstrap}, SETTINGS)
    maker.start()
    return maker


def return_to_kafka(sites: Sites) -> None:
    kafka, node = sites.new_kafka(), sites.new_moldau()
    start_together([kafka, node])
    old, moldau = kafka.bootstrap, node.bootstrap
    for topic in TOPICS:
        create_topic(sites, old, topic, 2)
    written = write(old, ["orders"], 100, "before")
    transactor = Transactor("before", old, ["payments"], "billing")
    for _ in range(3):
        transactor.step()
    transactor.begin()
    link = mirror_all(sites, old, moldau)
    link.await_same_logs(old, TOPICS)
    link.run("promote", "--yes", "--abort-transactions")
    link.run("delete", "--yes")
    transactor.producer.abort_transaction(TIMEOUT)  # The old cluster does this when the transaction times out.
    until("both clusters have aborted the open transaction", TIMEOUT,
          lambda: end_offsets(old, "payments") == end_offsets(moldau, "payments"))
    promoted_at = end_offsets(old, "payments")

    successor = Transactor("after", moldau, ["payments"], "billing")
    for _ in range(6):
        successor.step()
    written += write(moldau, ["orders", "unused"], 100, "after")
    read = Reader("shop", moldau, ["orders", "unused"]).start().stop_after(len(written))
    paid = transactor.records + successor.records
    Reader("books", moldau, ["payments"]).start().stop_after(len(paid))
    tools = Tools(deps.kafka_lib(True), old, sites.new_folder())
    maker = start_copying(sites, moldau, tools)
    written += write(moldau, ["orders", "unused"], 100, "unread")
    until("MirrorMaker has copied everything", 2 * TIMEOUT, lambda: len(read_all(old, TOPICS)) >= len(written + paid),
          every=1, explain=lambda: maker.log()[-3000:])
    maker.stop()

    # Topics without transactions keep all offsets. Others keep those from before the promotion, and their records.
    check_exactly_once(read_all(old, ["orders", "unused"]), written, "a consumer of the old cluster")
    copied = read_all(old, ["payments"])
    equal(contents(copied), contents(paid), "the committed records of the transactional topic")
    check_exactly_once([record for record in copied if record.offset < promoted_at[record.partition]],
                       transactor.records, "a consumer of the records from before the promotion")
    ends = list(zip(end_offsets(old, "payments"), end_offsets(moldau, "payments"), strict=True))
    check(all(there < here for there, here in ends), f"the end offsets {ends} do not show that later offsets differ")

    exported = Path(tools.folder, "shop.csv")
    exported.write_text(Tools(tools.lib, moldau, tools.folder).out(
        "kafka-consumer-groups", "--group", "shop", "--reset-offsets", "--all-topics", "--to-current", "--dry-run",
        "--export"))
    tools.run("kafka-consumer-groups", "--group", "shop", "--reset-offsets", "--from-file", exported, "--execute")
    read += Reader("shop", old, ["orders", "unused"], continues=True).start().stop_after(len(written) - len(read))
    check_exactly_once(read, written, "the group")
    tools.run("kafka-consumer-groups", "--group", "books", "--reset-offsets", "--topic", "payments", "--to-latest",
              "--execute")
    equal([offset for offset, _ in committed(old, "books", "payments")], end_offsets(old, "payments"), "the offsets")


def run_way_back(suite: Suite, sites: Sites) -> None:
    run_tests(suite, sites, {"way back: MirrorMaker 2 returns the difference to Apache Kafka": return_to_kafka},
              long=True)
