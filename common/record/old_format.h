// Reads the message formats 0 and 1, which Apache Kafka wrote before 0.11. They are only converted
// to format 2 (broker/log/segments/old_segments.h). docs/internals/record_format.md has the layout.
#pragma once

#include <cstddef>
#include <expected>
#include <optional>
#include <string_view>

#include "common/base/bytes.h"

namespace record {

// old_message_size() needs this many bytes of a message.
inline constexpr std::size_t kOldMessageHead = 17;

// Returns the size that the message at the front of `bytes` declares, or nothing if it cannot be a
// message.
std::optional<std::size_t> old_message_size(base::BytesView bytes);

// Returns true if `bytes` begins with a complete message of format 0 or 1.
bool is_old_message(base::BytesView bytes);

// Converts the message at the front of `bytes` to a batch with the same records, offsets and codec,
// and no leader epoch. `limit` bounds the decompressed size.
std::expected<base::Bytes, std::string_view> upconvert_old_message(base::BytesView bytes,
                                                                   std::size_t limit);

}  // namespace record
