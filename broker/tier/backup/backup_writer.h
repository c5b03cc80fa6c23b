// Writes the cluster's backup to the bucket when it has changed, and thins out the older ones. It
// lives on the home executor, and only the one of meta::backup_broker() works.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "broker/tier/backup/bucket_calls.h"
#include "broker/tier/backup/ownership.h"
#include "broker/tier/backup/tables.h"
#include "broker/tier/core/rewind.h"

namespace broker::tier {

class BackupWriter {
 public:
  BackupWriter(BucketCalls& calls, const Ownership& ownership)
      : calls_(calls), ownership_(ownership) {}

  struct Outcome {
    std::optional<std::uint64_t> written_size;  // It is absent if nothing had changed.
    // This says which groups or topics could not be read. They are as in the previous backup.
    Try<void> completeness;
  };
  io::Task<Try<Outcome>> back_up(meta::Bucket bucket);
  // Call this when another broker may write backups.
  void forget();
  // What the next backup cannot read, it takes from the restore.
  void continue_from(const Rewind& restore);

 private:
  io::Task<Try<void>> load_previous(meta::Bucket bucket);
  io::Task<Try<void>> add_groups(meta::ImagePtr image, proto::Backup* backup);
  io::Task<Try<void>> add_tables(meta::ImagePtr image, proto::Backup* backup);
  io::Task<void> find_connect_topics(meta::ImagePtr image);
  io::Task<Try<void>> add_table(meta::TopicPtr topic, proto::Backup* backup);
  io::Task<Try<void>> write(std::int64_t generation, base::WallMs time_ms, std::string bytes);
  io::Task<Try<void>> thin_out();

  BucketCalls& calls_;
  const Ownership& ownership_;
  std::shared_ptr<const proto::Backup> previous_;  // It is null until it is loaded.
  bool is_previous_newest_ = false;                // No other backup can have a higher name.
  base::WallMs previous_valid_ms_ = 0;             // No partition had grown by this time.
  base::WallMs newest_ms_ = 0;
  bool has_listed_ = false;  // `newest_ms_` covers the backups of other brokers.
  std::set<base::Uuid> connect_topics_;
  // The first records of these compacted topics are not examined before these times.
  std::map<base::Uuid, base::Instant> sampled_until_;
  std::optional<base::Instant> thin_out_at_;
};

}  // namespace broker::tier
