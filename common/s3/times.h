// Formats and parses the times in S3's headers. The functions are pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "common/base/time.h"

namespace s3 {

// Returns the form of signatures, as in 20260301T120005Z.
std::string format_signing_time(base::WallMs time);
// Parses the form of the Date header, as in Sun, 01 Mar 2026 12:00:05 GMT.
std::optional<base::WallMs> parse_header_time(std::string_view text);
std::string format_header_time(base::WallMs time);

}  // namespace s3
