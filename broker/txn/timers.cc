// What happens by itself: transactions that are open too long, transactional ids nobody uses.
#include <algorithm>
#include <utility>

#include "broker/txn/limits.h"
#include "broker/txn/txn_coordinator.h"
#include "common/base/mutant.h"

namespace broker::txn {

std::optional<base::Instant> TxnCoordinator::wake_at() const {
  if (transactions_.empty()) return std::nullopt;
  return std::min(next_timeout_check_, next_expiration_check_);
}

void TxnCoordinator::step(base::Instant now, base::WallMs wall_ms, Output& out) {
  if (now >= next_timeout_check_) {
    next_timeout_check_ = now + config_.timeout_check;
    abort_timed_out(now, wall_ms, out);
  }
  if (now >= next_expiration_check_) {
    next_expiration_check_ = now + config_.expiration_check;
    expire_ids(wall_ms, out);
  }
}

void TxnCoordinator::abort_timed_out(base::Instant now, base::WallMs wall_ms, Output& out) {
  std::vector<std::string> late;
  using std::chrono::milliseconds;
  for (auto& [id, each] : transactions_) {
    if (!each.is(State::kOngoing)) continue;
    // Of one that was read from the log the wall clock is asked once.
    const base::Instant started = each.started_at.value_or(
        now -
        milliseconds(wall_ms - std::clamp(each.started_ms,
                                          wall_ms - std::max(each.timeout_ms, 0) - 1, wall_ms)));
    each.started_at = started;
    if (started + milliseconds(each.timeout_ms) < now) late.push_back(id);
  }
  for (const std::string& id : late) {
    ++stats_.timed_out;
    if (MUTANT("txn-timeout-keeps-epoch")) {
      prepare(*find(id), false, wall_ms, out);
    } else {
      const Transaction& open = *find(id);
      fence(open, open.epoch, wall_ms, out);
    }
  }
}

void TxnCoordinator::abort_if(const std::function<bool(const Transaction&)>& is_selected,
                              base::WallMs wall_ms, Output& out) {
  std::vector<std::string> ids;
  for (const auto& [id, each] : transactions_) {
    if (each.is(State::kOngoing) && is_selected(each)) ids.push_back(id);
  }
  for (const std::string& id : ids) fence(*find(id), find(id)->epoch, wall_ms, out);
}

void TxnCoordinator::expire_ids(base::WallMs wall_ms, Output& out) {
  const auto after = std::chrono::duration_cast<std::chrono::milliseconds>(config_.expiration);
  std::vector<Record> records;
  std::size_t bytes = kOverheadBytes;
  auto leave = [&] {
    if (records.empty()) return;
    last_append_ = last_append_ + 1;
    out.append.push_back(
        {.number = last_append_, .timestamp_ms = wall_ms, .records = std::exchange(records, {})});
    bytes = kOverheadBytes;
  };
  std::vector<Transactions::iterator> idle;
  for (auto it = transactions_.begin(); it != transactions_.end(); ++it) {
    const Transaction& each = it->second;
    if ((each.is(State::kEmpty) || each.is_complete()) &&
        each.updated_ms + after.count() <= wall_ms)
      idle.push_back(it);
  }
  std::ranges::sort(idle, {},
                    [](const auto& it) { return std::tie(it->second.updated_ms, it->first); });
  idle.resize(idle.size() - std::min(idle.size(), config_.idle_ids_kept));
  for (const auto it : idle) {
    const Transaction& each = it->second;
    Record record = encode_tombstone(each.id);
    const std::size_t more = record.key.size() + kOverheadBytes;
    if (records.size() == kTombstonesPerAppend || bytes + more > config_.batch_bytes_max) leave();
    bytes += more;
    records.push_back(std::move(record));
    ++stats_.expired_ids;
    id_bytes_ -= each.kept_bytes();
    transactions_.erase(it);
  }
  leave();
}

}  // namespace broker::txn
