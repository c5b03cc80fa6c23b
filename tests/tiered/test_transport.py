"""Tests replication through the bucket on three brokers, with a bucket that works and one that does not."""

import collections
import functools
from collections.abc import Callable

from harness import link
from harness.checks import Failed, check, equal
from harness.cluster import Broker
from harness.minio import TieredSites, bytes_by_route
from harness.node import Settings
from harness.suite import Suite
from harness.wait import until, until_equal
from link.clients import Record, Transactor, Writer, abandon_clients, check_exactly_once, check_in_order, read_all
from tiered.prefixes import problems

TRANSPORT, WAIT = "moldau.replication.transport", 60
THROUGH_BUCKET = ("-c", f"{TRANSPORT}=bucket")
DOWNLOADS = "GET /moldau/prod/"  # A running cluster reads little else, and never waits for it.
EAGER = {"moldau.replication.bucket.min.bytes.per.second": 0, "moldau.replication.bucket.interval.ms": 20}
PATIENT = {"moldau.replication.bucket.timeout.ms": 2000}  # A busy machine can still exceed this largest value.


def sent_by(broker: Broker, route: str) -> int:
    return bytes_by_route(broker.get("/metrics"))[route]


class Site:
    """Three brokers with a bucket, and the topic `events`, of which each broker leads one partition."""

    def __init__(self, sites: TieredSites, settings: Settings, racks: str = "") -> None:
        self.minio = sites.start_minio()
        self.proxy = sites.start_proxy(self.minio)
        self.cluster = sites.new_cluster(settings={
            **self.minio.settings("prod", self.proxy), **EAGER, "min.insync.replicas": 2, **settings})
        for broker, rack in zip(self.cluster.brokers, racks, strict=False):
            broker.settings["broker.rack"] = rack
        self.cluster.start()
        self.commands = sites.commands(self.cluster.bootstrap)
        self.create("events", *THROUGH_BUCKET)

    def create(self, topic: str, *options: str) -> None:
        self.commands.run("topic", "create", topic, "-p", "3", "-r", "3", *options)
        until(f"the leaders of {topic}", WAIT, lambda: link.end_offsets(self.cluster.bootstrap, topic),
              retry_on=(Failed,))

    def writer(self, topic: str = "events") -> Writer:
        return Writer(topic, self.cluster.bootstrap, [topic])

    def total(self, name: str) -> float:
        return sum(each.metric(f"moldau_bucket_replication_{name}_total") for each in self.cluster.brokers)

    def routes(self) -> collections.Counter[str]:
        return sum((bytes_by_route(each.get("/metrics")) for each in self.cluster.brokers if each.alive()),
                   collections.Counter())

    def await_route(self, route: str) -> None:
        """Waits until each leader of `events` has sent more bytes by this route."""
        leaders = link.leaders(self.cluster.bootstrap, "events")
        before = {each: sent_by(each, route) for each in self.cluster.brokers if each.bootstrap in leaders}
        until(f"bytes take the route {route}", WAIT,
              lambda: all(sent_by(broker, route) > size for broker, size in before.items()),
              explain=lambda: str(self.routes()))

    def objects(self) -> dict[str, int]:
        return {key: size for key, size in self.minio.objects("prod/").items() if key.endswith(".ranges")}

    def log_size(self) -> int:
        return sum(len(batch.data) for partition in range(3)
                   for batch in link.batches(self.cluster.bootstrap, "events", partition))

    def check_records(self, writer: Writer) -> None:
        """No write has failed, each record is stored once, and the replicas are equal."""
        written = writer.stop()
        check_exactly_once(read_all(self.cluster.bootstrap, writer.topics), written, "the consumer")
        check_in_order(writer)
        until("the replicas are equal", WAIT, lambda: f"equal in {len(written):,} offsets"
              in self.commands.run("cluster", "verify", *writer.topics), retry_on=(Failed,))


