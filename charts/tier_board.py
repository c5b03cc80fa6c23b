"""Defines the rows of the dashboard for tiered storage and the backup."""

from panels import NODE, Panel, graph, number, quantile, rate, table

LAG_SECONDS, LAG_BYTES = "moldau_tier_copy_lag_seconds", "moldau_tier_copy_lag_bytes"
REMOTE_BYTES = "moldau_tier_remote_bytes"
OWNER = "moldau_s3_owner{$S}"


def tile(title: str, unit: str, query: str, about: str, bad_from: float | None = None) -> Panel:
    """Returns a tile that shows 0 in a cluster that has a bucket but no tiered topic."""
    return number(title, unit, f"({query}) or 0 * max({OWNER})", about, bad_from=bad_from, width=4)


def by_broker(title: str, unit: str, metric: str, about: str = "", combine: str = "sum") -> Panel:
    return graph(title, unit, (f"{combine} by (pod) ({metric}{{$S}})", NODE), about=about, least=0)


def worst_topics(title: str, unit: str, metric: str, value: str, combine: str = "sum") -> Panel:
    return table(title, unit, f"topk(20, {combine} by (topic) ({metric}{{$S}}))", {"topic": "Topic"}, value, width=8)


def total_rate(metric: str, legend: str) -> tuple[str, str]:
    return f"sum(rate({metric}{{$S}}[$I]))", legend


TIERS = [
    ("Overview", [
        tile("In the bucket", "bytes", f"sum({REMOTE_BYTES}{{$S}})", "This is the size of all copied segments."),
        tile("Not copied yet", "bytes", f"sum({LAG_BYTES}{{$S}})", "These records are only on the brokers' disks."),
        tile("Largest upload delay", "s", f"max({LAG_SECONDS}{{$S}})",
             "A segment has been due for its upload for this long.", bad_from=300),
        number("Age of the backup", "s", "max(moldau_backup_age_seconds{$S})",
               "A restore would lack the changes of topics, users and group offsets in this period.", bad_from=900,
               width=4),
        tile("Brokers that may not write", "short", f"count({OWNER} == 0)",
             "These brokers cannot confirm that the cluster owns the bucket's prefix.", bad_from=1),
        tile("Records dropped", "short", "sum(moldau_tier_dropped_records_total{$S})",
             "These records were deleted without a copy since the brokers started, because a disk was full.",
             bad_from=1),
        graph("Uploads", "Bps", (rate("moldau_tier_copied_bytes_total"), NODE), least=0),
        by_broker("Upload delay", "s", LAG_SECONDS, "It grows while the bucket is down or a transaction hangs.", "max"),
        by_broker("Disk space that cannot be freed", "bytes", "moldau_tier_uncopied_bytes",
                  "Leaders and followers keep these bytes until they are in the bucket."),
        graph("Reads", "Bps", total_rate("moldau_tier_downloaded_bytes_total", "downloaded"),
              total_rate("moldau_tier_read_bytes_total", "served"), least=0,
              about="If much more is downloaded than served, the cache is too small for its readers."),
        by_broker("Read cache", "bytes", "moldau_tier_cache_bytes"),
        graph("Failures", "ops", total_rate("moldau_tier_copy_errors_total", "uploads"),
              total_rate("moldau_tier_read_errors_total", "reads"),
              total_rate("moldau_backup_errors_total", "backups"),
              total_rate("moldau_tier_cleanup_errors_total", "cleanup"), least=0,
              about="`moldau cluster health` and the brokers' logs name the cause."),
    ]),
    ("Topics", [
        worst_topics("Topics by size in the bucket", "bytes", REMOTE_BYTES, "Size"),
        worst_topics("Topics by bytes not copied", "bytes", LAG_BYTES, "Size"),
        worst_topics("Topics by upload delay", "s", LAG_SECONDS, "Delay", "max"),
    ]),
    ("Requests to the bucket", [
        graph("Requests", "ops", (rate("moldau_s3_requests_total", "operation"), "{{operation}}"), least=0),
        graph("Failed requests", "ops", (rate("moldau_s3_errors_total", "kind") + " or on () vector(0)", "{{kind}}"),
              least=0),
        graph("Request time, 99th percentile", "s", (quantile(0.99, "moldau_s3_request_seconds", "pod"), NODE)),
    ]),
]
