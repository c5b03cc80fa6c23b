"""Tests with librdkafka what users see while the bucket is killed, slow or unreliable."""

import json
from typing import Any

from confluent_kafka import OFFSET_BEGINNING, Consumer, Producer, TopicPartition

from harness.checks import check, equal
from harness.cluster import Commands
from harness.gateway import Gateway
from harness.minio import ACCESS_KEY, SECRET_KEY, TieredSites
from harness.suite import Suite
from harness.wait import until, until_equal
from tiered.prompt_nodes import PROMPT_MOLDAU
from tiered.raw_topic import WAIT

TIERED = ("-c", "remote.storage.enable=true", "-c", "local.retention.ms=1", "-c", "segment.bytes=1048576")


def value_at(offset: int) -> bytes:
    return b"%09d " % offset * 100


class Events:
    """A topic with one partition, in which each record's value follows from its offset."""

    def __init__(self, commands: Commands, name: str, *options: str) -> None:
        self.commands, self.name, self.end = commands, name, 0
        commands.run("topic", "create", name, "-p", "1", *options)
        self.producer = Producer({"bootstrap.servers": commands.bootstrap, "enable.idempotence": True, "log_level": 0})

    def write(self, count: int) -> None:
        errors: list[object] = []
        for offset in range(self.end, self.end + count):
            self.producer.produce(self.name, value_at(offset), on_delivery=lambda error, _: errors.append(error))
        equal((self.producer.flush(WAIT), set(errors)), (0, {None}), "the unsent records and the errors")
        self.end += count

    def partition(self) -> dict[str, Any]:
        return dict(json.loads(self.commands.run("topic", "describe", self.name, "--json"))[0]["partitions"][0])

    def tiers(self) -> dict[str, Any]:
        return dict(self.partition().get("tiers", {}))

    def await_upload(self) -> None:
        until("all records are only in the bucket", WAIT, lambda: self.tiers().get("local_start_offset") == self.end,
              explain=lambda: str(self.partition()))


class Reader:
    """A consumer that checks that no record is missing, repeated or changed, and that it sees no error."""

    def __init__(self, bootstrap: str, **starts: int) -> None:
        self.next = starts
        self.consumer = Consumer({"bootstrap.servers": bootstrap, "group.id": "unused", "enable.auto.commit": False,
                                  "auto.offset.reset": "error", "check.crcs": True, "log_level": 0})
        self.consumer.assign([TopicPartition(name, 0, start or OFFSET_BEGINNING) for name, start in starts.items()])

    def read(self, topic: Events) -> None:
        def position() -> int:
            for record in self.consumer.consume(1000, 0.05):
                equal(record.error(), None, "the consumer's error")
                offset = self.next[record.topic()]
                equal((record.offset(), record.value()), (offset, value_at(offset)), f"a record of {record.topic()}")
                self.next[record.topic()] += 1
            return self.next[topic.name]
        until_equal(f"the position in {topic.name}", WAIT, position, topic.end, every=0)


def findings(commands: Commands) -> dict[str, dict[str, Any]]:
    health = json.loads(commands.run("cluster", "health", "--json", code=None))
    return {each["kind"]: each for each in health["findings"]}


def losses(commands: Commands) -> list[tuple[str, int, int]]:
    """Returns the kind, the start and the end of each loss."""
    listed = json.loads(commands.run("loss", "list", "--all", "--json", code=None))["losses"]
    return [(each["kind"], each["start_offset"], each["end_offset"]) for each in listed]


def bucket_is_killed(sites: TieredSites) -> None:
    """The node is started as the manual shows it, with flags and variables."""
    minio = sites.start_minio()
    node = sites.new_moldau(PROMPT_MOLDAU)
    node.flags = ["--s3-bucket", minio.bucket, "--s3-endpoint", minio.endpoint, "--s3-prefix", "shop"]
    node.environment.update(AWS_ACCESS_KEY_ID=ACCESS_KEY, AWS_SECRET_ACCESS_KEY=SECRET_KEY)
    node.start()
    commands = sites.commands(node.bootstrap)
    events = Events(commands, "events", *TIERED)
    events.write(3000)
    events.await_upload()
    segments = [size for key, size in minio.objects("shop/events-").items() if key.endswith(".log")]
    equal([events.tiers()[name] for name in ("status", "copied_offset", "remote_segments", "remote_bytes", "error")],
          ["copying", 3000, len(segments), sum(segments), None], "the tiers")

    minio.kill()
    events.write(3000)
    Reader(node.bootstrap, events=3000).read(events)
    waiting = Reader(node.bootstrap, events=0)
    finding = until("the finding", WAIT, lambda: findings(commands).get("tier-failing"))
    equal((finding["partitions"], finding["command"]), (["events-0"], "moldau topic describe events"), "the finding")
    check(minio.bucket in finding["message"] and SECRET_KEY not in finding["message"], finding["message"])
    equal([events.tiers()[name] for name in ("status", "local_start_offset", "copied_offset")], ["failing", 3000, 3000],
          "the tiers without a bucket")
    text = commands.run("topic", "describe", "events")
    check("COPIED-OFFSET" in text and "\nPartition 0: " in text, text)

    minio.start()
    waiting.read(events)
    events.await_upload()
    until_equal("the findings", WAIT, lambda: findings(commands), {})


