// What the metadata says about the cluster's bucket: where it is, whether the cluster owns its
// prefix, and how far a restore has come. These are values, and Image::bucket() has the current
// one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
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

struct Bucket {
  std::string name;
  std::string prefix;
  base::Uuid owner_id;          // It is random, and tells apart clusters with the same cluster ID.
  std::int64_t generation = 0;  // It is 0 until the cluster owns the prefix.
  bool superseded = false;      // Another cluster has taken the prefix for good.
  RestoreStage restore_stage = RestoreStage::kNone;
  std::string restore_backup;             // This is the key of the backup that is or was restored.
  base::WallMs restored_ms = 0;           // The restore took the prefix at this time.
  std::vector<BucketAncestor> ancestors;  // The newest comes first.
  friend bool operator==(const Bucket&, const Bucket&) = default;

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
