// Finds out where the tiered partitions of a restore end. It lives on the home executor.
//
// A partition whose objects are missing counts as ending where the backup knew it to be copied. A
// gap up to that offset keeps its leader from opening it below, so its groups keep their offsets.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "broker/tier/backup/bucket_calls.h"
#include "broker/tier/backup/leader_offsets.h"
#include "broker/tier/backup/restore_patience.h"
#include "common/meta/tier/loss.h"

namespace broker::tier {

class RestoredEnds {
 public:
  // Both outlive it. Repeat each call until it succeeds.
  RestoredEnds(BucketCalls& calls, const proto::Backup& backup);

  // Call this before the topics are created, because only the backup tells what a folder lacks.
  io::Task<Try<void>> hold_incomplete_folders(meta::Bucket bucket);
  io::Task<Try<RestoredRanges>> find(meta::Bucket bucket);

 private:
  io::Task<void> look_for_manifest(const meta::Bucket* bucket, meta::Loss gap);
  meta::Loss gap_of(const std::string& topic, const BackupPartition& where);
  Try<RestoredRanges> hold(const BackupPartitions& partitions, const meta::Image& image);

  BucketCalls& calls_;
  const proto::Backup& backup_;
  ProgressByPartition progress_;
  LeaderOffsets highest_commits_;
  RestorePatience patience_;
  BackupPartitions listed_;
  std::vector<meta::Loss> incomplete_folders_;
  RestoredRanges ranges_;  // The leaders have told these.
};

// Succeeds once the metadata has the losses, or has no room. The broker then goes on sending them.
Try<void> record_losses(Node& node, const std::vector<meta::Loss>& losses);

}  // namespace broker::tier
