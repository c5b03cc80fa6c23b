#include "common/admin/groups.h"

#include <algorithm>

#include "common/admin/coverage.h"
#include "common/admin/group_batches.h"
#include "common/admin/share_groups.h"
#include "common/wire/msg/delete_groups_request.h"
#include "common/wire/msg/delete_groups_response.h"
#include "common/wire/msg/list_groups_request.h"
#include "common/wire/msg/list_groups_response.h"
#include "common/wire/msg/offset_fetch_request.h"
#include "common/wire/msg/offset_fetch_response.h"

namespace admin {
namespace {

using wire::ErrorCode;

Try<client::CommittedOffsets> committed_offsets(
    const wire::OffsetFetchResponse::OffsetFetchResponseGroup& entry) {
  if (auto good = accepted("group " + entry.group_id, entry.error_code); !good)
    return std::unexpected(std::move(good.error()));
  client::CommittedOffsets committed;
  for (const auto& topic : entry.topics) {
    for (const auto& partition : topic.partitions) {
      if (partition.error_code != ErrorCode::kNone) {
        return std::unexpected(client::refusal(
            client::partition_name(topic.name, partition.partition_index), partition.error_code));
      }
      if (partition.committed_offset < 0) continue;
      committed[{topic.name, partition.partition_index}] = {
          .offset = partition.committed_offset,
          .leader_epoch = partition.committed_leader_epoch,
          .metadata = partition.metadata.value_or(""),
          .repeat_end = partition.moldau_repeat_end};
    }
  }
  return committed;
}

Try<GroupOffsets> as_group_offsets(const Try<client::CommittedOffsets>& committed) {
  if (!committed) return std::unexpected(committed.error());
  GroupOffsets offsets;
  for (const auto& [where, position] : *committed) offsets[where].committed = position.offset;
  return offsets;
}

void add_assigned_partitions(Group& group) {
  for (std::size_t i = 0; i < group.members.size(); ++i) {
    for (const auto& [topic, partitions] : group.members[i].assignment) {
      for (const std::int32_t partition : partitions) {
        PartitionLag& entry = group.partitions[{topic, partition}];
        if (!group.is_share()) entry.member = i;
      }
    }
  }
}

io::Task<Try<GroupListing>> list_at_brokers(Client& client, std::vector<std::string> states,
                                            bool wants_coverage, base::Duration timeout) {
  const auto metadata = co_await fetch_metadata(client, std::vector<std::string>(), timeout);
  if (!metadata) co_return std::unexpected(metadata.error());
  client::Versions versions;
  if (!states.empty()) versions.min = 4;
  const wire::ListGroupsRequest request{.states_filter = std::move(states),
                                        .moldau_wants_coverage = wants_coverage};
  std::vector<Message> messages;
  messages.reserve(metadata->brokers.size());
  for (const auto& broker : metadata->brokers)
    messages.push_back(message(Target::broker_id(broker.node_id), request, versions));
  const auto arrivals = co_await send_all(client, std::move(messages), client.now() + timeout);
  GroupListing listing;
  Coverage coverage;
  for (std::size_t i = 0; i < arrivals.size(); ++i) {
    const std::int32_t broker = metadata->brokers[i].node_id;
    auto response = decode<wire::ListGroupsResponse>(arrivals[i]);
    const Try<void> good =
        response ? accepted("groups of broker " + std::to_string(broker), response->error_code)
                 : std::unexpected(response.error());
    if (!good) listing.errors.push_back(good.error());
    if (!response) continue;
    coverage.add(response->moldau_coverage);
    for (auto& group : response->groups) {
      listing.groups.push_back({std::move(group.group_id), std::move(group.group_type),
                                std::move(group.protocol_type), std::move(group.group_state),
                                broker});
    }
  }
  if (auto whole = coverage.check("__consumer_offsets"); !whole && listing.errors.empty())
    listing.errors.push_back(std::move(whole.error()));
  // While a coordinator moves, two brokers can list the same group.
  std::ranges::sort(listing.groups, {}, &ListedGroup::name);
  const auto repeated = std::ranges::unique(listing.groups, {}, &ListedGroup::name);
  listing.groups.erase(repeated.begin(), repeated.end());
  co_return listing;
}

}  // namespace

io::Task<Try<GroupListing>> list_groups(Client& client, std::vector<std::string> states,
                                        base::Duration timeout) {
  return list_at_brokers(client, std::move(states), /*wants_coverage=*/false, timeout);
}

io::Task<Try<GroupListing>> list_all_groups(Client& client) {
  return list_at_brokers(client, {}, /*wants_coverage=*/true, kBrokerTimeout);
}

io::Task<std::vector<Try<client::CommittedOffsets>>> fetch_committed_of(
    Client& client, std::vector<ListedGroup> groups, base::Duration timeout) {
  wire::OffsetFetchRequest::OffsetFetchRequestGroup wanted;
  wanted.topics.reset();
  const std::vector<Batch> batches = batches_of(groups, all_indexes(groups.size()));
  std::vector<Message> messages;
  messages.reserve(batches.size());
  for (const Batch& batch : batches) {
    wire::OffsetFetchRequest request;
    request.groups.assign(batch.names.size(), wanted);
    for (std::size_t i = 0; i < batch.names.size(); ++i)
      request.groups[i].group_id = batch.names[i];
    // From version 10 on, topics are named only by their ID.
    messages.push_back(message(batch.target, std::move(request), {.min = 8, .max = 9}));
  }
  const auto arrivals = co_await send_all(client, std::move(messages), client.now() + timeout);
  std::vector<Try<client::CommittedOffsets>> results(groups.size());
  take_groups<wire::OffsetFetchResponse>(client, batches, arrivals, committed_offsets, results);
  co_return results;
}

io::Task<std::vector<Try<GroupOffsets>>> fetch_offsets_of(Client& client,
                                                          std::vector<ListedGroup> groups,
                                                          base::Duration timeout) {
  std::vector<ListedGroup> sharing;
  std::vector<ListedGroup> committing;
  for (const ListedGroup& group : groups)
    (group.type == kShareGroupType ? sharing : committing).push_back(group);
  std::vector<Try<GroupOffsets>> starts;
  std::vector<Try<client::CommittedOffsets>> committed;
  std::vector<io::Task<void>> tasks;
  tasks.push_back(store(fetch_committed_of(client, std::move(committing), timeout), &committed));
  tasks.push_back(store(fetch_start_offsets_of(client, std::move(sharing), timeout), &starts));
  co_await run_all(std::move(tasks));
  std::vector<Try<GroupOffsets>> results;
  results.reserve(groups.size());
  auto next_start = starts.begin();
  auto next_committed = committed.begin();
  for (const ListedGroup& group : groups) {
    results.push_back(group.type == kShareGroupType ? std::move(*next_start++)
                                                    : as_group_offsets(*next_committed++));
  }
  co_return results;
}

std::optional<std::int64_t> PartitionLag::lag() const {
  if (reported_lag) return reported_lag;
  if (!committed || !end) return std::nullopt;
  return std::max<std::int64_t>(*end - *committed, 0);
}

const Member* Group::member_of(const PartitionLag& partition) const {
  return partition.member ? &members[*partition.member] : nullptr;
}

std::int64_t Group::total_lag() const {
  std::int64_t total = 0;
  for (const auto& [where, partition] : partitions) total += partition.lag().value_or(0);
  return total;
}

std::int64_t Group::unknown_lags() const {
  return std::ranges::count_if(partitions,
                               [](const auto& each) { return each.second.is_lag_unknown(); });
}

std::optional<std::int64_t> lag_of(const GroupOffsets& offsets, const PartitionOffsets& ends) {
  std::optional<std::int64_t> sum;
  for (const auto& [where, offset] : offsets) {
    PartitionLag partition = offset;
    partition.end = ends.find(where);
    if (partition.is_lag_unknown()) return std::nullopt;
    if (const auto lag = partition.lag()) sum = sum.value_or(0) + *lag;
  }
  return sum;
}

io::Task<Try<GroupOffsets>> fetch_offsets(Client& client, std::string name, bool is_share) {
  if (is_share) co_return co_await fetch_start_offsets(client, std::move(name));
  co_return as_group_offsets(co_await client::fetch_committed(client, std::move(name), false));
}

io::Task<Try<Group>> describe_with_lag(Client& client, std::string name, base::Duration timeout) {
  Try<Group> group = co_await describe_group(client, name);
  if (!group) co_return group;
  auto offsets = co_await fetch_offsets(client, name, group->is_share());
  if (!offsets) co_return std::unexpected(offsets.error());
  group->partitions = std::move(*offsets);
  add_assigned_partitions(*group);
  std::set<TopicPartition> wanted;
  for (const auto& [where, partition] : group->partitions) wanted.insert(where);
  PartitionOffsets ends = co_await fetch_ends(client, std::move(wanted), timeout);
  for (auto& [where, partition] : group->partitions) partition.end = ends.find(where);
  // A subtopology has a task for each partition of its largest topic, which the others lack.
  if (group->is_streams() && ends.errors.empty()) {
    std::erase_if(group->partitions,
                  [](const auto& each) { return !each.second.committed && !each.second.end; });
  }
  group->errors = std::move(ends.errors);
  if (auto whole = check_start_offsets(group->partitions); !whole)
    group->errors.push_back(std::move(whole.error()));
  co_return group;
}

io::Task<Try<void>> delete_group(Client& client, std::string name) {
  wire::DeleteGroupsRequest request;
  request.groups_names = {name};
  const auto check = [&](const wire::DeleteGroupsResponse& response) -> Try<void> {
    if (response.results.empty()) return std::unexpected(missing_from_response("group " + name));
    const auto& result = response.results.front();
    return accepted("group " + name, result.error_code, result.error_message);
  };
  const auto response = co_await client.call<wire::DeleteGroupsResponse>(Target::coordinator(name),
                                                                         std::move(request), check);
  if (!response) co_return std::unexpected(response.error());
  co_return Try<void>();
}

}  // namespace admin
