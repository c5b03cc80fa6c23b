// Makes this cluster the owner of the prefix, by the protocol of broker/tier/core/owners.h. The
// brokers of one cluster may do that at the same time. It lives on the home executor.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "broker/tier/backup/bucket_calls.h"
#include "broker/tier/backup/prefix_watch.h"

namespace broker::tier {

// An error of PrefixClaim::take() has this code if the owner was seen running.
inline constexpr wire::ErrorCode kOwnerIsRunning = wire::ErrorCode::kFencedInstanceId;

class PrefixClaim {
 public:
  enum class Mode : std::uint8_t {
    kIfUnused,    // No other cluster may ever have owned the prefix.
    kIfStopped,   // The owner's heartbeat must have stopped.
    kFromAnyone,  // The owner loses the prefix even if it runs.
  };

  explicit PrefixClaim(BucketCalls& calls) : calls_(calls), watch_(calls) {}

  // Returns the cluster's generation once no other cluster can be writing any more. After a
  // retriable error, call it again.
  io::Task<Try<std::int64_t>> take(base::Uuid self, Mode mode);

  // Writes the cluster's owner object again after all of them were deleted. Returns false unless
  // the newest backup shows that the prefix is still the cluster's.
  io::Task<Try<bool>> take_again(base::Uuid self, std::int64_t generation);

 private:
  io::Task<Try<Owners>> claim(Owners owners, Mode mode);
  io::Task<Try<void>> check_has_stopped(OwnerObject owner);
  Try<void> give_way_to(const OwnerObject* rival);

  BucketCalls& calls_;
  PrefixWatch watch_;
  std::optional<OwnerName> rival_;
  base::Instant rival_expires_{};
};

// Returns the words for the cluster of an owner object in messages.
std::string describe_owner(const OwnerName& name);

}  // namespace broker::tier
