// The limits of brokers on client metrics (KIP-714).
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
     .level = 8,
     .store = to<&BrokerConfig::telemetry_max_clients>,
     .documentation = "The maximum number of clients whose metrics a broker collects."},
    {.name = "moldau.telemetry.max.series",
     .type = Type::kInt,
     .default_value = "50000",
     .allowed = {.min = 0},
     .level = 8,
     .store = to<&BrokerConfig::telemetry_max_series>,
     .documentation = "The maximum number of series of client metrics on a broker's /metrics."},
    {.name = "moldau.telemetry.max.series.per.client",
     .type = Type::kInt,
     .default_value = "1000",
     .allowed = {.min = 0},
     .level = 8,
     .store = to<&BrokerConfig::telemetry_max_series_per_client>,
     .documentation = "The maximum number of series that a broker keeps of one client."},
    {.name = "telemetry.max.bytes",
     .type = Type::kInt,
     .default_value = "1048576",
     .allowed = {.min = 1},
     .level = 8,
     .store = to<&BrokerConfig::telemetry_max_bytes>,
     .documentation = "The maximum size of the metrics that a client pushes at once, before and "
                      "after decompression."},
};

}  // namespace

std::span<const Def> broker_telemetry_defs() { return kBrokerTelemetryDefs; }

}  // namespace config
