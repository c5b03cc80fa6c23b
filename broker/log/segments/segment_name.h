// Parses the names of segments, indexes and snapshots, which consist of a base offset and a suffix.
#pragma once

#include <optional>
#include <string_view>

#include "broker/log/text_lines.h"
#include "common/base/ids.h"

namespace broker {

constexpr std::size_t kOffsetDigits = 20;

// Returns the offset in a name such as "00000000000000000042.log".
inline std::optional<base::Offset> offset_of(std::string_view name) {
  if (name.size() <= kOffsetDigits || name[kOffsetDigits] != '.') return std::nullopt;
  const auto number = parse_number<std::int64_t>(name.substr(0, kOffsetDigits));
  if (!number || *number < 0) return std::nullopt;
  return base::Offset(*number);
}

}  // namespace broker
