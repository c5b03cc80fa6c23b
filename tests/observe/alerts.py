"""What makes each alert fire, as series for promtool: {alert: (series that fire, minutes until it fires, the same
cluster in health)}. A series is (name and labels, values in promtool's notation, one a minute)."""

NODE = 'namespace="ns",moldau_cluster="demo",pod="demo-broker-1",component="broker"'
CONTROLLER = 'namespace="ns",moldau_cluster="demo",pod="demo-controller-{}",component="controller"'
GATEWAY = 'namespace="ns",moldau_cluster="demo",pod="demo-gateway-{}",component="gateway"'
OPERATOR = 'namespace="moldau",pod="moldau-0",component="operator"'
RESOURCE = OPERATOR + ',kind="Cluster",exported_namespace="ns",name="demo",condition="{}"'


def ailing(state, value):
    return (f'moldau_cluster_partitions_ailing{{{CONTROLLER.format(1)},state="{state}"}}', f"{value}x60")


def node(metric, values, more=""):
    return (f"{metric}{{{NODE}{more}}}", values)


def controller(metric, *values):
    return [(f"{metric}{{{CONTROLLER.format(i + 1)}}}", each) for i, each in enumerate(values)]


def operator(metric, values, more=""):
    return (f"{metric}{{{OPERATOR}{more}}}", values)


def gateway(metric: str, values: str, more: str = "", number: int = 1) -> tuple[str, str]:
    return (f"{metric}{{{GATEWAY.format(number)}{more}}}", values)


def responses(code: int, per_minute: int, api: str = "registry") -> tuple[str, str]:
    return gateway("moldau_gateway_requests_total", f"0+{per_minute}x60", f',api="{api}",code="{code}"')


def condition(name, value):
    return (f"moldau_operator_resource_condition{{{RESOURCE.format(name)}}}", f"{value}x60")


def disk(free):
    return [node("moldau_log_directory_free_bytes", f"{free}x60"), node("moldau_log_directory_size_bytes", "100x60")]


def metadata(percent: int) -> list[tuple[str, str]]:
    return [(f'moldau_cluster_metadata_{name}{{{CONTROLLER.format(1)},kind="topics"}}', f"{value}x60")
            for name, value in (("bytes", percent), ("limit_bytes", 100))]


def flush(slow):
    """Ten syncs a minute; the slow ones take 2 s."""
    return [node("moldau_flush_seconds_bucket", "0x60" if slow else "0+10x60", ',le="1"'),
            node("moldau_flush_seconds_bucket", "0+10x60", ',le="2"'),
            node("moldau_flush_seconds_bucket", "0+10x60", ',le="+Inf"')]


def lag(values):
    """The lag of a second partition is unknown."""
    return [node("moldau_group_lag_records", each, f',group="shop",topic="orders",partition="{partition}"')
            for partition, each in enumerate((values, " ".join(["NaN"] * 60)))]


def queue(metric: str, values: str, more: str = "") -> tuple[str, str]:
    return (f'moldau_share_{metric}{{{NODE},group="workers",topic="jobs"{more}}}', values)


def groups(state: str, count: int) -> tuple[str, str]:
    return (f'moldau_groups_in_state{{{NODE},state="{state}"}}', f"{count}x60")


def link(metric: str, value: int, more: str = "") -> tuple[str, str]:
    return (f'moldau_link_{metric}{{{CONTROLLER.format(1)},link="old"{more}}}', f"{value}x60")


def link_topics(mirroring: int, failed_over: int) -> list[tuple[str, str]]:
    return [link("topics", mirroring, ',state="mirroring"'), link("topics", failed_over, ',state="failed_over"')]


def stopped(problem: str) -> tuple[str, str]:
    return link("partitions_with_problems", 2, f',problem="{problem}"')


def connector(metric: str, values: str, state: str = "", name: str = "orders") -> tuple[str, str]:
    more = f',exported_namespace="ns",connect="demo",name="{name}"' + (f',state="{state}"' if state else "")
    return operator(f"moldau_operator_connector_{metric}", values, more)


def tier(metric: str, values: str, labels: str = "") -> tuple[str, str]:
    return (f"moldau_{metric}{{{NODE}{labels}}}", values)


