// The header with which a producer asks share groups to deliver a record later.
#pragma once

#include <string_view>

namespace record {

// Its value is the decimal number of milliseconds after the record's timestamp.
inline constexpr std::string_view kDelayHeader = "moldau-delay-ms";

}  // namespace record
