// The headers of a record in a share group's dead-letter topic. All their values are text.
// In a copy, the original's headers follow them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>

#include "common/base/bytes.h"
#include "common/base/crc32c.h"
#include "common/base/time.h"

namespace record::dead_letter {

// These are the headers of KIP-1191.
inline constexpr std::string_view kTopic = "__dlq.errors.topic";
inline constexpr std::string_view kPartition = "__dlq.errors.partition";
inline constexpr std::string_view kOffset = "__dlq.errors.offset";
inline constexpr std::string_view kGroup = "__dlq.errors.group";
inline constexpr std::string_view kDeliveryCount = "__dlq.errors.delivery.count";
inline constexpr std::string_view kMessage = "__dlq.errors.message";

// The topic's ID tells the original from a record at the same offset of a recreated topic.
inline constexpr std::string_view kTopicId = "__dlq.moldau.topic.id";
// A link or a restore gives the topic another ID, but the original keeps its fingerprint().
inline constexpr std::string_view kFingerprint = "__dlq.moldau.fingerprint";
// This is "true" if the key and the value are the original's, and "false" if they were left out.
inline constexpr std::string_view kCopied = "__dlq.moldau.copied";
// A copy has this, which is "true" if the original belongs to an aborted transaction.
inline constexpr std::string_view kAborted = "__dlq.moldau.aborted";
// It has this value if the transaction may still have been open.
inline constexpr std::string_view kUndecided = "undecided";
// If the original is a dead letter itself, this lists the dead-letter topics that it has been in.
inline constexpr std::string_view kPath = "__dlq.moldau.path";

// If the name of an original's header begins with the first prefix, the copy adds the second.
inline constexpr std::string_view kReservedPrefix = "__dlq.";
inline constexpr std::string_view kOriginalPrefix = "__dlq.moldau.original.";

// Returns a checksum of a stored or a fetched record. Dead letters keep it, so it must not change.
std::string fingerprint(base::WallMs timestamp, const auto& record) {
  std::uint32_t sum = base::crc32c(base::as_bytes(std::to_string(timestamp)));
  const auto add = [&]<class Field>(const std::optional<Field>& field) {
    sum =
        base::crc32c(base::as_bytes(field ? "," + std::to_string(field->size()) + ":" : ",-"), sum);
    if (!field || field->empty()) return;
    if constexpr (std::is_same_v<Field, base::BytesView>) {
      sum = base::crc32c(*field, sum);
    } else {
      sum = base::crc32c(base::as_bytes(*field), sum);
    }
  };
  add(record.key);
  add(record.value);
  for (const auto& [name, value] : record.headers) {
    add(std::optional(name));
    add(value);
  }
  return std::to_string(sum);
}

}  // namespace record::dead_letter
