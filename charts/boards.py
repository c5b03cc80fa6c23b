"""What the Grafana dashboards show: charts/dashboards.py writes their JSON. A dashboard is a list of rows, and a row is a
title and panels (charts/panels.py). Only the first row is open; it answers the first question that a reader has."""

from connect_board import WORKERS
from connect_row import CONNECT
from gateway_board import GATEWAY
from health_row import HEALTH, unhealthy
from link_board import LINKS
from panels import NODE, graph, needs_quorum, number, quantile, rate, table
from queue_rows import QUEUES, STREAMS
from tier_board import TIERS

# While a group moves, two brokers may report it. max() prefers a figure to NaN, which means unknown; sum() keeps NaN.
LAG = ('max by (group, topic, partition) (label_replace(moldau_group_lag_records{$S,$G}, "group", "(unreported groups)", '
       '"group", ""))')
LAG_COLUMNS = {"group": "Group", "topic": "Topic", "partition": "Partition"}
# False while a coordinator is loading, cannot be scraped, or runs release 0.1.0, which leaves partitions out.
EVERY_GROUP_IS_REPORTED = "sum(moldau_offsets_topic_partitions_reported{$S}) >= max(moldau_offsets_topic_partitions{$S})"


def lag_if_known(query):
    return f"(({query}) + 0 * sum({LAG}) or vector(0)) >= 0 and on () ({EVERY_GROUP_IS_REPORTED})"


def request_time(api, about):
    of = f'$S,api="{api}"'
    return graph(f"{api.capitalize()} request time", "s", (quantile(0.99, "moldau_request_seconds", "api", of), "99th percentile"),
                 (quantile(0.5, "moldau_request_seconds", "api", of), "median"), about=about)


