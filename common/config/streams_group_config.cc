#include "common/config/streams_group_config.h"

#include "common/config/group_bounds.h"
#include "common/config/number.h"

namespace config {
namespace {

constexpr BoundedKey kStreamsSession = {"streams.session.timeout.ms",
                                        "group.streams.min.session.timeout.ms",
                                        "group.streams.max.session.timeout.ms"};
constexpr BoundedKey kStreamsHeartbeat = {"streams.heartbeat.interval.ms",
                                          "group.streams.min.heartbeat.interval.ms",
                                          "group.streams.max.heartbeat.interval.ms"};
constexpr BoundedKey kStreamsAssignment = {"streams.assignment.interval.ms",
                                           "group.streams.min.assignment.interval.ms",
                                           "group.streams.max.assignment.interval.ms"};
constexpr BoundedKey kStreamsStandbys = {"streams.num.standby.replicas", "",
                                         "group.streams.max.standby.replicas"};
constexpr BoundedKey kStreamsWarmups = {"streams.num.warmup.replicas", "",
                                        "group.streams.max.warmup.replicas"};
constexpr BoundedKey kStreamsTaskOffsets = {"streams.task.offset.interval.ms",
                                            "group.streams.min.task.offset.interval.ms", ""};
constexpr BoundedKey kStreamsKeys[] = {kStreamsSession,  kStreamsHeartbeat, kStreamsAssignment,
                                       kStreamsStandbys, kStreamsWarmups,   kStreamsTaskOffsets};

}  // namespace

StreamsGroupConfig StreamsGroupConfig::resolve(const Overrides& group, const BrokerLayers& layers) {
  const auto text = [&](std::string_view key) { return group_text(key, group, layers); };
  return {.session_timeout_ms = bounded_value(kStreamsSession, group, layers),
          .heartbeat_interval_ms = bounded_value(kStreamsHeartbeat, group, layers),
          .assignment_interval_ms = bounded_value(kStreamsAssignment, group, layers),
          .initial_rebalance_delay_ms =
              number<std::int32_t>(text("streams.initial.rebalance.delay.ms")),
          .standby_replicas = bounded_value(kStreamsStandbys, group, layers),
          .warmup_replicas = bounded_value(kStreamsWarmups, group, layers),
          .task_offset_interval_ms = bounded_value(kStreamsTaskOffsets, group, layers),
          .acceptable_recovery_lag = number<std::int64_t>(text("streams.acceptable.recovery.lag")),
          .rack_aware_tags = split_list(text("streams.rack.aware.assignment.tags"))};
}

std::expected<void, Error> check_streams_group(const Overrides& group, const BrokerLayers& layers) {
  return check_group_bounds(kStreamsKeys, group, layers);
}

std::expected<void, Error> check_streams_groups(const BrokerLayers& layers) {
  return check_broker_bounds(kStreamsKeys, layers);
}

}  // namespace config
