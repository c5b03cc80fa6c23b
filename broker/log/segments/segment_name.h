// The names of segments, their indexes and snapshots: the offset they begin with, then what they
// are.
#pragma once

#include <optional>
#include <string_view>

#include "broker/log/text_lines.h"
#include "common/base/ids.h"

namespace broker {

constexpr std::size_t kOffsetDigits = 20;

// "00000000000000000042" at the front of a name.
inline std::optional<base::Offset> offset_of(std::string_view name) {
  if (name.size() <= kOffsetDigits || name[kOffsetDigits] != '.') return std::nullopt;
  const auto number = parse_number<std::int64_t>(name.substr(0, kOffsetDigits));
  if (!number || *number < 0) return std::nullopt;
  return base::Offset(*number);
}

}  // namespace broker
