"""Runs one scenario: a new cluster in three zones, under a fixed load, measured after a warm-up."""

import argparse
import collections
import contextlib
import os
import time
from collections.abc import Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from confluent_kafka.admin import AdminClient
from confluent_kafka.cimpl import NewTopic

from bench import pages, replicated
from bench.zones import network
from bench.zones.clients import GROUPS, PARTITIONS, TIMEOUT, RECORD_SIZE, TOPIC, Client
from harness import link
from harness.cgroup import Cgroup
from harness.checks import Failed, check, equal
from harness.cluster import Cluster
from harness.deps import Missing
from harness.minio import Minio, TieredSites, bytes_by_route
from harness.process import cpu_seconds, kill_all, start_together
from harness.s3_proxy import FaultProxy
from harness.wait import until

DELAY = 0.030
# The warm-up writes more than this, so a broker then reuses its pages. Untouched ones are dear in a virtual machine.
BROKER_MEMORY = 128 << 20
SETTINGS = {"replica.selector.class": "org.apache.kafka.common.replica.RackAwareReplicaSelector",
            "group.initial.rebalance.delay.ms": "1000"}


class Scenario(NamedTuple):
    title: str
    consumers_have_zone: bool = True
    uses_bucket: bool = False
    leads_in_one_zone: bool = False  # The leaders and all producers are in the first zone.
    kills_bucket: bool = False
    is_kafka: bool = False


SCENARIOS = {
    "baseline": Scenario("consumers without a zone", consumers_have_zone=False),
    "direct": Scenario("consumers with a zone"),
    "bucket": Scenario("through the bucket", uses_bucket=True),
    "local": Scenario("through the bucket, producers in the leaders' zone", uses_bucket=True, leads_in_one_zone=True),
    "killed": Scenario("the bucket is killed", uses_bucket=True, kills_bucket=True),
    "kafka": Scenario("Apache Kafka, consumers with a zone", is_kafka=True),
}


class Result(NamedTuple):
    """The failed writes are those of the whole load, and the routes include the seconds around the window."""

    counts: Mapping[str, float]  # This is how much each count of `Site.counts` has grown.
    routes: collections.Counter[str]
    produced_size: int
    latencies: Sequence[float]  # They are sorted, and in seconds.
    failed_count: int


class Site(NamedTuple):
    """A running cluster, and its bucket if it is Moldau."""

    bootstrap: str
    brokers: Sequence[Any]
    minio: Minio | None = None
    proxy: FaultProxy | None = None

    def counts(self) -> collections.defaultdict[str, float]:
        counts = collections.defaultdict(float, {**network.bytes_between_zones(), "seconds": time.monotonic()})
        counts["cpu"] = sum(cpu_seconds(broker.process.pid) for broker in self.brokers)
        if self.proxy:
            counts.update(self.proxy.counts())
        return counts

    def routes(self) -> collections.Counter[str]:
        """Reading metrics takes the brokers' time, so it belongs outside the window."""
        return sum((bytes_by_route(each.get("/metrics")) for each in self.brokers if self.minio), collections.Counter())


@contextlib.contextmanager
def moldau(sites: TieredSites, settings: Mapping[str, str]) -> Iterator[Site]:
    minio = sites.start_minio()
    proxy = sites.start_proxy(minio)
    proxy.set(delay=DELAY)
    # This is the checksum that brokers choose for Amazon S3.
    bucket = {**minio.settings("zones", through=proxy), "moldau.s3.checksum": "crc32c"}
    cluster = Cluster(sites.new_folder(), sites.binaries, settings={**SETTINGS, **bucket, **settings})
    for zone, broker, controller in zip(network.ZONES, cluster.brokers, cluster.controllers, strict=True):
        broker.settings["broker.rack"] = zone
        del broker.settings["moldau.reactors"]  # The harness sets it, and users do not.
        network.place(broker, zone)
        network.place(controller, zone)
    groups = []
    try:
        cluster.start()
        with contextlib.suppress(Missing):
            for broker in cluster.brokers:
                groups.append(Cgroup(f"moldau-bench-{os.getpid()}-zone-{broker.id}", BROKER_MEMORY))
                groups[-1].enter(broker.process.pid)
        yield Site(cluster.bootstrap, cluster.brokers, minio, proxy)
    except Failed as failure:
        raise Failed(f"{failure}\n{cluster.logs()}") from None
    finally:
        kill_all()
        for group in groups:
            group.remove()


