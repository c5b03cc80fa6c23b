// One directory of logs (log.dirs): its lock, its identity, its checkpoints, the partitions in it.
// Layout and files are Apache Kafka's; docs/internals/log_format.md. Owned by the node; every call
// blocks and may come from any thread unless it says otherwise, so partitions can be opened side by
// side.
//
// A life: open() - partitions() - open_partition() for each - service - Log::close() for
// each - close_clean(). The clean-shutdown marker is written last and removed
// before any partition is opened, so a crash while recovering is a crash.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/log/directories/left_partitions.h"
#include "broker/log/directories/log_health.h"
#include "broker/log/directories/move_mark.h"
#include "broker/log/directories/offset_checkpoint.h"
#include "broker/log/directories/partition_name.h"
#include "broker/log/durability/flusher.h"
#include "broker/log/durability/journal.h"
#include "broker/log/durability/sync_scope.h"
#include "broker/log/full_disk.h"  // IWYU pragma: export
#include "broker/log/log.h"
#include "broker/log/log_config.h"
#include "broker/log/recovery/recovery_debt.h"
#include "broker/log/segments/file_cache.h"
#include "common/base/diag.h"
#include "common/base/ids.h"
#include "common/base/random.h"
#include "common/base/uuid.h"
#include "common/io/disk.h"
#include "common/io/executor.h"
#include "common/io/reserve_disk.h"

namespace broker {

// meta.properties.
struct DirectoryIdentity {
  std::string cluster_id;
  base::BrokerId node_id;
  base::Uuid directory_id;
};

class LogDirectory {
 public:
  struct Options {
    std::size_t open_files_max = FileCache::kDefaultOpenMax;
    std::uint64_t recovery_bytes_max = RecoveryDebt::kLimit;
    base::Uuid new_id;             // of a directory that has none yet; zero: one from `random`
    io::Executor* home = nullptr;  // of the group commit; null: flusher() must not be called
    FlusherOptions flushing;
    // The broker's other log directories: a failure here marks those on the same file system.
    std::vector<std::string> others;
  };
  struct Found {
    PartitionName name;
    std::optional<base::Uuid> topic_id;  // from partition.metadata
  };

  // What the process before left; nothing is changed or locked. A directory that is missing or new
  // has none of it. EBADMSG: malformed.
  struct Left {
    std::string cluster_id;             // empty: none yet
    base::Uuid directory_id;            // zero: none yet
    base::BrokerEpoch clean_epoch{-1};  // of the registration that ended cleanly
  };
  static io::IoResult<Left> look_at(io::Disk& disk, const std::string& path);

  // Makes and locks the directory, checks that it belongs to `want` (writing meta.properties with a
  // new directory id when there is none), takes note of the clean-shutdown marker and
  // removes it, replays the journal, mends what a failed sync left (failed_sync.h), removes
  // leftovers of deletes, names what was set aside. Errors: EWOULDBLOCK held by another process,
  // EINVAL belongs to another node or cluster, EBADMSG malformed.
  static io::IoResult<std::unique_ptr<LogDirectory>> open(io::Disk& disk, std::string path,
                                                          const std::string& cluster_id,
                                                          base::BrokerId node_id,
                                                          base::Random& random, base::Diag& diag,
                                                          Options options);
  ~LogDirectory();

  const std::string& path() const { return path_; }
  const DirectoryIdentity& identity() const { return identity_; }
  const base::Uuid& id() const { return identity_.directory_id; }
  // The group commit of all partitions in it.
  Flusher& flusher() { return *flusher_; }
  // Of partitions in it, or about to be; kept by those who put them there and take them away.
  std::atomic<std::int64_t>& partition_count() { return partition_count_; }
  // The partition's directory is there. Blocks.
  bool holds(const PartitionName& name) const { return disk_.exists(partition_path(name)); }
  LeftPartitions& left() { return left_; }
  // Refills the reserve, writes and removes a small file, and notes in health() whether there was
  // space. Blocks.
  io::IoResult<void> try_space();
  // Asks the file system how much is free. The owner calls it every few seconds. Blocks.
  void measure_space();
  // Full, or nearly so when it was last measured. Does not block.
  bool is_short_of_space() const { return !failed() && (health_.full() || nearly_full_); }
  // Returns how much must be freed for a tenth of the disk to be free, as last measured. That is
  // at least one byte while the disk is full. This does not block.
  std::uint64_t bytes_wanted() const;
  const SyncScope& sync_scope() const { return scope_; }
  // How the process before ended.
  bool was_clean() const { return was_clean_; }
  // A replay found damage in the journal, at this start or at one that was interrupted: any log
  // here may lack acknowledged records. Does not block.
  bool had_damaged_journal() const { return had_damaged_journal_; }
  // No replica here relies on that knowledge any more. Blocks.
  void forget_damaged_journal();
  LogHealth& health() { return health_; }
  FileCache& files() { return files_; }
  RecoveryDebt& debt() { return debt_; }
  Journal& journal() { return journal_; }
  LogServices services();
  // Out of service; see LogHealth::reason().
  bool failed() const { return health_.failed(); }
  std::optional<io::IoError> failure() const { return health_.reason(); }

