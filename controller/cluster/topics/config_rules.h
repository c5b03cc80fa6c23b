// How the controller judges config overrides: functions given by whoever assembles it (they know
// common/config), so that the rules of topics, brokers and groups stand in one place.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "common/meta/image.h"
#include "proto/records.pb.h"

namespace controller::cluster {

struct ConfigRules {
  // Judges the whole set of overrides that would be in force for a topic, the default of brokers, a
  // broker or a group: a message for people when something in it is wrong (unknown key, bad value,
  // values that exclude each other). Unset: everything is accepted.
  std::function<std::optional<std::string>(proto::ConfigResource, const meta::Configs&)> validate;
  // True when the key's value is a comma-separated list, so that APPEND and SUBTRACT make sense.
  // Unset: nothing is.
  std::function<bool(proto::ConfigResource, std::string_view key)> is_list;
  // The value in force without an override, for APPEND and SUBTRACT to start from. Unset: none.
  std::function<std::string(proto::ConfigResource, std::string_view key)> default_value;
  // The level of moldau.version that this value needs. Unset: the first.
  std::function<int(proto::ConfigResource, std::string_view key, std::string_view value)> level_of;
  // Returns why a topic's overrides may not change like this, if it is or was tiered. `cluster` has
  // the dynamic defaults of all brokers. Unset: every change is accepted.
  std::function<std::optional<std::string>(const meta::Configs& before, const meta::Configs& after,
                                           const meta::Configs& cluster)>
      tiering_refusal;
  // Configs of brokers that have one value for the whole cluster, with what this controller was
  // started with (empty: nothing). Brokers are told, and may have none of their own.
  std::map<std::string, std::string, std::less<>> for_all;
};

}  // namespace controller::cluster
