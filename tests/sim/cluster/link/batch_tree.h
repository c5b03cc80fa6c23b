// Has every batch that a leader ever appended to one partition, in whichever cluster. Each batch
// knows the one before it, so the last batch of a log stands for all of its history. Elections that
// give up records, and failovers, make the branches of the tree.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/record/batch_view.h"

namespace sim {

struct KnownRecord {
  std::int64_t offset = 0;
  std::string key;
  std::optional<std::string> value;
  friend bool operator==(const KnownRecord&, const KnownRecord&) = default;
};

struct KnownBatch {
  const KnownBatch* previous = nullptr;
  std::int64_t offset = 0;
  std::int64_t end = 0;
  std::int32_t leader_epoch = 0;
  std::int64_t producer_id = -1;
  bool is_transactional = false;
  std::optional<bool> commits;  // Only a transaction marker has it.
  std::vector<KnownRecord> records;
  std::string bytes;
  mutable bool was_visible = false;  // It was below the high watermark of the leader that took it.
};

// Returns, as in "the batch at 7 of epoch 2", how messages name a batch, which may be null.
std::string name_of(const KnownBatch* batch);
// Returns the last batch of the history that ends at or before `offset`, or null.
const KnownBatch* cut_at(const KnownBatch* last, std::int64_t offset);
// Returns whether `batch` is part of the history that ends with `last`. Null is part of all.
bool leads_to(const KnownBatch* batch, const KnownBatch* last);
// Returns the records of a batch that is not compressed.
std::vector<KnownRecord> known_records_of(const record::BatchView& batch);
// Returns whether `stored` has the batch's bytes, or what compaction may leave of them.
bool is_copy_of(const KnownBatch& batch, const record::BatchView& stored, bool is_compacted);
// Returns the records of the history in order, without those of aborted and open transactions.
std::vector<KnownRecord> committed_records(const KnownBatch* last);
std::vector<KnownRecord> known_records_of(const record::BatchView& batch);

class BatchTree {
 public:
  // Returns null if no leader has appended a batch at that offset in that epoch.
  const KnownBatch* find(const record::BatchView& stored) const;
  const KnownBatch* add(const record::BatchView& stored, const KnownBatch* previous);
  // A leader that takes writes began this epoch with that history.
  void on_elected(std::int32_t leader_epoch, const KnownBatch* last);

  // Returns whether a later leader began without the batch.
  bool was_given_up(const KnownBatch& batch) const;
  // Returns whether that has happened to any batch, or to one that consumers could read.
  bool has_lost_batches(bool only_visible) const;
  bool has_producer(std::int64_t producer_id) const;

 private:
  std::map<std::pair<std::int64_t, std::int32_t>, KnownBatch> batches_;  // by offset and epoch
  std::vector<std::pair<std::int32_t, const KnownBatch*>> elections_;
};

}  // namespace sim
