// Keeps the bucket up to date with one partition, for one leader epoch. Copier owns it on the home
// executor and runs its steps, one at a time. Destroying it ends the step that is under way.
//
//   load ──▶ compare with the log ──▶ claim ──▶ upload, rewrite or cut ──▶ commit ──▶ act
//
// Nothing local or remote is deleted because of a manifest until a listing has shown that no newer
// leader had claimed the partition when it was written (docs/internals/tiered-storage.md).
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/partition/partition.h"
#include "broker/partition/tier_state.h"
#include "broker/tier/copy/garbage.h"
#include "broker/tier/copy/manifest_table.h"
#include "broker/tier/copy/partition_losses.h"
#include "broker/tier/copy/partition_objects.h"
#include "broker/tier/core/manifest_edits.h"
#include "common/base/backoff.h"
#include "common/config/tier_config.h"
#include "common/io/task_scope.h"

namespace broker::tier {

// What the copiers of all partitions ask of their broker. Everything is called on the home executor
// and must not call back at once.
class CopyHost : public LossHost {
 public:
  // Returns the cluster's feature version.
  virtual std::int16_t level() const = 0;
  // Returns null while the metadata has none.
  virtual const meta::Bucket* bucket() const = 0;
  // Makes the new log start offset durable later. It is asked again if that fails.
  virtual void move_start(std::shared_ptr<Partition> partition, base::Offset start) = 0;
  virtual void raise_epoch(const Partition& partition, base::LeaderEpoch at_least) = 0;
  virtual void suspect_damage(const Partition& partition) = 0;
  // Counts the bytes against the quota and returns zero, or returns when to ask again.
  virtual base::Duration take_quota(std::uint64_t bytes) = 0;
  virtual void report_failure(const std::string& partition, const std::string& why) = 0;
};

struct CopyServices {
  PartitionObjects::Services objects;
  CopyHost& host;
  const config::TierConfig& config;
  const io::Clock& clock;
  base::Diag& diag;
  base::Random& random;
  ManifestTable& table;
  Garbage& garbage;
  CopyStats& stats;
  base::BrokerId self{0};
  std::size_t page_entries = kPageEntries;
  // This counts the segments that worker threads are verifying, and those may outlive the rest.
  std::shared_ptr<std::atomic<int>> export_count = std::make_shared<std::atomic<int>>(0);
};

class PartitionCopier {
 public:
  // What a copier passes on to that of the next epoch, if its broker goes on leading.
  struct Handover {
    std::shared_ptr<const Manifest> manifest;
    std::optional<base::Offset> reused_epoch_start;
    bool was_elected_uncleanly = false;
    std::optional<std::uint64_t> truncations_in_resync;
  };
  PartitionCopier(const CopyServices& services, std::shared_ptr<Partition> partition,
                  base::LeaderEpoch epoch, bool is_restored, Handover earlier);

  enum class Step : std::uint8_t {
    kNone,
    kLoad,
    kClaim,
    kContinue,         // The log continues at the manifest's end.
    kRewind,           // A mirror's log is truncated among its remote records.
    kCut,              // The manifest loses what is not the log's.
    kClear,            // The topic has left tiering.
    kRewrite,          // The manifest gets this leader's name, the log's start and `discard_from_`.
    kRecallProducers,  // The manifest ends in a gap of the log, which needs its producers.
    kEndTransactions,  // Their markers may have been in a gap that is given up.
    kUpload,
    kCommit,   // A manifest whose commit failed is written again.
    kAudit,    // The manifest is compared with the objects that the bucket has.
    kBridge,   // The manifest loses missing segments that somebody has given up.
    kRecopy,   // Missing segments are uploaded again from the disk.
    kReindex,  // A segment whose indexes are lost gets new ones.
    kMerge,
    kShorten,  // The manifest is cut only in memory.
    kSkip,     // A read-only cluster lets readers skip missing segments that are given up.
  };
  // Looks at the log, does what needs no request, and updates the table. It returns kNone while a
  // step runs, and during the backoff after a failure.
  Step next_step();
  // `done` is called when the step has ended, and must not destroy this object at once.
  void run(Step step, std::function<void()> done);

