"""`moldau link verify` raises no false alarm, finds changed batches, and passes only for what it has compared."""

import concurrent.futures
import random
import struct
import threading
from pathlib import Path

from confluent_kafka import Producer

from harness.checks import check, equal
from harness.link import TIMEOUT, Sites, batches, end_offsets, split_batches
from harness.process import start_together
from harness.suite import Suite
from link.clients import write
from link.steps import await_problems, create_topic, mirror_all, two_nodes


def write_until(stop: threading.Event, bootstrap: str) -> None:
    """Writes updates and tombstones of few keys, in transactions of which some are aborted."""
    choose = random.Random(1)
    producer = Producer({"bootstrap.servers": bootstrap, "transactional.id": "writer", "compression.type": "lz4"})
    producer.init_transactions(TIMEOUT)
    while not stop.is_set():
        producer.begin_transaction()
        for _ in range(40):
            value = None if choose.random() < 0.2 else choose.randbytes(100)
            producer.produce(choose.choice(["compacted", "plain"]), value, str(choose.randrange(200)))
        producer.flush(TIMEOUT)
        (producer.abort_transaction if choose.random() < 0.3 else producer.commit_transaction)(TIMEOUT)


def verify_a_busy_source(sites: Sites, source_cleans: bool) -> None:
    """One side cleans all the time, and the other one hardly ever."""
    eager, lazy = ({"log.cleaner.backoff.ms": each} for each in (100, 3_600_000))
    source, target = map(sites.new_moldau, (eager, lazy) if source_cleans else (lazy, eager))
    start_together([source, target])
    commands = sites.commands(source.bootstrap)
    commands.run("topic", "create", "plain", "-p", "300")
    commands.run("topic", "create", "compacted", "-p", "2", "-c", "cleanup.policy=compact", "-c", "segment.ms=200",
                 "-c", "min.cleanable.dirty.ratio=0.01")
    link = sites.link(target.bootstrap, "old")
    link.run("create", "--source", source.bootstrap, "--topics", "*")
    link.await_same_logs(source.bootstrap, ["compacted"])
    stop = threading.Event()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        writer = pool.submit(write_until, stop, source.bootstrap)
        try:
            def has_cleaned() -> bool:
                ours, theirs = (batches(each.bootstrap, "compacted", 0)[:20] for each in (target, source))
                return min(len(ours), len(theirs)) == 20 and ours != theirs

            link.until("one side has cleaned", has_cleaned)
            for _ in range(5):
                result = link.json("verify")
                equal((result["partitions"], result["differences"]), (302, []), "the result")
            link.run("pause")  # The source now cleans because of records that the mirror lacks.
            paused_at = end_offsets(source.bootstrap, "compacted")[0]
            link.until("more writes", lambda: end_offsets(source.bootstrap, "compacted")[0] > paused_at + 300)
            equal({each["kind"] for each in link.json("verify", code=1)["differences"]}, {"offsets"}, "the kinds")
        finally:
            stop.set()
        writer.result()


