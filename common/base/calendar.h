// Parses dates and times of the calendar. Any thread may call it.
#pragma once

#include <optional>
#include <string_view>

#include "common/base/time.h"

namespace base {

// Accepts 2026-01-01, or 2026-01-01T12:30[:05[.250]][Z|+02:00] with a T or a space. A time without
// a zone is in UTC.
std::optional<WallMs> parse_calendar(std::string_view text);

}  // namespace base
