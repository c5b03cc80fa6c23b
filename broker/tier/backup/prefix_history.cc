#include "broker/tier/backup/prefix_history.h"

#include "broker/tier/core/backup.h"

namespace broker::tier {

std::vector<meta::BucketAncestor> generations_of(const meta::Bucket& bucket, bool is_restored) {
  const auto backup = parse_backup_key(bucket.prefix, bucket.restore_backup);
  std::vector<meta::BucketAncestor> all;
  if (!has_left_generation(bucket)) all.push_back({.generation = bucket.generation});
  for (const meta::BucketAncestor& each : bucket.ancestors) {
    if (is_restored || !backup || each.generation > backup->generation) all.push_back(each);
  }
  return all;
}

}  // namespace broker::tier
