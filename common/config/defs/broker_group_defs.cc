// The configs of brokers about groups that have an effect here. Those without are in
// broker_inert_group_defs.cc.
#include "common/config/broker_config.h"
#include "common/config/defs/store.h"
#include "common/config/defs/tables.h"

namespace config {
namespace {

constexpr std::string_view kAssignors[] = {"uniform", "range"};

constexpr std::string_view kMigrationPolicies[] = {"disabled", "upgrade", "downgrade",
                                                   "bidirectional"};

constexpr Def kDefs[] = {
    {.name = "group.consumer.assignment.interval.ms",
     .type = Type::kInt,
     .default_value = "1000",
     .allowed = {.min = 0},
     .change = Change::kClusterWide,
     .documentation = "The minimum time between two assignments of a consumer group. If unset, "
                      "moldau.group.assignment.interval.ms applies."},
    {.name = "group.consumer.assignors",
     .type = Type::kList,
     .default_value = "uniform,range",
     .allowed = {.one_of = kAssignors},
     .store = to<&BrokerConfig::group_consumer_assignors>,
     .documentation = "The server-side assignors for consumer groups."},
    {.name = "group.consumer.heartbeat.interval.ms",
     .type = Type::kInt,
     .default_value = "5000",
     .allowed = {.min = 1},
     .store = to<&BrokerConfig::group_consumer_heartbeat_interval_ms>,
     .documentation = "The heartbeat interval of consumer group members."},
    {.name = "group.consumer.max.assignment.interval.ms",
     .type = Type::kInt,
     .default_value = "15000",
     .allowed = {.min = 0},
     .documentation = "The maximum assignment interval of a consumer group."},
    {.name = "group.consumer.max.heartbeat.interval.ms",
     .type = Type::kInt,
     .default_value = "15000",
     .allowed = {.min = 1},
     .documentation = "The maximum heartbeat interval of a consumer group."},
    {.name = "group.consumer.max.session.timeout.ms",
     .type = Type::kInt,
     .default_value = "60000",
     .allowed = {.min = 1},
     .documentation = "The maximum session timeout of a consumer group."},
    {.name = "group.consumer.max.size",
     .type = Type::kInt,
     .default_value = "2147483647",
     .allowed = {.min = 1},
     .store = to<&BrokerConfig::group_consumer_max_size>,
     .documentation = "The maximum number of members of a consumer group."},
    {.name = "group.consumer.migration.policy",
     .type = Type::kString,
     .default_value = "bidirectional",
     .allowed = {.one_of = kMigrationPolicies, .ignore_case = true},
     .store = to<&BrokerConfig::group_consumer_migration_policy>,
     .documentation = "In which directions a group with members may migrate between the classic "
                      "and the consumer protocol."},
    {.name = "group.consumer.min.assignment.interval.ms",
     .type = Type::kInt,
     .default_value = "0",
     .allowed = {.min = 0},
     .documentation = "The minimum assignment interval of a consumer group."},
    {.name = "group.consumer.min.heartbeat.interval.ms",
     .type = Type::kInt,
     .default_value = "5000",
     .allowed = {.min = 1},
     .documentation = "The minimum heartbeat interval of a consumer group."},
    {.name = "group.consumer.min.session.timeout.ms",
     .type = Type::kInt,
     .default_value = "45000",
     .allowed = {.min = 1},
     .documentation = "The minimum session timeout of a consumer group."},
    {.name = "group.consumer.session.timeout.ms",
     .type = Type::kInt,
     .default_value = "45000",
     .allowed = {.min = 1},
     .store = to<&BrokerConfig::group_consumer_session_timeout_ms>,
     .documentation =
         "The time without a heartbeat after which a consumer group member is removed."},
    {.name = "group.initial.rebalance.delay.ms",
     .type = Type::kInt,
     .default_value = "3000",
     .allowed = {.min = 0},
     .store = to<&BrokerConfig::group_initial_rebalance_delay_ms>,
     .documentation = "How long a new group waits for more members before its first rebalance."},
    {.name = "group.max.session.timeout.ms",
     .type = Type::kInt,
     .default_value = "1800000",
     .store = to<&BrokerConfig::group_max_session_timeout_ms>,
     .documentation = "The maximum session timeout that a member may request."},
    {.name = "group.max.size",
     .type = Type::kInt,
     .default_value = "2147483647",
     .allowed = {.min = 1},
     .store = to<&BrokerConfig::group_max_size>,
     .documentation = "The maximum number of members of a classic group."},
    {.name = "group.min.session.timeout.ms",
     .type = Type::kInt,
     .default_value = "6000",
     .store = to<&BrokerConfig::group_min_session_timeout_ms>,
     .documentation = "The minimum session timeout that a member may request."},
    {.name = "moldau.coordinator.partition.max.bytes",
     .type = Type::kLong,
     .default_value = "268435456",
     .allowed = {.min = 65536},
     .level = 10,
     .documentation =
         "The size at which a partition of __consumer_offsets or __transaction_state refuses new "
         "groups or transactional IDs. Existing groups can grow to twice this size."},
    {.name = "moldau.group.assignment.interval.ms",
     .type = Type::kInt,
     .default_value = "0",
     .allowed = {.min = 0},
     .change = Change::kClusterWide,
     .documentation =
         "The minimum time between two assignments of a consumer, share or Streams group, unless "
         "group.TYPE.assignment.interval.ms or the group's own config is set."},
    {.name = "moldau.group.initial.quiet.ms",
     .type = Type::kInt,
     .default_value = "500",
     .allowed = {.min = 0},
     .store = to<&BrokerConfig::group_initial_quiet_ms>,
     .documentation =
         "A new classic group rebalances once no member has joined for this long, even before "
         "group.initial.rebalance.delay.ms has passed. Setting only that key turns this off."},
};

}  // namespace

std::span<const Def> effective_broker_group_defs() { return kDefs; }

}  // namespace config
