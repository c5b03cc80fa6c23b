// The part of a partition that knows tiered storage: what the copier may have, and how a leader
// that may lack records of the bucket waits for its manifest. Any thread may call it.
#pragma once

#include <atomic>
#include <expected>
#include <optional>

#include "broker/partition/tier_state.h"
#include "broker/replica/truncation.h"
#include "common/io/disk.h"
#include "common/wire/error_code.h"

namespace broker {

class LockedPartition;
class Partition;
struct SegmentExport;

class PartitionTiers {
 public:
  explicit PartitionTiers(Partition& partition) : partition_(partition) {}

  TierState state();
  void report(base::LeaderEpoch leader_epoch, const CopierReport& report);
  // The records below `copied` are in the leader's manifest, or in a recorded loss. Returns false
  // unless the replica leads in that epoch.
  bool set_copied(base::LeaderEpoch leader_epoch, base::Offset copied);
  // Closes the active segment if it is due to be copied or freed.
  void roll_for_upload(base::WallMs now);
  // Returns the leader's records from `from` to the end of their segment, or nothing until that is
  // closed and stable. This reads them all, mostly without the lock. EBADMSG: one is damaged.
  io::IoResult<std::optional<SegmentExport>> export_segment(
      base::LeaderEpoch leader_epoch, base::Offset from,
      base::Offset until = base::Offset(INT64_MAX));
  // Returns what a follower below the leader's local start offset needs. This reads a small file.
  std::expected<LogBase, wire::ErrorCode> log_base(base::LeaderEpoch leader_epoch);
  // A leader that awaits its manifest serves nothing until this is called, or until it has
  // truncated its log with skipping_to().
  void end_manifest_wait(base::LeaderEpoch leader_epoch);
  // Makes the leader await its manifest without a limit, also in later epochs. One that already
  // serves stops, unless its ISR is changing, so call this for as long as the reason lasts.
  void hold_for_manifest(base::LeaderEpoch leader_epoch);
  // A client was refused. If the leader waits for its manifest, that is loaded before others.
  void want_manifest();
  static void want_manifest(LockedPartition& locked);
  // Returns whether the copier of a mirror must act before this truncation, and then asks it to.
  bool defers_truncation(LockedPartition& locked, const Truncation& cut) const;
  // Ends a wait that is over, and gives up the remote records of a topic that has left tiering.
  void reconcile(LockedPartition& locked);

 private:
  void limit_manifest_wait(LockedPartition& locked) const;

  Partition& partition_;
  // The partition's lock guards these three.
  base::LeaderEpoch reported_in_{-1};
  CopierReport report_;
  std::optional<base::WallMs> bucket_failing_since_;
  std::atomic<bool> has_reported_untiered_{false};
};

// Returns the reason with which a log continues behind the remote records that `from` describes.
SkipsRemote skipping_to(LogBase from);

}  // namespace broker