  const std::shared_ptr<Partition>& partition() const { return partition_; }
  base::LeaderEpoch epoch() const { return epoch_; }
  // Returns the manifest that readers may use, or null.
  const std::shared_ptr<const Manifest>& manifest() const { return served_; }
  // Returns the same if it was loaded in this epoch, so that retention may rely on it.
  std::shared_ptr<const Manifest> current_manifest() const { return agrees_ ? served_ : nullptr; }
  Handover hand_over(base::LeaderEpoch next_epoch) const;
  void set_due_end(base::Offset end) { due_end_ = end; }
  // This is the epoch of the partition's last unclean election, or 0.
  void set_unclean_epoch(base::LeaderEpoch epoch) {
    unclean_epoch_ = epoch;
    if (epoch == epoch_ && epoch.value() > 0) was_elected_uncleanly_ = true;
  }
  // A client waits for the manifest. This lasts until it is loaded and agrees with the log.
  void set_wanted() { is_wanted_ = true; }
  bool is_wanted() const { return is_wanted_; }
  // A read has failed, or the metadata has a gap of this partition.
  void want_audit();
  // The next audit also reads the indexes of the segment whose key is in this error of a read.
  void suspect(std::string error) { read_error_ = std::move(error); }

 private:
  // partition_copier.cc decides.
  Step choose(const TierState& state);
  Step leave_tiering(const TierState& state);
  std::optional<LeaderLog> read_log();
  Step reconcile(const TierState& state);
  Step drop_discarded();
  Step accept_manifest(const TierState& state);
  bool has_stored_discard() const;
  std::optional<base::Offset> discard_to_store() const;
  bool discards_listed() const { return discard_from_ && *discard_from_ < manifest_->end; }
  Step keep_up(const TierState& state);
  Step after_claim(Step step) const { return is_claimed_ ? step : Step::kClaim; }
  void lower_copied(const TierState& state, base::Offset copied);
  base::Offset due_end(const TierState& state) const;
  void serve(std::shared_ptr<const Manifest> manifest);
  void publish(const TierState& state);
  void note_problem(std::string why);
  void fail(const std::string& why);

  // partition_copier_gaps.cc deals with what is missing from the bucket.
  using Loaded = PartitionObjects::Loaded;
  io::Task<CopyResult<Loaded>> load_complete(std::vector<meta::BucketAncestor> generations);
  CopyResult<Loaded> reach_restored_end(Loaded loaded);
  bool pass_gap(const TierState& state);
  void report_gap(const TierState& state);
  void report_unclean_election(const TierState& state);
  io::Task<CopyResult<>> audit();
  io::Task<CopyResult<>> add_damaged_indexes(std::vector<RemoteSegment>* unindexed);
  void report_missing();
  std::string why_missing(const OffsetRange& run) const;
  bool keeps_local_records(const TierState& state, bool is_untold);

  // partition_copier_repair.cc replaces the entries of missing segments.
  Step mend_missing(const TierState& state);
  io::Task<CopyResult<>> repair();
  const RemoteSegment* next_to_reindex() const;
  io::Task<CopyResult<>> reindex();

  // partition_copier_read_only.cc changes the manifest only in memory, for drills and clones.
  Step serve_read_only(const TierState& state, const Lineage& lineage);
  io::Task<CopyResult<>> shorten();
  io::Task<CopyResult<>> skip();
  std::shared_ptr<const Manifest> without_skipped(std::shared_ptr<const Manifest> manifest) const;

  // partition_copier_markers.cc ends the transactions of gaps that are given up.
  bool may_lack_markers() const;
  io::Task<CopyResult<>> end_transactions();
  io::Task<CopyResult<std::optional<RemoteSegment>>> put_markers(OffsetRange gap,
                                                                 std::vector<RemoteEpoch> epochs);

  // partition_copier_merge.cc merges small segments.
  std::vector<RemoteSegment> segments_to_merge();
  io::Task<CopyResult<>> merge();

  // partition_copier_upload.cc uploads local segments.
  using Exported = io::IoResult<std::optional<SegmentExport>>;
  io::Task<Exported> export_range(OffsetRange range);
  // Waits for the quota. It returns null if the log does not have the range in closed segments.
  io::Task<CopyResult<std::shared_ptr<const SegmentExport>>> export_for_upload(OffsetRange offsets);
  io::Task<CopyResult<>> upload();

