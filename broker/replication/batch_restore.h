// Recovers as much of a damaged batch as is possible without another copy of it. The functions are
// pure. See docs/internals/replication.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "common/base/bytes.h"
#include "common/base/ids.h"
#include "common/record/batch_view.h"

namespace broker {

inline constexpr std::size_t kTxnMarkerSize = 78;
// A marker may also have a transaction number.
constexpr bool is_marker_size(std::size_t size) {
  return size == kTxnMarkerSize || size == kTxnMarkerSize + 8;
}

// Returns the batch at the front of `bytes` as it was written, if its checksum confirms a
// correction: of the magic byte, of the length, or of one bit in the header or in a transaction
// marker. Bits in records are not corrected, because among so many a wrong one could match.
std::optional<base::Bytes> restore_batch(base::BytesView bytes);

// This is a part of a segment that begins with a damaged batch.
struct DamagedRange {
  base::BytesView bytes;
  base::Offset min_offset{0};  // the batch has this offset or a later one
  base::Offset segment_end{0};
  bool ends_segment = false;
};

// Returns whether the batch's header leads a reader to the next batch.
bool leads_to_next_batch(const DamagedRange& range);

struct DamageExtent {
  std::size_t size = 0;
  base::Offset end{0};
};
// The damage lasts until the next intact batch or the end of the segment. Returns nothing if the
// range has neither.
std::optional<DamageExtent> find_damage_extent(const DamagedRange& range);

// Returns a header that makes the extent one batch with a wrong checksum, which followers can copy
// and consumers can skip.
base::Bytes header_for_damage(const DamagedRange& range, const DamageExtent& extent,
                              base::LeaderEpoch leader_epoch);
// Such a batch may stand for several, and nothing is known of their producers.
bool has_lost_header(const record::BatchView& batch);
// If `records` begin with such a batch and `end` is inside it, returns them beginning at `end`.
std::optional<base::Bytes> trim_lost_batch(base::BytesView records, base::Offset end);

}  // namespace broker
