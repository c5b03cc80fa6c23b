"""Fills, copies and verifies prefixes, for the tests of incomplete buckets."""

import json
import time
from collections.abc import Callable
from typing import Any

from harness import link
from harness.checks import equal
from harness.minio import Minio, TieredSites
from harness.node import Moldau, Settings
from harness.process import run
from harness.wait import until_equal
from tiered.backups import TIERED, await_backup, await_bucket, lines
from tiered.raw_topic import EARLIEST_LOCAL, RawTopic


def fill(sites: TieredSites, node: Moldau, start: int, end: int) -> None:
    """Adds segments of ten records to the topic `orders`, and waits until only the bucket has them."""
    commands = sites.commands(node.bootstrap)
    if start == 0:
        commands.run("topic", "create", "orders", *TIERED, "-c", "local.retention.ms=1")
    topic = RawTopic(node, "orders")
    for first in range(start, end, 10):
        topic.produce({"records": [[None, value] for value in lines(first, first + 10).split()],
                       "time": int(time.time() * 1000)})
        until_equal("the local start", link.TIMEOUT, lambda: topic.offset(EARLIEST_LOCAL), first + 10)
    await_bucket([node])
    await_backup(node)


def keys_of(minio: Minio, suffix: str) -> list[str]:
    """Segments are in the order of their offsets, and the newest manifest comes first."""
    return sorted(key for key in minio.objects("prod/orders-") if key.endswith(suffix))


def copy_prefix(source: Minio, target: Minio, skips: Callable[[str], bool] = lambda _: False) -> None:
    """Copies what the target lacks. Like other tools, it ignores an object that is deleted meanwhile."""
    for key in sorted(source.objects("prod/").keys() - target.objects("prod/").keys()):
        status, body = source.request("GET", key)
        if status == 200 and not skips(key):
            target.put(key, body)


def verify(sites: TieredSites, settings: Settings, *words: str) -> Any:
    """Returns the JSON of `moldau bucket verify`, after comparing it with the exit status."""
    sets = [f"--set={key}={value}" for key, value in settings.items()]
    result = run([sites.binaries / "moldau", "bucket", "verify", "--json", *sets, *words], ok=False)
    report = json.loads(result.out or "{}")
    equal((report.get("passed"), result.status), (True, 0) if report.get("passed") else (False, 1), result.text())
    return report


def problems(sites: TieredSites, minio: Minio, *words: str) -> list[str]:
    """Returns the kinds of the findings that keep the prefix from passing."""
    report = verify(sites, minio.settings("prod"), *words)
    kinds = [each["kind"] for each in report["findings"] if each["severity"] != "note"]
    equal(report["passed"], not kinds, f"the result of {report}")
    return kinds
