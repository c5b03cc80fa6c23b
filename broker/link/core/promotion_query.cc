#include "broker/link/core/promotion_query.h"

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

bool may_be_held(const meta::Image& image, const NamedPartition& partition,
                 std::int32_t leader_epoch) {
  if (image.partition(partition.first, partition.second) == nullptr) return false;
  const auto& mirror = image.topic(partition.first)->mirror;
  if (!mirror || !mirror->is_promoted() || MUTANT("link-trusts-stored-offsets")) return false;
  return mirror->state == meta::MirrorState::kFailedOver || leader_epoch == kHeldOffsetEpoch;
}

void PromotionQuery::add(const meta::Topic& topic, std::int32_t index) {
  constexpr std::int64_t kLatestTimestamp = -1;
  constexpr std::int64_t kEarliestTimestamp = -2;
  const std::int32_t epoch = topic.partitions[static_cast<std::size_t>(index)].leader_epoch.value();
  const std::int32_t last_copied = topic.mirror ? topic.mirror->promoted_epoch.value() - 1 : epoch;
  epoch_ends.topics.push_back(
      {.topic = topic.name,
       .partitions = {
           {.partition = index, .current_leader_epoch = epoch, .leader_epoch = last_copied}}});
  log_starts.topics.push_back({.name = topic.name,
                               .partitions = {{.partition_index = index,
                                               .current_leader_epoch = epoch,
                                               .timestamp = kEarliestTimestamp}}});
  if (!topic.mirror || topic.is_mirror()) {
    mirrors_.emplace(topic.name, index);
    return;
  }
  high_watermarks.topics.push_back(log_starts.topics.back());
  high_watermarks.topics.back().partitions.back().timestamp = kLatestTimestamp;
}

void PromotionQuery::on_log_starts(const wire::ListOffsetsResponse& response) {
  for (const auto& topic : response.topics) {
    for (const auto& each : topic.partitions) {
      if (each.error_code == wire::ErrorCode::kNone)
        starts_[{topic.name, each.partition_index}] = each.offset;
    }
  }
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
      if (!starts_.contains(partition)) continue;
      if (mirrors_.contains(partition)) known[partition] = {starts_.at(partition)};
      if (committed_.contains(partition) && each.end_offset >= 0)
        known[partition] = {starts_.at(partition), each.end_offset};
    }
  }
  return known;
}

}  // namespace broker