def bytes_go_through_the_bucket(sites: TieredSites) -> None:
    """Brokers 1 and 2 share a zone. The proxy's counts and the bucket's listing confirm the brokers' metrics."""
    site = Site(sites, {**PATIENT, "moldau.s3.backup.interval.ms": 200}, racks="aab")
    writer = site.writer().start()
    site.await_route("bucket")
    writer.await_more(100)
    site.check_records(writer)
    routes, objects = site.routes(), site.objects()
    if not routes["download_failed"]:  # Such bytes are counted twice.
        equal(routes.total(), 2 * site.log_size(), "the bytes of all routes")
    check(routes["same_zone"] and not routes["low_rate"] + routes["shutdown"], f"the routes are {routes}")
    equal(sent_by(site.cluster.broker(3), "same_zone"), 0, "the bytes that a zone's only broker has sent within it")
    for name, method in ("uploads", "PUT"), ("downloads", "GET"):
        count, seen = site.total(name), site.proxy.counts()[method]
        check(0 < count <= seen, f"the brokers count {count} {name}, and the proxy {seen}")
    check(routes["bucket"] <= 2 * sum(objects.values()), f"the objects are too small for {routes}")
    until("the prefix passes", WAIT, lambda: problems(sites, site.minio, "--read-all") == [],
          explain=lambda: str(problems(sites, site.minio, "--read-all")))


def low_rate_goes_directly(sites: TieredSites) -> None:
    site = Site(sites, {"moldau.replication.bucket.min.bytes.per.second": 1_500_000})
    writer = site.writer().start()
    site.await_route("low_rate")
    site.check_records(writer)
    equal((site.routes()["bucket"], site.objects()), (0, {}), "the use of the bucket")


def switches_under_load(sites: TieredSites) -> None:
    site = Site(sites, PATIENT)
    writer = site.writer().start()

    def is_direct() -> bool:
        before = site.total("uploads"), site.routes()
        writer.await_more(100)
        return (site.total("uploads"), site.routes()) == before

    for _ in range(2):
        site.await_route("bucket")
        site.commands.run("topic", "alter", "events", "-c", f"{TRANSPORT}=direct")
        until("writes no longer use the bucket", WAIT, is_direct)
        site.commands.run("topic", "alter", "events", "-c", f"{TRANSPORT}=bucket")
    site.await_route("bucket")
    site.check_records(writer)


def survives_faults(sites: TieredSites) -> None:
    """One producer writes throughout, and the bucket recovers after each fault."""
    site = Site(sites, {})
    writer = site.writer().start()

    def await_only(*wanted: str) -> None:
        def is_so() -> bool:
            before = site.routes()
            writer.await_more(100)
            taken = (site.routes() - before).keys()
            return bool(taken) and taken <= set(wanted)
        until(f"all bytes take the routes {wanted}", WAIT, is_so, explain=lambda: str(site.routes()))

    def of_downloads(**fault: float) -> Callable[[], None]:
        return functools.partial(site.proxy.set, only=DOWNLOADS, **fault)

    await_only("bucket")
    either = ("upload_failed", "download_failed")  # Followers can notice an outage before their leader.
    for name, routes, begin, end in [
            ("hangs", either, site.minio.pause, site.minio.resume),
            ("is killed", either, site.minio.kill, site.minio.start),
            ("returns damaged bytes", either[1:], of_downloads(garbled=1), site.proxy.set),
            ("loses objects", either[1:], of_downloads(missing=1), site.proxy.set)]:
        try:
            begin()
            await_only(*routes)
            end()
            await_only("bucket")
        except Failed as failure:
            raise Failed(f"The bucket {name}: {failure}") from None
    check(site.routes()["upload_failed"], "no outage has counted as a failure of uploads")
    site.check_records(writer)


