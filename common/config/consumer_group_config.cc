#include "common/config/consumer_group_config.h"

#include "common/config/group_bounds.h"

namespace config {
namespace {

constexpr BoundedKey kConsumerSession = {"consumer.session.timeout.ms",
                                         "group.consumer.min.session.timeout.ms",
                                         "group.consumer.max.session.timeout.ms"};
constexpr BoundedKey kConsumerHeartbeat = {"consumer.heartbeat.interval.ms",
                                           "group.consumer.min.heartbeat.interval.ms",
                                           "group.consumer.max.heartbeat.interval.ms"};
constexpr BoundedKey kConsumerAssignment = {"consumer.assignment.interval.ms",
                                            "group.consumer.min.assignment.interval.ms",
                                            "group.consumer.max.assignment.interval.ms"};
constexpr BoundedKey kConsumerKeys[] = {kConsumerSession, kConsumerHeartbeat, kConsumerAssignment};

}  // namespace

ConsumerGroupConfig ConsumerGroupConfig::resolve(const Overrides& group,
                                                 const BrokerLayers& layers) {
  return {.session_timeout_ms = bounded_value(kConsumerSession, group, layers),
          .heartbeat_interval_ms = bounded_value(kConsumerHeartbeat, group, layers),
          .assignment_interval_ms = bounded_value(kConsumerAssignment, group, layers)};
}

std::expected<void, Error> check_consumer_group(const Overrides& group,
                                                const BrokerLayers& layers) {
  return check_group_bounds(kConsumerKeys, group, layers);
}

std::expected<void, Error> check_consumer_groups(const BrokerLayers& layers) {
  return check_broker_bounds(kConsumerKeys, layers);
}

}  // namespace config
