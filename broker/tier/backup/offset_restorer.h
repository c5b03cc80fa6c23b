// The last stage of a restore: it chooses the offsets, writes the compacted topics, commits the
// groups and records the report. It lives on the home executor. What the new cluster does not
// accept becomes a loss, and the rest goes on.
#pragma once

#include <memory>
#include <set>
#include <string>

#include "broker/tier/backup/bucket_calls.h"
#include "broker/tier/backup/restore_patience.h"
#include "broker/tier/core/restore_report.h"
#include "common/client/group_offsets.h"

namespace broker::tier {

class OffsetRestorer {
 public:
  OffsetRestorer(BucketCalls& calls, const BackupName& name, proto::Backup backup,
                 RestoredRanges ranges);

  // After an error, the next call continues.
  io::Task<Try<void>> run(meta::Bucket bucket);
  // It has the backup as the new cluster has it, once run() has succeeded.
  const Rewind& rewind() const { return *rewind_; }

 private:
  io::Task<Try<void>> go_back(meta::Bucket bucket);
  io::Task<Try<void>> write_tables(meta::Bucket bucket);
  io::Task<Try<void>> restore_table(meta::Bucket bucket, const proto::BackupTable* table);
  io::Task<Try<void>> commit_groups(meta::Bucket bucket);
  io::Task<Try<void>> commit_group(const proto::BackupGroup* group);
  io::Task<Try<void>> commit(const proto::BackupGroup* group, client::CommittedOffsets offsets);
  void add_group_failure(const std::string& group, std::string message);
  Try<void> report();

  BucketCalls& calls_;
  RestorePatience patience_;
  const std::shared_ptr<Rewind> rewind_;
  BackupName reached_;  // The rewind has come to this backup.
  RestoreFacts facts_;
  proto::Backup written_;  // It has only tables.
  std::set<base::Uuid> finished_tables_;
  bool are_offsets_placed_ = false;
  std::set<std::string> finished_groups_;
  bool is_report_logged_ = false;
};

}  // namespace broker::tier