CLUSTER = [
    ("Health", HEALTH),
    ("Overview", [
        number("Topics", "short", needs_quorum("max(moldau_cluster_topics{$S})"), "The count includes internal topics."),
        number("Partitions", "short", needs_quorum("max(moldau_cluster_partitions{$S})")),
        number("Brokers draining", "short", needs_quorum("max(moldau_cluster_brokers_draining{$S})"),
               "Brokers whose replicas are moving, or have moved, to other brokers."),
        number("Reassigning", "short", needs_quorum(unhealthy("reassigning")), "Partitions that are moving between brokers."),
        number("Leader not preferred", "short", needs_quorum(unhealthy("leader_not_preferred")),
               "Partitions whose leader is not their first replica, or the first in the rack that their topic prefers. "
               "Leadership returns once that replica is in sync."),
        number("Client connections", "short", "sum(moldau_client_connections{$S})"),
        number("Data on disk", "bytes", "sum(moldau_log_size_bytes{$S})",
               "The size of all replicas on the brokers that can be scraped."),
        number("Versions running", "short", "count(count by (version, commit) (moldau_build_info{$S}))",
               "There is more than one during an upgrade. The row Processes lists them."),
    ]),
    ("Traffic", [
        graph("Bytes in", "Bps", (rate("moldau_topic_produced_bytes_total"), NODE), stack=True,
              about="Bytes that producers wrote, by the partition's leader."),
        graph("Bytes out", "Bps", (rate("moldau_topic_fetched_bytes_total"), NODE), stack=True),
        graph("Records in", "rowsps", (rate("moldau_topic_produced_records_total"), NODE), stack=True),
        request_time("Produce", "With acks=all, this includes the wait for the disk and for the followers."),
        request_time("Fetch", "A fetch waits for records for up to fetch.max.wait.ms, so idle consumers raise this figure."),
        request_time("other", "All requests except Produce and Fetch. JoinGroup waits for the rebalance."),
        graph("Requests", "reqps", (rate("moldau_requests_total", "api") + " > 0", "{{api}}"), width=12,
              about="Only APIs that are in use appear."),
        graph("Batches rejected", "ops", (rate("moldau_produce_refused_total"), NODE), least=0, width=12,
              about="Record batches that were answered with an error."),
        graph("Network", "Bps", (rate("moldau_network_received_bytes_total"), "in " + NODE),
              (rate("moldau_network_sent_bytes_total"), "out " + NODE), width=12),
        graph("Connections", "short", ("sum by (pod) (moldau_connections{$S})", NODE), width=12),
    ]),
    ("Replication", [
        graph("Unhealthy partitions", "short",
              ("max by (state) (moldau_cluster_partitions_ailing{$S})", "{{state}}"), least=0),
        graph("Partition leaders", "short", ("sum by (pod) (moldau_led_partitions{$S})", NODE)),
        graph("Largest follower lag", "short", ("max by (pod) (moldau_replica_lag_records_max{$S})", NODE),
              about="Records that the slowest follower has yet to fetch, by the partition's leader."),
        graph("ISR shrinks and expands", "ops",
              (rate("moldau_isr_shrinks_total"), "shrinks " + NODE), (rate("moldau_isr_expands_total"), "expands " + NODE)),
        graph("Under-replicated, by leader", "short", ("sum by (pod) (moldau_under_replicated_partitions{$S})", NODE),
              least=0),
        graph("Diverged replicas", "short", ("sum by (pod) (moldau_diverged_replicas{$S})", NODE), least=0,
              about="These replicas hold committed records that their leader lacks. An administrator must choose which to keep."),
    ]),
    ("Zones", [
        graph("Traffic by cause and zone", "Bps",
              (rate("moldau_zone_traffic_bytes_total", "cause, zone"), "{{cause}}, {{zone}} zone"), stack=True, width=12,
              about="Bytes of records, by the zone of the client or follower. Those of another zone usually cost money. "
                    "Producers and share groups cannot send their zone, and brokers without a rack know none."),
        graph("Replication through the bucket", "Bps",
              (rate("moldau_bucket_replication_bytes_total", "route") + ' or label_replace(vector(0), "route", "bucket", "", "")',
               "{{route}}"), stack=True, width=12,
              about="Bytes of topics with moldau.replication.transport=bucket, once for each follower. On every route but "
                    "bucket, the leader sent them directly."),
        table("Consumers without a zone", "Bps",
              "topk(20, sum by (client_id) (moldau_consumer_without_rack_bytes_per_second{$S}))",
              {"client_id": "Client ID"}, "Fetched", empty="None",
              about="These consumers have no client.rack, so they read from the leaders in every zone."),
    ]),
    ("Disk", [
        graph("Log size", "bytes", ("sum by (pod) (moldau_log_size_bytes{$S})", NODE), stack=True),
        graph("Free disk", "percentunit",
              ("min by (pod) (moldau_log_directory_free_bytes{$S} / moldau_log_directory_size_bytes{$S})", NODE), least=0),
        graph("Free disk in a week", "percentunit",
              ("min by (pod) (predict_linear(moldau_log_directory_free_bytes{$S}[6h], 604800)"
               " / moldau_log_directory_size_bytes{$S})", NODE),
              about="This extends the trend of the last six hours. Below zero, the disk fills within a week."),
        graph("Flush time, 99th percentile", "s", (quantile(0.99, "moldau_flush_seconds", "pod"), NODE),
              about="With moldau.durability=fsync, a write with acks=all waits for a flush."),
        graph("Flushes", "ops", (rate("moldau_flush_rounds_total"), NODE)),
        graph("Compaction", "Bps", (rate("moldau_compaction_read_bytes_total"), "read " + NODE),
              (rate("moldau_compaction_written_bytes_total"), "written " + NODE)),
        graph("Compaction backlog", "percentunit", ("max by (pod) (moldau_compaction_dirty_ratio_max{$S})", NODE),
              about="The highest dirty ratio of a compacted log.", least=0),
        graph("Partitions that cannot be compacted", "short",
              ("sum by (pod) (moldau_compaction_uncleanable_partitions{$S})", NODE), least=0),
        graph("Offline log directories", "short", ("sum by (pod) (moldau_log_directory_failed{$S})", NODE), least=0),
        graph("Stray replicas", "short", ("sum by (pod) (moldau_stray_replicas{$S})", NODE), least=0, width=24,
              about="A starting broker set these replica directories aside. They use disk space until it deletes them."),
    ]),
    ("Controllers", [
        graph("Active controller over time", "none", ("max by (pod) (moldau_controller_leading{$S})", NODE), least=0),
        graph("Term", "none", ("max by (pod) (moldau_controller_term{$S})", NODE), about="The Raft term grows with every election."),
        graph("Metadata log size", "bytes", ("max by (pod) (moldau_controller_log_bytes{$S})", NODE)),
        graph("Metadata changes", "ops", (rate("moldau_controller_entries_total"), NODE)),
        graph("Metadata lag", "short",
              ("max without () (scalar(max(moldau_controller_committed_offset{$S})) - moldau_controller_committed_offset{$S})",
               NODE), about="Committed entries of the metadata log that a controller has yet to apply.", least=0),
        graph("Unclean elections", "short",
              ("sum by (pod) (moldau_controller_unclean_elections_total{$S})", NODE), least=0,
              about="Elections of a partition leader that may lack acknowledged records."),
        graph("Brokers fenced", "ops", (rate("moldau_controller_brokers_fenced_total"), NODE), least=0,
              about="The controller fences a broker that it cannot reach."),
    ]),
    ("Processes", [
        graph("CPU", "short", (rate("process_cpu_seconds_total"), NODE), about="The number of cores in use."),
        graph("Memory", "bytes", ("sum by (pod) (process_resident_memory_bytes{$S})", NODE)),
        graph("Event loops busy", "percentunit",
              ("sum by (pod) (rate(moldau_reactor_turn_seconds_sum{$S}[$I])) / sum by (pod) (moldau_reactors{$S})", NODE),
              about="The share of time that the event loops are busy. Near 100%, the node is saturated.", least=0),
        graph("File descriptors", "percentunit",
              ("max by (pod) (process_open_fds{$S} / process_max_fds{$S})", NODE), least=0),
        graph("Uptime", "s", ("max by (pod) (time() - process_start_time_seconds{$S})", NODE)),
        table("Versions", "short", 'label_join(moldau_build_info{$S}, "name", "", "pod")',
              {"name": "Node", "version": "Version", "commit": "Commit"}, None, width=8, height=8),
    ]),
]

