#include "common/client/group_member.h"

#include <tuple>

#include "common/wire/msg/consumer_protocol_assignment.h"
#include "common/wire/msg/consumer_protocol_subscription.h"
#include "common/wire/msg/heartbeat_request.h"
#include "common/wire/msg/heartbeat_response.h"
#include "common/wire/msg/join_group_request.h"
#include "common/wire/msg/leave_group_request.h"
#include "common/wire/msg/leave_group_response.h"
#include "common/wire/msg/sync_group_request.h"
#include "common/wire/msg/sync_group_response.h"

namespace client {
namespace {

using wire::ErrorCode;

constexpr std::chrono::milliseconds kLeaveTimeout{2000};
constexpr const char* kProtocolType = "consumer";
constexpr const char* kProtocol = "range";

// The messages of the consumer protocol begin with their version.
template <class Data>
base::Bytes encode_versioned(const Data& data, std::int16_t version) {
  wire::Writer out;
  out.write_number(version);
  data.encode(out, version);
  return out.take();
}

// Returns nothing if the bytes are malformed. A newer version only adds fields at the end.
template <class Data>
std::optional<Data> decode_versioned(const base::Bytes& bytes) {
  Data data;
  wire::Reader in(bytes);
  const auto version = in.read_number<std::int16_t>("version");
  if (!in.ok() || version < 0) return std::nullopt;
  if (!data.decode(in, std::min(version, Data::kVersionMax))) return std::nullopt;
  return data;
}

}  // namespace

io::Task<Try<Assignment>> GroupMember::join() {
  // Another member's rebalance may take its whole timeout, and this member's may follow.
  const base::Instant deadline = client_->now() + 2 * options_.rebalance_timeout +
                                 std::chrono::milliseconds(client_->timeout_ms());
  auto assignment =
      co_await client_->retry(deadline, [this](base::Instant until) { return try_join(until); });
  next_heartbeat_ = client_->now() + options_.heartbeat_interval;
  session_end_ = client_->now() + options_.session_timeout;
  co_return assignment;
}

io::Task<Try<Assignment>> GroupMember::try_join(base::Instant until) {
  wire::ConsumerProtocolSubscription subscription;
  subscription.topics = topics_;
  wire::JoinGroupRequest request;
  request.group_id = group_;
  request.session_timeout_ms = static_cast<std::int32_t>(options_.session_timeout.count());
  request.rebalance_timeout_ms = static_cast<std::int32_t>(options_.rebalance_timeout.count());
  request.member_id = member_id_;
  request.protocol_type = kProtocolType;
  request.protocols.push_back({.name = kProtocol, .metadata = encode_versioned(subscription, 1)});
  auto reply = co_await ask<wire::JoinGroupResponse>(request, until);
  if (reply && reply->body.error_code == ErrorCode::kMemberIdRequired) {
    // The coordinator adds a member only once it has its ID, so a lost response leaves none behind.
    member_id_ = reply->body.member_id;
    request.member_id = member_id_;
    reply = co_await ask<wire::JoinGroupResponse>(request, until);
  }
  if (!reply) co_return std::unexpected(reply.error());
  if (reply->body.error_code != ErrorCode::kNone)
    co_return std::unexpected(error_for(reply->body.error_code));
  member_id_ = reply->body.member_id;
  generation_ = reply->body.generation_id;
  co_return co_await try_sync(std::move(reply->body), until);
}

io::Task<Try<Assignment>> GroupMember::try_sync(wire::JoinGroupResponse joined,
                                                base::Instant until) {
  wire::SyncGroupRequest request;
  request.group_id = group_;
  request.generation_id = generation_;
  request.member_id = member_id_;
  request.protocol_type = kProtocolType;
  request.protocol_name = kProtocol;
  assigned_counts_.clear();
  if (joined.leader == member_id_ && !joined.skip_assignment) {
    const auto assigned = co_await assign(std::move(joined), until);
    if (!assigned) co_return std::unexpected(assigned.error());
    for (const auto& [member_id, topics] : *assigned) {
      wire::ConsumerProtocolAssignment data;
      for (const auto& [topic, partitions] : topics)
        data.assigned_partitions.push_back({.topic = topic, .partitions = partitions});
      request.assignments.push_back(
          {.member_id = member_id, .assignment = encode_versioned(data, 1)});
    }
  }
  const auto reply = co_await ask<wire::SyncGroupResponse>(std::move(request), until);
  if (!reply) co_return std::unexpected(reply.error());
  if (reply->body.error_code != ErrorCode::kNone)
    co_return std::unexpected(error_for(reply->body.error_code));
  Assignment assignment;
  if (reply->body.assignment.empty()) co_return assignment;
  const auto data = decode_versioned<wire::ConsumerProtocolAssignment>(reply->body.assignment);
  if (!data) {
    co_return std::unexpected(
        Error{.what = "group " + group_ + ": its leader sent an assignment that cannot be read",
              .retriable = false});
  }
  for (const auto& topic : data->assigned_partitions) assignment[topic.topic] = topic.partitions;
  co_return assignment;
}

// The group's leader computes the assignments of all members.
io::Task<Try<std::map<std::string, Assignment>>> GroupMember::assign(wire::JoinGroupResponse joined,
                                                                     base::Instant until) {
  std::vector<Subscriber> members;
  std::map<std::string, std::int32_t> partition_counts;
  for (const auto& member : joined.members) {
    const auto subscription = decode_versioned<wire::ConsumerProtocolSubscription>(member.metadata);
    if (!subscription) {
      co_return std::unexpected(Error{.what = "group " + group_ + ": member " + member.member_id +
                                              " sent a subscription that cannot be read",
                                      .retriable = false});
    }
    for (const std::string& topic : subscription->topics) partition_counts[topic] = 0;
    members.push_back({.member_id = member.member_id,
                       .instance_id = member.group_instance_id,
                       .topics = subscription->topics});
  }
  for (auto& [topic, count] : partition_counts) {
    const auto found = co_await client_->try_topic(topic, false, until);
    if (found) {
      count = static_cast<std::int32_t>(found->partitions.size());
    } else if (found.error().code != ErrorCode::kUnknownTopicOrPartition) {
      co_return std::unexpected(found.error());
    }
  }
  assigned_counts_ = partition_counts;
  co_return assign_ranges(members, partition_counts);
}

io::Task<Try<Membership>> GroupMember::heartbeat() {
  if (client_->now() < next_heartbeat_) co_return Membership::kKept;
  next_heartbeat_ = client_->now() + options_.heartbeat_interval;
  wire::HeartbeatRequest request;
  request.group_id = group_;
  request.generation_id = generation_;
  request.member_id = member_id_;
  const base::Instant until =
      client_->now() + options_.heartbeat_timeout.value_or(options_.heartbeat_interval);
  const auto reply = co_await ask<wire::HeartbeatResponse>(std::move(request), until);
  if (reply && reply->body.error_code == ErrorCode::kNone) {
    session_end_ = client_->now() + options_.session_timeout;
  } else if (reply) {
    if (must_rejoin_after(reply->body.error_code)) co_return Membership::kLost;
    Error error = error_for(reply->body.error_code);
    if (!error.retriable) co_return std::unexpected(std::move(error));
  }
  // A coordinator that cannot be reached costs nothing until the session ends.
  co_return client_->now() < session_end_ ? Membership::kKept : Membership::kLost;
}

io::Task<Try<Membership>> GroupMember::commit(CommittedOffsets offsets) {
  for (Retry pauses(*client_, client_->now(), client_->deadline());;) {
    Try<void> done =
        co_await try_commit_with_metadata(*client_, committer(), offsets, pauses.deadline());
    if (done) co_return Membership::kKept;
    if (must_rejoin_after(done.error().code)) co_return Membership::kLost;
    done = co_await pauses.after(done.error());
    if (!done) co_return std::unexpected(done.error());
  }
}

io::Task<void> GroupMember::leave() {
  if (member_id_.empty()) co_return;
  wire::LeaveGroupRequest request;
  request.group_id = group_;
  request.member_id = std::exchange(member_id_, {});
  request.members.push_back({.member_id = request.member_id});
  std::ignore =
      co_await ask<wire::LeaveGroupResponse>(std::move(request), client_->now() + kLeaveTimeout);
}

Error GroupMember::error_for(ErrorCode code) {
  Error error = refusal("group " + group_, code);
  if (must_rejoin_after(code) || code == ErrorCode::kMemberIdRequired) error.retriable = true;
  if (code == ErrorCode::kInconsistentGroupProtocol)
    error.hint = "the other members of the group do not use the range assignor";
  client_->forget_after(Target::coordinator(group_), error);
  return error;
}

bool GroupMember::must_rejoin_after(ErrorCode code) {
  if (code == ErrorCode::kUnknownMemberId) {
    member_id_.clear();
    generation_ = -1;
  }
  return code == ErrorCode::kUnknownMemberId || code == ErrorCode::kIllegalGeneration ||
         code == ErrorCode::kRebalanceInProgress;
}

}  // namespace client
