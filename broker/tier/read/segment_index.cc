#include "broker/tier/read/segment_index.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "broker/producer/producer_states.h"
#include "broker/tier/read/limits.h"
#include "common/base/crc32c.h"
#include "common/base/mutant.h"

namespace broker::tier {
namespace {

using ParsedIndex = std::expected<SegmentIndex, std::string>;

std::uint64_t position_of_block(const OffsetEntry& entry) {
  return static_cast<std::uint64_t>(entry.position);
}

// The indexes of a segment that was cut go on beyond its end, here and in the other parts.
ParsedIndex parse_offset_index(const RemoteSegment& segment, base::BytesView bytes,
                               std::uint64_t block_bytes) {
  if (bytes.size() % OffsetEntry::kSize != 0) {
    return std::unexpected("its offset index ends within an entry");
  }
  SegmentIndex index;
  OffsetEntry previous{.relative = -1, .position = -1};
  std::uint64_t next_block = std::max<std::uint64_t>(1, block_bytes);
  for (; !bytes.empty(); bytes = bytes.subspan(OffsetEntry::kSize)) {
    const OffsetEntry entry = OffsetEntry::decode(bytes.data());
    if (entry.relative <= previous.relative || entry.position <= previous.position) {
      return std::unexpected("its offset index is not in order");
    }
    previous = entry;
    const std::uint64_t position = position_of_block(entry);
    if (position >= segment.size || entry.relative >= segment.end - segment.start) break;
    if (position < next_block) continue;
    index.blocks.push_back(entry);
    next_block = position + block_bytes;
  }
  index.blocks.shrink_to_fit();
  return index;
}

ParsedIndex parse_time_index(const RemoteSegment& segment, base::BytesView bytes) {
  if (bytes.size() % TimeEntry::kSize != 0) {
    return std::unexpected("its time index ends within an entry");
  }
  SegmentIndex index;
  const std::size_t count = bytes.size() / TimeEntry::kSize;
  const std::size_t step = (count / read_limits::kTimeEntriesMax) + 1;
  TimeEntry previous{.timestamp = INT64_MIN};
  for (std::size_t i = 0; i < count; ++i) {
    const TimeEntry entry = TimeEntry::decode(bytes.data() + (i * TimeEntry::kSize));
    if (entry.timestamp < previous.timestamp || entry.relative < previous.relative) {
      return std::unexpected("its time index is not in order");
    }
    previous = entry;
    if (entry.relative >= segment.end - segment.start) break;
    if (i % step == 0) index.times.push_back(entry);
  }
  return index;
}

std::optional<base::BytesView> index_within(base::BytesView bytes, const IndexRange& whole,
                                            const IndexRange& part) {
  if (part.size == 0) return base::BytesView();
  const std::uint64_t at = std::uint64_t{part.position} - whole.position;
  if (part.position < whole.position || at + part.size > bytes.size()) return std::nullopt;
  return bytes.subspan(at, part.size);
}

ParsedIndex parse_transactions(const RemoteSegment& segment, base::BytesView bytes) {
  const IndexRange whole = range_of(IndexPart::kTransactions, segment);
  const auto snapshot = index_within(bytes, whole, segment.indexes.producers);
  const auto entries = index_within(bytes, whole, segment.indexes.aborted);
  if (!snapshot || !entries) return std::unexpected("its indexes are not where the manifest says");
  if (!entries->empty() && base::crc32c(*entries) != segment.indexes.aborted.checksum) {
    return std::unexpected("its transaction index has a wrong checksum");
  }
  SegmentIndex index;  // Without a snapshot, any transaction may be open.
  if (!snapshot->empty()) {
    ProducerStates producers({.producers_max = SIZE_MAX});
    if (auto loaded = producers.load_snapshot(*snapshot, segment.end, 0); !loaded) {
      return std::unexpected(std::move(loaded.error()));
    }
    const auto open = producers.with_open_transactions();
    index.decided_end = open.empty() ? segment.end : *open.front()->current_txn_first_offset;
  }
  for (base::BytesView rest = *entries; !rest.empty(); rest = rest.subspan(kAbortedTxnSize)) {
    const auto aborted = read_aborted_txn(rest);
    if (!aborted || aborted->first_offset > aborted->last_offset ||
        (!index.aborted.empty() && aborted->last_offset < index.aborted.back().last_offset)) {
      return std::unexpected("its transaction index is malformed");
    }
    if (aborted->last_offset < segment.end) {
      index.aborted.push_back(*aborted);
    } else if (!snapshot->empty()) {  // A segment without one was cut, and so were these markers.
      index.aborted_later.push_back(*aborted);
    }
  }
  return index;
}

}  // namespace

IndexRange range_of(IndexPart part, const RemoteSegment& segment) {
  const IndexLayout& layout = segment.indexes;
  if (part == IndexPart::kOffsets) return layout.offsets;
  if (part == IndexPart::kTimes) return layout.times;
  if (layout.producers.size == 0) return layout.aborted;
  if (layout.aborted.size == 0) return layout.producers;
  return {.position = layout.producers.position,
          .size = layout.aborted.position + layout.aborted.size - layout.producers.position};
}

ParsedIndex SegmentIndex::parse(IndexPart part, const RemoteSegment& segment, base::BytesView bytes,
                                std::uint64_t block_bytes) {
  if (bytes.size() != range_of(part, segment).size) {
    return std::unexpected("it is shorter than the manifest says");
  }
  if (part != IndexPart::kTransactions && base::crc32c(bytes) != range_of(part, segment).checksum) {
    return std::unexpected("an index has a wrong checksum");
  }
  if (part == IndexPart::kOffsets) return parse_offset_index(segment, bytes, block_bytes);
  if (part == IndexPart::kTimes) return parse_time_index(segment, bytes);
  return parse_transactions(segment, bytes);
}

SegmentIndex::Between SegmentIndex::positions_of(const RemoteSegment& segment,
                                                 base::Offset offset) const {
  const auto after =
      std::ranges::upper_bound(blocks, offset - segment.start, {}, &OffsetEntry::key);
  return {.low = after == blocks.begin() ? 0 : position_of_block(*(after - 1)),
          .high = after == blocks.end() ? segment.size : position_of_block(*after)};
}

std::uint64_t SegmentIndex::boundary_from(const RemoteSegment& segment,
                                          std::uint64_t position) const {
  const auto block = std::ranges::lower_bound(blocks, position, {}, position_of_block);
  return block == blocks.end() ? segment.size : position_of_block(*block);
}

BatchCheck::Range SegmentIndex::range(const RemoteSegment& segment, std::uint64_t start,
                                      std::uint64_t end) const {
  const auto first = std::ranges::lower_bound(blocks, start, {}, position_of_block);
  const auto behind = std::ranges::lower_bound(blocks, end, {}, position_of_block);
  const auto last_offset_at = [&](auto block) {
    return block == blocks.end() ? segment.end : segment.start + block->key();
  };
  return {.start = start,
          .end = end,
          .offset_min = first == blocks.begin() ? segment.start : last_offset_at(first - 1) + 1,
          .first_offset_max = last_offset_at(first),
          .end_offset_max = last_offset_at(behind),
          .wanted = base::Offset(-1)};
}

base::Offset SegmentIndex::offset_before(const RemoteSegment& segment,
                                         base::WallMs timestamp) const {
  const auto entry = std::ranges::lower_bound(times, timestamp, {}, &TimeEntry::timestamp);
  return entry == times.begin() ? segment.start
                                : segment.start + std::int64_t{(entry - 1)->relative};
}

bool SegmentIndex::add_aborted(base::Offset start, base::Offset end,
                               std::vector<AbortedTxn>& to) const {
  // A local log that has lost a snapshot does not know where these began.
  for (const AbortedTxn& each : aborted_later) {
    if (each.first_offset < end && !MUTANT("tier-read-misses-later-markers")) to.push_back(each);
  }
  for (auto each = std::ranges::lower_bound(aborted, start, {}, &AbortedTxn::last_offset);
       each != aborted.end(); ++each) {
    if (each->first_offset < end) to.push_back(*each);
    // The marker may have been in a gap, after which other transactions are aborted too.
    if (each->last_stable_offset >= end) break;
  }
  return decided_end >= end;
}

std::size_t SegmentIndex::memory_bytes() const {
  return sizeof(*this) + (blocks.capacity() * sizeof(OffsetEntry)) +
         (times.capacity() * sizeof(TimeEntry)) +
         ((aborted.capacity() + aborted_later.capacity()) * sizeof(AbortedTxn));
}

}  // namespace broker::tier
