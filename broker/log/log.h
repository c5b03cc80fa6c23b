// The log of one partition: a directory of segments in Apache Kafka's layout, byte for byte
// (docs/internals/log_format.md). Owned by node::Partition, used under the partition's lock, by one
// thread at a time. No clock: time is an argument. No call but open, recover and close blocks for
// longer than a write into the page cache or a read of what is cached, except where it says so.
//
// Invariants: start <= durable end <= end after a flush, start <= local start <= end always;
// batches are stored as given, except for base offset and leader epoch; an offset once given is
// never given again unless the log was truncated; once a write failed, nothing more is appended.
//
// How bytes become durable: append writes into the page cache and take_unflushed() says what has to
// be synced, elsewhere (Flusher). How files go: retention/retention.h proposes, advance_start()
// moves the start, the owner makes it durable (LogDirectory), mark_start_durable() and
// take_removals() give back what may now be removed, elsewhere.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "broker/log/compaction/compact_filter.h"
#include "broker/log/compaction/compact_plan.h"
#include "broker/log/compaction/compact_swap.h"
#include "broker/log/directories/log_health.h"
#include "broker/log/durability/flush_batch.h"
#include "broker/log/log_config.h"
#include "broker/log/log_slice.h"
#include "broker/log/offset_lookup.h"
#include "broker/log/recovery/open_hints.h"
#include "broker/log/recovery/recovery_debt.h"
#include "broker/log/segments/epoch_cache.h"
#include "broker/log/segments/file_cache.h"
#include "broker/log/segments/gap.h"
#include "broker/log/segments/index_search.h"
#include "broker/log/segments/recent_batches.h"
#include "broker/log/segments/segment.h"
#include "broker/log/segments/uncopied.h"
#include "broker/producer/aborted.h"
#include "broker/producer/producer_states.h"
#include "common/base/bytes.h"
#include "common/base/diag.h"
#include "common/base/ids.h"
#include "common/base/time.h"
#include "common/base/uuid.h"
#include "common/io/disk.h"
#include "common/io/net.h"
#include "common/record/batch_view.h"

namespace broker {

class Journal;
class LocalStartWrite;
class SegmentExporter;
struct LogBase;

// What logs of one directory share. All of it outlives them.
struct LogServices {
  io::Disk& disk;
  FileCache& files;
  LogHealth& health;
  base::Diag& diag;
  RecoveryDebt* debt = nullptr;  // none: nobody counts
  Journal* journal = nullptr;
};

// Files to remove once nobody can need them any more; see take_removals().
struct Removal {
  std::string directory;
  std::vector<Upkeep::SideFile> snapshots;  // of producers: what goes with the files must be kept
  std::vector<std::pair<std::string, std::string>> renames;  // from, to (*.deleted)
  std::vector<std::string> files;                            // their names after that

  bool empty() const { return files.empty(); }
  // Blocking, elsewhere: at once ...
  io::IoResult<void> rename_all(io::Disk& disk) const;
  // ... and after file.delete.delay.ms. What is missing is fine.
  io::IoResult<void> remove_all(io::Disk& disk) const;
};

// One segment as it is at present, for checking and repairing its batches without the lock.
struct SegmentView {
  std::shared_ptr<Segment> segment;
  SegmentFacts facts;
  std::uint64_t truncations = 0;
};

class Log {
 public:
  struct Opened;

  // Opens what is in `directory` (which exists), scanning what is not known to be durable. Blocks.
  // Errors: EBADMSG damaged below the recovery point; else those of the disk.
  static io::IoResult<Opened> open(const LogServices& services, std::string directory,
                                   const LogConfig& config, const OpenHints& hints);
  // A new one in a directory that was just made for it and has no segments. Touches no file.
  static std::unique_ptr<Log> create(const LogServices& services, std::string directory,
                                     const LogConfig& config, const base::Uuid& topic_id,
                                     base::WallMs now);
  ~Log();
  Log(const Log&) = delete;
  Log& operator=(const Log&) = delete;

