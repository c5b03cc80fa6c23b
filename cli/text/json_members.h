// Reads the members of a JSON object as they were typed, because a parser would round
// 19999999999999999.99. This code is pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace cli {

// The value of a string is its content, null has no value, and any other value is its text without
// whitespace.
using JsonMembers = std::vector<std::pair<std::string, std::optional<std::string>>>;
// Returns nothing if the text is not a JSON object.
std::optional<JsonMembers> json_members(std::string_view text);
// Returns the value of the last member with this name, or null if there is none.
const std::optional<std::string>* member_called(const JsonMembers& members, std::string_view name);

// Returns the member with this name or, for "user.id", the member id of the member user.
std::optional<std::optional<std::string>> member_at(const JsonMembers& members,
                                                    std::string_view path);

}  // namespace cli
