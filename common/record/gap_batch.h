// A broker writes an empty batch in the place of records that are lost. Compaction leaves empty
// batches too, so this one has a base timestamp that no other has. A mirror recognizes it by that.
// The markers that replace lost ones have it too, because they may leave no room for that batch.
#pragma once

#include <cstdint>

#include "common/base/bytes.h"
#include "common/record/batch_view.h"
#include "common/record/builder.h"

namespace record {

inline constexpr base::WallMs kGapTimestamp = -2;

inline base::Bytes build_gap_batch(const BatchOptions& options, std::int32_t last_offset_delta,
                                   base::WallMs max_timestamp) {
  base::Bytes batch = build_empty_batch(options, last_offset_delta, max_timestamp);
  base::store_be(batch.data() + Layout::kBaseTimestamp, kGapTimestamp);
  set_max_timestamp(batch, options.timestamp_type, max_timestamp);  // It updates the checksum.
  return batch;
}

inline bool is_gap_batch(const BatchView& batch) {
  return batch.count() == 0 && batch.base_timestamp() == kGapTimestamp;
}

// With the log append time, readers ignore the base timestamp.
inline base::Bytes as_gap_marker(base::Bytes marker) {
  const base::WallMs timestamp = BatchView::parse(marker)->max_timestamp();
  base::store_be(marker.data() + Layout::kBaseTimestamp, kGapTimestamp);
  set_max_timestamp(marker, TimestampType::kLogAppendTime, timestamp);
  return marker;
}

// Returns whether a broker has written this empty batch or marker in the place of lost ones.
inline bool fills_gap(const BatchView& batch) {
  return (batch.count() == 0 || batch.is_control()) && batch.base_timestamp() == kGapTimestamp;
}

}  // namespace record