  // Ends a log whose process ends cleanly: writes indexes and producer snapshot, syncs all. Blocks.
  // Only accessors and close() may be called afterwards. No flush of it is under way.
  io::IoResult<void> close();
  // The same in halves. Between them, the caller syncs the batch, if any, and runs its upkeep.
  io::IoResult<std::optional<FlushBatch>> begin_close();
  io::IoResult<void> finish_close(const FlushBatch& batch);

  // Appends batches that were validated (record/validate.h; sequences with producers().check()),
  // one after the other: writes base offset and leader epoch into each. One write for all of them
  // and one more for each roll between them. On success each batch's base offset is in its bytes.
  // ENOSPC: the log is as before, and appending may succeed later. EMSGSIZE: a batch is larger than
  // segment.bytes; nothing was appended. Any other failure takes the log out of service: failed().
  io::IoResult<AppendResult> append(std::span<const base::MutableBytes> batches,
                                    base::LeaderEpoch leader_epoch, base::WallMs now);
  // Appends what a leader (or Kafka) has already given offsets and epochs; offsets must not fall
  // below end_offset() (EINVAL), gaps are kept.
  io::IoResult<AppendResult> append_as_follower(std::span<const base::BytesView> batches,
                                                base::WallMs now);

  // Whole batches from the one that contains `spec.from` on (the next one, if that offset was
  // compacted away). Never reaches beyond one segment. ERANGE: from is not in [local start, end].
  io::IoResult<LogSlice> read(const ReadSpec& spec);

  // Prepares a search for the first record with a timestamp at or above `timestamp`, with
  // offset in [start, upper_bound). Cheap; run() the result without the lock, elsewhere: it may
  // read cold data and decompresses at most one batch.
  OffsetLookup prepare_lookup(base::WallMs timestamp, base::Offset upper_bound) const;
  // The record with the largest timestamp (ListOffsets -3), likewise.
  OffsetLookup prepare_max_timestamp(base::Offset upper_bound) const;

  base::Offset start_offset() const { return start_; }
  base::Offset end_offset() const { return end_; }
  // Everything below is on the medium, exclusive.
  base::Offset durable_end() const { return durable_end_; }
  // For the checkpoint: recovery needs to look at nothing below.
  base::Offset recovery_point();
  std::uint64_t size_bytes() const;
  std::size_t segment_count() const { return segments_.size(); }
  const std::string& directory() const { return directory_; }
  const LogServices& services() const { return services_; }
  const LogConfig& config() const { return config_; }
  void set_config(const LogConfig& config);
  std::optional<base::Uuid> topic_id() const { return topic_id_; }
  // Set once a write failed: every later append is refused with it.
  const std::optional<io::IoError>& failed() const { return failed_; }

  // These describe a segment by its index, which is below segment_count(). The facts have no
  // timestamps, because largest_timestamp() may have to read the last entry of a time index.
  SegmentFacts segment_facts(std::size_t index) const;
  io::IoResult<base::WallMs> largest_timestamp(std::size_t index);
  // Begins a new active segment, so that the present one can be removed. An empty one stays.
  void roll_for_removal(base::WallMs now);
  // The log starts at `offset` from now on (DeleteRecords, retention, a follower's leader); never
  // moves back. ERANGE: above end_offset().
  io::IoResult<void> advance_start(base::Offset offset);
  base::Offset durable_start() const { return durable_start_; }
  // The start up to `offset` has been made durable (log-start-offset-checkpoint).
  void mark_start_durable(base::Offset offset);
  // Takes segments wholly below the durable start out of the log and says which files to remove.
  Removal take_removals();

  // Follower truncation: nothing at or above `offset` remains, nor a batch that reaches there; if
  // that batch begins below the local start, the log starts over at its start. Before this, the
  // owner has made a recovery point at or below `offset` durable. Blocks (it waits for the medium).
  io::IoResult<void> truncate_to(base::Offset offset, base::WallMs now);
  // Drops everything; the next record gets `offset`. The owner has made recovery point 0 durable.
  // If `keep_in` names a directory, the segments are moved there.
  io::IoResult<void> truncate_fully_and_start_at(base::Offset offset, base::WallMs now,
                                                 const std::string& keep_in = {});

