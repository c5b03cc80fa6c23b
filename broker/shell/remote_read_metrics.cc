#include "broker/shell/remote_read_metrics.h"

#include "broker/tier/read/remote_reader.h"

namespace broker::shell {

void add_remote_read_metrics(host::Metrics& metrics, const Node& node) {
  if (node.remote_reader == nullptr) return;
  const tier::ReadStats& stats = node.remote_reader->stats();
  for (const auto& row : tier::kReadMetrics) {
    metrics.counter(row.name, row.help, {},
                    [&count = stats.*row.field] { return static_cast<double>(count.load()); });
  }
  metrics.gauge("moldau_tier_cache_bytes", "Bytes of remote records in the cache on disk.", {},
                [&stats] { return static_cast<double>(stats.cache_bytes.load()); });
}

}  // namespace broker::shell
