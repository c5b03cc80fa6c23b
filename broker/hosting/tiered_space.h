// Frees the local disk space of tiered logs. Local retention removes copied segments. While less
// than a tenth of a disk is free, further copied segments go, the oldest first. If that is not
// enough, leaders of topics with moldau.remote.when.full=drop-oldest give up their oldest records.
// They also do so while writes are refused because the disks of their followers are full.
//
// Hosting owns it, and calls it on one worker thread at a time.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "common/base/diag.h"
#include "common/base/histogram.h"
#include "common/base/ids.h"
#include "common/base/time.h"
#include "common/base/uuid.h"
#include "common/io/disk.h"

namespace broker {

class LogDirectory;
class Partition;

class TieredSpace {
 public:
  // Copiers look for work every `copy_interval`. Nothing is dropped before they had two turns.
  TieredSpace(io::Disk& disk, base::Diag& diag, base::Duration copy_interval);

  struct Replica {
    Partition* partition = nullptr;
    base::Offset free_below{0};
    base::Offset drop_below{0};  // The caller must move the log start offset here.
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

 private:
  struct Shortage {
    base::WallMs since = 0;
    std::set<std::string> reported;  // These partitions could not drop records.
  };

  // A leader refuses writes because of full followers, and its copied offset does not move.
  struct Stall {
    std::optional<base::Offset> copied;
    base::Offset visible{0};
    base::WallMs seen_at = 0;
    std::int64_t overdue_ms = 0;  // It was stalled for this long with a segment to copy.
    base::WallMs settles_at = 0;  // Until then, the last drop may still turn out to be enough.
  };
  struct FollowerShortage {
    std::map<std::pair<base::Uuid, std::int32_t>, Stall> stalls;  // by topic and partition
    std::uint64_t dropped_bytes = 0;
  };

  std::uint64_t plan_retention(Replica& replica, base::WallMs now);
  std::uint64_t plan_early(std::span<Replica> replicas, std::uint64_t wanted);
  void plan_drops(std::span<Replica> replicas, std::uint64_t wanted, base::WallMs now,
                  Shortage& shortage);
  void plan_drops_for_followers(LogDirectory& directory, std::span<Replica> replicas,
                                base::WallMs now);
  void report_drops(std::span<const Replica> replicas, const char* message);
  void move_local_start(LogDirectory& directory, const Replica& replica);

  io::Disk& disk_;
  base::Diag& diag_;
  const std::int64_t patience_ms_;
  std::map<base::Uuid, Shortage> shortages_;                   // by directory, while it wants space
  std::map<base::Uuid, FollowerShortage> follower_shortages_;  // by the leaders' directory
  Stats stats_;
};

}  // namespace broker
