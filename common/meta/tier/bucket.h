// What the metadata says about the cluster's bucket: where it is, whether the cluster owns its
// prefix, and how far a restore has come. These are values, and Image::bucket() has the current
// one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/ids.h"
#include "common/base/time.h"
#include "common/base/uuid.h"

namespace proto {
class BucketRecord;
}

namespace meta {

// The image remembers this many deleted topics that were tiered, and forgets the oldest first.
inline constexpr std::size_t kDeletedTieredTopicsMax = 4096;

// The numbers are stored in the metadata log.
enum class RestoreStage : std::uint8_t {
  kNone = 0,
  kRequested = 1,
  kMetadata = 2,
  kOffsets = 3,
  kDone = 4,
};

// An earlier owner of the prefix, whose manifests a restored topic builds on.
struct BucketAncestor {
  std::int64_t generation = 0;
  base::WallMs until_ms = 0;  // Its later records are cut off. 0 means that all of them count.
  friend bool operator==(const BucketAncestor&, const BucketAncestor&) = default;
};

// Says whether the cluster may write under its prefix. The numbers are stored in the metadata log.
enum class BucketAccess : std::uint8_t {
  kOwner = 0,
  kReadOnly = 1,  // It was restored for a drill.
  kClone = 2,     // It runs on a copy of the volumes of the cluster that writes there.
};

// A topic that is being copied out of the bucket's history, or has been.
struct TopicRestore {
  // The numbers are stored in the metadata log.
  enum class Stage : std::uint8_t {
    kRequested = 0,
    kCopying = 1,
    kDone = 2,
    kFailed = 3,
    kIncomplete = 4,  // The topic was created, but records are or may be missing.
  };

  std::string name;  // The new topic gets this name and this ID.
  base::Uuid topic_id;
  std::string source_name;
  base::Uuid source_id;  // It is zero until the topic of that time has been found.
  base::WallMs time_ms = 0;
  std::vector<std::string> configs;  // Each is KEY=VALUE, and overrides the config of that time.
  Stage stage = Stage::kRequested;
  std::string message;  // It tells the progress, the result or the cause of the failure.
  friend bool operator==(const TopicRestore&, const TopicRestore&) = default;

  bool is_under_way() const { return stage <= Stage::kCopying; }
};

struct Bucket {
  std::string name;
  std::string prefix;
  base::Uuid owner_id;          // It is random, and tells apart clusters with the same cluster ID.
  std::int64_t generation = 0;  // It is 0 until the cluster owns the prefix.
  bool superseded =
      false;  // Another cluster has the prefix. At generation 0, it refuses a restore.
  RestoreStage restore_stage = RestoreStage::kNone;
  std::string restore_backup;             // This is the key of the backup that is or was restored.
  base::WallMs restored_ms = 0;           // The restore took the prefix at this time.
  std::vector<BucketAncestor> ancestors;  // The newest comes first.
  BucketAccess access = BucketAccess::kOwner;
  // It tells apart the clusters that run on copies of the same volumes. `high` counts the sessions.
  base::Uuid session;
  base::Uuid join_request;  // A broker that starts sets it, and a member of the session clears it.
  // It rises before each changed backup is written, so a backup with a higher mark is newer than
  // the metadata.
  std::int64_t backup_mark = 0;
  std::vector<TopicRestore> topic_restores;
  friend bool operator==(const Bucket&, const Bucket&) = default;

  // Returns whether a topic's restore reads or writes the objects of a topic with this name. None
  // of them may be deleted meanwhile.
  bool is_restoring_topic(std::string_view topic) const;
  bool is_restoring() const {
    return restore_stage != RestoreStage::kNone && restore_stage != RestoreStage::kDone;
  }
};

class Image;
// Returns the broker that makes the backup and carries out a restore, which is the live one with
// the lowest ID, or kNoBroker.
base::BrokerId backup_broker(const Image& image);

proto::BucketRecord record_of(const Bucket& bucket);
// A stage that this release does not know becomes kRequested, which is the most cautious one.
Bucket bucket_of(const proto::BucketRecord& record);

}  // namespace meta
