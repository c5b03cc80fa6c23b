#include "broker/link/core/aborted_tail.h"

#include <set>
#include <utility>

#include "common/record/batch_view.h"
#include "common/record/control.h"

namespace broker {

void AbortedTail::extend(const wire::FetchResponse::PartitionData& answer) {
  is_final = answer.error_code == wire::ErrorCode::kOffsetOutOfRange;
  if (answer.error_code != wire::ErrorCode::kNone) return;
  std::set<std::pair<std::int64_t, std::int64_t>> aborted;
  if (answer.aborted_transactions) {
    for (const auto& each : *answer.aborted_transactions)
      aborted.emplace(each.producer_id, each.first_offset);
  }
  record::BatchReader reader(answer.records.bytes);
  while (const auto batch = reader.next()) {
    const std::int64_t producer = batch->producer_id().value();
    const auto first = aborted.lower_bound({producer, INT64_MIN});
    const auto last = aborted.upper_bound({producer, batch->last_offset().value()});
    bool is_aborted = batch->is_transactional() && first != last;
    if (batch->is_control()) {
      const auto marker = record::parse_end_txn_marker(*batch);
      is_aborted = marker && !marker->commit;
      aborted.erase(first, last);
    }
    is_final = !is_aborted || batch->base_offset().value() != end;
    if (is_final) return;
    end = batch->next_offset().value();
  }
}

}  // namespace broker
