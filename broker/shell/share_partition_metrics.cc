#include "broker/shell/share_partition_metrics.h"

#include <algorithm>
#include <array>
#include <functional>
#include <limits>
#include <memory>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "broker/dead_letter/unchecked_groups.h"
#include "broker/share/core/limits.h"
#include "broker/share/share_partitions.h"

namespace broker::shell {
namespace {

using share::QueueGauges;

constexpr std::array<const char*, share::kAcknowledgeTypeCount> kAcknowledgeTypeLabels = {
    "gap", "accept", "release", "reject", "renew", "unsent"};

// The queues that an alert would name keep their labels first.
std::vector<QueueGauges> with_bounded_labels(std::vector<QueueGauges> queues) {
  if (queues.size() <= share::limits::kLabeledQueuesMax) return queues;
  std::ranges::sort(queues, std::greater(), [](const QueueGauges& queue) {
    return std::tuple(queue.blocked > 0, queue.exhausted + queue.rejected + queue.removed > 0,
                      queue.oldest_age_ms / 60'000, std::string_view(queue.group),
                      std::string_view(queue.topic));
  });
  QueueGauges rest;
  for (; queues.size() > share::limits::kLabeledQueuesMax; queues.pop_back()) {
    rest.add(queues.back());
  }
  queues.push_back(rest);
  return queues;
}

void add_share_counters(host::Metrics& metrics, const std::vector<const share::Stats*>& reactors) {
  for (const auto& row : share::kShareMetrics) {
    metrics.counter(row.name, row.help, {}, [reactors, field = row.field] {
      double sum = 0;
      for (const share::Stats* stats : reactors)
        sum += static_cast<double>((stats->*field).value());
      return sum;
    });
  }
  metrics.counters("moldau_share_acknowledgements_total",
                   "Records that consumers of share groups have acknowledged, by the type.",
                   [reactors](const host::Metrics::Emit& emit) {
                     for (std::size_t type = 0; type < kAcknowledgeTypeLabels.size(); ++type) {
                       double sum = 0;
                       for (const share::Stats* stats : reactors) {
                         sum += static_cast<double>(stats->acknowledged[type].value());
                       }
                       emit({{"type", kAcknowledgeTypeLabels[type]}}, sum);
                     }
                   });
}

void add_backlog_metrics(host::Metrics& metrics,
                         const std::shared_ptr<std::vector<QueueGauges>>& queues) {
  metrics.gauges("moldau_share_oldest_record_age_seconds",
                 "The time since the timestamp of a share group's first unfinished record, in the "
                 "partition of this leader where it is longest. Records are left out while their "
                 "producer delays them. NaN means unknown.",
                 [queues](const host::Metrics::Emit& emit) {
                   for (const QueueGauges& queue : *queues) {
                     const bool is_unknown = queue.oldest_age_ms == 0 && queue.unknown_ages > 0;
                     emit({{"group", queue.group}, {"topic", queue.topic}},
                          is_unknown ? std::numeric_limits<double>::quiet_NaN()
                                     : static_cast<double>(queue.oldest_age_ms) / 1000);
                   }
                 });
  metrics.counters(
      "moldau_share_records_dropped_total",
      "Records that a share group has finished although no consumer accepted them. The cause is "
      "delivery_limit, rejected, or removed for offsets that retention or DeleteRecords took.",
      [queues](const host::Metrics::Emit& emit) {
        for (const QueueGauges& queue : *queues) {
          for (const auto& [cause, count] :
               {std::pair("delivery_limit", queue.exhausted), std::pair("rejected", queue.rejected),
                std::pair("removed", queue.removed)}) {
            emit({{"group", queue.group}, {"topic", queue.topic}, {"cause", cause}},
                 static_cast<double>(count));
          }
        }
      });
}

}  // namespace

void add_share_partition_metrics(host::Metrics& metrics, const Node& node) {
  metrics.gauges("moldau_share_dead_letters_unchecked",
                 "It is 1 for a group whose dead letters are written without ACLs, because its "
                 "configs name no user. Beyond 100 groups, the rest is summed with an empty label.",
                 [&node](const host::Metrics::Emit& emit) {
                   const UncheckedGroups found = find_unchecked_groups(node, *node.image());
                   for (const auto& group : found.names) emit({{"group", group}}, 1);
                   emit({{"group", ""}}, static_cast<double>(found.count - found.names.size()));
                 });
  const SharePartitions& shares = *node.shares;
  add_share_counters(metrics, shares.stats());
  const auto queues = std::make_shared<std::vector<QueueGauges>>();
  metrics.before_scrape([&shares, queues] { *queues = with_bounded_labels(shares.gauges()); });
  add_backlog_metrics(metrics, queues);
  const auto by_queue = [queues](std::int64_t QueueGauges::* field) {
    return [queues, field](const host::Metrics::Emit& emit) {
      for (const QueueGauges& queue : *queues) {
        emit({{"group", queue.group}, {"topic", queue.topic}}, static_cast<double>(queue.*field));
      }
    };
  };
  metrics.gauge("moldau_share_sessions",
                "Open share sessions, which group.share.max.share.sessions limits.", {},
                [&shares] { return static_cast<double>(shares.session_count()); });
  metrics.gauges(
      "moldau_share_partitions",
      "Share partitions that are in use at this leader. Beyond 1,000 pairs of group and "
      "topic, this and the other gauges of share partitions are summed with empty labels.",
      by_queue(&QueueGauges::partitions));
  metrics.gauges(
      "moldau_share_windows_full",
      "Share partitions that deliver no new records, because their unfinished ones have reached "
      "share.partition.max.record.locks.",
      by_queue(&QueueGauges::full_windows));
  metrics.gauges("moldau_share_dead_letters_blocked",
                 "Records that wait for a dead-letter topic that cannot be written.",
                 by_queue(&QueueGauges::blocked));
  metrics.gauges("moldau_share_records",
                 "Records of share groups that are acquired, delayed, or being copied to a "
                 "dead-letter topic.",
                 [queues](const host::Metrics::Emit& emit) {
                   for (const QueueGauges& queue : *queues) {
                     for (const auto& [state, count] : {std::pair("acquired", queue.acquired),
                                                        std::pair("delayed", queue.delayed),
                                                        std::pair("archiving", queue.archiving)}) {
                       emit({{"group", queue.group}, {"topic", queue.topic}, {"state", state}},
                            static_cast<double>(count));
                     }
                   }
                 });
}

}  // namespace broker::shell
