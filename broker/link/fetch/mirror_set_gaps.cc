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
  const client::Try<void> found = co_await find_markers(asked, &gap);
  const auto at = find(asked.key, asked.turn);
  if (at == items_.end()) co_return;
  step_soon();
  if (!found) {
    co_return retry(at, proto::MirrorPartitionStatus::UNAVAILABLE,
                    "The source has a gap at offset " + std::to_string(gap.start.value()) +
                        ", and has yet to tell how the transactions before it have ended: " +
                        found.error().what + ".");
  }
  at->second.gap = std::move(gap);
  enter(at, Phase::kWaiting);
}

// The source's index does not tell a commit in the gap from one behind it. The gap has room for
// the former, so the search ends with the latter's markers, which are below the high watermark.
io::Task<client::Try<void>> MirrorSet::find_markers(Asked asked, SourceGap* gap) {
  for (SourceGap::Transaction& each : gap->open) {
    const auto marker = co_await find_marker(asked, gap, each);
    CO_RETURN_IF_ERROR(marker);
    each.marker = *marker;
  }
  base::Offset until(INT64_MAX);
  for (base::Offset from = gap->end; from < until && gap->needs_next_markers();) {
    co_await io::pause_for(home(), loops_.throttle().wait(home().now()));
    const CheckRead read{.from = from, .bytes_max = bytes_per_check()};
    const auto answer = co_await read_batches(asked, read);
    CO_RETURN_IF_ERROR(answer);
    const base::BytesView records = (*answer)->records.bytes;
    loops_.throttle().record(std::ssize(records), home().now());
    until = std::min(until, base::Offset((*answer)->high_watermark));
    from = std::max(from + 1, gap->take_next_markers(records));
  }
  co_return client::Try<void>();
}

io::Task<client::Try<SourceGap::Marker>> MirrorSet::find_marker(
    Asked asked, const SourceGap* gap, SourceGap::Transaction transaction) {
  using enum SourceGap::Marker;
  const base::Offset last = transaction.last_offset;
  // This hides only records that the source has deleted.
  if (last < gap->source_start) co_return kAbort;
  // The answer has a batch, so every transaction that had begun by then has ended.
  const auto before = co_await read_batches(asked, {.from = last, .is_read_committed = true});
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
  const auto behind =
      co_await read_batches(asked, {.from = gap->filled_end, .is_read_committed = true});
  CO_RETURN_IF_ERROR(behind);
  co_return is_aborted_in(*behind) ? kNone : kAbort;
}

io::Task<client::Try<MirrorSet::CheckAnswer>> MirrorSet::read_batches(Asked asked, CheckRead read) {
  auto answer = co_await fetch_for_check(std::move(asked), read);
  CO_RETURN_IF_ERROR(answer);
  CO_RETURN_IF_ERROR(admin::accepted(read.subject(), (*answer)->error_code));
  if (!record::BatchView::parse((*answer)->records.bytes))
    co_return std::unexpected(admin::missing_from_response(read.subject()));
  co_return answer;
}

}  // namespace broker
