// The members of a JSON object as they were typed: a parser would round 19999999999999999.99. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace cli {

// A string is its content, null is nothing, and all else its text without blanks.
using JsonMembers = std::vector<std::pair<std::string, std::optional<std::string>>>;
// Nothing when it is no JSON object.
std::optional<JsonMembers> json_members(std::string_view text);
// Null when there is none.
const std::optional<std::string>* member_called(const JsonMembers& members, std::string_view name);

}  // namespace cli
