// Keeps a broker's Ownership current. It records the configured bucket in the metadata, claims an
// unused prefix, writes the heartbeat and notices when another cluster takes over. Every broker has
// one, on the home executor.
#pragma once

#include <functional>
#include <optional>
#include <utility>

#include "broker/tier/backup/bucket_calls.h"
#include "broker/tier/backup/guarded_store.h"
#include "broker/tier/backup/ownership.h"
#include "broker/tier/backup/prefix_claim.h"
#include "broker/tier/backup/prefix_session.h"

namespace broker::tier {

// Returns whether the metadata's bucket and prefix are the configured ones.
bool is_configured_location(const meta::Bucket* bucket, const config::TierConfig& config);
// Returns whether moldau.s3.restore asks for a restore that has yet to begin.
bool should_begin_restore(const meta::Image& image, const config::TierConfig& config);

class PrefixKeeper {
 public:
  // `wake` asks for the next step() at once.
  PrefixKeeper(BucketCalls& calls, Ownership& ownership, GuardedStore& store,
               PrefixSession& session, std::function<void()> wake)
      : calls_(calls),
        ownership_(ownership),
        store_(store),
        session_(session),
        wake_(std::move(wake)),
        claim_(calls) {}

  // Does what is due, and returns how long to wait unless the metadata's record changes.
  io::Task<Try<base::Duration>> step();
  // Returns whether the last step has found no problem, but the broker is no member yet.
  bool is_waiting() const { return is_waiting_; }
  // Returns whether the cluster has the prefix by this metadata, and this process is a member.
  bool is_member(const meta::Image& image) const;
  // Sets Ownership::holds_deletions(). Call it for each change of the metadata.
  void update_hold();
  // Writes this broker's share of the heartbeats, and never ends.
  io::Task<void> keep_beating();

 private:
  io::Task<Try<void>> advance(meta::ImagePtr image);
  io::Task<Try<void>> record_location(meta::ImagePtr image);
  io::Task<Try<void>> claim(meta::ImagePtr image);
  io::Task<Try<void>> join(meta::ImagePtr image);
  io::Task<Try<void>> confirm(meta::ImagePtr image);
  io::Task<Try<void>> beat(OwnerName name);
  io::Task<void> beat_unasked(OwnerName name);
  io::Task<Try<void>> become_clone(meta::ImagePtr image);
  base::Duration confirmation_interval() const;
  io::Task<Try<void>> on_not_owner(meta::ImagePtr image, Owners owners);

  BucketCalls& calls_;
  Ownership& ownership_;
  GuardedStore& store_;
  PrefixSession& session_;
  const std::function<void()> wake_;
  PrefixClaim claim_;
  std::optional<OwnerName> confirmed_;  // The broker writes heartbeats while this is set.
  std::optional<Heartbeat> written_;    // It is the last heartbeat, unless that has failed.
  base::Instant succeeded_at_ = calls_.client().now();
  bool is_in_outage_ = false;
  int beats_under_way_ = 0;
  bool is_waiting_ = false;
  // A process that has agreed with the metadata never changes the location back, or brokers would
  // take turns at that during a rolling restart.
  bool has_agreed_ = false;
};

}  // namespace broker::tier