  // Sorted by name. Without what a crash left of a partition that was just being created.
  io::IoResult<std::vector<Found>> partitions() const;
  // The directory sets those of the `hints` that its checkpoints and its last shutdown give.
  io::IoResult<Log::Opened> open_partition(const PartitionName& name, const LogConfig& config,
                                           base::WallMs now, OpenHints hints = {});
  // A new, empty partition. EEXIST: one with records is there already. kNow: durable when this
  // returns. kLater: with the next sync_created(), before which nothing may be appended; a crash
  // leaves it, nothing, or an empty directory that is made anew or adopted.
  enum class Durable : std::uint8_t { kNow, kLater };
  io::IoResult<std::unique_ptr<Log>> create_partition(const PartitionName& name,
                                                      const base::Uuid& topic_id,
                                                      const LogConfig& config, base::WallMs now,
                                                      Durable durable = Durable::kNow);
  // One sync for all that was created with kLater since the last one.
  io::IoResult<void> sync_created();
  // Takes the partition's directory away, durably: a crash does not bring it back. Returns the path
  // to remove_all() later. The Log must not be used for writing any more.
  io::IoResult<std::string> delete_partition(const PartitionName& name, base::Random& random);
  // Keeps what is there under the partition's name, for people, under one that ends in -stray.
  // Durable; `why` is one of a few constants, and `tag` goes before that ending.
  io::IoResult<void> set_aside(const PartitionName& name, const base::Uuid& topic_id,
                               std::string_view why, std::string_view tag = {});
  // Durably creates an empty stray whose retention begins `now`, and returns its path.
  io::IoResult<std::string> make_stray(const PartitionName& name, const base::Uuid& topic_id,
                                       base::WallMs now);
  // Returns whether one was made since the last call.
  bool take_new_strays() { return has_new_strays_.exchange(false); }
  static constexpr std::string_view kStraySince = "-at";

  // ---- moving partitions between directories (log_directory_move.cc)
  // A copy that is being filled. `log` is null when this is only what was found.
  struct Future {
    PartitionName name;
    std::string path;
    std::unique_ptr<Log> log;
  };
  static bool fits_future_name(const PartitionName& name);
  // An empty copy that begins at `start`. EEXIST: the partition, or what may be it, is here. A
  // crash leaves it a future.
  io::IoResult<Future> create_future(const PartitionName& name, const base::Uuid& topic_id,
                                     base::Offset start, const LogConfig& config, base::WallMs now,
                                     base::Random& random);
  // Gives it the partition's name, with a mark that it does not count, and opens its log anew. A
  // crash makes it a future again.
  io::IoResult<void> place_future(Future& future, const base::Uuid& origin, base::WallMs now);
  // From now on what was placed counts, not what is in `origin`. Durable.
  io::IoResult<void> adopt_placed(const PartitionName& name, const base::Uuid& origin);
  // Nothing is in the origin any more. Durable.
  io::IoResult<void> forget_origin(const PartitionName& name);
  // Removes it, placed or not; a crash in between leaves a future or nothing.
  io::IoResult<void> discard_future(Future& future, base::Random& random);
  // Those that the process before left; not those of this one. Does not block.
  const std::vector<Future>& left_futures() const { return left_futures_; }
  // One that was left, of a partition that nobody has here: it is kept under a name that ends in
  // -stray.
  io::IoResult<void> set_aside(const Future& future);
  // What is marked as having moved here, and the id of where from.
  io::IoResult<std::vector<std::pair<PartitionName, base::Uuid>>> moved_here() const;
  io::IoResult<void> remove_trash(const std::string& path) { return disk_.remove_all(path); }
  io::IoResult<std::optional<MoveMark>> move_mark(const PartitionName& name) const;

