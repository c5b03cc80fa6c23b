// Chooses the offsets with which groups and source connectors continue after a restore. It is pure.
//
// An application writes its output before it commits, and a backup reads the offsets before the
// ends of the partitions. The offsets of a backup therefore skip nothing if every record below its
// ends is restored. Rewind goes back through the backups until it finds such a one.
// Backups of release 7cd35a5 have no ends, so it goes back by twice the time that an upload may
// wait.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "broker/tier/core/backup.h"

namespace broker::tier {

// The offsets of a tiered partition's restored records.
struct RestoredRange {
  std::int64_t start = 0;
  std::int64_t end = 0;
  bool is_held = false;  // A gap keeps the partition unavailable, and it never opens below `end`.
  // The first transaction that was open at `end`, and is therefore aborted, begins here.
  std::optional<std::int64_t> aborted_from;
};
using RestoredRanges = std::map<BackupPartition, RestoredRange>;

class Rewind {
 public:
  Rewind(proto::Backup newest, RestoredRanges ranges, base::WallMs time_ms = 0);

  // While this is true, pass the generation's next older backup to go_back_to(), or call
  // go_back_to_start() if there is none.
  bool wants_earlier() const { return !lacking_.empty() && !is_old_enough_; }
  void go_back_to(const proto::Backup& earlier, base::WallMs time_ms = 0);
  void go_back_to_start();
  // Then call this once. It moves each offset into its restored partition. `written` has the tables
  // as the new cluster has them, and they replace those of backup().
  void place_offsets(const proto::Backup& written);

  // Returns the newest backup with the offsets that are chosen so far.
  const proto::Backup& backup() const { return backup_; }
  const RestoredRanges& ranges() const { return ranges_; }
  // Returns whether these offsets are known to lie before every missing record.
  bool is_consistent() const { return lacking_.empty(); }
  // Returns a partition whose missing records have called for the last step back.
  const std::optional<BackupPartition>& cause() const { return cause_; }
  bool has_moved(const std::string& group) const { return moved_groups_.contains(group); }
  // Returns the IDs of the tables with the offsets of source connectors.
  const std::set<base::Uuid>& source_tables() const { return source_tables_; }

 private:
  struct Coverage {
    std::int64_t end = 0;
    // The records below this offset are restored with the ends of their transactions.
    std::int64_t complete_end = 0;
  };
  void compare_ends(const proto::Backup& backup, base::WallMs time_ms);
  void lower_groups(const proto::Backup& earlier);
  void lower_source_offsets(const proto::Backup& earlier, bool is_whole);

  proto::Backup backup_;
  RestoredRanges ranges_;
  std::map<BackupPartition, Coverage> lacking_;  // They lack records of the last backup seen.
  std::optional<base::WallMs> old_enough_ms_;    // The newest backup without ends sets it.
  bool is_old_enough_ = false;
  std::optional<BackupPartition> cause_;
  std::set<std::string> moved_groups_;
  std::set<base::Uuid> source_tables_;
};

}  // namespace broker::tier
