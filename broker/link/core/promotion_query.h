// Asks one leader at which offsets its partitions were promoted. It is pure.
//
// An election can lower such an offset until the records below it are committed. A leader tells its
// high watermark only once they are, so it is asked for that first.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "common/meta/image.h"
#include "common/wire/msg/list_offsets_request.h"
#include "common/wire/msg/list_offsets_response.h"
#include "common/wire/msg/offset_for_leader_epoch_request.h"
#include "common/wire/msg/offset_for_leader_epoch_response.h"

namespace broker {

using NamedPartition = std::pair<std::string, std::int32_t>;
// A partition that is still a mirror has the largest offset.
using PromotionOffsets = std::map<NamedPartition, std::int64_t>;

// Returns whether an offset that a link has committed may lie beyond the promotion, now or after
// the election that a partition without a leader may need. A planned promotion has checked the
// offsets. The leader of a mirror is asked because it may know of a failover that the image lacks.
bool needs_promotion_offset(const meta::Image& image, const NamedPartition& partition);

class PromotionQuery {
 public:
  void add(const meta::Topic& topic, std::int32_t index);
  void on_high_watermarks(const wire::ListOffsetsResponse& response);
  // Leaves out the partitions for which the leader has refused either question.
  PromotionOffsets offsets(const wire::OffsetForLeaderEpochResponse& response) const;

  wire::ListOffsetsRequest high_watermarks;
  wire::OffsetForLeaderEpochRequest epoch_ends;

 private:
  std::set<NamedPartition> mirrors_;
  std::set<NamedPartition> committed_;
};

}  // namespace broker
