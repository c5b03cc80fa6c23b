#include "broker/shell/telemetry_metrics.h"

#include "broker/telemetry/client_metrics.h"

namespace broker::shell {

void add_telemetry_metrics(host::Metrics& metrics, ClientMetrics& clients) {
  const auto value_of = [&clients](std::uint64_t ClientMetrics::Stats::* field) {
    return host::Metrics::Value(
        [&clients, field] { return static_cast<double>(clients.stats().*field); });
  };
  for (const auto& row : kTelemetryCounters)
    metrics.counter(row.name, row.help, {}, value_of(row.field));
  for (const auto& row : kTelemetryGauges)
    metrics.gauge(row.name, row.help, {}, value_of(row.field));
  metrics.append_text([&clients] { return clients.exposition_text(); });
}

}  // namespace broker::shell
