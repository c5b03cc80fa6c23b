#include "broker/link/core/source_gap.h"

#include <algorithm>
#include <map>
#include <tuple>

#include "common/record/batch_view.h"
#include "common/record/control.h"
#include "common/record/gap_batch.h"

namespace broker {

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

std::optional<base::Bytes> SourceGap::with_markers(base::BytesView records) const {
  std::map<base::ProducerId, Marker> next_markers;
  record::BatchReader reader(records);
  while (const auto batch = reader.next()) {
    if (!batch->is_control()) continue;
    if (const auto marker = record::parse_end_txn_marker(*batch))
      next_markers.emplace(batch->producer_id(), marker->commit ? Marker::kCommit : Marker::kAbort);
  }
  std::vector<Transaction> ended = open;
  std::erase_if(ended, [&](const Transaction& each) {
    const auto next = next_markers.find(each.producer_id);
    return each.marker == Marker::kNone ||
           (next != next_markers.end() && next->second == each.marker);
  });
  // The gap has room for all that have ended in it, so those that certainly have come first.
  std::ranges::sort(ended, {}, [&](const Transaction& each) {
    return std::tuple(each.marker, !next_markers.contains(each.producer_id), each.last_offset);
  });
  if (std::ranges::count(ended, Marker::kUnknown, &Transaction::marker) > 0 ||
      std::ranges::count(ended, Marker::kAbort, &Transaction::marker) > end - start)
    return std::nullopt;
  const auto first = record::BatchView::parse(records);
  base::Bytes all;
  for (base::Offset at = start; const Transaction& each : ended) {
    if (!first || at >= end) break;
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
