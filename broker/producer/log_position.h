// Orders a producer's records in a partition, even if the log has lost its end and used the offsets
// again. Transaction coordinators store these bytes, and only leaders compare them.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "common/base/bytes.h"
#include "common/base/ids.h"
#include "common/base/uuid.h"

namespace broker {

// A position starts with half of the topic's ID, because coordinators know only the topic's name.
inline constexpr std::size_t kPositionTopicBytes = sizeof(base::Uuid::high);
inline constexpr std::size_t kPositionSequenceAt = 20;
inline constexpr std::size_t kPositionBytes = 24;

// `sequence` is the producer's last one. Group offsets have none.
inline base::Bytes log_position(const base::Uuid& topic_id, base::LeaderEpoch epoch,
                                base::Offset offset, std::int32_t sequence) {
  base::Bytes bytes(kPositionBytes);
  base::store_be(bytes.data(), topic_id.high);
  base::store_be(&bytes[kPositionTopicBytes], epoch.value());
  base::store_be(&bytes[kPositionTopicBytes + sizeof(std::int32_t)], offset.value());
  base::store_be(&bytes[kPositionSequenceAt], sequence);
  return bytes;
}

// Returns false unless both are positions of the same topic.
inline bool is_before(base::BytesView one, base::BytesView other) {
  if (one.size() != kPositionBytes || other.size() != kPositionBytes ||
      !std::ranges::equal(one.first(kPositionTopicBytes), other.first(kPositionTopicBytes)))
    return false;
  // Restored controllers can use leader epochs again, so the sequence must agree, modulo 2^31.
  const std::uint32_t behind = base::load_be<std::uint32_t>(&other[kPositionSequenceAt]) -
                               base::load_be<std::uint32_t>(&one[kPositionSequenceAt]);
  return (behind & 0x40000000U) == 0 && std::ranges::lexicographical_compare(one, other);
}

}  // namespace broker
