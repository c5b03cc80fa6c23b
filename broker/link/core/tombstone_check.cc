#include "broker/link/core/tombstone_check.h"

#include <algorithm>

#include "broker/link/core/compared_records.h"
#include "broker/link/core/log_comparison.h"
#include "broker/link/core/mirror_progress.h"
#include "common/record/control.h"
#include "common/record/gap_batch.h"

namespace broker {
namespace {

std::string missed_marker_of(std::int64_t producer) {
  return "The source may have removed the marker that ends a transaction of producer " +
         std::to_string(producer) + ".";
}

std::uint64_t content_hash(const record::RecordView& each) {
  return 31 * verification_hash(each.key.value_or(base::BytesView())) +
         verification_hash(each.value.value_or(base::BytesView()));
}

}  // namespace

base::BytesView CheckedTail::safe_prefix(base::BytesView records, base::Offset from) const {
  auto due = std::ranges::lower_bound(needed, from, {}, &Batch::last_offset);
  std::size_t size = 0;
  record::BatchReader reader(records);
  while (const auto batch = reader.next()) {
    if (batch->next_offset() > end) break;
    if (due != needed.end() && due->last_offset <= batch->last_offset()) {
      if (due->last_offset != batch->last_offset() || due->count != batch->count()) break;
      ++due;
    }
    size = reader.position();
  }
  return records.first(size);
}

// A marker gets the leader epoch of the next batch, which does not end before it at the source.
std::optional<base::Bytes> CheckedTail::with_markers(base::BytesView records,
                                                     base::Offset from) const {
  if (aborted.empty() || from > gap_start) return std::nullopt;
  const base::BytesView before = batches_below(records, gap_start);
  const auto next = record::BatchView::parse(records.subspan(before.size()));
  if (!next) return std::nullopt;
  base::Bytes all(before.begin(), before.end());
  for (base::Offset at = gap_start; const auto& [id, epoch] : aborted) {
    const base::Bytes marker = record::build_end_txn_marker(
        {.commit = false}, id, epoch, next->max_timestamp(), at, next->leader_epoch());
    all.insert(all.end(), marker.begin(), marker.end());
    at = at + 1;
  }
  all.insert(all.end(), records.begin() + std::ssize(before), records.end());
  return all;
}

TombstoneCheck::TombstoneCheck(base::Offset start, base::Offset end, std::size_t keys_max)
    : start_(start), end_(end), keys_max_(keys_max), tail_{.end = end} {}

std::optional<TombstoneCheck::Read> TombstoneCheck::next_read() const {
  if (stage_ == Stage::kDone || !objection_.empty()) return std::nullopt;
  if (stage_ == Stage::kNoting || is_extending_) return Read{true, tail_.end};
  return Read{stage_ != Stage::kMirrorHead, stage_ == Stage::kSourceHead ? source_next_ : next_};
}

base::Offset& TombstoneCheck::position() {
  if (stage_ == Stage::kNoting || is_extending_) return tail_.end;
  return stage_ == Stage::kSourceHead ? source_next_ : next_;
}

bool TombstoneCheck::take(base::BytesView records, base::Offset high_watermark) {
  base::Offset& next = position();
  const base::Offset from = next;
  const bool is_head =
      !is_extending_ && (stage_ == Stage::kSourceHead || stage_ == Stage::kMirrorHead);
  const base::Offset limit = stage_ == Stage::kMirrorHead ? std::min(source_next_, end_) : end_;
  if (is_extending_ && survey_batches(records, from).was_compacted) {
    can_extend_ = is_extending_ = false;
    return true;
  }
  std::int64_t budget_bytes = kCheckStepBytesMax;
  record::BatchReader reader(batches_below(records, high_watermark));
  for (auto batch = reader.next(); batch && budget_bytes > 0; batch = reader.next()) {
    if (batch->next_offset() <= next) continue;
    if (is_head && batch->base_offset() >= limit) {
      next = std::max(next, limit);
      break;
    }
    // The header of a removed marker may stay, and is a gap without room.
    const bool follows_gap = batch->base_offset() > next ||
                             (batch->is_control() && batch->count() == 0) ||
                             record::fills_gap(*batch);
    if (stage_ == Stage::kExplaining && !is_extending_ && follows_gap &&
        !std::exchange(has_passed_gap_, true))
      take_first_gap(next, batch->base_offset());
    if (!is_extending_) take_epoch(*batch);
    take_batch(*batch, budget_bytes);
    next = batch->next_offset();
  }
  if (tail_.needed.size() >= kCheckedBatchesMax) can_extend_ = false;
  if (std::exchange(is_extending_, false)) return true;
  if (next == from && (is_head || from < high_watermark)) return false;
  advance(high_watermark);
  is_extending_ = can_extend_ && stage_ != Stage::kNoting;
  return true;
}

bool TombstoneCheck::skip_deleted(base::Offset source_start) {
  if (stage_ != Stage::kSourceHead || source_start <= source_next_ || source_start > end_)
    return false;
  while (!latest_.empty()) forget(latest_.begin()->first.first, INT64_MAX);
  source_start_ = source_next_ = source_start;
  // The source is read first, because its start may be inside a batch.
  if (source_start == end_) stage_ = Stage::kMirrorHead;
  return true;
}

void TombstoneCheck::take_epoch(const record::BatchView& batch) {
  if (stage_ == Stage::kMirrorHead) {
    const bool is_at_source = std::ranges::binary_search(source_batches_, batch.last_offset());
    unconfirmed_epoch_ = is_at_source ? std::nullopt : std::optional(batch.leader_epoch());
  } else if (stage_ == Stage::kExplaining && unconfirmed_epoch_ == batch.leader_epoch()) {
    unconfirmed_epoch_.reset();
  }
}

// It also objects if the source has another record at this offset.
bool TombstoneCheck::is_at_source(std::int64_t offset, std::uint64_t hash) {
  const auto found = std::ranges::lower_bound(source_records_, offset);
  if (found == source_records_.end() || *found != offset) return false;
  if (source_hashes_[static_cast<std::size_t>(found - source_records_.begin())] != hash) {
    has_diverged_ = true;
    objection_ = "The source has another record at offset " + std::to_string(offset) + ".";
  }
  return true;
}

void TombstoneCheck::take_batch(const record::BatchView& batch, std::int64_t& budget_bytes) {
  ComparedRecords records(batch, budget_bytes);
  if (stage_ == Stage::kNoting || is_extending_) {
    while (records.has_record() && records.record().value && !batch.is_control()) records.step();
    if (records.has_record()) tail_.needed.push_back({batch.last_offset(), batch.count()});
  } else if (stage_ == Stage::kSourceHead) {
    if (!record::fills_gap(batch)) source_batches_.push_back(batch.last_offset());
    for (; records.has_record(); records.step()) {
      source_records_.push_back(records.offset());
      source_hashes_.push_back(content_hash(records.record()));
    }
  } else if (batch.is_control()) {
    take_marker(batch);
  } else {
    const bool is_mirror = stage_ == Stage::kMirrorHead;
    const std::int64_t producer =
        batch.is_transactional() ? batch.producer_id().value() : kCommitted;
    if (producer != kCommitted) {
      // Behind a gap, a batch may belong to the producer's next transaction.
      const auto [open, is_new] = open_.try_emplace(producer);
      open->second.producer_epoch = batch.producer_epoch();
      if (is_mirror ? std::ranges::binary_search(source_batches_, batch.last_offset())
                    : is_new || !may_lack_markers())
        open->second.is_at_source = true;
      if (open_.size() > kCheckedKeysMax) objection_ = "Too many transactions are open to check.";
    }
    for (; records.has_record(); records.step()) {
      const record::RecordView& each = records.record();
      const std::int64_t offset = records.offset();
      const bool is_unexplained = is_mirror && !is_at_source(offset, content_hash(each)) &&
                                  each.value && offset >= source_start_.value();
      if (each.key) take_record(verification_hash(*each.key), producer, {offset, is_unexplained});
    }
  }
  if (!records.is_readable() || !batch.crc_ok()) {
    objection_ = "The batch at offset " + std::to_string(batch.base_offset().value()) +
                 " cannot be searched for tombstones.";
  }
}

void TombstoneCheck::take_record(std::uint64_t key, std::int64_t producer, Latest latest) {
  if (key < first_key_ || key > last_key_) return;
  if (producer == kCommitted) forget(key, latest.offset);
  const auto other = latest_.lower_bound({key, INT64_MIN});
  const bool may_explain =
      producer != kCommitted && other != latest_.end() && other->first.first == key;
  if (!latest.is_unexplained && !may_explain) return;
  latest_[{key, producer}] = latest;
  if (producer != kCommitted) open_[producer].keys.insert(key);
  const std::uint64_t largest = latest_.rbegin()->first.first;
  if (latest_.size() <= keys_max_ || largest == first_key_) return;
  forget(largest, INT64_MAX);
  last_key_ = largest - 1;
}

void TombstoneCheck::take_marker(const record::BatchView& batch) {
  const auto marker = record::parse_end_txn_marker(batch);
  const std::int64_t producer = batch.producer_id().value();
  if (!marker || !open_.contains(producer)) return;
  const Transaction ended = std::move(open_.extract(producer).mapped());
  // If this is the marker of a later transaction, it would commit records that were aborted.
  if (may_lack_markers() && marker->commit && !ended.is_at_source)
    objection_ = missed_marker_of(producer);
  for (const std::uint64_t key : ended.keys) {
    const auto own = latest_.extract({key, producer});
    if (own && marker->commit) take_record(key, kCommitted, own.mapped());
  }
}

void TombstoneCheck::take_first_gap(base::Offset start, base::Offset end) {
  decltype(tail_.aborted) aborted;
  for (const auto& [producer, transaction] : open_) {
    if (!transaction.is_at_source) aborted.emplace_back(producer, transaction.producer_epoch);
  }
  // A later pass must not change what the earlier ones took for committed.
  const bool is_as_before = aborted == tail_.aborted && start == tail_.gap_start;
  if (aborted.empty() || std::ssize(aborted) > end - start || (first_key_ > 0 && !is_as_before))
    return;
  for (const auto& [id, epoch] : aborted) {
    const auto ended = open_.extract(id.value());
    for (const std::uint64_t key : ended.mapped().keys) latest_.erase({key, id.value()});
  }
  tail_.aborted = std::move(aborted);
  tail_.gap_start = start;
}

void TombstoneCheck::forget(std::uint64_t key, std::int64_t up_to) {
  auto at = latest_.lower_bound({key, INT64_MIN});
  while (at != latest_.end() && at->first.first == key) {
    if (at->second.offset > up_to) {
      ++at;
      continue;
    }
    if (const auto open = open_.find(at->first.second); open != open_.end())
      open->second.keys.erase(key);
    at = latest_.erase(at);
  }
}

void TombstoneCheck::advance(base::Offset high_watermark) {
  if (stage_ == Stage::kNoting) {
    if (tail_.end >= noting_until_ && ++noting_rounds_ <= kNotingRoundsMax)
      noting_until_ = high_watermark;
    if (tail_.end >= std::min(noting_until_, high_watermark) || !can_extend_) begin_pass();
    return;
  }
  if (stage_ == Stage::kSourceHead) {
    stage_ = Stage::kMirrorHead;
    return;
  }
  const bool has_read_all = stage_ == Stage::kExplaining && next_ >= high_watermark;
  if (next_ < std::min(source_next_, end_) || !objection_.empty()) return;
  source_records_.clear();
  source_hashes_.clear();
  source_batches_.clear();
  source_next_ = next_;
  stage_ = next_ < end_ ? Stage::kSourceHead : Stage::kExplaining;
  if (stage_ == Stage::kSourceHead) return;
  if (std::string why = find_unexplained(); !why.empty()) {
    if (has_read_all) objection_ = std::move(why);
  } else if (last_key_ == UINT64_MAX) {
    stage_ = Stage::kDone;
  } else {
    first_key_ = std::exchange(last_key_, UINT64_MAX) + 1;
    begin_pass();
  }
}

void TombstoneCheck::begin_pass() {
  stage_ = start_ < end_ ? Stage::kSourceHead : Stage::kDone;
  source_next_ = next_ = start_;
  has_passed_gap_ = false;
  latest_.clear();
  open_.clear();
}

std::string TombstoneCheck::find_unexplained() const {
  for (const auto& [producer, transaction] : open_) {
    if (!transaction.is_at_source) return missed_marker_of(producer);
  }
  for (const auto& [key, latest] : latest_) {
    if (!latest.is_unexplained) continue;
    return "The source has removed the record at offset " + std::to_string(latest.offset) +
           " and its tombstone.";
  }
  return "";
}

}  // namespace broker
