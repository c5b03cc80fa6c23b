// The configs of client metrics (KIP-714): those of a subscription, and the brokers' limits.
#include "common/config/broker_config.h"
#include "common/config/defs/store.h"
#include "common/config/defs/tables.h"

namespace config {
namespace {

constexpr Def kBrokerTelemetryDefs[] = {
    {.name = "moldau.telemetry.max.clients",
     .type = Type::kInt,
     .default_value = "10000",
     .allowed = {.min = 0},
     .level = base::kQueueLevel,
     .store = to<&BrokerConfig::telemetry_max_clients>,
     .documentation = "The maximum number of clients whose metrics a broker collects."},
    {.name = "moldau.telemetry.max.series",
     .type = Type::kInt,
     .default_value = "50000",
     .allowed = {.min = 0},
     .level = base::kQueueLevel,
     .store = to<&BrokerConfig::telemetry_max_series>,
     .documentation = "The maximum number of series of client metrics on a broker's /metrics."},
    {.name = "moldau.telemetry.max.series.per.client",
     .type = Type::kInt,
     .default_value = "1000",
     .allowed = {.min = 0},
     .level = base::kQueueLevel,
     .store = to<&BrokerConfig::telemetry_max_series_per_client>,
     .documentation = "The maximum number of series that a broker keeps of one client."},
    {.name = "telemetry.max.bytes",
     .type = Type::kInt,
     .default_value = "1048576",
     .allowed = {.min = 1},
     .level = base::kQueueLevel,
     .store = to<&BrokerConfig::telemetry_max_bytes>,
     .documentation = "The maximum size of the metrics that a client pushes at once, before and "
                      "after decompression."},
};

constexpr Def kClientMetricsDefs[] = {
    {.name = "interval.ms",
     .type = Type::kInt,
     .default_value = "300000",
     .allowed = {.min = 100, .max = 3600000},
     .level = base::kQueueLevel,
     .documentation = "How often the clients push their metrics."},
    {.name = "match",
     .type = Type::kList,
     .default_value = "",
     .level = base::kQueueLevel,
     .documentation = "The clients that the subscription applies to, as a list of SELECTOR=REGEX. "
                      "If it is empty, all clients match."},
    {.name = "metrics",
     .type = Type::kList,
     .default_value = "",
     .level = base::kQueueLevel,
     .documentation =
         "The prefixes of the names of the metrics that clients push, or * for all metrics."},
};

}  // namespace

std::span<const Def> broker_telemetry_defs() { return kBrokerTelemetryDefs; }
std::span<const Def> client_metrics_defs() { return kClientMetricsDefs; }

}  // namespace config
