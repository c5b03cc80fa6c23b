// Decides whether the cluster that writes a heartbeat has stopped. An old heartbeat does not show
// that, because the bucket may have been down. So once the heartbeat has expired, it must stay as
// it is for another full timeout, during which this broker can list, read and write. Nothing is
// written while the heartbeat is fresh. It lives on the home executor.
#pragma once

#include <optional>

#include "broker/tier/backup/bucket_calls.h"

namespace broker::tier {

class PrefixWatch {
 public:
  explicit PrefixWatch(BucketCalls& calls) : calls_(calls) {}

  // Call this several times per timeout, with the object of a listing that has just been made.
  io::Task<Try<bool>> has_stopped(OwnerObject owner);
  // Call this when a request has failed. The timeout then begins again.
  void interrupt() { works_since_.reset(); }
  void forget() { watched_.reset(); }
  // Returns how often the heartbeat was seen to change.
  int renewal_count() const { return renewal_count_; }

  // A damaged heartbeat is returned with this broker's own timeout.
  io::Task<Try<Heartbeat>> read(OwnerObject owner);
  // Waits until no lease that counts from this heartbeat is left.
  io::Task<Try<void>> outwait(OwnerObject owner);

 private:
  BucketCalls& calls_;
  std::optional<OwnerObject> watched_;
  base::Duration timeout_{};  // This is the watched cluster's.
  int renewal_count_ = 0;
  base::Instant expires_at_{};
  std::optional<base::Instant> works_since_;
  base::Instant written_at_{};
};

}  // namespace broker::tier
