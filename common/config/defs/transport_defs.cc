// The configs of replication through the bucket.
#include "common/config/defs/store.h"
#include "common/config/defs/tables.h"
#include "common/config/tier_config.h"

namespace config {
namespace {

constexpr std::string_view kTransports[] = {"direct", "bucket"};
constexpr Synonym kTransportDefault[] = {{"moldau.replication.transport"}};

constexpr Def kTopicTransportDefs[] = {
    {.name = "moldau.replication.transport",
     .default_value = "direct",
     .allowed = {.one_of = kTransports},
     .level = 11,
     .synonyms = kTransportDefault,
     .documentation = "How records reach followers in other zones. With bucket, they download "
                      "them from the bucket, which is cheaper and delays acknowledgements by "
                      "several hundred milliseconds."},
};

constexpr Def kBrokerTransportDefs[] = {
    {.name = "moldau.replication.bucket.interval.ms",
     .type = Type::kInt,
     .default_value = "200",
     .allowed = {.min = 1, .max = 1000},
     .level = 11,
     .store = to<&TierConfig::replication_interval_ms>,
     .documentation = "How often a leader uploads new records for its followers. A shorter time "
                      "lowers the latency and takes more requests."},
    {.name = "moldau.replication.bucket.min.bytes.per.second",
     .type = Type::kLong,
     .default_value = "1500000",
     .allowed = {.min = 0},
     .level = 11,
     .store = to<&TierConfig::replication_bytes_per_second_min>,
     .documentation = "A broker that sends less than this to followers in other zones does not use "
                      "the bucket, because the requests would cost more than they save."},
    {.name = "moldau.replication.bucket.timeout.ms",
     .type = Type::kInt,
     .default_value = "800",
     .allowed = {.min = 10, .max = 2000},
     .level = 11,
     .store = to<&TierConfig::replication_timeout_ms>,
     .documentation =
         "If an upload or a download takes longer, followers get their records directly."},
    {.name = "moldau.replication.transport",
     .default_value = "direct",
     .allowed = {.one_of = kTransports},
     .level = 11,
     .store = to<&TierConfig::replication_transport>,
     .documentation = "The default of the topic config with this name."},
};

}  // namespace

std::span<const Def> topic_transport_defs() { return kTopicTransportDefs; }
std::span<const Def> broker_transport_defs() { return kBrokerTransportDefs; }

}  // namespace config
