// Configs of groups of Kafka's brokers that do nothing here; see
// broker_inert_defs.cc.
#include "common/config/defs/tables.h"

namespace config {
namespace {

constexpr Effect kInert = Effect::kDefaultOnly;

constexpr Def kDefs[] = {
    {.name = "group.consumer.regex.refresh.interval.ms",
     .type = Type::kInt,
     .default_value = "600000",
     .allowed = {.min = 10000},
     .effect = kInert,
     .documentation = "How often Kafka re-evaluates regular expression subscriptions. Moldau does "
                      "so within 10 s of every topic change."},
    {.name = "group.coordinator.rebalance.protocols",
     .type = Type::kList,
     .default_value = "classic,consumer",
     .effect = kInert,
     .documentation = "Group protocols that this broker serves."},
    {.name = "group.streams.assignors",
     .type = Type::kList,
     .default_value = "sticky",
     .effect = kInert,
     .documentation = "The assignors of Streams groups. Moldau has only the sticky one."},
};

}  // namespace

std::span<const Def> inert_broker_group_defs() { return kDefs; }

}  // namespace config
