#include "broker/share/batch_cache.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "broker/share/core/limits.h"

namespace broker::share {
namespace {

constexpr std::uint64_t kSweepsKept = 10;
// An entry counts as at least this, which bounds the number of small ones.
constexpr std::size_t kEntryBytesMin = 4 << 10;
// Sending a smaller slice costs less than cutting it.
constexpr std::uint64_t kCutBytesMin = 4 << 10;

std::span<const Acquired> overlapping(std::span<const Acquired> records, Span span) {
  return {std::ranges::partition_point(
              records, [&](const Acquired& each) { return each.span.end <= span.start; }),
          std::ranges::partition_point(
              records, [&](const Acquired& each) { return each.span.start < span.end; })};
}

// Estimates the bytes of the batch that belong to the records.
std::uint64_t share_of(const BatchHeader& header, std::span<const Acquired> records) {
  const Span span = header.batch.span;
  std::int64_t count = 0;
  for (const Acquired& each : overlapping(records, span)) {
    count += std::min(each.span.end, span.end) - std::max(each.span.start, span.start);
  }
  return header.batch.size * static_cast<std::uint64_t>(count) /
         static_cast<std::uint64_t>(std::max(header.record_count, 1));
}

}  // namespace

io::IoResult<const DecodedBatch*> BatchCache::decode(const PartitionId& partition,
                                                     const SliceReader& reader,
                                                     const BatchHeader& header, std::size_t& work) {
  const Key key{partition, header.batch.span.start, header.leader_epoch, header.record_count,
                header.checksum};
  if (const auto known = batches_.find(key); known != batches_.end()) return &known->second;
  DecodedBatch decoded = DecodedBatch::too_large();
  if (header.batch.size <= limits::kScannedBytesMax) {
    const auto bytes = reader.read_batch(header);
    if (!bytes) return std::unexpected(bytes.error());
    decoded = DecodedBatch::of(*bytes, limits::kScannedBytesMax);
    work += decoded.has_records() ? decoded.memory_size() : limits::kDecodedBytesMax;
  }
  const std::size_t size = std::max(decoded.memory_size(), kEntryBytesMin);
  size_ += size;
  while (size_ > size_max_ && !by_age_.empty()) drop_oldest();
  by_age_.push_back({batches_.emplace(key, std::move(decoded)).first, size, sweep_count_});
  return &by_age_.back().batch->second;
}

base::Bytes BatchCache::excerpt(const PartitionId& partition, const io::FileSlice& slice,
                                std::span<const Acquired> records) {
  if (slice.length < kCutBytesMin) return {};
  SliceReader reader(slice, {base::Offset(0), base::Offset(INT64_MAX)}, {}, /*may_block=*/false);
  std::vector<BatchHeader> needed;
  std::uint64_t needed_size = 0;
  while (needed.empty() || needed.back().batch.span.end < records.back().span.end) {
    const auto header = reader.next().value_or(std::nullopt);
    if (!header) return {};
    if (!overlapping(records, header->batch.span).empty()) needed.push_back(*header);
    needed_size += share_of(*header, records);
    if (needed_size > slice.length / 2) return {};
  }
  base::Bytes out;
  std::size_t work = 0;
  for (const BatchHeader& header : needed) {
    if (work > limits::kDecodedBytesPerLookMax || header.batch.size > limits::kDecodedBytesMax)
      return {};
    const DecodedBatch* batch = decode(partition, reader, header, work).value_or(nullptr);
    if (batch == nullptr || !batch->has_records()) return {};
    const base::Bytes part = batch->excerpt(overlapping(records, header.batch.span));
    if (out.size() + part.size() >= slice.length) return {};
    out.insert(out.end(), part.begin(), part.end());
  }
  return out;
}

void BatchCache::sweep() {
  ++sweep_count_;
  while (!by_age_.empty() && by_age_.front().sweep + kSweepsKept < sweep_count_) drop_oldest();
}

void BatchCache::drop_oldest() {
  size_ -= by_age_.front().size;
  batches_.erase(by_age_.front().batch);
  by_age_.pop_front();
}

}  // namespace broker::share
