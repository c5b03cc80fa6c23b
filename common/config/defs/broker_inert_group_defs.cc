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
    {.name = "group.share.delivery.count.limit",
     .type = Type::kInt,
     .default_value = "5",
     .allowed = {.min = 2, .max = 10},
     .effect = kInert,
     .documentation = "The maximum number of delivery attempts for a record in a share group."},
    {.name = "group.share.heartbeat.interval.ms",
     .type = Type::kInt,
     .default_value = "5000",
     .allowed = {.min = 1},
     .effect = kInert,
     .documentation = "Time between two heartbeats of a member of a share group."},
    {.name = "group.share.partition.max.record.locks",
     .type = Type::kInt,
     .default_value = "2000",
     .allowed = {.min = 100, .max = 10000},
     .effect = kInert,
     .documentation = "Records of one partition that a share group may hold at once."},
    {.name = "group.share.record.lock.duration.ms",
     .type = Type::kInt,
     .default_value = "30000",
     .allowed = {.min = 1000, .max = 3600000},
     .effect = kInert,
     .documentation = "Time for which a member of a share group holds a record."},
    {.name = "group.share.session.timeout.ms",
     .type = Type::kInt,
     .default_value = "45000",
     .allowed = {.min = 1},
     .effect = kInert,
     .documentation = "Time without a heartbeat after which a member of a share group is "
                      "dropped."},
    {.name = "group.streams.assignors",
     .type = Type::kList,
     .default_value = "sticky",
     .effect = kInert,
     .documentation = "Assignors that the broker offers to streams groups."},
    {.name = "group.streams.heartbeat.interval.ms",
     .type = Type::kInt,
     .default_value = "5000",
     .allowed = {.min = 1},
     .effect = kInert,
     .documentation = "Time between two heartbeats of a member of a streams group."},
    {.name = "group.streams.initial.rebalance.delay.ms",
     .type = Type::kInt,
     .default_value = "3000",
     .allowed = {.min = 0},
     .effect = kInert,
     .documentation = "Time that a new streams group waits for more members."},
    {.name = "group.streams.num.standby.replicas",
     .type = Type::kInt,
     .default_value = "0",
     .allowed = {.min = 0},
     .effect = kInert,
     .documentation = "Standby replicas of each stateful task."},
    {.name = "group.streams.rack.aware.assignment.tags",
     .type = Type::kList,
     .default_value = "",
     .importance = Importance::kLow,
     .effect = kInert,
     .documentation = "Client tags by which standby replicas are spread."},
    {.name = "group.streams.session.timeout.ms",
     .type = Type::kInt,
     .default_value = "45000",
     .allowed = {.min = 1},
     .effect = kInert,
     .documentation = "Time without a heartbeat after which a member of a streams group is "
                      "dropped."},
};

}  // namespace

std::span<const Def> inert_broker_group_defs() { return kDefs; }

}  // namespace config
