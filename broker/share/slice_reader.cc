#include "broker/share/slice_reader.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include "common/base/return_if_error.h"
#include "common/record/batch_view.h"

namespace broker::share {
namespace {

using record::Layout;

// Below this size, copying whole batches in blocks costs less than a system call for each header.
constexpr std::uint64_t kSmallBatchBytes = 4 << 10;

std::pair<base::ProducerId, base::Offset> abort_marker_of(const AbortedTxn& transaction) {
  return {transaction.producer_id, transaction.last_offset};
}

// `aborted` is sorted by abort_marker_of(). The result is empty for a damaged header.
std::optional<LogBatch> parse_log_batch(const std::byte* header,
                                        const std::vector<AbortedTxn>& aborted) {
  const base::Offset start(base::load_be<std::int64_t>(header + Layout::kBaseOffset));
  const std::int64_t size =
      std::int64_t{record::kLogOverhead} + base::load_be<std::int32_t>(header + Layout::kLength);
  const std::int64_t delta = base::load_be<std::int32_t>(header + Layout::kLastOffsetDelta);
  if (header[Layout::kMagic] != std::byte{record::kMagicV2} || start.value() < 0 || delta < 0 ||
      size < std::int64_t{record::kHeaderSize} || start.value() >= INT64_MAX - delta) {
    return std::nullopt;
  }
  const auto attributes = base::load_be<std::int16_t>(header + Layout::kAttributes);
  LogBatch batch{.span = {start, start + (delta + 1)},
                 .size = static_cast<std::uint64_t>(size),
                 .is_deliverable = (attributes & record::Attributes::kControl) == 0 &&
                                   base::load_be<std::int32_t>(header + Layout::kCount) > 0};
  if ((attributes & record::Attributes::kTransactional) == 0) return batch;
  const base::ProducerId producer(base::load_be<std::int64_t>(header + Layout::kProducerId));
  const auto next =
      std::ranges::lower_bound(aborted, std::pair(producer, start), {}, abort_marker_of);
  if (next != aborted.end() && next->producer_id == producer && next->first_offset <= start) {
    batch.is_deliverable = false;
  }
  return batch;
}

}  // namespace

SliceReader::SliceReader(io::FileSlice slice, Span bounds, std::vector<AbortedTxn> aborted,
                         bool may_block)
    : slice_(std::move(slice)),
      bounds_(bounds),
      aborted_(std::move(aborted)),
      may_block_(may_block) {
  std::ranges::sort(aborted_, {}, abort_marker_of);
}

io::IoResult<std::optional<BatchHeader>> SliceReader::next() {
  const std::uint64_t step = std::exchange(last_size_, 0);
  at_ += step;
  offset_ = bounds_.start;
  if (at_ + record::kHeaderSize > slice_.length) return std::nullopt;
  const auto header = read_header(step);
  if (!header) return std::unexpected(header.error());
  const auto batch = parse_log_batch(*header, aborted_);
  // Offsets are outside the checksum, and a wrong one would archive records unseen.
  if (!batch || batch->span.start < bounds_.start || batch->span.end > bounds_.end) {
    return io::io_failure(EIO, "the header of a batch is damaged");
  }
  if (at_ + batch->size > slice_.length) return std::nullopt;
  last_size_ = batch->size;
  bounds_.start = batch->span.end;
  return BatchHeader{.batch = *batch,
                     .position = at_,
                     .record_count = base::load_be<std::int32_t>(*header + Layout::kCount),
                     .checksum = base::load_be<std::uint32_t>(*header + Layout::kCrc),
                     .leader_epoch = base::LeaderEpoch(
                         base::load_be<std::int32_t>(*header + Layout::kLeaderEpoch)),
                     .max_timestamp = base::load_be<std::int64_t>(*header + Layout::kMaxTimestamp)};
}

io::IoResult<const std::byte*> SliceReader::read_header(std::uint64_t step) {
  if (at_ + record::kHeaderSize <= block_end_) return block_.data() + (at_ - block_start_);
  const bool is_dense = step > 0 && step < kSmallBatchBytes;
  // Blocks grow, because many requests want only a few batches.
  wanted_ = is_dense ? std::min<std::uint64_t>(std::max(2 * wanted_, 4 * step), block_.size())
                     : record::kHeaderSize;
  const auto got =
      read({block_.data(), std::min(wanted_, slice_.length - at_)}, at_, record::kHeaderSize);
  if (!got) return std::unexpected(got.error());
  block_start_ = at_;
  block_end_ = at_ + *got;
  return block_.data();
}

io::IoResult<base::Bytes> SliceReader::read_batch(const BatchHeader& header) const {
  base::Bytes bytes(header.batch.size);
  RETURN_IF_ERROR(read(bytes, header.position, bytes.size()));
  return bytes;
}

io::IoResult<std::size_t> SliceReader::read(base::MutableBytes out, std::uint64_t at,
                                            std::size_t size_min) const {
  auto got = may_block_ ? slice_.file->read_at(out, slice_.position + at)
                        : slice_.file->read_cached_at(out, slice_.position + at);
  if (!got || *got >= size_min) return got;
  return io::io_failure(may_block_ ? EIO : EAGAIN, "the segment ends inside a batch");
}

}  // namespace broker::share
