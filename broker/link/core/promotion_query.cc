#include "broker/link/core/promotion_query.h"

#include <limits>

#include "common/base/mutant.h"

namespace broker {

bool needs_promotion_offset(const meta::Image& image, const NamedPartition& partition) {
  const meta::Partition* state = image.partition(partition.first, partition.second);
  if (state == nullptr) return false;
  const auto& mirror = image.topic(partition.first)->mirror;
  if (!mirror || MUTANT("link-trusts-stored-offsets")) return false;
  switch (mirror->state) {
    case meta::MirrorState::kFailedOver:
      return true;
    case meta::MirrorState::kPromoted:
      return state->unclean_leader_epoch > mirror->promoted_epoch;
    case meta::MirrorState::kMirroring:
    case meta::MirrorState::kPromoting:
      return state->leader == meta::kNoBroker || state->unclean_leader_epoch.value() > 0;
    case meta::MirrorState::kResyncing:
      return state->leader == meta::kNoBroker;
  }
  return false;
}

void PromotionQuery::add(const meta::Topic& topic, std::int32_t index) {
  constexpr std::int64_t kLatestTimestamp = -1;
  if (!topic.mirror) return;
  const std::int32_t epoch = topic.partitions[static_cast<std::size_t>(index)].leader_epoch.value();
  const std::int32_t last_copied = topic.mirror->promoted_epoch.value() - 1;
  epoch_ends.topics.push_back(
      {.topic = topic.name,
       .partitions = {
           {.partition = index, .current_leader_epoch = epoch, .leader_epoch = last_copied}}});
  if (topic.is_mirror()) {
    mirrors_.emplace(topic.name, index);
    return;
  }
  high_watermarks.topics.push_back({.name = topic.name,
                                    .partitions = {{.partition_index = index,
                                                    .current_leader_epoch = epoch,
                                                    .timestamp = kLatestTimestamp}}});
}

void PromotionQuery::on_high_watermarks(const wire::ListOffsetsResponse& response) {
  for (const auto& topic : response.topics) {
    for (const auto& each : topic.partitions) {
      if (each.error_code == wire::ErrorCode::kNone)
        committed_.emplace(topic.name, each.partition_index);
    }
  }
}

PromotionOffsets PromotionQuery::offsets(const wire::OffsetForLeaderEpochResponse& response) const {
  PromotionOffsets known;
  for (const auto& topic : response.topics) {
    for (const auto& each : topic.partitions) {
      if (each.error_code != wire::ErrorCode::kNone) continue;
      const NamedPartition partition{topic.topic, each.partition};
      if (mirrors_.contains(partition)) known[partition] = std::numeric_limits<std::int64_t>::max();
      if (committed_.contains(partition) && each.end_offset >= 0)
        known[partition] = each.end_offset;
    }
  }
  return known;
}

}  // namespace broker
