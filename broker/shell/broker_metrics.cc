#include "broker/shell/broker_metrics.h"

#include <algorithm>
#include <functional>
#include <memory>

#include "broker/api/table.h"
#include "broker/coordination/group_coordinators.h"
#include "broker/coordination/share_coordinators.h"
#include "broker/coordination/txn_coordinators.h"
#include "broker/hosting/partition_table.h"
#include "broker/log/compaction/cleaner.h"
#include "broker/log/directories/log_directories.h"
#include "broker/node/stats.h"
#include "broker/partition/replication_throttle.h"
#include "broker/partition/tier_state.h"
#include "broker/shell/group_metrics.h"
#include "broker/shell/held_partitions.h"
#include "broker/shell/kafka_names.h"
#include "broker/shell/share_partition_metrics.h"
#include "broker/shell/topic_traffic.h"
#include "broker/shell/zone_metrics.h"

namespace broker::shell {
namespace {

// Counters that their owner writes.
template <class Stats, std::size_t count>
void add_rows(host::Metrics& metrics, const base::MetricRow<Stats, base::Counter> (&rows)[count],
              const Stats& stats) {
  for (const auto& row : rows) metrics.counter(row.name, row.help, {}, stats.*row.field);
}

// Counters of a copy that `stats` makes when asked.
template <class Stats, std::size_t count, class Copy>
void add_rows(host::Metrics& metrics, const base::MetricRow<Stats> (&rows)[count], Copy stats) {
  for (const auto& row : rows) {
    metrics.counter(row.name, row.help, {}, host::Metrics::Value([stats, field = row.field] {
                      return static_cast<double>(stats().*field);
                    }));
  }
}

void add_reactor(host::Metrics& metrics, const ReactorStats& stats) {
  for (const api::ApiEntry& entry : api::served_apis()) {
    metrics.counter("moldau_requests_total", "Requests answered, by API.",
                    {{"api", std::string(entry.name)}},
                    stats.requests[static_cast<std::size_t>(entry.key)]);
  }
  const auto latency = [&](const char* api, const base::Histogram& histogram) {
    metrics.histogram("moldau_request_seconds",
                      "The time from the arrival of a whole request until its response is sent.",
                      {{"api", api}}, histogram);
  };
  latency("Produce", stats.produce_ns);
  latency("Fetch", stats.fetch_ns);
  latency("other", stats.other_ns);
  add_rows(metrics, kReactorMetrics, stats);
}

// Of the groups that this broker coordinates.
void add_groups(host::Metrics& metrics, Broker& broker) {
  const auto totals = [&broker] { return broker.node().groups->totals(); };
  metrics.gauge("moldau_group_shards",
                "Partitions of __consumer_offsets that this broker coordinates.", {},
                [totals] { return static_cast<double>(totals().shards); });
  metrics.gauge("moldau_group_shards_loading",
                "Partitions of __consumer_offsets that this broker is loading.", {},
                [totals] { return static_cast<double>(totals().shards_loading); });
  metrics.gauge("moldau_groups", "Groups of any type that this broker coordinates.", {},
                [totals] { return static_cast<double>(totals().groups); });
  metrics.alias("moldau_group_coordinator_partitions", "moldau_group_shards");
  metrics.alias("moldau_group_coordinator_partitions_loading", "moldau_group_shards_loading");
  metrics.counter(
      "moldau_coordinator_limit_refusals_total",
      "Requests of groups and transactional IDs that were refused because of "
      "moldau.coordinator.partition.max.bytes.",
      {}, [&broker] { return static_cast<double>(broker.node().coordinator_refusals.load()); });
  add_rows(metrics, group::kMetrics, [totals] { return totals().stats; });
}

// Of the transactions that this broker coordinates.
void add_transactions(host::Metrics& metrics, Broker& broker) {
  const auto totals = [&broker] { return broker.node().transactions->totals(); };
  metrics.gauge("moldau_txn_shards",
                "Partitions of __transaction_state that this broker coordinates.", {},
                [totals] { return static_cast<double>(totals().shards); });
  metrics.gauge("moldau_txn_shards_loading",
                "Partitions of __transaction_state that this broker is loading.", {},
                [totals] { return static_cast<double>(totals().shards_loading); });
  metrics.gauge("moldau_txn_ids", "Transactional ids that this broker coordinates.", {},
                [totals] { return static_cast<double>(totals().ids); });
  metrics.gauge("moldau_txn_open", "Transactions that are open.", {},
                [totals] { return static_cast<double>(totals().open); });
  metrics.alias("moldau_txn_coordinator_partitions", "moldau_txn_shards");
  metrics.alias("moldau_txn_coordinator_partitions_loading", "moldau_txn_shards_loading");
  add_rows(metrics, txn::kMetrics, [totals] { return totals().stats; });
}

void add_share_coordinators(host::Metrics& metrics, Broker& broker) {
  const auto totals = [&broker] { return broker.node().share_coordinators->totals(); };
  metrics.gauge("moldau_share_coordinator_partitions",
                "Partitions of __share_group_state that this broker coordinates.", {},
                [totals] { return static_cast<double>(totals().shards); });
  metrics.gauge("moldau_share_coordinator_partitions_loading",
                "Partitions of __share_group_state that this broker is loading.", {},
                [totals] { return static_cast<double>(totals().shards_loading); });
  metrics.gauge("moldau_share_coordinator_states",
                "Share partitions whose state this broker stores.", {},
                [totals] { return static_cast<double>(totals().states); });
  add_rows(metrics, share_state::kMetrics, [totals] { return totals().stats; });
}

// Of each topic this broker holds: totals over its partitions.
void add_topics(host::Metrics& metrics, Broker& broker) {
  const auto each_topic = [&broker](const auto& visit) {
    const auto table = broker.node().partitions->snapshot();
    for (const auto& [id, topic] : table->by_id) visit(*topic);
  };
  metrics.gauges("moldau_log_size_bytes", "The size of a topic's replicas on this broker.",
                 [each_topic](const host::Metrics::Emit& emit) {
                   each_topic([&](const TopicPartitions& topic) {
                     std::uint64_t bytes = 0;
                     for (const auto& partition : topic.partitions) {
                       if (partition) bytes += partition->bounds().size_bytes;
                     }
                     emit({{"topic", topic.name}}, static_cast<double>(bytes));
                   });
                 });
  metrics.gauges("moldau_log_end_offset_sum",
                 "The sum of the log end offsets of a topic's replicas on this broker.",
                 [each_topic](const host::Metrics::Emit& emit) {
                   each_topic([&](const TopicPartitions& topic) {
                     std::int64_t offsets = 0;
                     for (const auto& partition : topic.partitions) {
                       if (partition) offsets += partition->bounds().end.value();
                     }
                     emit({{"topic", topic.name}}, static_cast<double>(offsets));
                   });
                 });
  metrics.gauge("moldau_partitions", "Partition replicas on this broker.", {}, [each_topic] {
    double count = 0;
    each_topic([&](const TopicPartitions& topic) {
      for (const auto& partition : topic.partitions) count += partition ? 1 : 0;
    });
    return count;
  });
}

// What clients write and read, by topic: a producer's load is counted by the partition's leader.
void add_traffic(host::Metrics& metrics, Broker& broker) {
  const auto traffic = std::make_shared<TopicTraffic>();
  const auto each = [&](const char* name, const char* help,
                        std::uint64_t TopicTraffic::Count::* of) {
    metrics.counters(name, help, [&broker, traffic, of](const host::Metrics::Emit& emit) {
      look_at(broker, *traffic);
      for (const auto& [topic, count] : traffic->totals()) {
        emit({{"topic", topic}}, static_cast<double>(count.*of));
      }
    });
  };
  each("moldau_topic_produced_bytes_total", "Bytes of record batches that producers wrote.",
       &TopicTraffic::Count::produced_bytes);
  each("moldau_topic_produced_records_total", "Records that producers wrote.",
       &TopicTraffic::Count::produced_records);
  each("moldau_topic_fetched_bytes_total", "Bytes of record batches that consumers fetched.",
       &TopicTraffic::Count::fetched_bytes);
}

// One directory needs no name.
host::Metrics::Labels labels_of(Broker& broker, const LogDirectory& directory) {
  if (broker.directories().all().size() == 1) return {};
  return {{"directory", directory.path()}};
}

void add_flusher(host::Metrics& metrics, const FlusherStats& stats,
                 const host::Metrics::Labels& labels) {
  const auto count = [&](const char* name, const char* help,
                         const std::atomic<std::uint64_t>& value) {
    metrics.counter(name, help, labels,
                    host::Metrics::Value([&value] { return static_cast<double>(value.load()); }));
  };
  count("moldau_flush_rounds_total",
        "Flushes of the log directory. One flush syncs many partitions.", stats.rounds);
  count("moldau_flush_partitions_total", "Partitions that flushes made durable.", stats.partitions);
  count("moldau_flush_journal_rounds_total", "Flushes that needed only one write to the journal.",
        stats.journal_rounds);
  count("moldau_flush_failures_total", "Flushes that failed.", stats.failures);
  metrics.histogram("moldau_flush_seconds", "The time that the syncs of one flush took.", labels,
                    stats.sync_ns);
}

void add_disk(host::Metrics& metrics, Broker& broker) {
  const auto add_failed = [&](const host::Metrics::Labels& labels, std::function<double()> failed) {
    metrics.gauge("moldau_log_directory_failed",
                  "1 when the log directory is offline because a write or sync failed, or a "
                  "transaction index was lost.",
                  labels, std::move(failed));
  };
  for (const auto& directory : broker.directories().all()) {
    const auto labels = labels_of(broker, *directory);
    const auto space = [&broker, directory = directory.get()](std::uint64_t io::Space::* of) {
      return [&broker, directory, of] {
        const auto found = broker.node().disk.space(directory->path());
        return found ? static_cast<double>((*found).*of) : 0.0;
      };
    };
    metrics.gauge("moldau_log_directory_free_bytes",
                  "Free space in the log directory's file system.", labels,
                  space(&io::Space::free_bytes));
    metrics.gauge("moldau_log_directory_size_bytes", "The size of the log directory's file system.",
                  labels, space(&io::Space::total_bytes));
    metrics.gauge("moldau_log_directory_full", "1 while the log directory has no space for writes.",
                  labels,
                  [directory = directory.get()] { return directory->health().full() ? 1.0 : 0.0; });
    add_failed(labels, [directory = directory.get()] { return directory->failed() ? 1.0 : 0.0; });
    add_flusher(metrics, directory->flusher().stats(), labels);
  }
  for (const auto& unreadable : broker.directories().unreadable()) {
    add_failed({{"directory", unreadable.path}}, [] { return 1.0; });
  }
}

// Of replicas that go from one log directory to another.
void add_moves(host::Metrics& metrics, Broker& broker) {
  const ReplicaMoves::Stats& stats = broker.hosting().move_stats();
  const auto count = [&](const char* outcome, const base::Counter& counter) {
    metrics.counter("moldau_replica_moves_total",
                    "Replica moves between log directories, by outcome.", {{"outcome", outcome}},
                    counter);
  };
  count("done", stats.done);
  count("refused", stats.refused);
  count("failed", stats.failed);
  count("cancelled", stats.cancelled);
  metrics.gauge("moldau_replica_moves",
                "Replica moves between log directories that are in progress.", {},
                [&broker] { return static_cast<double>(broker.hosting().moves().size()); });
  metrics.gauge(
      "moldau_stray_replicas",
      "Replicas that were moved, deleted or outdated while the broker was down, and are set aside.",
      {}, [&broker] { return static_cast<double>(broker.hosting().stray_count()); });
  metrics.gauge("moldau_diverged_replicas",
                "Followers that refuse to truncate committed records which their leader lacks.", {},
                [&broker] { return static_cast<double>(broker.hosting().diverged_count()); });
}

void add_cleaner(host::Metrics& metrics, Broker& broker) {
  const auto stats = [&broker] { return broker.hosting().cleaner_stats(); };
  add_rows(metrics, kCleanerMetrics, stats);
  add_rows(metrics, kScrubberMetrics, [&broker] { return broker.hosting().scrubber_stats(); });
  const auto gauge = [&](const char* name, const char* help, auto Cleaner::Stats::* field) {
    metrics.gauge(name, help, {}, [stats, field] { return static_cast<double>(stats().*field); });
  };
  gauge("moldau_compaction_rounds_running", "Logs that are being compacted.",
        &Cleaner::Stats::running);
  gauge("moldau_compaction_dirty_ratio_max", "The highest dirty ratio of a compacted log.",
        &Cleaner::Stats::dirty_ratio_max);
  gauge("moldau_compaction_held_bytes",
        "Estimated bytes of expired tombstones and transaction markers that are kept for replicas "
        "outside the ISR.",
        &Cleaner::Stats::bytes_held);
  gauge("moldau_compaction_key_map_load", "The share of the key map that the last compaction used.",
        &Cleaner::Stats::key_map_load);
  gauge("moldau_compaction_overdue_ms_max",
        "The longest time by which a log has exceeded max.compaction.lag.ms.",
        &Cleaner::Stats::overdue_ms_max);
  metrics.gauge("moldau_compaction_uncleanable_partitions",
                "Partitions that cannot be compacted. moldau_compaction_uncleanable names them.",
                {}, [stats] { return static_cast<double>(stats().uncleanable.size()); });
  metrics.gauges("moldau_compaction_uncleanable",
                 "Failed attempts to compact a partition that cannot be compacted.",
                 [stats](const host::Metrics::Emit& emit) {
                   for (const Cleaner::Failure& failure : stats().uncleanable) {
                     emit({{"topic", failure.name.topic},
                           {"partition", std::to_string(failure.name.partition)}},
                          static_cast<double>(failure.times));
                   }
                 });
}

void add_tiered_space(host::Metrics& metrics, Broker& broker) {
  const TieredSpace::Stats& stats = broker.hosting().tiered_space_stats();
  metrics.counter("moldau_tier_freed_early_bytes_total",
                  "Bytes of copied segments that were removed before their local retention ended, "
                  "because the disk was short of space.",
                  {}, stats.freed_early_bytes);
  metrics.counter("moldau_tier_dropped_records_total",
                  "Records that moldau.remote.when.full=drop-oldest has deleted.", {},
                  stats.dropped_records);
  metrics.gauge("moldau_tier_uncopied_bytes",
                "Bytes of tiered replicas on this broker that are not known to be in the bucket, "
                "and so cannot be freed.",
                {}, [&broker] {
                  std::uint64_t bytes = 0;
                  each_held(broker, [&](const Held& each) {
                    bytes += each.here->tiers.state().uncopied_bytes;
                  });
                  return static_cast<double>(bytes);
                });
}

// Records that the slowest follower of a partition still has to fetch.
std::int64_t lag_of(Partition& partition) {
  std::int64_t lag = 0;
  const base::Offset end = partition.bounds().end;
  for (const auto& [id, progress] : partition.isr.followers()) {
    lag = std::max(lag, end - progress.offset.value_or(base::Offset(0)));
  }
  return lag;
}

void add_replication(host::Metrics& metrics, Broker& broker) {
  const base::BrokerId self = broker.node().broker_id;
  const auto count = [&](const char* name, const char* help, auto counts) {
    metrics.gauge(name, help, {}, [&broker, counts] {
      double found = 0;
      each_held(broker, [&](const Held& each) { found += counts(each) ? 1 : 0; });
      return found;
    });
  };
  count("moldau_led_partitions", "Partitions that this broker leads.",
        [self](const Held& each) { return each.state->leader == self; });
  count("moldau_under_replicated_partitions",
        "Partitions that this broker leads and that have a replica out of sync.",
        [self](const Held& each) {
          return each.state->leader == self && each.state->isr.size() < each.state->replicas.size();
        });
  count("moldau_offline_partitions", "Partitions that have a replica on this broker and no leader.",
        [](const Held& each) { return each.state->leader == meta::kNoBroker; });
  metrics.gauge("moldau_replica_lag_records_max",
                "The largest lag of a follower, among the partitions that this broker leads.", {},
                [&broker, self] {
                  std::int64_t most = 0;
                  each_held(broker, [&](const Held& each) {
                    if (each.state->leader == self) most = std::max(most, lag_of(*each.here));
                  });
                  return static_cast<double>(most);
                });
  const auto throttled = [&](const char* side, const ReplicationThrottle& throttle) {
    metrics.counter("moldau_replication_throttled_bytes_total",
                    "Bytes of throttled replicas that were sent (leader) or copied (follower).",
                    {{"side", side}}, host::Metrics::Value([&throttle] {
                      return static_cast<double>(throttle.bytes());
                    }));
  };
  throttled("leader", broker.node().throttles->leader);
  throttled("follower", broker.node().throttles->follower);
  add_rows(metrics, kIsrMetrics, broker.isr_changes()->stats());
}

}  // namespace

void add_broker_metrics(host::Metrics& metrics, Broker& broker, bool kafka_names) {
  if (kafka_names) add_kafka_names(metrics, broker);
  if (broker.node().tiering != nullptr) add_tiered_space(metrics, broker);
  add_groups(metrics, broker);
  add_group_metrics(metrics, broker);
  add_share_partition_metrics(metrics, broker.node());
  add_transactions(metrics, broker);
  add_share_coordinators(metrics, broker);
  for (const auto& reactor : broker.node().reactors) add_reactor(metrics, *reactor->stats);
  metrics.gauge(
      "moldau_inflight_bytes",
      "Memory held by requests and unsent responses, which moldau.inflight.max.bytes limits.", {},
      [&broker] { return static_cast<double>(broker.in_flight_bytes()); });
  metrics.gauge("moldau_client_connections", "Client connections that are open.", {}, [&broker] {
    double open = 0;
    for (const auto& reactor : broker.node().reactors) {
      open += static_cast<double>(reactor->stats->connections_opened.value()) -
              static_cast<double>(reactor->stats->connections_closed.value());
    }
    return open;
  });
  add_topics(metrics, broker);
  add_traffic(metrics, broker);
  add_zone_metrics(metrics, broker.node());
  add_disk(metrics, broker);
  add_replication(metrics, broker);
  add_moves(metrics, broker);
  add_cleaner(metrics, broker);
}

}  // namespace broker::shell