def leader_is_killed(sites: TieredSites) -> None:
    site = Site(sites, {})
    writer = site.writer().start()
    site.await_route("bucket")
    address = link.leaders(site.cluster.bootstrap, "events")[0]
    leader = next(each for each in site.cluster.brokers if each.bootstrap == address)
    leader.kill()
    until("a new leader", WAIT, lambda: address not in link.leaders(site.cluster.bootstrap, "events"),
          retry_on=(Failed,))
    site.await_route("bucket")
    leader.start()
    until("the former leader downloads", WAIT, lambda: leader.metric("moldau_bucket_replication_downloads_total"))
    site.check_records(writer)


def direct_topic_goes_on(sites: TieredSites) -> None:
    """A download hangs only until its timeout, so on a busy machine it takes several attempts to see this."""
    site = Site(sites, PATIENT)
    site.create("direct")
    waiting, direct = site.writer().start(), site.writer("direct").start()

    def only_direct_goes_on() -> bool:
        site.await_route("bucket")
        site.proxy.set(delay=WAIT, only=DOWNLOADS)
        downloads = site.proxy.counts()["GET"]
        direct.await_more(50)
        before = len(waiting.records)
        for _ in range(5):  # Each turn needs another round of replication.
            direct.await_more(5)
        is_waiting = len(waiting.records) == before and site.proxy.counts()["GET"] > downloads
        site.proxy.set()
        return is_waiting

    until("only the direct topic goes on", WAIT, only_direct_goes_on)
    site.check_records(direct)
    site.check_records(waiting)


def transactions_are_compacted(sites: TieredSites) -> None:
    """The cleaner rewrites segments while their ranges are uploaded. Every third transaction aborts."""
    site = Site(sites, {"log.cleaner.backoff.ms": 50, "transaction.state.log.num.partitions": 1})
    site.commands.run("topic", "alter", "events", "-c", "cleanup.policy=compact", "-c", "segment.ms=100",
                      "-c", "min.cleanable.dirty.ratio=0")
    writer = Transactor("events", site.cluster.bootstrap, ["events"], "compacted").start()
    writer.await_more(50)
    first = writer.records[0]
    until("the first record is compacted away", WAIT, lambda: first not in read_all(writer.bootstrap, writer.topics))
    site.await_route("bucket")
    written = writer.stop()

    def latest(records: list[Record]) -> dict[bytes | None, Record]:
        return {record.key: record for record in sorted(records)}

    until_equal("the latest record of each key", WAIT, lambda: latest(read_all(writer.bootstrap, writer.topics)),
                latest(written))
    equal(set(read_all(writer.bootstrap, writer.topics)) - set(written), set(), "records that were not committed")
    until("the replicas are equal", WAIT, lambda: site.commands.run("cluster", "verify", "events"), retry_on=(Failed,))


def refused_without_bucket(sites: TieredSites) -> None:
    cluster = sites.new_cluster(brokers=1)
    cluster.start()
    commands = sites.commands(cluster.bootstrap)
    commands.run("topic", "create", "old", "-c", f"{TRANSPORT}=direct")
    for words in ("create", "new"), ("alter", "old"):
        said = commands.run("topic", *words, *THROUGH_BUCKET, code=1)
        check("have no bucket" in said and "moldau.s3.bucket" in said, f"the refusal does not name its cause: {said}")


def run_transport(suite: Suite, sites: TieredSites) -> None:
    for name, test in [
            ("bytes go through the bucket, which still passes its check", bytes_go_through_the_bucket),
            ("bytes go directly at a low rate", low_rate_goes_directly),
            ("a topic switches both ways under load", switches_under_load),
            ("no write fails while the bucket hangs, dies, damages or loses objects", survives_faults),
            ("a leader is killed under load", leader_is_killed),
            ("a direct topic goes on while downloads hang", direct_topic_goes_on),
            ("transactions are compacted", transactions_are_compacted),
            ("the config is refused without a bucket", refused_without_bucket)]:
        sites.run(suite, f"transport: {name}", test)
        abandon_clients()
