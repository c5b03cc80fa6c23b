#include "broker/shell/tier_metrics.h"

#include <memory>
#include <vector>

#include "broker/replication/bucket/downloader.h"
#include "broker/replication/bucket/uploader.h"
#include "broker/tier/backup/ownership.h"

namespace broker::shell {
namespace {

void add_transport_metrics(host::Metrics& metrics, Tiering& tiering) {
  for (std::size_t i = 0; i < transport::kRouteLabels.size(); ++i) {
    metrics.counter("moldau_bucket_replication_bytes_total",
                    "Bytes for followers of topics that replicate through the bucket, by the route "
                    "that they took. On every route but bucket, they were sent directly. Those of "
                    "a failed download count twice.",
                    {{"route", transport::kRouteLabels[i]}},
                    [&tiering, route = static_cast<transport::Route>(i)] {
                      return static_cast<double>(tiering.uploader().sent_bytes(route));
                    });
  }
  metrics.counter("moldau_bucket_replication_uploads_total",
                  "Uploads of records for followers, including probes.", {},
                  [&tiering] { return static_cast<double>(tiering.uploader().upload_count()); });
  metrics.counter("moldau_bucket_replication_downloads_total",
                  "Downloads of records that leaders have uploaded, including probes.", {},
                  [&tiering] { return static_cast<double>(tiering.downloads()->count.load()); });
}

}  // namespace

using tier::CopyStatus;

void add_tier_metrics(host::Metrics& metrics, Tiering& tiering) {
  add_transport_metrics(metrics, tiering);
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