def find_changed_batches(sites: Sites) -> None:
    """The batches are larger than a partition's share of a round, and take several rounds."""
    source, target = sites.new_moldau(), sites.new_moldau()
    start_together([source, target])
    sites.commands(source.bootstrap).run("topic", "create", "large", "-p", "20")
    producer = Producer({"bootstrap.servers": source.bootstrap, "batch.num.messages": 1})
    for number in range(60):
        producer.produce("large", bytes([number]) * 600_000, partition=number % 20)
    equal(producer.flush(TIMEOUT), 0, "the unsent records")
    link = sites.link(target.bootstrap, "old")
    link.run("create", "--source", source.bootstrap, "--topics", "*")
    link.run("status", "--wait")
    link.until("all records are here", lambda: end_offsets(target.bootstrap, "large") == [3] * 20)
    equal(link.json("verify")["batches"], 60, "the compared batches")
    for partition, position, change in (7, 1000, b"x"), (19, 12, struct.pack(">i", 5)):
        with (Path(target.partition_folder("large", partition)) / f"{0:020}.log").open("r+b") as segment:
            segment.seek(len(split_batches(segment.read())[0].data) + position)
            segment.write(change)
    found = {each["name"]: each["message"] for each in link.json("verify", code=1)["differences"]}
    equal(sorted(found), ["large-19", "large-7"], "the partitions that differ")
    check("offset 1 is damaged here" in found["large-7"] and "and 5 here" in found["large-19"], found)
    equal(link.json("verify", "--last", "1")["batches"], 20, "the last batches")
    check("matches the patterns" in link.run("verify", "--topics", "lrage", code=1), "a misspelt topic is refused")
    link.run("update", "--topics", "large,otu")
    equal(link.json("verify", "--last", "1")["uncompared_topics"], ["otu"], "the link's misspelt topics")
    differences = link.json("verify", "--last", "1", "--topics", "large,jbos", code=1)["differences"]
    equal([each["name"] for each in differences], ["jbos"], "the misspelt topics among others")


def verify_mirrors_that_stand(sites: Sites) -> None:
    """One mirror stops at a damaged first batch, and then the link is paused."""
    source, target = two_nodes(sites)
    a, here = source.bootstrap, sites.commands(target.bootstrap)
    for topic in ("damaged", "good"):
        create_topic(sites, a, topic, 1)
    write(a, ["damaged", "good"], 70)
    with (Path(source.partition_folder("damaged", 0)) / f"{0:020}.log").open("r+b") as segment:
        segment.seek(65)
        segment.write(b"????")
    link = mirror_all(sites, a, target.bootstrap)
    await_problems(link, {"damaged-0": "invalid-batch"})
    link.await_same_logs(a, ["good"])
    health = here.run("cluster", "health", "--json", code=1)
    check("mirror-stopped" in health and "damaged-0" in health, health)
    check("not compared: 60 offsets" in link.run("verify", "--topics", "good", "--last", "10"), "the summary of --last")
    if sites.long:  # A link that is not paused gets 12 s to catch up.
        said = link.run("verify", code=1)
        check("0 to 69 were not compared" in said and "invalid-batch" in said, said)

    link.run("pause")
    target.restart()
    write(a, ["good"], 5)
    result = link.json("verify", code=1)
    equal([result[key] for key in ("equal", "offsets", "uncompared_offsets")], [False, 70, 75], f"the sums in {result}")
    here.run("topic", "delete", "damaged", "--yes")
    check("link-paused" in here.run("cluster", "health", "--json"), "the health does not name the pause")
    source.stop()
    link.run("resume")
    link.until("an unreachable source", lambda: "link-unavailable" in here.run("cluster", "health", "--json"))
    if sites.long:
        check("cannot be verified" in link.run("verify", code=1), "the unreachable source is not named")


def verify_an_early_reversal(sites: Sites) -> None:
    a, b = (node.bootstrap for node in two_nodes(sites))
    create_topic(sites, a, "orders", 1)
    write(a, ["orders"], 5)
    mirror_all(sites, a, b).await_same_logs(a, ["orders"])
    back = sites.link(a, "back")
    back.run("reverse", "--source", b, "--yes")
    back.run("pause")
    equal([each["name"] for each in back.json("verify", code=1)["differences"]], ["orders"], "the differences")


def run_verify(suite: Suite, sites: Sites) -> None:
    sites.run(suite, "verify: stopped and paused mirrors do not pass", verify_mirrors_that_stand)
    sites.run(suite, "verify: the source cleans first", lambda _: verify_a_busy_source(sites, True), long=True)
    sites.run(suite, "verify: the mirror cleans first", lambda _: verify_a_busy_source(sites, False), long=True)
    sites.run(suite, "verify: a link that skips all its topics does not pass", verify_an_early_reversal, long=True)
    sites.run(suite, "verify: changed batches are found", find_changed_batches, long=True)
