// Tells whether what a source has appended since a promotion has any result. It is pure.
#pragma once

#include <cstdint>

#include "common/wire/msg/fetch_response.h"

namespace broker {

struct AbortedTail {
  std::int64_t start = -1;
  std::int64_t end =
      -1;  // The offsets from `start` to here have aborted records and their markers.
  bool is_final = false;  // Something else follows, or the source no longer has it.

  // Takes the answer to a fetch at `end` with read_committed.
  void extend(const wire::FetchResponse::PartitionData& answer);
};

}  // namespace broker
