// Describes cluster links and their mirror topics as the metadata has them. These are values. See
// docs/internals/links.md.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "common/base/ids.h"
#include "common/base/time.h"
#include "common/base/uuid.h"

namespace proto {
class LinkRecord;
class MirrorRecord;
}  // namespace proto

namespace meta {

// The fields are those of LinkRecord in proto/records.proto.
struct Link {
  std::string name;
  std::vector<std::string> source;
  std::string credentials;
  std::vector<std::string> topics;
  std::vector<std::string> excluded_topics;
  std::vector<std::string> groups;
  std::vector<std::string> excluded_groups;
  bool acls = false;
  bool forward_writes = false;
  std::int64_t bytes_per_second = 0;
  bool paused = false;
  bool reverse = false;
  std::string source_cluster_id;
  std::vector<std::string> retired_topics;
  bool tier_mirrors = false;
  std::int64_t groups_ahead_since = 0;
  std::int64_t early_failover_at = 0;
  std::int64_t first_offsets_since = 0;
  friend bool operator==(const Link&, const Link&) = default;
};
using Links = std::map<std::string, Link, std::less<>>;

// These numbers are in the metadata log.
enum class MirrorState : std::uint8_t {
  kMirroring = 0,
  kResyncing = 1,  // Leaders may truncate or skip records to agree with the source again.
  kPromoting = 2,  // Leaders hold forwarded writes, and copy the source's last records.
  kPromoted = 3,
  kFailedOver = 4,  // The topic was made writable without asking the source.
};

struct Mirror {
  std::string link;  // After the promotion, the link may not exist any more.
  base::Uuid source_topic_id;
  MirrorState state = MirrorState::kMirroring;
  // Each partition's copy begins at this offset, the source's log start offset when it was added.
  std::vector<std::int64_t> first_offsets;
  // This grows whenever the state becomes kResyncing or kPromoting, so that the controller can
  // tell which reports of leaders are about the present attempt.
  std::int32_t attempt = 0;
  // All partitions got this leader epoch at the last promotion, or it is 0. Batches of earlier
  // epochs came from the source. It stays when a reverse link makes the topic a mirror again.
  base::LeaderEpoch promoted_epoch{0};
  // A takeover stores its time here too, negated, because a new field would need a feature version.
  base::WallMs created_ms = 0;
  // A planned promotion stores where each partition's copy has ended, because the log forgets that
  // when its start passes the offset. It is empty below base::kLossLevel.
  std::vector<std::int64_t> promotion_offsets;
  friend bool operator==(const Mirror&, const Mirror&) = default;

  bool is_promoted() const {
    return state == MirrorState::kPromoted || state == MirrorState::kFailedOver;
  }
  // Returns when a reverse link made the topic a mirror, which is 0 if release 7cd35a5 did that.
  std::optional<base::WallMs> taken_over_ms() const {
    return created_ms > 0 ? std::nullopt : std::optional(-created_ms);
  }
  std::optional<std::int64_t> promotion_offset(std::int32_t partition) const {
    const auto index = static_cast<std::size_t>(partition);
    if (state != MirrorState::kPromoted || index >= promotion_offsets.size()) return std::nullopt;
    return promotion_offsets[index];
  }
};

// A mirror's leader epoch is above those of its batches. The controller raises it by this much more
// than necessary, so that few elections at the source need one here.
inline constexpr std::int32_t kMirrorEpochMargin = 1000;
// A promotion raises the leader epoch by this much. A source that lives on does not get as far, so
// an epoch still identifies one leader's records when a reverse link compares the two logs. It
// stays well below the distance at which a broker takes the epoch in a log for damage.
inline constexpr std::int32_t kPromotionEpochMargin = 10'000;

// Every cluster begins to hand out producer IDs at 0, as Kafka does. With its first link it moves
// to a range of its own, which it draws at random. IDs stay below 2^53, which JSON parsers keep
// exact.
inline constexpr int kProducerIdRangeBits = 36;
inline constexpr std::int64_t kFirstOwnProducerIdRange = 16;
inline constexpr std::int64_t kProducerIdRangeCount = std::int64_t{1} << 17;
// Returns 0 for the range that all clusters share.
constexpr std::int64_t producer_id_range(std::int64_t id) {
  const std::int64_t range = id >> kProducerIdRangeBits;
  return range < kFirstOwnProducerIdRange ? 0 : range;
}

Link link_of(const proto::LinkRecord& record);
proto::LinkRecord record_of(const Link& link);
Mirror mirror_of(const proto::MirrorRecord& record);
proto::MirrorRecord record_of(base::Uuid topic_id, const Mirror& mirror);

}  // namespace meta
