// Frees the local disk space of tiered logs. Local retention removes copied segments. While less
// than a tenth of a disk is free, further copied segments go, the oldest first. If that is not
// enough and the bucket is down, leaders of topics with moldau.remote.when.full=drop-oldest give up
// their oldest local records. They also do so while the full disks of followers stop all writes.
//
// A drop is first recorded as a loss. It then raises the copied offset, so that every replica frees
// the segments. The log start offset stays, and so do the records in the bucket.
//
// Hosting owns it, and calls it on one worker thread at a time.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "common/base/diag.h"
#include "common/base/histogram.h"
#include "common/base/ids.h"
#include "common/base/time.h"
#include "common/base/uuid.h"
#include "common/io/disk.h"
#include "common/meta/tier/loss.h"

namespace broker {

class LogDirectory;
class Partition;

class TieredSpace {
 public:
  // Copiers look for work every `copy_interval`. Nothing is dropped before they had two turns.
  // `record_loss` works like LossReports::record().
  TieredSpace(io::Disk& disk, base::Diag& diag, base::Duration copy_interval,
              std::function<bool(meta::Loss)> record_loss);

  struct Replica {
    Partition* partition = nullptr;
    base::Offset free_below{0};
    // These followers have a full disk, and min.insync.replicas cannot be met without them.
    std::vector<base::BrokerId> full_followers{};
  };
  // Writes new local start offsets for the tiered replicas of one directory, and sets the offsets
  // in `replicas`. Log::take_removals() then gives the files. This blocks.
  void free(LogDirectory& directory, std::span<Replica> replicas, base::WallMs now);

  // Any thread may read these.
  struct Stats {
    base::Counter freed_early_bytes;
    base::Counter dropped_records;
  };
  const Stats& stats() const { return stats_; }
  // Returns true once after a drop had to wait for its loss, so that free() should run again soon.
  bool take_wish_to_retry() { return has_pending_drops_.exchange(false); }

 private:
  struct Drop {
    base::LeaderEpoch leader_epoch;
    meta::Loss loss;
  };
  // What was last dropped for a partition's full followers.
  struct FollowerDrop {
    base::Offset visible{0};
    std::optional<base::Instant> fetched_at;  // None of them had fetched later than this.
    base::WallMs settles_at = 0;              // Until then, it may still turn out to be enough.
  };
  using Key = std::pair<base::Uuid, std::int32_t>;  // These are the topic's ID and the partition.
  struct Shortage {
    std::optional<base::WallMs> since;  // It is set while the directory wants space.
    std::map<Key, Drop> pending;
    std::map<Key, FollowerDrop> for_followers;
    std::uint64_t follower_bytes = 0;  // This much was dropped for followers lately.
  };
  struct Need;

  std::uint64_t plan_retention(Replica& replica, base::WallMs now);
  std::uint64_t plan_early(std::span<Replica> replicas, std::uint64_t wanted);
  Need need_of_followers(LogDirectory& directory, std::span<Replica> replicas, base::WallMs now);
  bool may_drop(Partition& partition, base::WallMs now) const;
  std::uint64_t plan_drops(const Need& need, Shortage& shortage, base::WallMs now);
  void drop_recorded(LogDirectory& directory, std::span<Replica> replicas, base::WallMs now);
  void move_local_start(LogDirectory& directory, const Replica& replica);

  io::Disk& disk_;
  base::Diag& diag_;
  const std::int64_t patience_ms_;
  const std::function<bool(meta::Loss)> record_loss_;
  std::map<base::Uuid, Shortage> shortages_;  // by directory
  std::atomic<bool> has_pending_drops_{false};
  Stats stats_;
};

}  // namespace broker
