// MirrorSet: how it finds the outcomes of the transactions that are open at a gap of the source
// (source_gap.h).
#include <algorithm>
#include <utility>

#include "broker/link/fetch/mirror_set.h"
#include "common/admin/requests.h"
#include "common/base/mutant.h"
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
  const base::Offset last = transaction.last_offset;
  // This hides only records that the source has deleted.
  if (last < gap->source_start) co_return kAbort;
  const auto before = co_await read_committed(asked, last);
  CO_RETURN_IF_ERROR(before);
  // Without this batch, the source's markers may be those of the producer's other transactions.
  const record::BatchView batch = *record::BatchView::parse((*before)->records.bytes);
  if (batch.base_offset() > last || batch.producer_id() != transaction.producer_id ||
      batch.is_control())
    co_return MUTANT("link-guesses-a-lost-outcome") ? kCommit : kUnknown;
  const auto is_aborted_in = [&](const CheckAnswer& answer) {
    return answer->aborted_transactions &&
           std::ranges::any_of(*answer->aborted_transactions, [&](const auto& each) {
             return each.producer_id == transaction.producer_id.value() &&
                    each.first_offset <= last.value();
           });
  };
  if (!is_aborted_in(*before)) co_return kCommit;
  if (gap->aborted_in_fill.contains(transaction.producer_id)) co_return kNone;
  // If the source had no room for an abort, its index has one among the filled offsets.
  const auto behind = co_await read_committed(asked, gap->filled_end);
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
