#include "broker/tier/core/merge.h"

#include <algorithm>
#include <limits>
#include <optional>
#include <utility>

#include "broker/producer/aborted.h"
#include "broker/tier/core/segment_objects.h"

namespace broker::tier {
namespace {

// It replaces half of an ID's random bits. An ID that has it by chance only stays unmerged.
constexpr std::uint64_t kMergedMark = 0x6d67;
constexpr std::uint64_t kMergedMarkMask = 0xffff;
// This is the default of segment.ms, which bounds the same delay of retention.
constexpr std::int64_t kMergedSpanMsMax = std::int64_t{7} * 24 * 3600 * 1000;

base::WallMs expiry_time_of(const RemoteSegment& segment) {
  return segment.max_timestamp >= 0 ? segment.max_timestamp : segment.copied_ms;
}

std::uint64_t stored_size_of(const RemoteSegment& segment) {
  return segment.size + segment.indexes.aborted.size;
}

}  // namespace

std::vector<RemoteSegment> choose_merge(const Manifest& manifest, base::Offset& from,
                                        const MergeRule& rule) {
  const std::uint64_t bytes_max =
      rule.retention_bytes < 0
          ? kMergedBytesMax
          : std::min(kMergedBytesMax, static_cast<std::uint64_t>(rule.retention_bytes) / 10);
  const std::int64_t span_ms =
      rule.retention_ms < 0 ? kMergedSpanMsMax : std::min(kMergedSpanMsMax, rule.retention_ms / 10);
  const auto is_worth_merging = [&](const RemoteSegment& segment) {
    const bool expires_soon =
        rule.retention_ms >= 0 && rule.now - expiry_time_of(segment) > rule.retention_ms - span_ms;
    const bool is_whole = segment.start >= manifest.start && segment.indexes.producers.size > 0;
    return is_whole && !expires_soon && stored_size_of(segment) <= bytes_max / 8 &&
           (segment.id.low & kMergedMarkMask) != kMergedMark;
  };
  std::vector<RemoteSegment> run;
  std::uint64_t bytes = 0;
  bool is_due = false;
  manifest.for_each(from, [&](const RemoteSegment& segment) {
    if (segment.copied_ms >= rule.copied_before_ms) return false;
    const bool fits = !run.empty() && bytes + stored_size_of(segment) <= bytes_max &&
                      expiry_time_of(segment) - expiry_time_of(run.front()) <= span_ms &&
                      segment.end - run.front().start <= std::numeric_limits<std::int32_t>::max();
    if (!fits || !is_worth_merging(segment)) {
      is_due = run.size() > 1;
      if (is_due) return false;
      run.clear();
      bytes = 0;
      from = segment.start;
      if (!is_worth_merging(segment)) return true;
    }
    run.push_back(segment);
    bytes += stored_size_of(segment);
    is_due = run.size() >= rule.count;
    return !is_due;
  });
  if (!is_due || run.size() < 2) run.clear();
  return run;
}

base::Uuid merged_id(base::Uuid id) {
  id.low = (id.low & ~kMergedMarkMask) | kMergedMark;
  return id;
}

SegmentMerger::Added SegmentMerger::add(const RemoteSegment& segment, std::string_view log,
                                        std::string_view indexes) {
  const auto end = end_of_batches(segment, base::as_bytes(log));
  const auto producers = index_part(indexes, segment.indexes.producers);
  const auto epochs = index_part(indexes, segment.indexes.epochs);
  const auto aborted = index_part(indexes, segment.indexes.aborted);
  if (!end || log.size() != segment.size || !producers || !epochs || !aborted)
    return Added::kDamaged;
  std::string within;
  std::vector<std::string> later;
  std::vector<std::string> continued;
  for (base::BytesView rest = *aborted; !rest.empty(); rest = rest.subspan(kAbortedTxnSize)) {
    const auto txn = read_aborted_txn(rest);
    if (!txn) return Added::kDamaged;
    const std::string_view entry = base::as_text(rest.first(kAbortedTxnSize));
    if (txn->first_offset < segment.start) continued.emplace_back(entry);
    if (txn->last_offset < segment.end) {
      within += entry;
    } else {
      later.emplace_back(entry);
    }
  }
  // A gap may have had a marker, and after a cut or a restore a transaction may end in another way.
  if (count_ > 0 && (records_end_ != segment.start || continued != aborted_later_))
    return Added::kMustStayApart;

  RemoteSegment& whole = merged_.segment;
  if (count_++ == 0) {
    whole.start = segment.start;
    indexer_ = BatchIndexer(segment.start);
  }
  whole.size += segment.size;
  whole.end = segment.end;
  whole.max_timestamp = std::max(whole.max_timestamp, segment.max_timestamp);
  whole.copied_ms = std::max(whole.copied_ms, segment.copied_ms);
  indexer_.add(base::as_bytes(log));
  merged_.log += log;
  records_end_ = *end;
  aborted_ += within;
  aborted_later_ = std::move(later);
  producers_ = base::as_text(*producers);
  epochs_ = base::as_text(*epochs);
  return Added::kYes;
}

SegmentMerger::Merged SegmentMerger::finish() && {
  for (const std::string& entry : aborted_later_) aborted_ += entry;
  merged_.indexes = indexer_.join({.producers = base::as_bytes(producers_),
                                   .epochs = base::as_bytes(epochs_),
                                   .aborted = base::as_bytes(aborted_)},
                                  merged_.segment.indexes);
  return std::move(merged_);
}

}  // namespace broker::tier
