// A segment's `.summary` file says what its indexes must hold where a wrong one would cost records.
// Most segments have no aborted transaction and therefore no `.txnindex`, so a lost one would go
// unnoticed, and aborted records would be served as committed ones. If the `.timeindex` ended too
// early, retention would delete the segment early and searches by time would skip it.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "common/base/bytes.h"
#include "common/base/time.h"

namespace broker {

inline constexpr std::string_view kSummarySuffix = ".summary";

struct IndexSummary {
  std::uint64_t log_bytes = 0;  // The indexes cover this much of the segment.
  std::uint64_t txn_bytes = 0;  // This is zero if the segment needs no transaction index.
  std::uint32_t txn_crc = 0;
  base::WallMs last_time = -1;  // This is the time index's last timestamp, if it has any.

  static IndexSummary of(std::uint64_t log_bytes, base::BytesView txn_index,
                         base::WallMs last_time);
  base::Bytes encode() const;
  // Returns nothing for a file that is damaged.
  static std::optional<IndexSummary> decode(base::BytesView file);

  // Returns whether these are the indexes of a segment of `size` bytes. With `may_have_grown`, all
  // files may have more at their ends, which the caller checks itself. A segment that has lost its
  // last batches still matches, because they count as a gap.
  bool matches(std::uint64_t size, base::BytesView txn_index, base::WallMs time,
               bool may_have_grown) const;
};

}  // namespace broker
