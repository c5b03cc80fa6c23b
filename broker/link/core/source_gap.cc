#include "broker/link/core/source_gap.h"

#include <algorithm>
#include <utility>

#include "common/record/batch_view.h"
#include "common/record/control.h"
#include "common/record/gap_batch.h"

namespace broker {
namespace {

bool has_room(const SourceGap& gap) {
  const auto needs_offset = [](const auto& each) {
    return each.marker != SourceGap::Marker::kNone;
  };
  return std::ranges::count_if(gap.open, needs_offset) <= gap.end - gap.start;
}

}  // namespace

std::optional<SourceGap> SourceGap::before(base::BytesView records, base::Offset from) {
  record::BatchReader reader(records);
  auto batch = reader.next();
  if (!batch) return std::nullopt;
  const base::Offset end = std::max(from, batch->base_offset());
  SourceGap gap{.start = from, .end = end, .filled_end = end};
  for (; batch && record::fills_gap(*batch); batch = reader.next()) {
    gap.filled_end = batch->next_offset();
    const auto marker = batch->is_control() ? record::parse_end_txn_marker(*batch) : std::nullopt;
    if (marker && !marker->commit) gap.aborted_in_fill.insert(batch->producer_id());
  }
  while (gap.filled_end == from && batch && !record::fills_gap(*batch)) batch = reader.next();
  return gap.filled_end > from || batch ? std::optional(std::move(gap)) : std::nullopt;
}

bool SourceGap::needs_next_markers() const {
  return !has_room(*this) && std::ranges::any_of(open, [](const Transaction& each) {
    return each.marker == Marker::kCommit && !each.has_next_marker;
  });
}

base::Offset SourceGap::take_next_markers(base::BytesView records) {
  base::Offset next = end;
  record::BatchReader reader(records);
  while (const auto batch = reader.next()) {
    next = batch->next_offset();
    const auto marker = batch->is_control() ? record::parse_end_txn_marker(*batch) : std::nullopt;
    if (!marker) continue;
    const auto ended = std::ranges::find(open, batch->producer_id(), &Transaction::producer_id);
    if (ended == open.end() || std::exchange(ended->has_next_marker, true)) continue;
    if (ended->marker == (marker->commit ? Marker::kCommit : Marker::kAbort))
      ended->marker = Marker::kNone;
  }
  return next;
}

std::optional<base::Bytes> SourceGap::with_markers(base::BytesView records) const {
  SourceGap seen = *this;
  seen.take_next_markers(records);
  if (!has_room(seen) || std::ranges::count(open, Marker::kUnknown, &Transaction::marker) > 0)
    return std::nullopt;
  const auto first = record::BatchView::parse(records);
  base::Bytes all;
  for (base::Offset at = start; const Transaction& each : seen.open) {
    if (!first || each.marker == Marker::kNone) continue;
    const base::Bytes marker = record::build_end_txn_marker(
        {.commit = each.marker == Marker::kCommit}, each.producer_id, each.producer_epoch,
        first->max_timestamp(), at, first->leader_epoch());
    all.insert(all.end(), marker.begin(), marker.end());
    at = at + 1;
  }
  all.insert(all.end(), records.begin(), records.end());
  return all;
}

std::optional<OffsetRange> passed_loss(OffsetRange lost, base::Offset from,
                                       base::BytesView records) {
  lost.start = std::max(lost.start, from);
  record::BatchReader reader(records);
  while (const auto batch = reader.next()) {
    if (batch->base_offset() < lost.end && batch->count() > 0 && !batch->is_control())
      lost.start = std::max(lost.start, batch->next_offset());
    from = batch->next_offset();
  }
  return lost.start < std::min(from, lost.end) ? std::optional(lost) : std::nullopt;
}

}  // namespace broker
