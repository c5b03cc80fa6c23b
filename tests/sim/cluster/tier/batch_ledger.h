// Remembers the committed batches of one partition as they were first seen, whether in a response
// or in an object of the bucket. Every later sighting must have the same bytes.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "common/record/batch_view.h"
#include "tests/sim/node/cluster_facts.h"

namespace sim {

class BatchLedger {
 public:
  BatchLedger(Facts& facts, std::string topic, std::int32_t partition);

  // Fails the run if the batch differs from, or overlaps, one that was seen before.
  void record(const record::BatchView& batch, const std::string& witness);
  // An unclean election has given up the batches from this offset on.
  void forget_from(std::int64_t offset);

  // Returns the offset after the last known batch.
  std::int64_t end() const { return batches_.empty() ? 0 : batches_.rbegin()->second.end; }
  // Returns the size of the known batches that end after this offset.
  std::int64_t size_from(std::int64_t offset) const;
  // Returns the first known batch that ends after `offset` and is not older than `time`.
  std::optional<std::int64_t> first_not_older(std::int64_t offset, base::WallMs time) const;
  // Returns the largest timestamp of the batch that has this offset, if it is known.
  std::optional<base::WallMs> timestamp_at(std::int64_t offset) const;

  const std::string& topic() const { return topic_; }
  std::int32_t partition() const { return partition_; }
  std::string name() const { return topic_ + "-" + std::to_string(partition_); }

 private:
  struct Batch {
    std::int64_t end = 0;
    base::WallMs timestamp = 0;
    std::string bytes;
  };
  using Batches = std::map<std::int64_t, Batch>;
  Batches::const_iterator first_ending_after(std::int64_t offset) const;

  Facts& facts_;
  const std::string topic_;
  const std::int32_t partition_;
  Batches batches_;  // by base offset
};

}  // namespace sim
