// The batches that the share partitions of one reactor have decoded lately, so that taking a
// batch's records one by one decodes it once. Only that reactor uses it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <tuple>

#include "broker/share/core/decoded_batch.h"
#include "broker/share/core/sessions.h"
#include "broker/share/slice_reader.h"

namespace broker::share {

class BatchCache {
 public:
  explicit BatchCache(std::size_t size_max) : size_max_(size_max) {}

  // The result is valid until the next call. `work` rises by the bytes that had to be decoded.
  io::IoResult<const DecodedBatch*> decode(const PartitionId& partition, const SliceReader& reader,
                                           const BatchHeader& header, std::size_t& work);
  // Returns batches with only `records`, which are sorted and lie in `slice`. The result is empty
  // if that saves little, or if a batch cannot be decoded at once.
  base::Bytes excerpt(const PartitionId& partition, const io::FileSlice& slice,
                      std::span<const Acquired> records);
  bool is_empty() const { return by_age_.empty(); }
  // Drops the batches that were decoded some calls ago. The owner calls it about once a second.
  void sweep();

 private:
  // The last three tell a batch from the one that replaces it after a truncation or a compaction.
  using Key = std::tuple<PartitionId, base::Offset, base::LeaderEpoch, std::int32_t, std::uint32_t>;
  using Batches = std::map<Key, DecodedBatch>;
  struct Entry {
    Batches::iterator batch;
    std::size_t size = 0;
    std::uint64_t sweep = 0;
  };

  void drop_oldest();

  const std::size_t size_max_;
  Batches batches_;
  std::deque<Entry> by_age_;
  std::size_t size_ = 0;
  std::uint64_t sweep_count_ = 0;
};

}  // namespace broker::share
