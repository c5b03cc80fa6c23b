// Restores a backup into a new cluster. It lives on the home executor. The stage is in the metadata
// and each stage can be repeated, so any broker can continue what another has begun:
//
//   kRequested  Each broker with moldau.s3.restore chooses the backup and takes over the prefix.
//   kMetadata   meta::backup_broker() has the controller create the users, configs and topics.
//   kOffsets    It writes the compacted topics, the offsets and the report, and then the first
//   backup.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "broker/tier/backup/backup_writer.h"
#include "broker/tier/backup/bucket_calls.h"
#include "broker/tier/backup/offset_restorer.h"
#include "broker/tier/backup/prefix_claim.h"
#include "broker/tier/backup/restored_ends.h"

namespace broker::tier {

class Restorer {
 public:
  Restorer(BucketCalls& calls, BackupWriter& writer)
      : calls_(calls), writer_(writer), claim_(calls) {}

  // Works on the stage of `bucket`. An error that is not retriable refuses the restore.
  io::Task<Try<void>> step(meta::Bucket bucket);

 private:
  io::Task<Try<void>> take_over(meta::Bucket bucket);
  io::Task<Try<BackupName>> choose_backup(std::int64_t generation_end);
  io::Task<Try<bool>> load(std::string key);
  Try<void> check_brokers_have_joined();
  io::Task<Try<void>> restore_metadata(meta::Bucket bucket);
  io::Task<Try<void>> restore_part(meta::Bucket bucket, proto::BackupMetadata part);
  io::Task<Try<void>> restore_offsets(meta::Bucket bucket);

  BucketCalls& calls_;
  BackupWriter& writer_;
  PrefixClaim claim_;
  std::string backup_key_;
  proto::Backup backup_;  // It was read from `backup_key_`.
  std::size_t broker_count_ = 0;
  base::Instant broker_joined_at_{};
  // These exist only while this broker carries out their stages.
  std::unique_ptr<RestoredEnds> ends_;
  std::unique_ptr<OffsetRestorer> offsets_;
};

}  // namespace broker::tier
