#include "broker/tier/undo/segment_scan.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "common/base/crc32c.h"
#include "common/base/return_if_error.h"
#include "common/record/batch_view.h"

namespace broker::tier {
namespace {

// Adds the whole batches at the start of `bytes`, or returns nothing if one is damaged.
std::optional<SegmentScan::Seen> scan_piece(SegmentScan::Seen seen, base::BytesView bytes,
                                            base::Offset end, base::WallMs time_ms) {
  record::BatchReader reader(bytes);
  while (const auto batch = reader.next()) {
    if (!batch->crc_ok() || batch->base_offset() < seen.end || batch->base_offset() >= end ||
        batch->next_offset() > end)
      return std::nullopt;
    seen.end = batch->next_offset();
    if (batch->max_timestamp() <= time_ms) seen.end_at_time = seen.end;
  }
  if (reader.error() && reader.error() != record::ParseError::kIncomplete) return std::nullopt;
  seen.size += reader.position();
  seen.checksum = base::crc32c(bytes.first(reader.position()), seen.checksum);
  return seen;
}

}  // namespace

io::Task<CopyResult<std::string>> SegmentScan::next() {
  return context_.insist([this] { return try_next(); });
}

io::Task<CopyResult<std::string>> SegmentScan::try_next() {
  const std::string key = objects_.keys().log(segment_);
  const std::uint64_t length_max =
      std::min(segment_.size - seen_.size, undo_limits::kBatchBytesMax);
  for (std::uint64_t length = context_.piece_bytes;; length *= 2) {
    length = std::min(length, length_max);
    auto got = co_await objects_.get({.key = key,
                                      .start = seen_.size,
                                      .length = length,
                                      .bytes_max = length,
                                      .lane = io::ObjectLane::kRead});
    CO_RETURN_IF_ERROR(got);
    if (got->size() != length) break;
    const auto bytes = std::make_shared<std::string>(std::move(*got));
    const auto seen = co_await io::run_blocking(
        context_.services.home, [bytes, before = seen_, end = segment_.end, time = time_ms_] {
          return scan_piece(before, base::as_bytes(*bytes), end, time);
        });
    if (seen && seen->size > seen_.size) {
      bytes->resize(seen->size - seen_.size);
      seen_ = *seen;
      co_return std::move(*bytes);
    }
    if (!seen || length == length_max) break;
  }
  co_return unreadable_object(key, "a batch in it is damaged");
}

}  // namespace broker::tier
