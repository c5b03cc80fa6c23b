#include "tests/sim/cluster/link/batch_tree.h"

#include <algorithm>

#include "common/base/bytes.h"
#include "common/record/control.h"
#include "common/record/record_view.h"

namespace sim {

// The workload's producers do not compress.
std::vector<KnownRecord> known_records_of(const record::BatchView& batch) {
  std::vector<KnownRecord> records;
  record::RecordReader reader(batch.records(), batch.count());
  for (record::RecordView view; reader.next(view);) {
    KnownRecord& known = records.emplace_back();
    known.offset = batch.base_offset().value() + view.offset_delta;
    if (view.key) known.key = base::as_text(*view.key);
    if (view.value) known.value = base::as_text(*view.value);
  }
  return records;
}

std::string name_of(const KnownBatch* batch) {
  if (batch == nullptr) return "no batch";
  return "the batch at " + std::to_string(batch->offset) + " of epoch " +
         std::to_string(batch->leader_epoch);
}

const KnownBatch* cut_at(const KnownBatch* last, std::int64_t offset) {
  while (last != nullptr && last->end > offset) last = last->previous;
  return last;
}

bool leads_to(const KnownBatch* batch, const KnownBatch* last) {
  return batch == nullptr || cut_at(last, batch->end) == batch;
}

bool is_copy_of(const KnownBatch& batch, const record::BatchView& stored, bool is_compacted) {
  if (base::as_text(stored.bytes()) == batch.bytes) return true;
  if (!is_compacted || !stored.crc_ok() || stored.next_offset().value() != batch.end ||
      stored.producer_id().value() != batch.producer_id) {
    return false;
  }
  return std::ranges::all_of(known_records_of(stored), [&](const KnownRecord& kept) {
    return std::ranges::find(batch.records, kept) != batch.records.end();
  });
}

std::vector<KnownRecord> committed_records(const KnownBatch* last) {
  std::vector<KnownRecord> records;
  std::map<std::int64_t, bool> next_marker_commits;  // by producer ID
  for (const KnownBatch* batch = last; batch != nullptr; batch = batch->previous) {
    if (batch->commits) {
      next_marker_commits[batch->producer_id] = *batch->commits;
    } else if (!batch->is_transactional || next_marker_commits[batch->producer_id]) {
      records.insert(records.end(), batch->records.rbegin(), batch->records.rend());
    }
  }
  std::ranges::reverse(records);
  return records;
}

const KnownBatch* BatchTree::find(const record::BatchView& stored) const {
  const auto found = batches_.find({stored.base_offset().value(), stored.leader_epoch().value()});
  return found == batches_.end() ? nullptr : &found->second;
}

const KnownBatch* BatchTree::add(const record::BatchView& stored, const KnownBatch* previous) {
  KnownBatch& batch = batches_[{stored.base_offset().value(), stored.leader_epoch().value()}];
  batch = {.previous = previous,
           .offset = stored.base_offset().value(),
           .end = stored.next_offset().value(),
           .leader_epoch = stored.leader_epoch().value(),
           .producer_id = stored.producer_id().value(),
           .is_transactional = stored.is_transactional(),
           .records = known_records_of(stored),
           .bytes = std::string(base::as_text(stored.bytes()))};
  if (stored.is_control()) batch.commits = record::parse_end_txn_marker(stored).value().commit;
  return &batch;
}

void BatchTree::on_elected(std::int32_t leader_epoch, const KnownBatch* last) {
  elections_.emplace_back(leader_epoch, last);
}

bool BatchTree::was_given_up(const KnownBatch& batch) const {
  return std::ranges::any_of(elections_, [&](const auto& election) {
    return election.first > batch.leader_epoch && !leads_to(&batch, election.second);
  });
}

bool BatchTree::has_lost_batches(bool only_visible) const {
  return std::ranges::any_of(batches_, [&](const auto& entry) {
    return (entry.second.was_visible || !only_visible) && was_given_up(entry.second);
  });
}

bool BatchTree::has_producer(std::int64_t producer_id) const {
  return std::ranges::any_of(
      batches_, [&](const auto& entry) { return entry.second.producer_id == producer_id; });
}

}  // namespace sim