  // Returns the first gap that ends above `from`. Reads, searches and exports that reach a gap fail
  // with ENODATA. A truncation must not end the log in or directly behind one.
  std::optional<Gap> next_gap(base::Offset from = base::Offset(0)) const;
  // Until the log is told the producers' state at a gap, any transaction may end in it. If `at` is
  // inside the gap, that becomes two.
  void set_producers_in_gap(base::Offset at, ProducerStates& producers);
  bool knows_producers_at(const Gap& gap) const;
  // Makes a gap of each rolled segment whose file is gone, and returns whether there was one. A
  // transaction index that is gone takes the log directory offline.
  bool note_lost_files();
  // Returns the producers' state at the base of a segment, if there is an intact snapshot of it.
  io::IoResult<std::optional<base::Bytes>> stored_snapshot(base::Offset offset) const;

  const EpochCache& epochs() const { return epochs_; }
  // The owner became leader in `leader_epoch`, or learnt of an epoch: it starts at the log's end.
  void assign_epoch(base::LeaderEpoch leader_epoch, base::Offset start);
  // The owner follows from now on: epochs without a record here are not the leader's.
  void drop_empty_epochs();
  std::optional<EpochStart> end_offset_for_epoch(base::LeaderEpoch asked) const {
    return epochs_.end_offset_for(asked, end_);
  }

  // This is a copy of `from`, up to the same end: takes over what its batches do not tell any more,
  // of producers and of epochs. `from` is used no more. What was taken from it to be flushed, or to
  // be compacted, does not fit this one.
  void take_over(Log& from);

  ProducerStates& producers() { return producers_; }
  const ProducerStates& producers() const { return producers_; }
  // Aborted transactions that overlap [from, to), by the offset of their markers. May read the
  // (small) .txnindex of the segments concerned.
  io::IoResult<std::vector<AbortedTxn>> aborted_transactions(base::Offset from, base::Offset to);

  // ---- compaction (cleaning.h); log_compact.cc
  // What may be compacted: the rolled segments whose indexes are in their files, from the first on.
  // May read the end of each one's time index when `with_times`.
  io::IoResult<CompactionView> compaction_view(bool with_times);
  LastOfProducers last_of_producers() const;
  CompactionState& compaction() { return compaction_; }
  io::IoResult<void> store_compaction_marks(const CompactionMarks& marks);  // This blocks.
  // `swap` was prepared and is going to run. False: its segments are not the log's any more, or
  // another one is under way; it must not run.
  bool begin_swap(const std::shared_ptr<SegmentSwap>& swap);
  // Takes note of a swap that has ended.
  void collect_swap();
  void finish_swap();  // This waits for a swap that runs, and prevents one that has not begun.
  // No compaction or local retention from now on: the partition is deleted. Waits for one that is
  // under way.
  void stop_compaction();
  // The segment that holds `offset`, or the first one. Nothing at the log end offset, and once the
  // log is closed, deleted or failed.
  std::optional<SegmentView> segment_view(base::Offset offset);
  // Grows when offsets are given anew.
  std::uint64_t truncations() const { return truncations_; }

