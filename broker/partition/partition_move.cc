// A log gives way to its copy in another directory. Who appends and reads notices nothing but that
// commits wait, as for a flush, until the copy is the one that a crash would leave.
#include <utility>

#include "broker/partition/locked_partition.h"
#include "common/base/check.h"
#include "common/base/mutant.h"

namespace broker {

using wire::ErrorCode;

bool Partition::exchange_log(std::unique_ptr<Log>& copy, LogDirectory& directory, Flusher& flusher,
                             const std::function<bool(Log& from, Log& to)>& complete) {
  LockedPartition locked(*this);
  if (state_.closed() != ErrorCode::kNone || state_.is_truncating() || exchanging_ ||
      log_->failed())
    return false;
  if (!complete(*log_, *copy)) return false;
  const base::Offset held = locked.own_end();
  copy->set_config(log_->config());
  copy->take_over(*log_);
  std::swap(log_, copy);
  directory_ = &directory;
  flusher_ = &flusher;
  if (!MUTANT("move-counts-at-once")) held_ = held;
  exchanging_ = true;
  return true;
}

void Partition::end_exchange(bool good) {
  LockedPartition locked(*this);
  CHECK(exchanging_);
  exchanging_ = false;
  if (good) held_.reset();
  if (state_.closed() == ErrorCode::kNone) {
    if (good) locked.after_change();
    // For who came meanwhile; after a failure they are refused.
    flusher_->request_sync(shared_from_this());
  }
  if (works_under_way_ == 0 && on_quiet_) {
    quiet_home_->post(std::exchange(on_quiet_, nullptr));
  }
}

}  // namespace broker
