#include "broker/link/core/mirror_progress.h"

#include <algorithm>
#include <utility>

#include "broker/link/core/compared_records.h"
#include "broker/link/core/limits.h"
#include "common/base/mutant.h"
#include "common/record/batch_view.h"
#include "common/record/gap_batch.h"

namespace broker {

void LagTracker::observe(base::Offset end, base::Instant at) {
  // After a silence, the source may have had the records since it began.
  const base::Instant before = observed_at_.value_or(began_);
  const base::Instant since = at - before < kSourceSilentAfter ? at : before;
  distrust_after_silence(at);
  source_end_ = end;
  observed_at_ = at;
  // The source has lost records, or its new leader has a lower high watermark for now.
  for (Sample& sample : unreached_) sample.end = std::min(sample.end, end);
  if (!unreached_.empty() && unreached_.back().end == end) return;
  unreached_.push_back({end, since});
  if (unreached_.size() <= kLagSamplesMax) return;
  // Two neighbours become one with the later end and the earlier time, which overstates the lag.
  std::deque<Sample> fewer;
  for (std::size_t i = 0; i < unreached_.size(); i += 2) {
    fewer.push_back({unreached_[std::min(i + 1, unreached_.size() - 1)].end, unreached_[i].at});
  }
  unreached_ = std::move(fewer);
}

base::Duration LagTracker::lag(base::Offset high_watermark, base::Instant now) {
  while (!unreached_.empty() && unreached_.front().end <= high_watermark) {
    complete_at_ = unreached_.size() == 1 ? observed_at_ : unreached_.front().at;
    unreached_.pop_front();
  }
  if (!unreached_.empty()) return now - unreached_.front().at;
  const base::Duration silence = now - observed_at_.value_or(began_);
  return observed_at_ && silence < kSourceSilentAfter ? base::Duration{} : silence;
}

// One replica of the source keeps a tombstone for `retention` after it has removed the key's
// earlier record. That says nothing about a time in which the retention was another one, or
// unknown.
bool LagTracker::may_have_missed_tombstones(OffsetRange copy, std::chrono::milliseconds retention,
                                            base::Instant now) {
  lag(copy.end, now);
  if (copy.start == copy.end) empty_at_ = now;
  if (std::exchange(retention_, retention) != retention) distrust_source(now);
  distrust_after_silence(now);
  const auto since = std::max(empty_at_, complete_at_);
  if (!since || *since < distrusted_at_) return true;
  return std::chrono::floor<std::chrono::milliseconds>(now - *since) > retention;
}

void LagTracker::distrust_after_silence(base::Instant now) {
  if (now - std::max(observed_at_, empty_at_).value_or(began_) >= kSourceSilentAfter)
    distrust_source(now);
}

void SourceStart::on_told(base::Offset start, base::Instant now) {
  if (MUTANT("link-believes-any-start")) confirm(start);
  told_ = std::min(told_, start);
  if (unconfirmed(now)) return;
  confirm(told_);
  told_ = start;
  told_at_ = now;
}

std::optional<base::Offset> SourceStart::unconfirmed(base::Instant now) const {
  if (told_ <= confirmed_ || now - told_at_ >= kStartConfirmationMax) return std::nullopt;
  return told_;
}

RangeVerdict judge_range(OffsetRange mirror, OffsetRange source, base::Offset first_offset) {
  if (mirror.end > source.end) return RangeVerdict::kTruncated;
  if (mirror.end >= source.start) return RangeVerdict::kFetchAgain;
  const bool has_not_begun = mirror.start == mirror.end && source.start <= first_offset;
  return has_not_begun ? RangeVerdict::kStartAtSource : RangeVerdict::kGap;
}

BatchSurvey survey_batches(base::BytesView records, base::Offset from) {
  BatchSurvey survey;
  record::BatchReader reader(records);
  while (const auto batch = reader.next()) {
    survey.largest_epoch = std::max(survey.largest_epoch, batch->leader_epoch());
    const bool lacks_records =
        batch->count() <= batch->last_offset_delta() || record::fills_gap(*batch);
    if (batch->base_offset() > from || lacks_records) survey.was_compacted = true;
    from = batch->next_offset();
  }
  return survey;
}

base::BytesView batches_below(base::BytesView records, base::Offset end) {
  std::size_t size = 0;
  record::BatchReader reader(records);
  while (const auto batch = reader.next()) {
    if (batch->base_offset() >= end) return records.first(size);
    size += batch->total_size();
  }
  return records;
}

std::optional<bool> batches_differ(base::BytesView ours, base::BytesView theirs,
                                   base::Offset offset) {
  const auto is_comparable = [offset](const record::BatchView& batch) {
    return batch.base_offset() <= offset && offset <= batch.last_offset() && batch.count() > 0 &&
           batch.crc_ok();
  };
  const auto own = record::BatchView::parse(ours);
  const auto other = record::BatchView::parse(theirs);
  if (!own || !other || !is_comparable(*own) || !is_comparable(*other)) return std::nullopt;
  if (own->base_offset() != other->base_offset() || own->last_offset() != other->last_offset() ||
      own->producer_id() != other->producer_id() || own->base_sequence() != other->base_sequence())
    return true;
  if (own->crc() == other->crc()) return false;
  const auto is_as_written = [](const record::BatchView& batch) {
    return batch.count() > batch.last_offset_delta() && !batch.has_delete_horizon();
  };
  if (is_as_written(*own) && is_as_written(*other)) return true;
  std::int64_t unused_budget = 0;
  ComparedRecords here(*own, unused_budget);
  ComparedRecords there(*other, unused_budget);
  std::optional<bool> differ;
  for (; here.has_record() && differ != true; here.step()) {
    while (there.offset() < here.offset()) there.step();
    if (there.offset() == here.offset()) differ = !here.has_same_record(there);
  }
  return differ;
}

bool continues_in_gap(base::BytesView ours, base::BytesView theirs, base::BytesView next,
                      base::Offset offset) {
  const auto batch_at = [](base::BytesView records, base::Offset at) {
    const auto batch = record::BatchView::parse(records);
    const bool has_it = batch && batch->base_offset() <= at && at <= batch->last_offset();
    return has_it ? std::optional(*batch) : std::nullopt;
  };
  const auto own = batch_at(ours, offset);
  const auto other = batch_at(theirs, offset);
  const auto following = batch_at(next, offset + 1);
  if (!own || record::is_gap_batch(*own) || !following) return false;
  // Compaction may have removed the gap's first batch, and a gap in a bucket has only its last.
  if (!other) return record::is_gap_batch(*following);
  return record::is_gap_batch(*other) &&
         (record::is_gap_batch(*following) || following->is_control());
}

base::Offset LastBatchSearch::next_offset() const {
  const std::int64_t half = (left_.end.value() - left_.start.value()) / 2;
  const std::int64_t step = std::max(step_min_, std::min(half, end_.value() - left_.end.value()));
  return std::max(left_.start, left_.end - step);
}

void LastBatchSearch::take(base::BytesView records, bool is_below_log_start) {
  const base::Offset asked = next_offset();
  const auto batch = record::BatchView::parse(records);
  step_min_ = batch ? std::max(batch->count(), 1) : 1;
  if (is_below_log_start) {
    left_.start = asked + 1;
  } else if (batch && batch->base_offset() < end_) {
    left_.start = std::clamp(batch->next_offset(), asked + 1, end_);
    found_ = {batch->base_offset(), left_.start};
  } else {
    left_.end = asked;
  }
}

}  // namespace broker
