// Tells the brokers of a cluster from those of its clones, which have the same metadata. Only the
// members of the newest session may write, and a process knows only in its memory that it is one.
// docs/internals/ownership.md has the protocol. It lives on the home executor.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "broker/tier/backup/bucket_calls.h"
#include "broker/tier/backup/prefix_watch.h"

namespace broker::tier {

class PrefixSession {
 public:
  enum class Joining : std::uint8_t {
    kWaiting,
    kContested,  // The heartbeat is renewed, perhaps by a broker that is cut off from this cluster.
    kClone,      // A cluster with other controllers renews it, or has displaced this one.
  };

  explicit PrefixSession(BucketCalls& calls) : calls_(calls), watch_(calls) {}

  void set_place(std::string place) { place_ = std::move(place); }
  // Call this with each version of the record.
  void follow(const meta::Bucket& bucket);
  // Makes this process a member without a check, for a cluster that cannot have sessions yet.
  void assume(const meta::Bucket& bucket) { session_ = bucket.session; }
  bool is_member(const meta::Bucket& bucket) const;

  // A process that is no member calls ask() until asked_ms() is set, and then join() with one
  // listing after another, or interrupt() if a listing has failed.
  std::optional<base::WallMs> asked_ms() const { return asked_ms_; }
  io::Task<Try<void>> ask(meta::Bucket bucket);
  io::Task<Try<Joining>> join(meta::Bucket bucket, Owners owners);
  void interrupt() { watch_.interrupt(); }

  // A member calls this regularly, and when the record changes. It admits the brokers that ask.
  io::Task<Try<void>> admit_others(meta::Bucket bucket);
  // Returns what a member writes as its heartbeat.
  Heartbeat heartbeat() const;
  // Returns a session above the record's that has no member, so that all brokers join again.
  base::Uuid vacant_session(const meta::Bucket& bucket);

 private:
  io::Task<Try<void>> begin(meta::Bucket bucket, base::Uuid newest, Heartbeat replaced);
  io::Task<Try<bool>> was_displaced(meta::Bucket bucket, Owners owners);
  bool report_unknown_session(base::WallMs began_ms);

  BucketCalls& calls_;
  PrefixWatch watch_;
  std::string place_;
  std::optional<base::Uuid> session_;
  std::optional<base::WallMs> asked_ms_;
  base::Uuid newest_seen_;
  base::WallMs settled_ms_ = 0;
};

}  // namespace broker::tier
