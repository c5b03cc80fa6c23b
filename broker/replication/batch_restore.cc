#include "broker/replication/batch_restore.h"

#include <algorithm>
#include <utility>

#include "broker/log/recovery/flipped_bit.h"
#include "common/base/crc32c.h"

namespace broker {
namespace {

using record::Layout;

// No producer uses a negative sequence other than -1.
constexpr std::int32_t kSequenceOfLostHeader = INT32_MIN;

// Returns the offset in what looks like the start of a batch.
std::optional<base::Offset> offset_in_header(base::BytesView bytes) {
  if (bytes.size() <= Layout::kMagic || bytes[Layout::kMagic] != std::byte{record::kMagicV2}) {
    return std::nullopt;
  }
  return base::Offset(base::load_be<std::int64_t>(bytes.data()));
}

base::Bytes framed_copy(base::BytesView bytes) {
  base::Bytes batch(bytes.begin(), bytes.end());
  batch[Layout::kMagic] = std::byte{record::kMagicV2};
  base::store_be(&batch[Layout::kLength],
                 static_cast<std::int32_t>(batch.size() - record::kLogOverhead));
  return batch;
}

std::optional<base::Bytes> restore_with_stated_length(base::BytesView bytes,
                                                      std::uint32_t checksum) {
  const std::size_t size =
      record::kLogOverhead + base::load_be<std::uint32_t>(&bytes[Layout::kLength]);
  if (size < record::kHeaderSize || size > bytes.size()) return std::nullopt;
  const base::BytesView covered = bytes.first(size).subspan(Layout::kAttributes);
  const std::uint32_t computed = base::crc32c(covered);
  if (computed == checksum) return framed_copy(bytes.first(size));
  const std::size_t searched = is_marker_size(size) ? size : record::kHeaderSize;
  const auto flipped = find_flipped_bit(covered, checksum, searched - Layout::kAttributes);
  if (!flipped) return std::nullopt;
  base::Bytes batch = framed_copy(bytes.first(size));
  if (flipped->is_in_checksum) {
    base::store_be(&batch[Layout::kCrc], computed);
  } else {
    batch[Layout::kAttributes + flipped->byte] ^= flipped->mask;
  }
  return batch;
}

// The batch ends where the checksum of the bytes so far is the stored one.
std::optional<base::Bytes> restore_length(base::BytesView bytes, std::uint32_t checksum) {
  const auto first = base::load_be<std::uint64_t>(bytes.data());
  std::uint32_t computed = 0;
  std::size_t summed = Layout::kAttributes;
  for (std::size_t size = record::kHeaderSize; size <= bytes.size(); ++size) {
    const auto next = offset_in_header(bytes.subspan(size));
    const bool may_end = next && static_cast<std::uint64_t>(next->value()) - first <= INT32_MAX;
    if (!may_end && size < bytes.size()) continue;
    computed = base::crc32c(bytes.first(size).subspan(std::exchange(summed, size)), computed);
    if (computed == checksum) return framed_copy(bytes.first(size));
  }
  return std::nullopt;
}

}  // namespace

std::optional<base::Bytes> restore_batch(base::BytesView bytes) {
  if (bytes.size() < record::kHeaderSize) return std::nullopt;
  const auto checksum = base::load_be<std::uint32_t>(&bytes[Layout::kCrc]);
  auto batch = restore_with_stated_length(bytes, checksum);
  if (!batch) batch = restore_length(bytes, checksum);
  return batch && record::BatchView::parse(*batch) ? batch : std::nullopt;
}

bool leads_to_next_batch(const DamagedRange& range) {
  const auto batch = record::BatchView::parse(range.bytes);
  if (!batch || batch->base_offset() < range.min_offset || batch->last_offset_delta() < 0 ||
      batch->next_offset() > range.segment_end) {
    return false;
  }
  const base::BytesView rest = range.bytes.subspan(batch->total_size());
  if (rest.empty()) return range.ends_segment;
  const auto next = offset_in_header(rest);
  return next && *next >= batch->next_offset() && *next < range.segment_end;
}

std::optional<DamageExtent> find_damage_extent(const DamagedRange& range) {
  const auto fits = [&](base::Offset end) {
    return end > range.min_offset && end <= range.segment_end &&
           end - range.min_offset <= INT32_MAX;
  };
  if (range.bytes.size() < record::kHeaderSize) return std::nullopt;
  for (std::size_t at = record::kHeaderSize; at < range.bytes.size(); ++at) {
    const auto offset = offset_in_header(range.bytes.subspan(at));
    if (!offset || !fits(*offset)) continue;
    const auto batch = record::BatchView::parse(range.bytes.subspan(at));
    if (batch && batch->crc_ok()) return DamageExtent{.size = at, .end = *offset};
  }
  if (!range.ends_segment || !fits(range.segment_end)) return std::nullopt;
  return DamageExtent{.size = range.bytes.size(), .end = range.segment_end};
}

base::Bytes header_for_damage(const DamagedRange& range, const DamageExtent& extent,
                              base::LeaderEpoch leader_epoch) {
  const auto count = static_cast<std::int32_t>(extent.end - range.min_offset);
  base::Bytes header(record::kHeaderSize, std::byte{0xff});  // -1 says that a field has no value
  record::set_base_offset(header, range.min_offset);
  record::set_leader_epoch(header, leader_epoch);
  base::store_be(&header[Layout::kLength],
                 static_cast<std::int32_t>(extent.size - record::kLogOverhead));
  header[Layout::kMagic] = std::byte{record::kMagicV2};
  std::ranges::copy(range.bytes.subspan(Layout::kCrc, sizeof(std::uint32_t)),
                    &header[Layout::kCrc]);
  base::store_be(&header[Layout::kAttributes], std::int16_t{0});
  base::store_be(&header[Layout::kLastOffsetDelta], count - 1);
  base::store_be(&header[Layout::kBaseSequence], kSequenceOfLostHeader);
  base::store_be(&header[Layout::kCount], count);
  return header;
}

bool has_lost_header(const record::BatchView& batch) {
  return batch.base_sequence() == kSequenceOfLostHeader;
}

std::optional<base::Bytes> trim_lost_batch(base::BytesView records, base::Offset end) {
  const auto batch = record::BatchView::parse(records);
  if (!batch || !has_lost_header(*batch) || batch->base_offset() >= end ||
      batch->next_offset() <= end) {
    return std::nullopt;
  }
  base::Bytes trimmed(records.begin(), records.end());
  std::ranges::copy(header_for_damage({.bytes = records, .min_offset = end},
                                      {.size = batch->total_size(), .end = batch->next_offset()},
                                      batch->leader_epoch()),
                    trimmed.begin());
  return trimmed;
}

}  // namespace broker
