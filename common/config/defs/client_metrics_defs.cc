// The configs of a subscription to client metrics (KIP-714).
#include "common/config/defs/tables.h"

namespace config {
namespace {

constexpr Def kClientMetricsDefs[] = {
    {.name = "interval.ms",
     .type = Type::kInt,
     .default_value = "300000",
     .allowed = {.min = 100, .max = 3600000},
     .level = 8,
     .documentation = "How often the clients push their metrics."},
    {.name = "match",
     .type = Type::kList,
     .default_value = "",
     .allowed = {.check = check_client_match},
     .level = 8,
     .documentation = "The clients that the subscription applies to, as a list of SELECTOR=REGEX. "
                      "If it is empty, all clients match."},
    {.name = "metrics",
     .type = Type::kList,
     .default_value = "",
     .allowed = {.check = check_metric_prefixes},
     .level = 8,
     .documentation =
         "The prefixes of the names of the metrics that clients push, or * for all metrics."},
};

}  // namespace

std::span<const Def> client_metrics_defs() { return kClientMetricsDefs; }

}  // namespace config
