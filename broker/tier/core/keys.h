// The keys of a partition's objects in the bucket (docs/internals/tiered-storage.md). Segments have
// the keys that Aiven's plugin for Apache Kafka gives them.
//
//   PREFIX TOPIC-TOPICID/PARTITION/OFFSET-UUID.{log,indexes,rsm-manifest,page}
//   PREFIX TOPIC-TOPICID/PARTITION/manifests/GENERATION-EPOCH-SEQUENCE.{manifest,claim}
//
// The numbers in the second form count down, so the newest name is the first of a listing.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "common/base/ids.h"
#include "common/base/uuid.h"

namespace broker::tier {

// A generation must fit into the ID of a segment.
inline constexpr std::int64_t kGenerationMax = 0xffff;

// Names a manifest, or with the sequence 0 the claim that a leader writes before its manifests. A
// greater name is newer.
struct ManifestName {
  std::int64_t generation = 0;
  base::LeaderEpoch leader_epoch{0};
  std::uint32_t sequence = 0;

  bool is_claim() const { return sequence == 0; }
  friend auto operator<=>(const ManifestName&, const ManifestName&) = default;
};

// Returns an ID for a segment or page that the manifest `name` will be the first to list. The ID
// is unique only within its partition.
base::Uuid stamped_id(const ManifestName& name, std::uint32_t random);
// Returns that name, or nothing for an ID that Moldau did not make.
std::optional<ManifestName> stamp_of(const base::Uuid& id);

enum class KeyKind : std::uint8_t { kLog, kIndexes, kSegmentManifest, kPage, kManifest, kClaim };

// Returns the folder of all partitions of a topic. It ends with a slash, as all folders do.
std::string topic_folder(std::string_view prefix, std::string_view topic, const base::Uuid& id);

class PartitionKeys {
 public:
  PartitionKeys(std::string_view prefix, std::string_view topic, const base::Uuid& topic_id,
                std::int32_t partition);

  const std::string& folder() const { return folder_; }
  std::string manifests_folder() const;
  // The keys of the segments and pages that start at this offset or later sort after this.
  std::string before(base::Offset start) const;
  // All manifests and claims of one generation start with this.
  std::string generation_prefix(std::int64_t generation) const;
  // Returns the key of a manifest or claim.
  std::string manifest(const ManifestName& name) const;
  // `kind` is one of the first four.
  std::string object(KeyKind kind, base::Offset start, const base::Uuid& id) const;
  std::string log(const auto& segment) const {
    return object(KeyKind::kLog, segment.start, segment.id);
  }
  std::string indexes(const auto& segment) const {
    return object(KeyKind::kIndexes, segment.start, segment.id);
  }

 private:
  std::string folder_;
};

struct TopicFolder {
  std::string topic;
  base::Uuid topic_id;
};
// Returns nothing unless `folder` is exactly what topic_folder() makes.
std::optional<TopicFolder> parse_topic_folder(std::string_view prefix, std::string_view folder);

struct ParsedKey {
  std::string topic;
  base::Uuid topic_id;
  std::int32_t partition = 0;
  KeyKind kind = KeyKind::kLog;
  base::Offset start{0};  // of a segment or page
  base::Uuid id;          // of a segment or page
  ManifestName name;      // of a manifest or claim
};
// Returns nothing unless `key` is exactly what PartitionKeys makes.
std::optional<ParsedKey> parse_key(std::string_view prefix, std::string_view key);

}  // namespace broker::tier
