// The types of google/protobuf that have their own form in JSON, and the texts of times. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "gateway/schema/protobuf/library.h"

namespace schema::protobuf {

enum class WellKnown : std::uint8_t {
  kNone,
  kAny,
  kTimestamp,
  kDuration,
  kFieldMask,
  kValue,
  kWrapper,  // Its JSON is that of its only field. Struct and ListValue are among these.
};

// Only the built-in declarations count, so the caller can rely on their fields.
WellKnown well_known(const pb::Descriptor& type);
bool is_null_value(const Field& field);

struct Time {
  std::int64_t seconds = 0;
  std::int32_t nanos = 0;
};

// These return nothing for a value that is malformed or out of range. A timestamp is written as in
// RFC 3339, and a duration as in "1.500s".
std::optional<std::string> timestamp_text(Time time);
std::optional<std::string> duration_text(Time time);
std::optional<Time> parse_timestamp(std::string_view text);
std::optional<Time> parse_duration(std::string_view text);

}  // namespace schema::protobuf