  // ---- tiered storage (log_tiers.cc). The records below the local start offset are not here.
  base::Offset local_start_offset() const { return std::max(start_, local_start_); }
  // The records below this offset have a copy elsewhere. It is unknown after a restart.
  std::optional<base::Offset> copied_offset() const { return copied_; }
  void set_copied(std::optional<base::Offset> copied);
  Uncopied uncopied(base::Offset upper_bound) const;
  // Returns when the segment, which is not the active one, was closed, or else opened.
  base::WallMs closed_at(std::size_t index) const { return segments_[index + 1]->created; }
  // Closes the active segment if it is due to be copied or freed, and returns whether it did.
  bool roll_for_copy(base::WallMs now, bool leads, bool wants_space = false);
  // Returns false if no closed segment has records from `from` on and ends at or below the bound.
  // This reads indexes and a snapshot.
  io::IoResult<bool> prepare_export(base::Offset from, base::Offset upper_bound,
                                    SegmentExporter& exporter);
  // Returns null if no copied segment ends at or below `offset`. Once the caller has run the write,
  // take_removals() moves the local start offset and gives those segments.
  std::shared_ptr<LocalStartWrite> prepare_local_start(base::Offset offset);
  io::IoResult<LogBase> log_base() const;  // This reads a snapshot.
  // Makes an empty log, which must not end above `from.start`, continue at `from.local_start`. This
  // blocks. A crash leaves it empty or done.
  io::IoResult<void> start_at(const LogBase& from, base::WallMs now);

  // Everything that must reach the medium for the log to be durable up to its end now. Empty when
  // nothing is to do. Any number may be under way; each is marked when its work has succeeded.
  FlushBatch take_unflushed();
  // All that is not durable is a small append to a file that is.
  bool fits_journal() const;
  // That append, for Journal::write(); nothing when it does not fit.
  std::optional<FlushBatch> take_unjournaled();
  // The whole pages that were appended since the last time, once they are `least` bytes.
  std::optional<WrittenRange> take_written(std::uint64_t least);
  void mark_flushed(const FlushBatch& batch);
  // True when a flush would do something: also when only a rolled segment is to be sealed.
  bool wants_flush() const;
  // take_unflushed() would hand out upkeep.
  bool wants_upkeep();
  // A rolled segment's indexes are not in their files yet.
  bool has_unsealed_segment() const {
    return segments_.size() > 1 && !segments_[segments_.size() - 2]->sealed;
  }
  // What makes recovery begin at the end as it is now, if that spares it `least` bytes or more;
  // else, or while an earlier one runs, null. The caller runs it: run_together().
  std::shared_ptr<Upkeep> take_checkpoint(std::uint64_t least);

 private:
  friend class Recovery;
  Log(const LogServices& services, std::string directory, const LogConfig& config);

  // One segment's share of an append: batches [first, end) of it, written in one piece.
  struct Share;
  struct Append;
  io::IoResult<void> may_append() const;
  io::IoResult<AppendResult> append_stamped(std::span<const base::BytesView> batches,
                                            base::WallMs now);
  io::IoResult<void> write_shares(Append& append, base::WallMs now);
  io::IoResult<void> write_share(Append& append, Share& share, std::size_t end);
  void take_back(Append& append);
  void take_in(Append& append, base::WallMs now);
  bool must_roll(const Segment& segment, const record::BatchView& batch, base::WallMs now) const;
  std::int64_t jitter_ms(const Segment& segment) const;
  io::IoResult<void> ensure_file(Segment& segment);
  std::shared_ptr<Segment> make_segment(base::Offset base_offset, base::WallMs now) const;
  io::IoError fail(io::IoError error);

  std::size_t index_of(base::Offset offset) const;
  base::Offset end_of(std::size_t index) const;
  Segment& active() { return *segments_.back(); }
  const Segment& active() const { return *segments_.back(); }
  io::IoResult<Found<BatchPlace>> find_batch(std::size_t index, base::Offset offset,
                                             Wait wait) const;
  io::IoResult<std::optional<std::uint64_t>> position_of(std::size_t index, base::Offset bound,
                                                         Wait wait, LogSlice& slice) const;

