// Orders a partition's records by when they were written, even if the log has lost its end and used
// the offsets again. Transaction coordinators store these bytes, and only leaders compare them.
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
inline constexpr std::size_t kPositionBytes = 20;

inline base::Bytes log_position(const base::Uuid& topic_id, base::LeaderEpoch epoch,
                                base::Offset offset) {
  base::Bytes bytes(kPositionBytes);
  base::store_be(bytes.data(), topic_id.high);
  base::store_be(&bytes[kPositionTopicBytes], epoch.value());
  base::store_be(&bytes[kPositionTopicBytes + sizeof(std::int32_t)], offset.value());
  return bytes;
}

// Returns false unless both are positions of the same topic.
inline bool is_before(base::BytesView one, base::BytesView other) {
  return one.size() == kPositionBytes && other.size() == kPositionBytes &&
         std::ranges::equal(one.first(kPositionTopicBytes), other.first(kPositionTopicBytes)) &&
         std::ranges::lexicographical_compare(one, other);
}

}  // namespace broker
