// Describes the parts of a group in JSON that the command line and the console's API share. The
// names of members are fixed for programs. These functions are pure.
#pragma once

#include <nlohmann/json.hpp>
#include <optional>

#include "common/admin/groups.h"
#include "common/admin/share_groups.h"

namespace admin {

template <class T>
nlohmann::ordered_json or_null(const std::optional<T>& value) {
  return value ? nlohmann::ordered_json(*value) : nlohmann::ordered_json();
}

nlohmann::ordered_json member_json(const Member& member, nlohmann::ordered_json assignment);
nlohmann::ordered_json topology_json(const Group& group);
void add_range_json(const InFlightRange& range, nlohmann::ordered_json& json);

}  // namespace admin