def broker_starts_without_its_bucket(sites: TieredSites) -> None:
    minio = sites.start_minio()
    node = sites.new_moldau({**PROMPT_MOLDAU, **minio.settings()})
    node.start()
    commands = sites.commands(node.bootstrap)
    events = Events(commands, "events", *TIERED)
    events.write(2000)
    events.await_upload()
    node.kill()
    minio.kill()
    node.start()
    events.write(2000)
    Reader(node.bootstrap, events=2000).read(events)
    waiting = Reader(node.bootstrap, events=0)
    until("the finding", WAIT, lambda: findings(commands).get("bucket-not-owned"))
    gateway = Gateway(sites.new_folder(), sites.binaries, node.bootstrap)
    gateway.start()
    check("bucket-not-owned" in [each["kind"] for each in gateway.call("GET", "/console/api/overview")["findings"]],
          "the console lacks the finding")
    minio.start()
    waiting.read(events)
    events.await_upload()
    equal(gateway.call("GET", "/console/api/topics/events")["tiers"],
          {"remote_bytes": events.tiers()["remote_bytes"], "failing": 0}, "the tiers in the console")


def bucket_does_not_answer(sites: TieredSites) -> None:
    """One consumer has both topics in its Fetch requests, and the bucket holds its reads for longer than any wait."""
    minio = sites.start_minio()
    proxy = sites.start_proxy(minio)
    node = sites.new_moldau({**PROMPT_MOLDAU, **minio.settings(through=proxy), "moldau.s3.request.timeout.ms": "3000"})
    node.start()
    commands = sites.commands(node.bootstrap)
    cold, hot = Events(commands, "cold", *TIERED), Events(commands, "hot")
    cold.write(2000)
    cold.await_upload()
    proxy.set(delay=10 * WAIT, only="GET")
    reader = Reader(node.bootstrap, cold=0, hot=0)
    for _ in range(20):
        hot.write(100)
        reader.read(hot)
    equal(reader.next["cold"], 0, "the position in the cold topic")
    proxy.set(delay=0.2)
    reader.read(cold)


def queue_waits_for_the_bucket(sites: TieredSites) -> None:
    """The broker answers without records meanwhile, which `consume -e` must not take for the end."""
    minio = sites.start_minio()
    proxy = sites.start_proxy(minio)
    node = sites.new_moldau({**PROMPT_MOLDAU, **minio.settings(through=proxy)})
    node.start()
    commands = sites.commands(node.bootstrap)
    jobs = Events(commands, "jobs", *TIERED)
    jobs.write(1000)
    jobs.await_upload()
    words = ("consume", "jobs", "-g", "workers", "--queue", "--from", "beginning", "-e", "-f", "%o")
    proxy.set(refused=1, only="GET")
    said = commands.run(*words, "--timeout", "3s", code=1)
    check("do not deliver the remaining 1,000 records of group workers" in said, said)
    proxy.set(delay=3, only="GET")
    equal(sorted(map(int, commands.run(*words).split())), list(range(1000)), "the offsets")


def bucket_is_unreliable_while_leaders_die(sites: TieredSites) -> None:
    minio = sites.start_minio()
    proxy = sites.start_proxy(minio)
    cluster = sites.new_cluster(settings={**PROMPT_MOLDAU, **minio.settings(through=proxy)})
    cluster.start()
    events = Events(sites.commands(cluster.bootstrap), "events", "-r", "3", *TIERED)
    proxy.set(delay=0.02, refused=0.15, lost=0.1, cut=0.1)
    for _ in range(3):
        until_equal("the replicas in sync", WAIT, lambda: len(events.partition()["isr"]), 3)
        leader = cluster.broker(events.partition()["leader"])
        events.write(3000)
        leader.kill()
        events.write(3000)
        leader.start()
    events.await_upload()
    Reader(cluster.bootstrap, events=0).read(events)
    check(all(proxy.counts()[fault] for fault in ("refused", "lost")), f"the proxy's faults: {proxy.counts()}")


def run_outage(suite: Suite, sites: TieredSites) -> None:
    sites.run(suite, "outage: the tools name a bucket that was killed, and clients go on", bucket_is_killed, long=True)
    sites.run(suite, "outage: a broker starts without its bucket", broker_starts_without_its_bucket, long=True)
    sites.run(suite, "outage: a silent bucket does not hold up other topics", bucket_does_not_answer, long=True)
    sites.run(suite, "outage: a queue does not end while it waits for the bucket", queue_waits_for_the_bucket,
              long=True)
    sites.run(suite, "outage: nothing is lost with an unreliable bucket and dying leaders",
              bucket_is_unreliable_while_leaders_die, long=True)
