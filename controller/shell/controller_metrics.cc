#include "controller/shell/controller_metrics.h"

#include <array>
#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/host/http/http_admin.h"
#include "controller/cluster/capacity.h"
#include "controller/cluster/health/partition_health.h"
#include "controller/cluster/links/link_metrics.h"
#include "controller/shell/config_rules.h"

namespace controller::shell {
namespace {

using Emit = host::Metrics::Emit;

constexpr std::chrono::seconds kSampleTimeout{2};
// A dead broker can affect every topic. Beyond this many series, the milder states go unnamed.
constexpr std::size_t kTopicSeriesMax = 10'000;
// The index is a cluster::PartitionHealth.
constexpr std::array kUnhealthyStates{"offline", "under_min_isr", "under_replicated"};

// The controller at one moment.
struct Sample {
  Stats stats;
  std::optional<ClusterCounts> counts;  // Only the active controller has them.
  meta::ImagePtr image;
  std::shared_ptr<const proto::DescribeLinksReply> links;  // It may be null.
};

// Adds families that all show the same sample within one scrape.
class SampledMetrics {
 public:
  using Show = std::function<void(const Sample&, const Emit&)>;

  SampledMetrics(host::Metrics& metrics, io::Executor& home, const Controller& controller)
      : metrics_(metrics) {
    metrics.before_scrape([&home, &controller, sample = sample_] {
      *sample = host::ask<Sample>(
          home,
          [&controller] {
            return Sample{controller.stats(), controller.cluster_counts(), controller.image(),
                          controller.describe_links()};
          },
          kSampleTimeout);
    });
  }

  void gauges(const char* name, const char* help, Show show) {
    metrics_.gauges(name, help, collector(std::move(show)));
  }
  // `of` is a member of Stats, or a function of it.
  void gauge(const char* name, const char* help, auto of) { gauges(name, help, single(of)); }
  void counter(const char* name, const char* help, auto of) {
    metrics_.counters(name, help, collector(single(of)));
  }
  // Only the active controller shows these: a sum counts nothing twice, and when they are absent
  // no controller is active.
  void of_cluster(const char* name, const char* help, Show show) {
    gauges(name, help, [show = std::move(show)](const Sample& sample, const Emit& emit) {
      if (sample.counts) show(sample, emit);
    });
  }

 private:
  static Show single(auto of) {
    return [of](const Sample& sample, const Emit& emit) {
      emit({}, static_cast<double>(std::invoke(of, sample.stats)));
    };
  }
  std::function<void(const Emit&)> collector(Show show) const {
    return [sample = sample_, show = std::move(show)](const Emit& emit) {
      if (*sample) show(**sample, emit);
    };
  }