TOPICS = [
    ("Health and traffic", [
        table("Unhealthy partitions", "short",
              "max by (topic, state) (moldau_cluster_topic_partitions_unhealthy{$S,$T}) or "
              'label_replace(vector(NaN) unless on () moldau_cluster_broker_up{$S}, "state", "unknown", "", "")',
              {"state": "State", "topic": "Topic"}, "Partitions", height=6, empty="None",
              about="The state is unknown without an active controller, or while that controller runs release 0.1.0."),
        graph("Bytes in", "Bps", (rate("moldau_topic_produced_bytes_total", "topic", "$S,$T"), "{{topic}}"), width=12),
        graph("Records in", "rowsps", (rate("moldau_topic_produced_records_total", "topic", "$S,$T"), "{{topic}}"),
              width=12),
        graph("Bytes out", "Bps", (rate("moldau_topic_fetched_bytes_total", "topic", "$S,$T"), "{{topic}}"), width=12),
        graph("Mean record size", "bytes",
              (rate("moldau_topic_produced_bytes_total", "topic", "$S,$T") + " / " +
               rate("moldau_topic_produced_records_total", "topic", "$S,$T"), "{{topic}}"), width=12,
              about="This is the size as stored, after the producer's compression."),
    ]),
    ("Size", [
        graph("On disk, all replicas", "bytes", ("sum by (topic) (moldau_log_size_bytes{$S,$T})", "{{topic}}"), width=12),
        graph("On disk, by broker", "bytes", ("sum by (pod) (moldau_log_size_bytes{$S,$T})", NODE), width=12, stack=True),
        table("Largest topics", "bytes", "sum by (topic) (moldau_log_size_bytes{$S,$T})", {"topic": "Topic"},
              "Size of all replicas", width=12),
        table("Records produced in the last hour", "short",
              "sum by (topic) (increase(moldau_topic_produced_records_total{$S,$T}[1h]))", {"topic": "Topic"}, "Records", width=12),
    ]),
]

