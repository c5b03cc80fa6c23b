// A segment's `.summary` file says what its `.txnindex` must hold. Most segments have no aborted
// transaction and therefore no such index, so a lost one would otherwise go unnoticed, and aborted
// records would be served as committed ones.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "common/base/bytes.h"

namespace broker {

inline constexpr std::string_view kSummarySuffix = ".summary";

struct IndexSummary {
  std::uint64_t log_bytes = 0;    // The index covers this much of the segment.
  std::uint64_t index_bytes = 0;  // This is zero if the segment needs no index.
  std::uint32_t crc = 0;          // This is the CRC-32C of the index.

  static IndexSummary of(std::uint64_t log_bytes, base::BytesView index);
  base::Bytes encode() const;
  // Returns nothing for a file that is damaged.
  static std::optional<IndexSummary> decode(base::BytesView file);

  // Returns whether `index` lists the aborted transactions of a segment of `size` bytes. With
  // `may_have_grown`, both may have more at their ends, which the caller checks itself. A segment
  // that has lost its last batches still matches, because they count as a gap.
  bool matches(std::uint64_t size, base::BytesView index, bool may_have_grown) const;
};

}  // namespace broker
