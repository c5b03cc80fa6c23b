// Steps through the batches in a slice of a log, and reads only their headers unless it is asked
// for more. It lives for one look at the log.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "broker/partition/append_and_read.h"
#include "broker/share/core/selection.h"
#include "common/base/bytes.h"
#include "common/io/net.h"

namespace broker::share {

struct BatchHeader {
  LogBatch batch;
  std::uint64_t position = 0;  // It counts from the start of the slice.
  std::int32_t record_count = 0;
  std::uint32_t checksum = 0;
  base::LeaderEpoch leader_epoch;
  base::WallMs max_timestamp = 0;
};

// Unless it may block, the error EAGAIN means that the bytes are not in the page cache.
class SliceReader {
 public:
  // A header with offsets outside `bounds` is damaged.
  SliceReader(io::FileSlice slice, Span bounds, std::vector<AbortedTxn> aborted, bool may_block);
  // `answer` must have a slice.
  SliceReader(const ReadAnswer& answer, bool may_block)
      : SliceReader(answer.slice->bytes, {answer.slice->base_offset, answer.slice->end_bound},
                    answer.aborted, may_block) {}

  // Returns nothing if no whole batch is left.
  io::IoResult<std::optional<BatchHeader>> next();
  io::IoResult<base::Bytes> read_batch(const BatchHeader& header) const;

  // These tell where the batch begins that next() has last tried to read.
  base::Offset offset() const { return offset_; }
  io::FileSlice rest() const { return {slice_.file, slice_.position + at_, slice_.length - at_}; }

 private:
  static constexpr std::size_t kBlockBytes = 32 << 10;

  io::IoResult<const std::byte*> read_header(std::uint64_t step);
  io::IoResult<std::size_t> read(base::MutableBytes out, std::uint64_t at,
                                 std::size_t size_min) const;

  const io::FileSlice slice_;
  Span bounds_;  // It starts behind the last batch.
  std::vector<AbortedTxn> aborted_;
  const bool may_block_;
  base::Offset offset_;
  std::uint64_t at_ = 0;
  std::uint64_t last_size_ = 0;
  std::array<std::byte, kBlockBytes> block_;
  std::uint64_t block_start_ = 0;
  std::uint64_t block_end_ = 0;
  std::uint64_t wanted_ = 0;
};

}  // namespace broker::share