GROUPS = [
    ("Consumer lag", [
        number("Groups", "short", "sum(moldau_groups{$S})", "All groups on the brokers that can be scraped.", width=6),
        number("Total lag", "short", lag_if_known(f"sum({LAG})"),
               "Records between the committed offsets and the high watermarks. It is unknown if any part of it is.", width=6),
        number("Largest lag of a group", "short", lag_if_known(f"max(sum by (group) ({LAG}))"),
               "It is unknown if the lag of any chosen group is.", width=6),
        number("Groups with unknown lag", "short", f"sum(moldau_groups_without_lag{{$S}}) and on () ({EVERY_GROUP_IS_REPORTED})",
               "Lag is unknown while a partition has no leader or its leader does not answer. This count is itself unknown "
               "while a coordinator is loading, cannot be scraped, or runs release 0.1.0.", bad_from=1, width=6),
        graph("Lag by group", "short", (f"sum by (group) ({LAG})", "{{group}}"), width=12, least=0,
              about="A line has a gap while the group's lag is unknown."),
        table("Current lag", "short", f"sum by (group, topic) ({LAG})", {"group": "Group", "topic": "Topic"}, "Lag",
              width=12, height=8),
    ]),
    ("Lag in detail", [
        graph("Lag by topic", "short", (f"sum by (group, topic) ({LAG})", "{{group}} {{topic}}"), width=12, least=0),
        graph("Change of lag", "cps", (f"deriv((sum by (group) ({LAG}))[5m:])", "{{group}}"), width=12,
              about="Above zero, a group is falling behind."),
        table("Partitions with the largest lag", "short", f"topk(50, {LAG} >= 0)", LAG_COLUMNS, "Lag", width=12),
        table("Partitions with unknown lag", "short", f"{LAG} unless {LAG} >= 0", LAG_COLUMNS, None, width=12, empty="None"),
    ]),
    QUEUES,
    STREAMS,
    ("Coordinators", [
        number("Coordinators loading", "short", "sum(moldau_group_shards_loading{$S})",
               "Partitions of __consumer_offsets that are being loaded.", width=8),
        number("Rebalances in the last hour", "short", "sum(increase(moldau_group_rebalances_total{$S}[1h]))", width=8),
        number("Members expired in the last hour", "short", "sum(increase(moldau_group_members_expired_total{$S}[1h]))",
               "Members that were removed because their session timed out.", width=8),
        graph("Groups by state", "short", ("sum by (state) (moldau_groups_in_state{$S})", "{{state}}"), width=24, stack=True),
        graph("Offset commits", "ops", (rate("moldau_group_offset_commits_total"), NODE)),
        graph("Rebalances", "ops", (rate("moldau_group_rebalances_total"), NODE), least=0),
        graph("Expired members and offsets", "ops", (rate("moldau_group_members_expired_total"), "members " + NODE),
              (rate("moldau_group_offsets_expired_total"), "offsets " + NODE), least=0),
    ]),
    ("Transactions", [
        graph("Open transactions", "short", ("sum by (pod) (moldau_txn_open{$S})", NODE), least=0),
        graph("Completed transactions", "ops", (rate("moldau_txn_committed_total", "moldau_cluster"), "committed"),
              (rate("moldau_txn_aborted_total", "moldau_cluster"), "aborted"),
              (rate("moldau_txn_timed_out_total", "moldau_cluster"), "aborted by timeout")),
        graph("Transactional ids", "short", ("sum by (pod) (moldau_txn_ids{$S})", NODE), least=0),
    ]),
]

