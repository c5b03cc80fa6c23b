#include "broker/shell/tier_metrics.h"

#include <memory>
#include <vector>

#include "broker/tier/backup/ownership.h"

namespace broker::shell {

using tier::CopyStatus;

void add_tier_metrics(host::Metrics& metrics, Tiering& tiering) {
  for (const auto& row : tier::kCopyMetrics) {
    metrics.counter(row.name, row.help, {}, [&counter = tiering.copy_stats().*row.field] {
      return static_cast<double>(counter.load());
    });
  }
  const auto topics = std::make_shared<std::vector<CopyStatus>>();
  metrics.before_scrape([&tiering, topics] { *topics = tiering.manifests().by_topic(); });
  const auto by_topic = [topics](std::uint64_t CopyStatus::* field) {
    return [topics, field](const host::Metrics::Emit& emit) {
      for (const CopyStatus& each : *topics)
        emit({{"topic", each.topic}}, static_cast<double>(each.*field));
    };
  };
  metrics.gauges("moldau_tier_remote_bytes",
                 "Bytes of records in the bucket, of the partitions that this broker leads.",
                 by_topic(&CopyStatus::remote_bytes));
  metrics.gauges("moldau_tier_remote_segments",
                 "Segments in the bucket, of the partitions that this broker leads.",
                 by_topic(&CopyStatus::remote_segments));
  metrics.gauges("moldau_tier_copy_lag_bytes",
                 "Bytes that are not in the bucket yet, including the active segments, of the "
                 "partitions that this broker leads.",
                 by_topic(&CopyStatus::lag_bytes));
  metrics.gauges("moldau_tier_copy_lag_seconds",
                 "The longest time for which a closed segment has been due to be copied, among the "
                 "partitions that this broker leads.",
                 [&tiering, topics](const host::Metrics::Emit& emit) {
                   if (tiering.ownership().is_read_only()) return;
                   for (const CopyStatus& each : *topics)
                     emit({{"topic", each.topic}}, static_cast<double>(each.lag_ms) / 1000);
                 });
}

}  // namespace broker::shell