def routes(**per_minute: int) -> list[tuple[str, str]]:
    return [node("moldau_bucket_replication_bytes_total", f"0+{count}x60", f',route="{route}"')
            for route, count in per_minute.items()]


def filling(free: int, delay: str) -> list[tuple[str, str]]:
    """What cannot be freed grows by one byte a second, and the leader that is behind is another broker."""
    leader = f'moldau_tier_copy_lag_seconds{{{NODE.replace("broker-1", "broker-2")},topic="events"}}'
    return [tier("log_directory_free_bytes", f"{free}x60"), tier("tier_uncopied_bytes", "0+60x60"), (leader, delay)]


FIRES = {
    "MoldauOfflinePartitions": ([ailing("offline", 3)], 1, [ailing("offline", 0)]),
    "MoldauPartitionsUnderMinIsr": ([ailing("under_min_isr", 3)], 2, [ailing("under_min_isr", 0)]),
    "MoldauUnderReplicatedPartitions": ([ailing("under_replicated", 3)], 10, [ailing("under_replicated", 0)]),
    "MoldauBrokerDown": ([(f'moldau_cluster_brokers{{{CONTROLLER.format(1)},state="fenced"}}', "1x60")], 5,
                         [(f'moldau_cluster_brokers{{{CONTROLLER.format(1)},state="fenced"}}', "0x60")]),
    "MoldauNoActiveController": (controller("moldau_controller_leading", "0x60", "0x60"), 1,
                                 controller("moldau_controller_leading", "0x60", "1x60")),
    "MoldauControllerDown": (controller("moldau_controller_voters", "3x60", "3x60"), 5,
                             controller("moldau_controller_voters", "3x60", "3x60", "3x60")),
    "MoldauControllerBehind": (controller("moldau_controller_committed_offset", "0+100x60", "0+100x60", "500x60"), 16,
                               controller("moldau_controller_committed_offset", "0+100x60", "0+100x60", "0+99x60")),
    "MoldauUncleanElection": (controller("moldau_controller_unclean_elections_total", "0 0 1 1x57"), 2,
                              controller("moldau_controller_unclean_elections_total", "4x60")),
    "MoldauMetadataLogFailed": (controller("moldau_controller_failed", "1x60"), 0,
                                controller("moldau_controller_failed", "0x60")),
    "MoldauMetadataNearlyFull": (metadata(85), 5, metadata(70)),
    "MoldauReplicasDiverged": ([node("moldau_diverged_replicas", "2x60")], 1, [node("moldau_diverged_replicas", "0x60")]),
    "MoldauLogDirectoryFailed": ([node("moldau_log_directory_failed", "1x60")], 0,
                                 [node("moldau_log_directory_failed", "0x60")]),
    "MoldauLogDirectoryFull": ([node("moldau_log_directory_full", "1x60")], 1, [node("moldau_log_directory_full", "0x60")]),
    "MoldauDiskFilling": (disk(14), 10, disk(16)),
    "MoldauDiskNearlyFull": (disk(4), 1, disk(6)),
    "MoldauSlowDisk": (flush(slow=True), 12, flush(slow=False)),
    "MoldauCompactionWaitsForReplica": ([node("moldau_compaction_held_bytes", "200000000x60")], 15,
                                        [node("moldau_compaction_held_bytes", "1000000x60")]),
    "MoldauUncleanablePartitions": ([node("moldau_compaction_uncleanable_partitions", "2x60")], 15,
                                    [node("moldau_compaction_uncleanable_partitions", "0x60")]),
    "MoldauSaturated": ([node("moldau_reactor_turn_seconds_sum", "0+115x60"), node("moldau_reactors", "2x60")], 22,
                        [node("moldau_reactor_turn_seconds_sum", "0+60x60"), node("moldau_reactors", "2x60")]),
    "MoldauProduceRefused": ([node("moldau_produce_refused_total", "0+120x60")], 16,
                             [node("moldau_produce_refused_total", "0+6x60")]),
    "MoldauFileDescriptors": ([node("process_open_fds", "90x60"), node("process_max_fds", "100x60")], 10,
                              [node("process_open_fds", "70x60"), node("process_max_fds", "100x60")]),
    "MoldauCertificateEnding": ([node("moldau_tls_certificate_expiry_timestamp_seconds", "1200000x60")], 10,
                                [node("moldau_tls_certificate_expiry_timestamp_seconds", "1300000x60")]),
    "MoldauRenewalOverdue": ([operator("moldau_operator_certificate_days_left", "20x60")], 10,
                             [operator("moldau_operator_certificate_days_left", "120x60")]),
    "MoldauRestarting": ([node("process_start_time_seconds", "0 0 100 200 300 300x55")], 6,
                         [node("process_start_time_seconds", "0 0 100 100x57")]),
    "MoldauScrapeFailing": ([node("up", "0x60")], 5, [node("up", "1x60")]),
    "MoldauGroupFallsBehind": (lag("20000+100x60"), 17, lag("20000-100x60")),
    "MoldauGroupLagUnknown": ([node("moldau_groups_without_lag", "2x60")], 15, [node("moldau_groups_without_lag", "0x60")]),
    "MoldauCoordinatorLoading": ([node("moldau_group_shards_loading", "1x60"), node("moldau_txn_shards_loading", "0x60")], 10,
                                 [node("moldau_group_shards_loading", "0x60"), node("moldau_txn_shards_loading", "0x60")]),
    "MoldauCoordinatorFull": ([node("moldau_coordinator_limit_refusals_total", "0 0 3x58")], 2,
                              [node("moldau_coordinator_limit_refusals_total", "3x60")]),
    "MoldauQueueRecordsOld": ([queue("oldest_record_age_seconds", "4000+60x60")], 15,
                              [queue("oldest_record_age_seconds", "NaN 300x59")]),
    "MoldauQueueStalled": ([queue("windows_full", "1x60")], 15, [queue("windows_full", "1x10 0x50")]),
    # The series begins with its first drop.
    "MoldauQueueRecordsDropped": ([queue("records_dropped_total", "_x15 1x45", ',cause="removed"')], 15,
                                  [queue("records_dropped_total", "3x60", ',cause="removed"')]),
    "MoldauDeadLettersUnchecked": ([queue("dead_letters_unchecked", "1x60")], 5,
                                   [queue("dead_letters_unchecked", "0x60")]),
    "MoldauDeadLettersBlocked": ([queue("dead_letters_blocked", "3x60")], 5, [queue("dead_letters_blocked", "0x60")]),
    "MoldauShareStateFailing": ([node("moldau_share_write_failures_total", "0+6x60")], 6,
                                [node("moldau_share_write_failures_total", "0 0 9 9x57")]),
    "MoldauStreamsGroupNotReady": ([groups("NotReady", 1)], 15, [groups("NotReady", 0), groups("Stable", 4)]),
    "MoldauGatewayDown": ([gateway("up", "0x60")], 2,
                          [gateway("up", "0x60"), gateway("moldau_gateway_ready", "1x60", number=2)]),
    "MoldauGatewayErrors": ([responses(503, 6), responses(200, 100, "records")], 12,
                            [responses(503, 4), responses(404, 96), responses(503, 60, "gateway")]),
    "MoldauLogOutputStalled": ([node("moldau_output_waiting_bytes", "2000000x60")], 5,
                               [node("moldau_output_waiting_bytes", "4000x60")]),
    "MoldauSchemaLookupsFailing": ([node("moldau_schema_failed_lookups_total", "0+6x60")], 6,
                                   [node("moldau_schema_failed_lookups_total", "0 0 9 9x57")]),
    "MoldauSchemaTopicUnreadable": ([gateway("moldau_gateway_schema_topic_readable", "0x60")], 5,
                                    [gateway("moldau_gateway_schema_topic_readable", "1x60")]),
    "MoldauLinkLagging": ([link("lag_seconds", 61), link("paused", 0)], 15,
                          [link("lag_seconds", 600), link("paused", 1)]),
    "MoldauLinkPartitionsStopped": ([stopped("truncated")], 5, [stopped("unavailable")]),
    "MoldauLinkSourceUnreachable": ([stopped("unavailable"), link("errors", 0), *link_topics(1, 3)], 5,
                                    [link("errors", 3), *link_topics(0, 4)]),
    "MoldauLinkGroupsBehind": ([link("groups_age_seconds", 301), *link_topics(4, 0)], 5,
                               [link("groups_age_seconds", 5), link("groups_behind", 7), *link_topics(4, 0)]),
    "MoldauLinkTopicsSkipped": ([link("topics_skipped", 1), link("paused", 0)], 15,
                                [link("topics_skipped", 0), link("paused", 0)]),
    "MoldauTierUploadsStalled": ([tier("tier_copy_lag_seconds", "301x60")], 5,
                                 [tier("tier_copy_lag_seconds", "0 200 400 " * 20)]),
    "MoldauTierDiskWillFill": (filling(7000, "0+60x60"), 5, filling(7000, "30x60")),
    "MoldauTierRecordsDropped": ([tier("tier_dropped_records_total", "0 0 9 9x57")], 2,
                                 [tier("tier_dropped_records_total", "9x60")]),
    "MoldauTierReadsFailing": ([tier("tier_read_errors_total", "0+2x60")], 11,
                               [tier("tier_read_errors_total", "0 0 9 9x57")]),
    "MoldauTierUnknownTopics": ([tier("tier_unknown_topics", "2x60")], 15, [tier("tier_unknown_topics", "0x60")]),
    "MoldauBucketNotOwned": ([tier("s3_owner", "0x60")], 5, [tier("s3_owner", "0 0 1x58")]),
    "MoldauBucketPermissionMissing": ([tier("s3_permission_missing", "1x60", ',operation="read"')], 5,
                                      [tier("s3_permission_missing", "0x60", ',operation="read"')]),
    "MoldauBucketReplicationBypassed": (routes(bucket=45, upload_failed=45, low_rate=10, same_zone=900), 16,
                                        routes(bucket=55, download_failed=45, catch_up=900, same_zone=900, shutdown=900)),
    "MoldauRecordsLost": ([tier("unacknowledged_losses", "1x60", ',kind="gap"')], 1,
                          [tier("unacknowledged_losses", "0x60", ',kind="gap"')]),
    "MoldauBackupStale": ([tier("backup_age_seconds", "901x60")], 5, [tier("s3_backup_age_seconds", "60x60")]),
    "MoldauOperatorDown": ([operator("moldau_operator_leader", "0x60")], 5, [operator("moldau_operator_leader", "1x60")]),
    "MoldauReconcileFailing": ([operator("moldau_operator_reconcile_errors_total", "0+2x60", ',kind="Cluster"')], 17,
                               [operator("moldau_operator_reconcile_errors_total", "7x60", ',kind="Cluster"')]),
    "MoldauResourceNotReady": ([condition("Ready", 0)], 15, [condition("Ready", 1)]),
    "MoldauResourceDegraded": ([condition("Degraded", 1)], 15, [condition("Degraded", 0)]),
    "MoldauConnectorFailed": ([connector("tasks", "1 0 0 " * 20, "failed")], 15,
                              [connector("tasks", "1 1 0x58", "failed"), connector("state", "1x60", "running"),
                               # At minute 15, it has failed for six minutes and then run for four.
                               connector("tasks", "0x4 1x6 0x48", "failed", "recovered")]),
    "MoldauUpgradeBlocked": ([condition("UpgradeBlocked", 1)], 30, [condition("UpgradeBlocked", 0)]),
    "MoldauOperatorQueueStuck": ([operator("moldau_operator_queue_depth", "150x60")], 16,
                                 [operator("moldau_operator_queue_depth", "20x60")]),
}


def tests(alert, rules):
    """A file for `promtool test rules`: the alert fires when it should, not a moment before `for` has passed, and
    not in health."""
    def count(alert, minute, fires):
        return {"expr": f'count(ALERTS{{alertname="{alert}",alertstate="firing"}})', "eval_time": f"{minute}m",
                "exp_samples": [{"labels": "{}", "value": 1}] if fires else []}

    out = []
    firing, minutes, healthy = FIRES[alert]
    series = [{"series": name, "values": values} for name, values in firing]
    early = [count(alert, minutes - 1, False)] if minutes in (1, 2, 5, 10, 15, 30) else []
    out.append({"interval": "1m", "name": f"{alert} fires", "input_series": series,
                "promql_expr_test": [*early, count(alert, minutes, True), count(alert, min(minutes + 5, 50), True)]})
    series = [{"series": name, "values": values} for name, values in healthy]
    out.append({"interval": "1m", "name": f"{alert} is quiet in health", "input_series": series,
                "promql_expr_test": [count(alert, minute, False) for minute in (minutes, 40)]})
    return {"rule_files": [rules], "evaluation_interval": "1m", "tests": out}
