// Tells which generations of the prefix have a topic's manifests. It is pure.
#pragma once

#include <vector>

#include "common/meta/tier/bucket.h"

namespace broker::tier {

// A clone has its generation among its ancestors, with the time at which their histories parted.
inline bool has_left_generation(const meta::Bucket& bucket) {
  return !bucket.ancestors.empty() && bucket.ancestors.front().generation == bucket.generation;
}

// Returns them newest first. A cluster that has taken its prefix back has had several generations.
// Those from before its restore count only for a topic that was restored.
std::vector<meta::BucketAncestor> generations_of(const meta::Bucket& bucket, bool is_restored);

}  // namespace broker::tier