CONDITION_COLUMNS = {"kind": "Kind", "exported_namespace": "Namespace", "name": "Name", "condition": "Condition"}
OPERATOR = [
    ("Operator", [
        number("Active operators", "short", "sum(moldau_operator_leader{$O})", "One Pod holds the Lease and reconciles. The others stand by.",
               good_from=1, width=4),
        number("Resources ready", "short",
               'sum(moldau_operator_resource_condition{$O,condition="Ready"} == bool 1)', width=5),
        number("Not ready", "short", 'sum(moldau_operator_resource_condition{$O,condition="Ready"} == bool 0)', bad_from=1,
               width=5),
        number("Degraded", "short", 'sum(moldau_operator_resource_condition{$O,condition="Degraded"} == bool 1)', bad_from=1,
               width=5),
        number("Work queue", "short", "sum(moldau_operator_queue_depth{$O})", "Resources that wait for a reconcile.", width=5),
        table("Resources that need attention", "short",
              'moldau_operator_resource_condition{$O,condition="Ready"} == 0 or '
              'moldau_operator_resource_condition{$O,condition=~"Degraded|UpgradeBlocked"} == 1', CONDITION_COLUMNS, "Status",
              height=6, empty="None", about="These are not Ready, or are Degraded or UpgradeBlocked. `kubectl describe` says why."),
    ]),
    ("Details", [
        graph("Reconciles", "ops", (rate("moldau_operator_reconciles_total", "kind", "$O"), "{{kind}}"),
              (rate("moldau_operator_reconcile_steady_total", "kind", "$O"), "{{kind}}, nothing to do"),
              (rate("moldau_operator_reconcile_errors_total", "kind", "$O"), "{{kind}}, failed")),
        graph("Reconcile time, 99th percentile", "s",
              ("histogram_quantile(0.99, sum by (kind, le) (rate(moldau_operator_reconcile_seconds_bucket{$O}[$I])))",
               "{{kind}}")),
        graph("Actions", "ops", (rate("moldau_operator_actions_total", "action", "$O"), "{{action}}")),
        graph("Kubernetes API calls", "ops", (rate("moldau_operator_api_calls_total", "pod", "$O"), "all"),
              (rate("moldau_operator_api_writes_total", "pod", "$O"), "writes"),
              (rate("moldau_operator_api_failures_total", "pod", "$O"), "failed"),
              (rate("moldau_operator_api_throttled_total", "pod", "$O"), "throttled"),
              about="A converged cluster causes no writes."),
        graph("Resources", "short", ("sum by (kind) (moldau_operator_resources{$O})", "{{kind}}")),
        graph("Work queue", "short", ("sum by (pod) (moldau_operator_queue_depth{$O})", NODE), least=0),
        graph("CPU", "short", (rate("process_cpu_seconds_total", "pod", '$O,component="operator"'), NODE)),
        graph("Memory", "bytes", ('sum by (pod) (process_resident_memory_bytes{$O,component="operator"})', NODE)),
        table("Conditions", "short", "moldau_operator_resource_condition{$O}", CONDITION_COLUMNS, "Status",
              about="1 means True, and 0 means False or Unknown. `kubectl describe` shows the reason and the message."),
    ]),
    CONNECT,
]

BOARDS = {
    "cluster": ("Moldau / Cluster", "cluster", CLUSTER),
    "topics": ("Moldau / Topics", "topic", TOPICS),
    "groups": ("Moldau / Consumer groups", "group", GROUPS),
    "gateway": ("Moldau / Gateway", "gateway", GATEWAY),
    "links": ("Moldau / Cluster links", "cluster", LINKS),
    "tiers": ("Moldau / Tiered storage", "cluster", TIERS),
    "connect": ("Moldau / Kafka Connect", "connect", WORKERS),
    "operator": ("Moldau / Operator", "operator", OPERATOR),
}
