// Collects the records of one topic into batches, and keeps each batch until it is settled. It does
// no I/O.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "common/base/bytes.h"
#include "common/base/time.h"
#include "common/client/record.h"
#include "common/record/builder.h"

namespace client {

class RecordAccumulator {
 public:
  struct Batch {
    base::Bytes bytes;
    // These two have an entry for each record.
    std::vector<std::uint64_t> indexes;
    std::vector<base::WallMs> timestamps;
  };

  explicit RecordAccumulator(record::Codec codec) : codec_(codec) {}

  // Appends a record to the partition's open batch, or to a new one if that is full. `index` is the
  // caller's name for the record. Returns how many bytes the record takes before compression.
  std::size_t add(std::int32_t partition, const OutgoingRecord& record, base::WallMs timestamp,
                  std::uint64_t index);
  // Closes the open batches, which makes them ready.
  void close_all();

  // Returns the partitions that have a ready batch.
  std::vector<std::int32_t> ready_partitions() const;
  bool has_ready() const { return !ready_.empty(); }
  // Returns the oldest ready batch of such a partition.
  Batch& front(std::int32_t partition) { return ready_.at(partition).front(); }
  // Removes and returns that batch.
  Batch pop(std::int32_t partition);
  // Replaces that batch by two halves. Returns false if it cannot be made smaller.
  bool split_front(std::int32_t partition);

  // Returns the lowest index that is still here, provided that the indexes rise.
  std::optional<std::uint64_t> first_index() const;

 private:
  struct Open {
    record::BatchBuilder builder;
    Batch batch;
  };
  Open new_batch() const;
  static Batch finish(Open& open);

  const record::Codec codec_;
  std::map<std::int32_t, Open> open_;
  std::map<std::int32_t, std::deque<Batch>> ready_;  // None of the queues is empty.
};

}  // namespace client
