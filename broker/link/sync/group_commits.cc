// Sends the conditional commits that a pass of GroupSync has decided on.
#include <algorithm>
#include <array>
#include <utility>

#include "broker/group/offsets/conditional_commit.h"
#include "broker/group/offsets/repeat.h"
#include "broker/link/core/promotion_query.h"
#include "broker/link/sync/group_pass.h"
#include "broker/link/sync/share_offsets.h"
#include "common/admin/requests.h"
#include "common/wire/msg/offset_commit_request.h"
#include "common/wire/msg/offset_commit_response.h"

namespace broker {
namespace {

// From version 10 on, topics are named only by their ID.
constexpr client::Versions kOffsetCommitWithEpochs{.min = 6, .max = 9};

// A broker answers the requests of one connection one after the other, and each commit waits for
// replication. Many commits therefore share all the connections that a client can have to it.
io::Task<void> send_offset_commit(client::Client& local, admin::Message message, std::size_t number,
                                  admin::Arrival* arrival) {
  constexpr std::array kLanes{client::Lane::kGeneral,     client::Lane::kGroup,
                              client::Lane::kFetch,       client::Lane::kProduce,
                              client::Lane::kSlowProduce, client::Lane::kWatch};
  constexpr std::size_t kCommitsInARow = 8;
  const base::Instant until = local.deadline();
  auto connection = co_await local.connect(message.target, until,
                                           kLanes.at(number / kCommitsInARow % kLanes.size()));
  if (!connection) {
    *arrival = std::unexpected(std::move(connection.error()));
    co_return;
  }
  const auto exchange = message.start(std::move(*connection), until);
  co_await local.finished(exchange);
  *arrival = exchange;
}

}  // namespace

// A repeat ends at the source's offset, unless the group repeats records there too. A known end
// never falls, because the group has read that far even if it is reset there.
void GroupSync::Group::find_repeat_ends() {
  if (!here) return;
  for (const auto& [partition, ours] : here->committed) {
    const bool lacks_end = ours.repeat_end == group::Repeat::kUnknownEnd;
    const auto found = source.committed.find(partition);
    if (found == source.committed.end()) {
      if (lacks_end && !source.unstable.contains(partition) &&
          ours.metadata != kRewoundOffsetMetadata)
        unbounded.push_back(partition);
      continue;
    }
    const client::CommittedOffset& theirs = found->second;
    const std::int64_t end = std::max(theirs.offset, theirs.repeat_end);
    const bool grows = here->followed.contains(partition) &&
                       theirs.repeat_end > std::max(ours.offset, ours.repeat_end);
    const auto start = here->repeat_starts.find(partition);
    if (lacks_end && start != here->repeat_starts.end() && end < start->second) {
      unbounded.push_back(partition);
    } else if (grows || (lacks_end && end < ours.repeat_end)) {
      repeat_ends[partition] = end;
    }
  }
}

// Before a deletion or a reset, the group's offset was at most the source's end.
void GroupSync::Group::bound_repeats(const Limits& limits) {
  for (const client::TopicPartition& partition : unbounded) {
    const auto end = limits.source_ends.find(partition);
    if (end != limits.source_ends.end() && end->second) repeat_ends[partition] = *end->second;
  }
}

std::vector<wire::OffsetCommitRequest> GroupSync::Group::repeat_requests() const {
  std::vector<wire::OffsetCommitRequest> all;
  for (const auto& [partition, end] : repeat_ends) {
    if (all.empty() || all.back().topics.size() == kOffsetsPerCommitMax)
      all.push_back({.group_id = status.name, .member_id = std::string(group::kRepeatCommitId)});
    all.back().topics.push_back(
        {.name = partition.first,
         .partitions = {{.partition_index = partition.second,
                         .committed_offset = here->committed.at(partition).offset,
                         .moldau_repeat_end = end}}});
  }
  return all;
}

std::vector<wire::OffsetCommitRequest> GroupSync::Group::requests() const {
  std::vector<wire::OffsetCommitRequest> all;
  std::size_t count = 0;
  std::size_t size = 0;
  bool removes = false;
  const std::string prefix(has_members ? group::kBesideMembersPrefix
                                       : group::kConditionalCommitPrefix);
  for (const Commit& each : commits) {
    const bool is_first_removal = each.offset.offset < 0 && !std::exchange(removes, true);
    if (all.empty() || is_first_removal || count == kOffsetsPerCommitMax ||
        size >= kCommitMetadataBytesMax) {
      all.push_back({.group_id = status.name, .member_id = prefix});
      count = 0;
      size = 0;
    }
    auto& topics = all.back().topics;
    if (topics.empty() || topics.back().name != each.partition.first)
      topics.push_back({.name = each.partition.first});
    topics.back().partitions.push_back({.partition_index = each.partition.second,
                                        .committed_offset = each.offset.offset,
                                        .committed_leader_epoch = each.offset.leader_epoch,
                                        .committed_metadata = each.offset.metadata,
                                        .moldau_is_followed = each.is_own});
    if (const auto theirs = source.committed.find(each.partition); theirs != source.committed.end())
      topics.back().partitions.back().moldau_repeat_end = theirs->second.repeat_end;
    group::append_expected_offset(all.back().member_id, each.expected);
    ++count;
    size += each.offset.metadata.size();
  }
  return all;
}

// A worker without membership may have come in between, so a start that rises keeps its progress.
io::Task<void> GroupSync::commit_share_starts(Pass& pass, Group& group) {
  // A topic that a member reads is refused, and must not hold back the others.
  std::map<std::pair<ShareStartKind, std::string>, client::Positions> requests;
  for (const Group::Commit& each : group.commits) {
    const std::string topic = group.has_members ? each.partition.first : "";
    auto kind = each.rises() ? ShareStartKind::kRaised : ShareStartKind::kMarked;
    if (!each.is_own) kind = ShareStartKind::kUnmarked;
    // A takeover also sets the same start again, to forget which later jobs are finished.
    const bool is_taken_over = dropped_from_.contains(each.partition.first);
    if (each.offset.offset != each.expected || is_taken_over)
      requests[{kind, topic}][each.partition] = each.offset.offset;
  }
  for (const auto& [key, starts] : requests) {
    const auto done = co_await set_share_starts(host_.local(), group.here->coordinator,
                                                group.status.name, starts, key.first);
    if (done) continue;
    group.has_failed_commit = true;
    for (const auto& [partition, start] : starts) group.status.behind_on.insert(partition.first);
    if (done.error().code != wire::ErrorCode::kNonEmptyGroup) pass.on_local_error(done.error());
  }
}

// A group refuses these commits if it has got members, or an offset has changed, since it was read.
io::Task<void> GroupSync::commit(Pass& pass, std::vector<Group>& groups) {
  std::vector<admin::Message> messages;
  std::vector<Group*> senders;
  std::vector<io::Task<void>> tasks;
  for (Group& group : groups) {
    if (group.status.is_share) {
      if (!group.source.is_empty()) tasks.push_back(follow_configs(pass, group));
      tasks.push_back(commit_share_starts(pass, group));
      continue;
    }
    for (wire::OffsetCommitRequest& request : group.requests()) {
      messages.push_back(admin::message(client::Target::broker_id(group.here->coordinator),
                                        std::move(request), kOffsetCommitWithEpochs));
      senders.push_back(&group);
    }
  }
  // If one of these fails, a repeat only lasts until the next pass sets its end.
  for (const Group& group : groups) {
    for (wire::OffsetCommitRequest& request : group.repeat_requests()) {
      messages.push_back(admin::message(client::Target::broker_id(group.here->coordinator),
                                        std::move(request), kOffsetCommitWithEpochs));
    }
  }
  client::Client& local = host_.local();
  std::vector<admin::Arrival> arrivals(messages.size());
  for (std::size_t i = 0; i < messages.size(); ++i)
    tasks.push_back(send_offset_commit(local, std::move(messages[i]), i, &arrivals[i]));
  co_await admin::run_all(std::move(tasks));
  for (std::size_t i = 0; i < senders.size(); ++i) {
    FollowedGroup& status = senders[i]->status;
    const auto response = admin::decode<wire::OffsetCommitResponse>(arrivals[i]);
    if (!response) {
      pass.on_local_error(response.error());
      senders[i]->mark_all_behind();
      senders[i]->has_failed_commit = true;
      continue;
    }
    for (const auto& topic : response->topics) {
      for (const auto& partition : topic.partitions) {
        if (partition.error_code == wire::ErrorCode::kNone) continue;
        status.behind_on.insert(topic.name);
        senders[i]->has_failed_commit = true;
        // A consumer has come in between, and the next pass sees what it did.
        if (partition.error_code == wire::ErrorCode::kUnknownMemberId) continue;
        pass.on_local_error(client::refusal("group " + status.name, partition.error_code));
      }
    }
  }
}

}  // namespace broker