  // Offsets to be written with the next checkpoint. Any thread, do not block.
  void note_recovery_point(const PartitionName& name, base::Offset offset);
  void note_start(const PartitionName& name, base::Offset offset);
  void note_high_watermark(const PartitionName& name, base::Offset offset);
  std::optional<base::Offset> start_of(const PartitionName& name) const;
  std::optional<base::Offset> high_watermark_of(const PartitionName& name) const;
  // Durable when they return. Failing takes the directory out of service, except for ENOSPC.
  io::IoResult<void> write_starts();           // before removals, and before DeleteRecords answers
  io::IoResult<void> write_recovery_points();  // every so often, and before a truncation
  io::IoResult<void> write_high_watermarks();

  // Removes the journal, writes all checkpoints and then the clean-shutdown marker. Every Log was
  // closed with success, its recovery point and start noted. `broker_epoch` is -1 when unknown.
  io::IoResult<void> close_clean(base::BrokerEpoch broker_epoch);

  std::string partition_path(const PartitionName& name) const {
    return path_ + "/" + name.to_string();
  }

 private:
  LogDirectory(io::Disk& disk, std::string path, base::Diag& diag, Options options,
               std::uint64_t secret);
  io::IoResult<void> load_identity(const std::string& cluster_id, base::BrokerId node_id,
                                   const base::Uuid& fresh);
  void hold_reserve();
  // Runs a write that the start needs, with the space of deleted files and of the reserve.
  io::IoResult<void> retry_with_freed_space(const std::function<io::IoResult<void>()>& work);
  io::IoResult<void> remove_deleted_files();
  void mark_file_system();
  io::IoResult<void> take_clean_marker();
  io::IoResult<void> load_checkpoints();
  io::IoResult<void> remove_leftovers();
  io::IoResult<void> rename_partition(const PartitionName& name, const std::string& to);
  io::IoResult<void> set_copies_aside(base::Random& random);
  io::IoResult<void> find_futures();
  std::string stray_path(const PartitionName& name, const base::Uuid& topic_id,
                         std::string_view tag) const;
  std::string future_path(const PartitionName& name, base::Random& random) const;
  io::IoResult<void> noted(io::IoResult<void> result);
  io::IoResult<void> write_checkpoint(OffsetCheckpoint& checkpoint);
  io::IoResult<void> make_place(const PartitionName& name, const std::string& path);
  io::IoResult<void> clear_place(const std::string& path);
  io::IoResult<void> write_metadata(const std::string& path, const base::Uuid& topic_id,
                                    Durable durable);
  void note_failure(const io::IoError& error);
  io::IoResult<bool> has_segments(const std::string& partition_path) const;

  io::Disk& plain_disk_;  // for the logs: records never use the reserve
  const std::string path_;
  io::ReserveDisk reserve_;
  io::Disk& disk_;  // reserve_, for the directory's own small writes
  SyncScope scope_;
  std::vector<std::string> neighbours_;  // the other log directories on this file system
  std::atomic<bool> nearly_full_{false};
  std::atomic<std::uint64_t> bytes_wanted_{0};
  base::Diag& diag_;
  std::unique_ptr<io::DirectoryLock> lock_;
  DirectoryIdentity identity_;
  bool was_clean_ = false;
  std::atomic<bool> had_damaged_journal_{false};
  LogHealth health_;
  FileCache files_;
  RecoveryDebt debt_;
  Journal journal_;
  std::vector<Future> left_futures_;
  LeftPartitions left_;
  OffsetCheckpoint recovery_points_;
  OffsetCheckpoint starts_;
  OffsetCheckpoint high_watermarks_;
  OffsetCheckpoint cleaned_at_start_;  // Only the cleaner writes this file.
  std::unique_ptr<Flusher> flusher_;
  std::atomic<std::int64_t> partition_count_{0};
  std::atomic<bool> has_new_strays_{false};
  std::atomic<bool> unsynced_{false};  // partitions were created with Durable::kLater
};

}  // namespace broker
