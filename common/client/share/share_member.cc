#include "common/client/share/share_member.h"

#include <algorithm>
#include <chrono>
#include <tuple>

#include "common/wire/msg/share_group_heartbeat_request.h"
#include "common/wire/msg/share_group_heartbeat_response.h"

namespace client {
namespace {

constexpr std::int32_t kLeavingEpoch = -1;
constexpr std::chrono::milliseconds kShareLeaveTimeout{2000};
// A member without partitions asks at least this often, because Kafka initializes them only after
// the first heartbeat and would let it wait for a whole interval.
constexpr std::chrono::milliseconds kUnassignedInterval{500};

}  // namespace

void ShareMember::subscribe(std::vector<std::string> topics) {
  topics_ = std::move(topics);
  sends_topics_ = true;
  next_heartbeat_ = {};
}

io::Task<Try<bool>> ShareMember::heartbeat() {
  if (client_.now() < next_heartbeat_) co_return false;
  co_return co_await client_.retry(client_.deadline(),
                                   [this](base::Instant until) { return try_heartbeat(until); });
}

io::Task<Try<bool>> ShareMember::try_heartbeat(base::Instant until) {
  using enum wire::ErrorCode;
  wire::ShareGroupHeartbeatRequest request{
      .group_id = group_, .member_id = id_, .member_epoch = epoch_};
  // After a failure the topics are sent again, which makes the coordinator repeat the assignment.
  if (std::exchange(sends_topics_, true)) request.subscribed_topic_names = topics_;
  may_be_known_ = true;
  const Target coordinator = Target::coordinator(group_);
  const auto reply = co_await client_.try_call<wire::ShareGroupHeartbeatResponse>(
      coordinator, std::move(request), until);
  if (!reply) co_return std::unexpected(reply.error());
  const wire::ShareGroupHeartbeatResponse& response = reply->body;
  if (const wire::ErrorCode code = response.error_code; code != kNone) {
    Error error = refusal("group " + group_, code, response.error_message);
    client_.forget_after(coordinator, error);
    if (epoch_ > 0 &&
        (code == kUnknownMemberId || code == kFencedMemberEpoch || code == kGroupIdNotFound)) {
      epoch_ = 0;
      error.retriable = true;
    }
    co_return std::unexpected(std::move(error));
  }
  epoch_ = response.member_epoch;
  sends_topics_ = epoch_ == 0;
  bool has_changed = false;
  if (response.assignment) {
    Partitions assigned;
    for (const auto& topic : response.assignment->topic_partitions) {
      if (!topic.partitions.empty()) assigned[topic.topic_id] = topic.partitions;
    }
    has_changed = assigned != assignment_;
    assignment_ = std::move(assigned);
  }
  std::chrono::milliseconds interval(response.heartbeat_interval_ms);
  if (assignment_.empty()) interval = std::min(interval, kUnassignedInterval);
  next_heartbeat_ = client_.now() + std::max(interval, kRetryPauseMin);
  co_return has_changed;
}

io::Task<void> ShareMember::leave() {
  if (!std::exchange(may_be_known_, false) || !client_.known_coordinator(group_)) co_return;
  epoch_ = 0;
  assignment_.clear();
  subscribe(topics_);
  wire::ShareGroupHeartbeatRequest request{
      .group_id = group_, .member_id = id_, .member_epoch = kLeavingEpoch};
  std::ignore = co_await client_.try_call<wire::ShareGroupHeartbeatResponse>(
      Target::coordinator(group_), std::move(request), client_.now() + kShareLeaveTimeout);
}

}  // namespace client
