// Keeps a broker's Ownership current. It records the configured bucket in the metadata, claims an
// unused prefix, writes the heartbeat and notices when another cluster takes over. Every broker has
// one, on the home executor.
#pragma once

#include <optional>

#include "broker/tier/backup/bucket_calls.h"
#include "broker/tier/backup/ownership.h"
#include "broker/tier/backup/prefix_claim.h"

namespace broker::tier {

// Returns whether the metadata's bucket and prefix are the configured ones.
bool is_configured_location(const meta::Bucket* bucket, const config::TierConfig& config);
// Returns whether moldau.s3.restore asks for a restore that has yet to begin.
bool should_begin_restore(const meta::Image& image, const config::TierConfig& config);

class PrefixKeeper {
 public:
  PrefixKeeper(BucketCalls& calls, Ownership& ownership)
      : calls_(calls), ownership_(ownership), claim_(calls) {}

  // Does what is due, and returns how long to wait unless the metadata's record changes.
  io::Task<Try<base::Duration>> step();

 private:
  io::Task<Try<void>> advance(meta::ImagePtr image);
  io::Task<Try<void>> record_location(meta::ImagePtr image);
  io::Task<Try<void>> claim(meta::ImagePtr image);
  io::Task<Try<void>> confirm(meta::ImagePtr image);
  io::Task<Try<void>> on_not_owner(meta::ImagePtr image, Owners owners);

  BucketCalls& calls_;
  Ownership& ownership_;
  PrefixClaim claim_;
  // A process that has agreed with the metadata never changes the location back, or brokers would
  // take turns at that during a rolling restart.
  bool has_agreed_ = false;
};

}  // namespace broker::tier
