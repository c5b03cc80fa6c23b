#include "common/config/group_bounds.h"

#include <algorithm>
#include <limits>
#include <optional>

#include "common/base/check.h"
#include "common/config/inherit.h"
#include "common/config/number.h"

namespace config {
namespace {

constexpr std::string_view kOwnAssignmentKey = "moldau.group.assignment.interval.ms";

std::string default_key(const BoundedKey& which) { return "group." + std::string(which.key); }

std::int32_t broker_value(std::string_view key, const BrokerLayers& layers) {
  return number<std::int32_t>(broker_text(key, layers));
}

std::int32_t lower_bound_of(const BoundedKey& which, const BrokerLayers& layers) {
  return which.min_key.empty() ? 0 : broker_value(which.min_key, layers);
}

std::int32_t upper_bound_of(const BoundedKey& which, const BrokerLayers& layers) {
  return which.max_key.empty() ? std::numeric_limits<std::int32_t>::max()
                               : broker_value(which.max_key, layers);
}

std::optional<std::int32_t> group_value(std::string_view key, const Overrides& group) {
  const auto at = group.find(key);
  if (at == group.end()) return std::nullopt;
  const Def* def = find(Resource::kGroup, key);
  CHECK(def != nullptr);
  const auto parsed = parse_value(*def, at->second);
  return parsed ? std::optional(number<std::int32_t>(*parsed)) : std::nullopt;
}

std::unexpected<Error> refused(std::string_view key, std::int32_t value, const std::string& why) {
  return std::unexpected(Error{ErrorKind::kInvalidValue, std::string(key),
                               "Invalid value " + std::to_string(value) + " for configuration " +
                                   std::string(key) + ": " + why});
}

std::string than(std::string_view key, std::int32_t value) {
  return " than " + std::string(key) + ", which is " + std::to_string(value);
}

std::expected<void, Error> check_bounds(std::string_view key, std::int32_t value,
                                        const BoundedKey& which, const BrokerLayers& layers) {
  const std::int32_t min = lower_bound_of(which, layers);
  const std::int32_t max = upper_bound_of(which, layers);
  if (value < min) return refused(key, value, "it is less" + than(which.min_key, min));
  if (value > max) return refused(key, value, "it is greater" + than(which.max_key, max));
  return {};
}

}  // namespace

// What another release has written may not parse. The default applies then.
std::string broker_text(std::string_view key, const BrokerLayers& layers) {
  const Def* def = find(Resource::kBroker, key);
  CHECK(def != nullptr);
  return parsed_or_default(*def, layers.value(key));
}

std::string group_text(std::string_view key, const Overrides& group, const BrokerLayers& layers) {
  const Def* def = find(Resource::kGroup, key);
  CHECK(def != nullptr);
  return parsed_or_default(*def, inherited_value(*def, group, layers).value);
}

std::int32_t bounded_value(const BoundedKey& which, const Overrides& group,
                           const BrokerLayers& layers) {
  std::optional<std::int32_t> value = group_value(which.key, group);
  if (!value) {
    const std::string key = default_key(which);
    const bool is_ours = key.ends_with(".assignment.interval.ms") && !layers.set_value(key);
    value = broker_value(is_ours ? kOwnAssignmentKey : std::string_view(key), layers);
  }
  return std::min(std::max(*value, lower_bound_of(which, layers)), upper_bound_of(which, layers));
}

std::expected<void, Error> check_group_bounds(BoundedKeys keys, const Overrides& group,
                                              const BrokerLayers& layers) {
  for (const BoundedKey& each : keys) {
    const auto value = group_value(each.key, group);
    if (!value) continue;
    if (auto good = check_bounds(each.key, *value, each, layers); !good) return good;
  }
  const auto own_session = group_value(keys[0].key, group);
  const auto own_heartbeat = group_value(keys[1].key, group);
  if (!own_session && !own_heartbeat) return {};
  const std::int32_t session = own_session.value_or(broker_value(default_key(keys[0]), layers));
  const std::int32_t heartbeat = own_heartbeat.value_or(broker_value(default_key(keys[1]), layers));
  if (session > heartbeat) return {};
  return refused(keys[0].key, session, "it must be greater" + than(keys[1].key, heartbeat));
}

std::expected<void, Error> check_broker_bounds(BoundedKeys keys, const BrokerLayers& layers) {
  for (const BoundedKey& each : keys) {
    const std::int32_t min = lower_bound_of(each, layers);
    const std::int32_t max = upper_bound_of(each, layers);
    if (min > max) return refused(each.min_key, min, "it is greater" + than(each.max_key, max));
    const std::string key = default_key(each);
    if (auto good = check_bounds(key, broker_value(key, layers), each, layers); !good) return good;
  }
  const std::int32_t session = broker_value(default_key(keys[0]), layers);
  const std::int32_t heartbeat = broker_value(default_key(keys[1]), layers);
  if (heartbeat < session) return {};
  return refused(default_key(keys[1]), heartbeat,
                 "it must be less" + than(default_key(keys[0]), session));
}

}  // namespace config