  io::IoResult<bool> cut_straddles_start(base::Offset offset) const;
  io::IoResult<void> leave_journal();
  io::IoResult<void> remove_newest_segment(const std::string& keep_in = {});
  io::IoResult<void> cut_active(base::Offset offset);
  io::IoResult<void> cut_indexes(Segment& segment, base::Offset end);
  io::IoResult<void> remove_snapshots_above(base::Offset offset);
  io::IoResult<void> load_active_state(Segment& segment);
  io::IoResult<void> write_epochs();
  io::IoResult<void> truncated(io::IoResult<void> result);
  // Producers as of `end_`: the newest snapshot at or below `missing_from` that reads, then the
  // batches behind it. Aborted transactions that end at or above `missing_from` are added to their
  // segments' indexes.
  bool is_snapshot_intact(base::Offset offset, base::WallMs now) const;
  io::IoResult<void> rebuild_producers(base::Offset missing_from, base::WallMs now);
  io::IoResult<base::Offset> load_newest_snapshot(base::Offset limit, base::WallMs now);
  // Batches of known producers that end below `before`: what a snapshot of that offset leaves out.
  io::IoResult<void> recall_batches(base::Offset before);
  io::IoResult<void> recall_segment(const Segment& segment, base::Offset before,
                                    std::uint64_t bytes);
  io::IoResult<void> replay(std::size_t index, base::Offset from, base::Offset missing_from,
                            base::WallMs now);

  base::Offset skip_without_aborts(base::Offset offset);
  void note_without_aborts(base::Offset from, base::Offset to);

  std::optional<Gap> gap_in(std::size_t index) const;
  io::IoError gap_error(const Gap& gap) const;
  void insert_gap(std::size_t index, std::shared_ptr<Segment> segment);

  io::IoResult<base::Bytes> snapshot_at(base::Offset offset) const;
  void collect_local_start();
  io::IoResult<void> reset_local_start(base::Offset local_start);

  io::IoResult<void> lower_clean_end(base::Offset end);
  bool upkeep_due() const;
  // How much of the active segment goes along: its indexes only when they are far behind, always,
  // or with the entries that end a segment.
  enum class ActiveIndexes : std::uint8_t { kWhenDue, kAlways, kClosing };
  std::shared_ptr<Upkeep> make_upkeep(ActiveIndexes active_indexes);
  void add_indexes(Upkeep& upkeep, const std::shared_ptr<Segment>& segment, bool sealing) const;
  void collect_upkeep();

  const LogServices services_;
  const std::string directory_;
  LogConfig config_;
  std::optional<base::Uuid> topic_id_;
  std::vector<std::shared_ptr<Segment>> segments_;  // by base offset, never empty; last is active
  std::vector<base::Offset> snapshots_;             // producer snapshots on disk, rising
  base::Offset start_{0};
  base::Offset durable_start_{0};
  base::Offset local_start_{0};  // as .moldau-local-start has it; the start may have passed it
  std::shared_ptr<LocalStartWrite> local_start_write_;  // handed out, its success not seen yet
  std::optional<base::Offset> copied_;
  base::Offset end_{0};
  base::Offset durable_end_{0};
  EpochCache epochs_;
  std::uint64_t epochs_version_ = 0;  // grows with each change
  std::uint64_t epochs_written_ = 0;  // the version that is in the file
  std::optional<base::Offset> epochs_unsaved_from_;
  ProducerStates producers_;
  CompactionState compaction_;
  bool had_gap_ = false;  // Without it, next_gap() need not look at the segments.
  RecentBatches recent_;
  // Ranges of offsets [key, value) that are known to have no abort marker; none touches another.
  // Only a truncation can make them wrong.
  std::map<base::Offset, base::Offset> without_aborts_;
  std::uint64_t without_aborts_truncations_ = 0;
  std::vector<base::BytesView> parts_;  // of the write under way: kept for its memory
  std::shared_ptr<Upkeep> upkeep_;      // handed out, its end not seen yet
  std::shared_ptr<SegmentSwap> swap_;   // likewise
  std::optional<io::IoError> failed_;
  bool names_dirty_ = false;  // a segment's file was created since the last flush
  std::uint64_t names_version_ = 0;
  std::uint64_t truncations_ = 0;
  std::optional<base::Offset> clean_end_;  // where a clean end of the process before left it
  bool closed_ = false;
  bool compaction_stopped_ = false;
};

struct Log::Opened {
  std::unique_ptr<Log> log;
  RecoveryReport report;
};

}  // namespace broker
