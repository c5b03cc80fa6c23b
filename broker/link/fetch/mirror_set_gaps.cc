// MirrorSet: how it finds the outcomes of the transactions that are open at a gap of the source
// (source_gap.h).
#include <algorithm>
#include <utility>

#include "broker/link/fetch/mirror_set.h"
#include "broker/membership/loss_reports.h"
#include "common/admin/requests.h"
#include "common/base/return_if_error.h"

namespace broker {

io::Task<void> MirrorSet::ask_about_gap(Asked asked, SourceGap gap) {
  client::Try<SourceGap::Marker> marker;
  for (SourceGap::Transaction& each : gap.open) {
    marker = co_await find_marker(asked, &gap, each);
    if (!marker) break;
    each.marker = *marker;
  }
  const auto at = find(asked.key, asked.turn);
  if (at == items_.end()) co_return;
  step_soon();
  if (!marker) {
    co_return retry(at, proto::MirrorPartitionStatus::UNAVAILABLE,
                    "The source has a gap at offset " + std::to_string(gap.start.value()) +
                        ", and has yet to tell how the transactions before it have ended: " +
                        marker.error().what + ".");
  }
  at->second.gap = std::move(gap);
  enter(at, Phase::kWaiting);
}

io::Task<client::Try<SourceGap::Marker>> MirrorSet::find_marker(
    Asked asked, const SourceGap* gap, SourceGap::Transaction transaction) {
  using enum SourceGap::Marker;
  const base::Offset from = std::max(transaction.first_offset, gap->source_start);
  // This hides only records that the source has deleted.
  if (from >= gap->start) co_return kAbort;
  const auto before = co_await read_committed(asked, from);
  CO_RETURN_IF_ERROR(before);
  const base::Offset first = record::BatchView::parse((*before)->records.bytes)->base_offset();
  // The abort of its producer's earlier transaction may have moved behind one that is lost.
  const std::int64_t earliest = first < gap->start ? 0 : transaction.first_offset.value();
  const auto is_aborted_in = [&](const CheckAnswer& answer) {
    return answer->aborted_transactions &&
           std::ranges::any_of(*answer->aborted_transactions, [&](const auto& each) {
             return each.producer_id == transaction.producer_id.value() &&
                    each.first_offset >= earliest && each.first_offset <= from.value();
           });
  };
  if (!is_aborted_in(*before)) {
    if (first <= from) co_return kCommit;
    // The check for missed tombstones decides about a transaction that compaction has removed.
    if (first < gap->start) co_return kNone;
    const bool is_recorded = node_.loss_reports->record(
        {.kind = meta::LossKind::kAborted,
         .topic = asked.question.partition.first,
         .topic_id = asked.key.topic_id,
         .partition = asked.key.partition,
         .start = from,
         .end = gap->start,
         .message =
             "The mirror's source has lost a transaction among these records with its marker. "
             "Its outcome is unknown, so it is aborted."});
    if (is_recorded) co_return kAbort;
    co_return std::unexpected(client::Error{.what = "the abort of one is not recorded yet"});
  }
  const auto behind = co_await read_committed(asked, gap->end);
  CO_RETURN_IF_ERROR(behind);
  co_return is_aborted_in(*behind) ? kNone : kAbort;
}

// The answer has a batch, so every transaction that had begun by then has ended.
io::Task<client::Try<MirrorSet::CheckAnswer>> MirrorSet::read_committed(Asked asked,
                                                                        base::Offset from) {
  const CheckRead read{.from = from, .is_read_committed = true};
  auto answer = co_await fetch_for_check(std::move(asked), read);
  CO_RETURN_IF_ERROR(answer);
  CO_RETURN_IF_ERROR(admin::accepted(read.subject(), (*answer)->error_code));
  if (!record::BatchView::parse((*answer)->records.bytes))
    co_return std::unexpected(admin::missing_from_response(read.subject()));
  co_return answer;
}

}  // namespace broker