  // partition_copier_steps.cc acts.
  io::Task<void> run_and_report(Step step, std::function<void()> done);
  io::Task<CopyResult<>> task_of(Step step);
  io::Task<CopyResult<>> load();
  io::Task<CopyResult<>> claim();
  io::Task<CopyResult<>> continue_log();
  io::Task<CopyResult<>> rewind_log();
  io::Task<CopyResult<>> continue_behind(std::shared_ptr<const Manifest> manifest);
  io::Task<CopyResult<Manifest>> manifest_below(base::Offset end);
  io::Task<CopyResult<>> recall_producers();
  io::Task<CopyResult<>> cut_manifest();
  bool has_discarded_unlisted();
  io::Task<CopyResult<>> rewrite(bool clears);
  io::Task<CopyResult<>> commit(Manifest next);
  io::Task<CopyResult<>> write_pending();
  void discard_superseded(const Manifest& next);
  bool keeps_cut_records() const;
  void pause();
  void discard(std::vector<std::string> keys);
  std::unexpected<CopyError> yield_to(const ManifestName& newer);
  ManifestName name_at(std::uint32_t sequence) const;
  base::Uuid next_id() const;

  const CopyServices& services_;
  const std::shared_ptr<Partition> partition_;
  const base::LeaderEpoch epoch_;
  const bool is_restored_;
  std::int64_t generation_ = 0;
  // These two are reset once the election is reported.
  base::LeaderEpoch unclean_epoch_{0};
  bool was_elected_uncleanly_ = false;

  std::shared_ptr<const Manifest> manifest_;  // is the last one loaded or committed, or null
  std::shared_ptr<const Manifest> served_;
  std::shared_ptr<const Manifest> pending_;  // may or may not be in the bucket
  std::vector<ManifestName> names_;          // are in the bucket, newest first
  std::uint32_t sequence_ = 0;               // of the last commit
  bool has_sent_claim_ = false;
  bool is_claimed_ = false;
  bool is_committed_ = false;  // `manifest_` is this leader's own.
  bool is_fenced_ = false;
  bool agrees_ = false;  // with the log, as it was after `truncations_`
  bool has_agreed_ = false;
  std::uint64_t truncations_ = 0;
  bool is_within_log_ = false;  // The manifest agrees, or only lacks records.
  // That was last so in a resync, after this many truncations. Later ones have discarded records,
  // which a manifest that ends at a gap does not say.
  std::optional<std::uint64_t> truncations_in_resync_;
  std::optional<base::Offset> discard_from_;      // See TierState.
  std::optional<base::Offset> may_discard_from_;  // See CopierReport.
  base::Offset diverged_at_{0};
  // The bucket had seen the epoch in which this broker appended from here on, so the metadata was
  // rolled back.
  std::optional<base::Offset> reused_epoch_start_;
  base::Offset gap_end_{0};       // The records between the manifest's end and here are given up.
  base::Offset compared_end_{0};  // The log ended here when it was last compared.
  base::Instant committed_at_ = base::Instant::min();

  bool awaits_objects_ = false;        // A later manifest may still arrive, so it is loaded again.
  bool is_edited_ = false;             // The manifest in memory may differ from the stored one.
  int lossy_loads_ = 0;                // So many loads in a row have found a manifest missing.
  bool replaces_manifest_ = false;     // Somebody has given up the one in the bucket.
  std::vector<OffsetRange> missing_;   // The last audit has not found the objects of these.
  std::vector<OffsetRange> given_up_;  // These of them were given up when it ended.
  std::vector<RemoteSegment> unindexed_;  // It has found their records, but no indexes.
  std::set<base::Uuid> unindexable_;      // The indexes of these cannot be rebuilt.
  OffsetRange repaired_{};                // The next repair replaces the entries of these offsets.
  base::Offset recopied_from_{0};         // It uploads those from here on, and bridges the others.
  std::vector<OffsetRange> skipped_;      // A read-only cluster serves its manifest without these.
  std::string read_error_;
  base::Instant audited_at_ = base::Instant::min();
  base::Instant audit_at_ = base::Instant::max();
  base::Offset merge_from_{0};
  base::Instant merge_at_ = base::Instant::min();

  base::Offset due_end_{0};
  base::Offset due_from_{-1};  // The segment with this offset has been due since `due_since_ms_`.
  base::WallMs due_since_ms_ = 0;
  bool is_wanted_ = false;
  bool is_running_ = false;
  // The bucket has failed the last step, when the broker had copied this many segments.
  std::optional<std::uint64_t> failed_after_segments_;
  OffsetRange without_markers_{};  // No transaction of the manifest ends in this gap.
  base::Backoff backoff_;
  base::Instant retry_at_ = base::Instant::min();
  CopyStatus status_;

  PartitionLosses losses_;
  PartitionObjects objects_;
  io::TaskScope scope_;
};

}  // namespace broker::tier
