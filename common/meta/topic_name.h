// Validates topic names by Kafka's rules.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace meta {

// Returns why `name` is invalid, or nothing if it is valid. A name has 1 to 249 of [a-zA-Z0-9._-],
// and is neither "." nor "..".
std::optional<std::string> why_bad_topic_name(std::string_view name);

}  // namespace meta
