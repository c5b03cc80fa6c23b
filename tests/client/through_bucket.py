"""Runs the tests that suit three brokers on clusters whose topics replicate through a bucket by default."""

import collections
import contextlib
import functools
import urllib.request
from collections.abc import Callable
from typing import Any

from client import consumer_groups, ecosystem, rolling, streams_groups, test_share_groups, transactions
from harness.checks import check
from harness.deps import Missing
from harness.dev import MoldauCluster
from harness.minio import Minio, bytes_by_route
from harness.node import Settings
from harness.process import Exit
from harness.sanitizer import scaled
from harness.suite import Suite

SETTINGS = {"moldau.replication.transport": "bucket", "moldau.replication.bucket.min.bytes.per.second": 0,
            "moldau.replication.bucket.interval.ms": 20, "default.replication.factor": 3}


class BucketCluster(MoldauCluster):
    """Keeps the bytes of each route across restarts, which reset a broker's metrics."""

    def __init__(self, folder: str, binary: str, settings: Settings | None, minio: Minio, prefix: str) -> None:
        super().__init__(folder, binary, {**SETTINGS, **minio.settings(prefix), **(settings or {})})
        self.routes: collections.Counter[str] = collections.Counter()

    def count(self, broker: int) -> None:
        url = f"http://{self.member('broker', broker)['http']}/metrics"
        with contextlib.suppress(OSError), urllib.request.urlopen(url, timeout=scaled(5)) as answer:
            self.routes += bytes_by_route(answer.read().decode())

    def dev(self, *words: str) -> str:
        if words[:2] in (("kill", "broker"), ("stop", "broker")):
            self.count(int(words[2]))
        return super().dev(*words)

    def stop(self, within: float = 30) -> Exit:
        for broker in (1, 2, 3) if self.alive() else ():
            self.count(broker)
        return super().stop(within)


def check_routes(clusters: list[BucketCluster]) -> str:
    """Each cluster has sent bytes through the bucket. Restarts and a busy machine make some go directly."""
    for cluster in clusters:
        cluster.stop()
        check(cluster.routes["bucket"], f"the cluster in {cluster.folder} has only the routes {cluster.routes}")
    total = sum((cluster.routes for cluster in clusters), collections.Counter[str]())
    return ", ".join(f"{route}: {size:,}" for route, size in total.most_common())


def run_on_clusters(suite: Suite, context: Any) -> None:
    def on_cluster(test: Callable[[MoldauCluster], object], settings: Settings | None = None) -> object:
        cluster = context.new_cluster(settings)
        cluster.start()
        try:
            return test(cluster)
        finally:
            cluster.stop()

    def groups(cluster: MoldauCluster) -> None:
        consumer_groups.run_consumer_groups(suite, cluster, context.install, cluster.folder, False)

    rolling.run_rolling(suite, context, everybody=True)
    transactions.run_on_cluster(suite, context)
    if suite.wants("consumer groups: "):
        on_cluster(groups)
    suite.run("share groups: three libraries go on while brokers are killed",
              functools.partial(test_share_groups.survive_kills, context, kills=3))
    suite.run("ecosystem of a cluster: Connect with compacted topics, killed", lambda: on_cluster(
        lambda cluster: ecosystem.connect(cluster, context.install, cluster.folder, replicas=3)))
    ecosystem.run_on_cluster(suite, context)
    streams_groups.run_on_cluster(suite, context)


def run_through_bucket(suite: Suite, context: Any) -> None:
    try:
        minio = Minio(context.new_folder())
    except Missing as reason:
        suite.report("through the bucket: all tests", "skip", str(reason), 0)
        return
    minio.start()
    clusters: list[BucketCluster] = []

    def make_cluster(folder: str, binary: str, settings: Settings | None) -> BucketCluster:
        clusters.append(BucketCluster(folder, binary, settings, minio, f"cluster-{len(clusters)}"))
        return clusters[-1]

    context.make_cluster = make_cluster
    run_on_clusters(suite, context)
    if started := [cluster for cluster in clusters if cluster.popen]:
        suite.only = None  # This check belongs to any selection of tests.
        suite.run("through the bucket: each cluster has used it", lambda: check_routes(started))