@contextlib.contextmanager
def kafka(sites: TieredSites, lib: str) -> Iterator[Site]:
    zones = iter(network.ZONES)
    cluster = replicated.KafkaCluster(sites.new_folder(), lib, pages.Control(),
                                      lambda *_: {**SETTINGS, "broker.rack": next(zones)})
    try:
        for zone, member in zip(network.ZONES, cluster.members, strict=True):
            network.place(member, zone)
        cluster.start()
        yield Site(cluster.bootstrap, cluster.members)
    finally:
        kill_all()
        cluster.end()


def create_topic(bootstrap: str, scenario: Scenario) -> None:
    """Leaders take turns, so the range assignor gives each consumer a partition of each zone, as on average."""
    firsts = [0 if scenario.leads_in_one_zone else index for index in range(PARTITIONS)]
    replicas = [[(first + step) % 3 + 1 for step in range(3)] for first in firsts]
    configs = {"min.insync.replicas": "2"}
    if scenario.uses_bucket:
        configs["moldau.replication.transport"] = "bucket"
    admin = AdminClient({"bootstrap.servers": bootstrap, "log_level": 0})
    until("the cluster has three brokers", TIMEOUT, lambda: len(admin.list_topics(timeout=TIMEOUT).brokers) == 3)
    admin.create_topics([NewTopic(TOPIC, PARTITIONS, replica_assignment=replicas, config=configs)])[TOPIC].result()
    until("the topic has leaders", TIMEOUT, lambda: link.end_offsets(bootstrap, TOPIC), retry_on=(Failed,))


def start_clients(sites: TieredSites, site: Site, scenario: Scenario, seconds: float) -> list[Client]:
    """Returns the three producers and then the three programs of consumers."""
    producers, consumers = [], []
    # Kafka handles one request of a connection at a time, so more would only queue up and keep the batches small.
    in_flight_max = 5 if scenario.is_kafka else 100
    for number, zone in enumerate(network.ZONES):
        producers.append(Client(sites.new_folder(), "produce", site.bootstrap, number, in_flight_max))
        network.place(producers[-1], "a" if scenario.leads_in_one_zone else zone, "producers")
        consumers.append(Client(sites.new_folder(), "consume", site.bootstrap,
                                zone if scenario.consumers_have_zone else "", seconds + 3 * TIMEOUT))
        network.place(consumers[-1], zone, "consumers")
    start_together(producers + consumers)
    return producers + consumers


def measure(sites: TieredSites, site: Site, scenario: Scenario, rate: float, warm: float, seconds: float) -> Result:
    """`rate` is in bytes a second. The load lasts a second longer than the window."""
    create_topic(site.bootstrap, scenario)
    clients = start_clients(sites, site, scenario, warm + seconds)
    producers, consumers = clients[:3], clients[3:]
    start = time.monotonic() + 0.2
    for producer in producers:
        producer.order((start, start + warm + seconds + 1, rate / RECORD_SIZE / len(producers)))
    time.sleep(start + warm - 2 - time.monotonic())
    early_routes = site.routes()
    time.sleep(max(0, start + warm - time.monotonic()))
    before = site.counts()
    if scenario.kills_bucket and site.minio:
        check(early_routes["bucket"], "no bytes went through the bucket before it was killed")
        site.minio.kill()
    time.sleep(max(0, start + warm + seconds - time.monotonic()))
    after = site.counts()

    results = [producer.result() for producer in producers]
    writes = [write for acknowledged, _ in results for write in acknowledged]
    for consumer in consumers:
        consumer.order(link.end_offsets(site.bootstrap, TOPIC))
    keys, read = {key for key, _, _ in writes}, [consumer.result() for consumer in consumers]
    for group in range(GROUPS):
        equal(len(keys.difference(*(each[group] for each in read))), 0, f"the records that group {group} has missed")
    errors = [error for _, failed in results for error in failed]
    check(scenario.kills_bucket or not errors, f"{len(errors)} writes have failed, such as with {errors[:1]}")

    inside = [write for write in writes if before["seconds"] <= write[1] < after["seconds"]]
    # A write that is still waiting when the bucket is killed belongs to the pause.
    waits = sorted(wait for _, due, wait in writes if due + wait >= before["seconds"] and due < after["seconds"])
    counts = collections.defaultdict(float, {name: count - before[name] for name, count in after.items()})
    return Result(counts, site.routes() - early_routes, len(inside) * RECORD_SIZE, waits, len(errors))


def run_scenario(sites: TieredSites, scenario: Scenario, arguments: argparse.Namespace) -> Result:
    settings = dict(each.split("=", 1) for each in arguments.set)
    warm = 3 * arguments.seconds if scenario.is_kafka else max(5, arguments.seconds / 2)
    with kafka(sites, arguments.kafka_lib) if scenario.is_kafka else moldau(sites, settings) as site:
        return measure(sites, site, scenario, arguments.rate * 1e6, warm, arguments.seconds)
