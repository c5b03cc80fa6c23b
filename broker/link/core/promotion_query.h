// Asks one leader at which offsets its partitions were promoted. It is pure.
//
// An election can lower such an offset until the records below it are committed. A leader tells its
// high watermark only once they are, so it is asked for that first.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "common/meta/image.h"
#include "common/wire/msg/list_offsets_request.h"
#include "common/wire/msg/list_offsets_response.h"
#include "common/wire/msg/offset_for_leader_epoch_request.h"
#include "common/wire/msg/offset_for_leader_epoch_response.h"

namespace broker {

using NamedPartition = std::pair<std::string, std::int32_t>;
// A consumer gets an offset that a link has committed only within these bounds.
struct FollowedBounds {
  std::int64_t log_start = 0;
  std::int64_t promotion = INT64_MAX;  // A partition without a promotion has the default.
  friend bool operator==(const FollowedBounds&, const FollowedBounds&) = default;
};
using PromotionOffsets = std::map<NamedPartition, FollowedBounds>;

// The link gives this leader epoch to an offset that it may hold back for good. Consumers see -1.
inline constexpr std::int32_t kHeldOffsetEpoch = -2;
// An offset has this metadata if a reversal has set it to the first record. It then stays although
// the source lacks it, and rises with the log's start. Consumers do not see the metadata.
inline constexpr std::string_view kRewoundOffsetMetadata = "moldau-rewound";
// An offset's metadata begins with this if the link cannot copy the source's later offset yet. It
// rises with the log's start too. See group::Repeat for the consumers that get it.
inline constexpr std::string_view kProvisionalOffsetMetadata = "moldau-provisional";

// Returns whether an offset that a link has committed may lie beyond the promotion, now or after
// the election that a partition without a leader may need. A planned promotion has checked the
// offsets. The leader of a mirror is asked because it may know of a failover that the image lacks.
bool needs_promotion_offset(const meta::Image& image, const NamedPartition& partition);
// Returns whether such an offset of a former mirror may be older than the group's at the source.
// Retention may then pass it although the group has kept up. After a planned promotion, that holds
// only for those with kHeldOffsetEpoch.
bool may_be_held(const meta::Image& image, const NamedPartition& partition,
                 std::int32_t leader_epoch);

class PromotionQuery {
 public:
  void add(const meta::Topic& topic, std::int32_t index);
  void on_high_watermarks(const wire::ListOffsetsResponse& response);
  void on_log_starts(const wire::ListOffsetsResponse& response);
  // Leaves out the partitions whose start, high watermark or promotion the leader has refused.
  PromotionOffsets offsets(const wire::OffsetForLeaderEpochResponse& response) const;

  wire::ListOffsetsRequest high_watermarks;
  wire::ListOffsetsRequest log_starts;
  wire::OffsetForLeaderEpochRequest epoch_ends;

 private:
  std::set<NamedPartition> mirrors_;
  std::set<NamedPartition> committed_;
  std::map<NamedPartition, std::int64_t> starts_;
};

}  // namespace broker
