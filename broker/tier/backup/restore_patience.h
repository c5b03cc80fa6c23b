// Bounds how long one topic, partition or group may keep a restore from ending. The time counts
// from the first failure since any progress. It lives on the home executor.
#pragma once

#include <chrono>
#include <optional>

#include "broker/tier/backup/bucket_calls.h"

namespace broker::tier {

// It outlasts the elections after a broker's crash.
inline constexpr std::chrono::seconds kRestorePatience{30};

class RestorePatience {
 public:
  explicit RestorePatience(BucketCalls& calls) : calls_(calls) {}

  void on_progress() { failing_since_.reset(); }
  // Call this after each failure. An outage of the bucket or of the controllers says nothing about
  // the part that has failed, so the time then begins again.
  io::Task<bool> has_ended(meta::Bucket bucket, base::Duration span = kRestorePatience) {
    if (!co_await calls_.list_backups(1) || !co_await calls_.confirm_backup_broker(bucket)) {
      failing_since_.reset();
      co_return false;
    }
    const base::Instant now = calls_.client().now();
    if (!failing_since_) failing_since_ = now;
    co_return now - *failing_since_ >= span;
  }

 private:
  BucketCalls& calls_;
  std::optional<base::Instant> failing_since_;
};

}  // namespace broker::tier