  host::Metrics& metrics_;
  std::shared_ptr<std::optional<Sample>> sample_ = std::make_shared<std::optional<Sample>>();
};

void add_quorum(SampledMetrics& add) {
  add.gauge("moldau_controller_leading", "1 on the active controller, 0 on the others.",
            &Stats::leading);
  add.gauge("moldau_controller_leader_id",
            "The id of the active controller, or -1 when this controller knows of none.",
            &Stats::leader);
  add.gauge("moldau_controller_term", "The current Raft term.", &Stats::term);
  add.gauge("moldau_controller_committed_offset", "The last committed offset of the metadata log.",
            &Stats::committed);
  add.gauge("moldau_controller_log_bytes", "The size of the metadata log, without snapshots.",
            &Stats::log_bytes);
  add.gauge("moldau_controller_snapshot_bytes",
            "The size of the latest snapshot of the metadata, or 0 if there is none.",
            &Stats::snapshot_bytes);
  add.gauge("moldau_controller_subscribers", "Brokers that fetch metadata from this controller.",
            &Stats::subscribers);
  add.gauge("moldau_controller_voters", "Voters in the quorum, as this controller knows it.",
            &Stats::voters);
  add.gauge("moldau_controller_failed",
            "1 when the metadata log is offline because a write or sync failed.", &Stats::failed);
  add.counter("moldau_controller_entries_total",
              "Entries that this process appended to the metadata log.", &Stats::entries);
  add.counter("moldau_controller_syncs_total", "Syncs of the metadata log.", &Stats::syncs);
  add.counter("moldau_controller_snapshots_total", "Metadata snapshots that were written.",
              &Stats::snapshots);
  add.counter("moldau_controller_brokers_fenced_total",
              "Times that this controller fenced an unreachable broker.", &Stats::brokers_fenced);
  add.counter("moldau_controller_unclean_elections_total",
              "Elections of a partition leader that may lack acknowledged records.",
              &Stats::unclean_elections);
}

// A series with an empty state has no label.
SampledMetrics::Show by_state(
    std::vector<std::pair<std::string, std::int64_t ClusterCounts::*>> counts) {
  return [counts = std::move(counts)](const Sample& sample, const Emit& emit) {
    for (const auto& [state, member] : counts) {
      host::Metrics::Labels labels;
      if (!state.empty()) labels.emplace_back("state", state);
      emit(std::move(labels), static_cast<double>((*sample.counts).*member));
    }
  };
}

void add_counts(SampledMetrics& add) {
  add.of_cluster(
      "moldau_cluster_brokers",
      "Registered brokers by state. Only the active controller exports the moldau_cluster metrics.",
      by_state(
          {{"live", &ClusterCounts::brokers_live}, {"fenced", &ClusterCounts::brokers_fenced}}));
  add.of_cluster("moldau_cluster_brokers_draining", "Brokers that are draining or drained.",
                 by_state({{"", &ClusterCounts::brokers_draining}}));
  add.of_cluster("moldau_cluster_topics", "Topics, including internal ones.",
                 by_state({{"", &ClusterCounts::topics}}));
  add.of_cluster("moldau_cluster_partitions", "Partitions of all topics.",
                 by_state({{"", &ClusterCounts::partitions}}));
  add.of_cluster("moldau_cluster_metadata_bytes",
                 "The size of the metadata by kind, as it counts towards the limit.",
                 [](const Sample& sample, const Emit& emit) {
                   for (const cluster::Capacity& each : cluster::kCapacities) {
                     emit({{"kind", std::string(each.label)}},
                          static_cast<double>(sample.image->footprint().*each.used));
                   }
                 });
  add.of_cluster("moldau_cluster_metadata_limit_bytes",
                 "The size beyond which each kind of metadata may not grow.",
                 [](const Sample&, const Emit& emit) {
                   for (const cluster::Capacity& each : cluster::kCapacities)
                     emit({{"kind", std::string(each.label)}}, static_cast<double>(each.bytes_max));
                 });
  add.of_cluster(
      "moldau_cluster_partitions_ailing",
      "Unhealthy partitions by state. A partition that is offline, under min.insync.replicas or "
      "under-replicated counts only in the worst of these three states.",
      by_state({{kUnhealthyStates[0], &ClusterCounts::partitions_offline},
                {kUnhealthyStates[1], &ClusterCounts::partitions_under_min_isr},
                {kUnhealthyStates[2], &ClusterCounts::partitions_under_replicated},
                {"reassigning", &ClusterCounts::partitions_reassigning},
                {"leader_not_preferred", &ClusterCounts::partitions_leader_not_preferred}}));
}

void emit_unhealthy_topics(const meta::Image& image, const cluster::Settings& settings,
                           const Emit& emit) {
  std::map<std::pair<cluster::PartitionHealth, std::string>, double> counts;  // the worst first
  for (const auto& [name, topic] : image.topics()) {
    const auto rules = cluster::TopicRules::of(topic->configs, image, settings);
    for (const meta::Partition& partition : topic->partitions) {
      const auto health = cluster::health_of(partition, rules);
      if (health != cluster::PartitionHealth::kHealthy) ++counts[{health, name}];
    }
  }
  std::size_t series = 0;
  for (const auto& [key, count] : counts) {
    if (++series > kTopicSeriesMax) return;
    emit({{"topic", key.second}, {"state", kUnhealthyStates.at(std::to_underlying(key.first))}},
         count);
  }
}

// These series name the brokers and topics that the counts are about.
void add_names(SampledMetrics& add, const config::BrokerConfig& config) {
  add.of_cluster("moldau_cluster_broker_up",
                 "1 for each registered broker that sends heartbeats, 0 for one that is fenced.",
                 [](const Sample& sample, const Emit& emit) {
                   for (const auto& [id, each] : sample.image->brokers())
                     emit({{"broker", std::to_string(id.value())}}, each->fenced ? 0 : 1);
                 });
  const auto settings = std::make_shared<cluster::Settings>();
  settings->config_rules = config_rules(config.given);
  add.of_cluster("moldau_cluster_topic_partitions_unhealthy",
                 "Partitions of a topic that are offline, under min.insync.replicas or "
                 "under-replicated. A healthy topic has no series.",
                 [settings](const Sample& sample, const Emit& emit) {
                   emit_unhealthy_topics(*sample.image, *settings, emit);
                 });
}

void add_links(SampledMetrics& add) {
  for (const cluster::LinkGauge& gauge : cluster::link_gauges()) {
    add.gauges(gauge.name, gauge.help, [&gauge](const Sample& sample, const Emit& emit) {
      if (sample.links) gauge.collect(*sample.links, emit);
    });
  }
}

// This is the controller's counterpart of broker/shell/kafka_names.h.
void add_kafka_names(SampledMetrics& add) {
  constexpr const char* kHelp = "The metric of this name in Apache Kafka's JMX exporter.";
  add.gauge("kafka_controller_kafkacontroller_activecontrollercount", kHelp, &Stats::leading);
  add.gauge("kafka_server_raftmetrics_current_leader", kHelp, &Stats::leader);
  add.gauge("kafka_server_raftmetrics_current_epoch", kHelp, &Stats::term);
  add.gauge("kafka_server_raftmetrics_high_watermark", kHelp,
            [](const Stats& now) { return now.committed + 1; });
  add.gauges("kafka_server_raftmetrics_current_state", kHelp,
             [](const Sample& sample, const Emit& emit) {
               const Stats& now = sample.stats;
               const char* other = now.leader > 0 ? "follower" : "candidate";
               emit({{"current_state", now.leading ? "leader" : other}}, 1);
             });
  add.gauges("kafka_controller_kafkacontroller_offlinepartitionscount", kHelp,
             [](const Sample& sample, const Emit& emit) {
               emit({}, sample.counts ? static_cast<double>(sample.counts->partitions_offline) : 0);
             });
  add.counter("kafka_controller_controllerstats_uncleanleaderelections_total", kHelp,
              &Stats::unclean_elections);
}

}  // namespace

void add_controller_metrics(host::Metrics& metrics, io::Executor& home,
                            const Controller& controller, const config::BrokerConfig& config) {
  SampledMetrics add(metrics, home, controller);
  add_quorum(add);
  add_counts(add);
  add_names(add, config);
  add_links(add);
  if (config.metrics_kafka_names) add_kafka_names(add);
  metrics.alias("moldau_controller_active", "moldau_controller_leading");
  metrics.alias("moldau_cluster_partitions_unhealthy", "moldau_cluster_partitions_ailing");
}

}  // namespace controller::shell
