// What a consumer group requires of those who commit, read and delete its offsets.
#include <algorithm>

#include "broker/group/consumer/consumer_group.h"
#include "common/base/mutant.h"

namespace broker::group {

using wire::ErrorCode;

namespace {

// Before version 9, OffsetCommit has a generation in place of the member epoch.
constexpr std::int16_t kMemberEpochSince = 9;

}  // namespace

ErrorCode ConsumerGroup::check_commit(const Call& call, const CommitOffsets& request) const {
  const bool is_anonymous = request.member_id.empty() && request.generation < 0;
  if (is_anonymous && (members.empty() || request.producer)) return ErrorCode::kNone;
  const ConsumerMember* member = find(request.member_id);
  if (member == nullptr) return ErrorCode::kUnknownMemberId;
  if (request.generation == member->epoch) {
    const bool is_epoch = request.producer || member->classic || call.version >= kMemberEpochSince;
    return is_epoch ? ErrorCode::kNone : ErrorCode::kUnsupportedVersion;
  }
  // To a classic member its epoch is a generation like any other.
  const bool has_generation = request.producer || member->classic;
  if (!has_generation && call.version < kMemberEpochSince) return ErrorCode::kUnsupportedVersion;
  const ErrorCode stale =
      has_generation ? ErrorCode::kIllegalGeneration : ErrorCode::kStaleMemberEpoch;
  if (request.generation > member->epoch) return stale;
  // An older epoch is valid for the partitions that the member has owned since then, including
  // those that it is revoking (KIP-1251).
  const auto has_held = [&](const OwnedPartitions& partitions, const PartitionId& at) {
    const auto held = partitions.find(at);
    return held != partitions.end() && held->second <= request.generation;
  };
  const bool has_owned_all = std::ranges::all_of(request.partitions, [&](const auto& each) {
    const PartitionId at{each.topic_id, each.at.partition};
    return has_held(member->owned, at) || has_held(member->revoking, at);
  });
  if (MUTANT("consumer-takes-stale-commits")) return ErrorCode::kNone;
  return has_owned_all ? ErrorCode::kNone : stale;
}

ErrorCode ConsumerGroup::check_fetch(const FetchOffsets& request) const {
  const bool is_member = request.member_id && !request.member_id->empty();
  if (!is_member && request.member_epoch < 0) return ErrorCode::kNone;
  const ConsumerMember* member = find(request.member_id.value_or(""));
  if (member == nullptr) return ErrorCode::kUnknownMemberId;
  if (request.member_epoch == member->epoch) return ErrorCode::kNone;
  return member->classic ? ErrorCode::kIllegalGeneration : ErrorCode::kStaleMemberEpoch;
}

ErrorCode ConsumerGroup::check_offset_delete() const { return ErrorCode::kNone; }

// A consumer group always knows its subscriptions, but does not store since when it is empty.
std::optional<base::WallMs> ConsumerGroup::retention_start(base::WallMs commit_ms) const {
  return commit_ms;
}

}  // namespace broker::group
