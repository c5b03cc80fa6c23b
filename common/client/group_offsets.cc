#include "common/client/group_offsets.h"

#include "common/wire/msg/offset_commit_request.h"
#include "common/wire/msg/offset_commit_response.h"
#include "common/wire/msg/offset_fetch_request.h"
#include "common/wire/msg/offset_fetch_response.h"

namespace client {
namespace {

// From version 10 on, both APIs name topics only by their ID.
constexpr Versions kVersionsWithNames{.min = 2, .max = 9};
// Later versions of OffsetCommit have no retention time.
constexpr Versions kVersionsWithRetention{.min = 2, .max = 4};

template <class Topics>
Try<CommittedOffsets> committed_in(const Topics& topics) {
  CommittedOffsets committed;
  for (const auto& topic : topics) {
    for (const auto& partition : topic.partitions) {
      if (partition.error_code != wire::ErrorCode::kNone) {
        return std::unexpected(
            refusal(partition_name(topic.name, partition.partition_index), partition.error_code));
      }
      if (partition.committed_offset < 0) continue;
      committed[{topic.name, partition.partition_index}] = {
          .offset = partition.committed_offset,
          .leader_epoch = partition.committed_leader_epoch,
          .metadata = partition.metadata.value_or("")};
    }
  }
  return committed;
}

io::Task<Try<CommittedOffsets>> try_fetch_committed(Client& client,
                                                    wire::OffsetFetchRequest request,
                                                    base::Instant until) {
  const std::string group = request.group_id;
  auto& asked = request.groups.emplace_back();
  asked.group_id = group;
  asked.topics.reset();
  if (request.topics) {
    asked.topics.emplace();
    for (const auto& topic : *request.topics)
      asked.topics->push_back({.name = topic.name, .partition_indexes = topic.partition_indexes});
  }
  const Target target = Target::coordinator(group);
  const auto reply = co_await client.try_call<wire::OffsetFetchResponse>(target, std::move(request),
                                                                         until, kVersionsWithNames);
  if (!reply) co_return std::unexpected(reply.error());
  const auto& groups = reply->body.groups;
  const auto code = groups.empty() ? reply->body.error_code : groups.front().error_code;
  Try<CommittedOffsets> committed =
      groups.empty() ? committed_in(reply->body.topics) : committed_in(groups.front().topics);
  if (code != wire::ErrorCode::kNone) committed = std::unexpected(refusal("group " + group, code));
  if (!committed) client.forget_after(target, committed.error());
  co_return committed;
}

}  // namespace

io::Task<Try<CommittedOffsets>> fetch_committed(Client& client, std::string group, bool stable) {
  co_return co_await client.retry(client.deadline(), [&](base::Instant until) {
    return try_fetch_committed(
        client, {.group_id = group, .topics = std::nullopt, .require_stable = stable}, until);
  });
}

io::Task<Try<CommittedOffsets>> fetch_start_offsets(
    Client& client, std::string group,
    std::map<std::string, std::vector<std::int32_t>> partitions) {
  wire::OffsetFetchRequest request{.group_id = std::move(group), .require_stable = true};
  request.topics.emplace();
  for (auto& [topic, indexes] : partitions) request.topics->push_back({topic, std::move(indexes)});
  co_return co_await client.retry(client.deadline(), [&](base::Instant until) {
    return try_fetch_committed(client, request, until);
  });
}

io::Task<Try<void>> try_commit(Client& client, Committer committer, Positions offsets,
                               base::Instant until) {
  CommittedOffsets plain;
  for (const auto& [where, offset] : offsets) plain[where].offset = offset;
  return try_commit_with_metadata(client, std::move(committer), std::move(plain), until);
}

io::Task<Try<void>> try_commit_with_metadata(Client& client, Committer committer,
                                             CommittedOffsets offsets, base::Instant until) {
  if (offsets.empty()) co_return Try<void>();
  wire::OffsetCommitRequest request;
  request.group_id = committer.group;
  request.generation_id_or_member_epoch = committer.generation;
  request.member_id = committer.member_id;
  if (committer.retention) request.retention_time_ms = committer.retention->count();
  for (const auto& [where, offset] : offsets) {
    if (request.topics.empty() || request.topics.back().name != where.first)
      request.topics.emplace_back().name = where.first;
    request.topics.back().partitions.push_back({.partition_index = where.second,
                                                .committed_offset = offset.offset,
                                                .committed_leader_epoch = offset.leader_epoch,
                                                .committed_metadata = offset.metadata,
                                                .moldau_is_followed = offset.is_followed,
                                                .moldau_repeat_end = offset.repeat_end});
  }
  const Target target = Target::coordinator(committer.group);
  const auto reply = co_await client.try_call<wire::OffsetCommitResponse>(
      target, std::move(request), until,
      committer.retention ? kVersionsWithRetention : kVersionsWithNames);
  if (!reply) co_return std::unexpected(reply.error());
  for (const auto& topic : reply->body.topics) {
    for (const auto& partition : topic.partitions) {
      if (partition.error_code == wire::ErrorCode::kNone) continue;
      Error error = refusal("group " + committer.group + ": commit of " + topic.name + "-" +
                                std::to_string(partition.partition_index),
                            partition.error_code);
      client.forget_after(target, error);
      co_return std::unexpected(std::move(error));
    }
  }
  co_return Try<void>();
}

}  // namespace client
