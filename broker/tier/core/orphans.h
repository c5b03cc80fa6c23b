// Decides which objects of the bucket nobody needs any more (docs/internals/tiered-cleanup.md).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/tier/core/keys.h"
#include "broker/tier/core/manifest.h"
#include "common/base/time.h"
#include "common/base/uuid.h"

namespace broker::tier {

// Returns the name of the manifest for which Moldau wrote the object. Returns nothing for a segment
// that another program wrote, such as Aiven's plugin.
std::optional<ManifestName> origin_of(const ParsedKey& key);

// Returns whether `wait_ms` have certainly passed. A bucket may tell times in whole seconds.
bool has_passed(std::int64_t wait_ms, base::WallMs since_ms, base::WallMs now_ms);

// Tells the orphans of one partition from the objects that are or may become part of a manifest.
class OrphanRule {
 public:
  // `newest` has all its pages, and no manifest or claim was above it when it was listed. The
  // objects of generations below `generation_min` are kept.
  OrphanRule(const Manifest& newest, std::int64_t generation_min);

  bool is_orphan(const ParsedKey& key) const;

 private:
  ManifestName newest_;
  std::int64_t generation_min_;
  std::vector<base::Uuid> named_;  // These are the sorted IDs of its segments and pages.
};

// An empty object that records when a topic's folder was first found without a topic. The bucket's
// clock dates it, so the wait survives restarts and does not depend on the clocks of brokers.
struct AbsenceMarker {
  std::int64_t generation = 0;
  base::Uuid topic_id;
  bool is_deleted = false;  // Otherwise the metadata does not know the topic at all.

  static std::string folder(std::string_view prefix);
  std::string key(std::string_view prefix) const;
  // Returns nothing unless `key` is exactly what key() makes.
  static std::optional<AbsenceMarker> parse(std::string_view prefix, std::string_view key);
};

}  // namespace broker::tier
