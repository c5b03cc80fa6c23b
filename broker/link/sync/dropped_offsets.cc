#include "broker/link/sync/dropped_offsets.h"

#include <algorithm>
#include <utility>

#include "broker/group/offsets/conditional_commit.h"
#include "broker/link/core/limits.h"
#include "broker/link/sync/cluster_reads.h"
#include "broker/link/sync/share_offsets.h"
#include "common/meta/link.h"

namespace broker {
namespace {

constexpr std::size_t kNamedBusyGroupsMax = 5;

struct OffsetLowering {
  io::Task<void> lower_all(std::vector<admin::ListedGroup> groups) {
    const auto ours = co_await read_group_offsets(local, groups, OffsetView::kStored);
    for (std::size_t i = 0; i < groups.size(); ++i) {
      if (ours[i] && is_share_group(groups[i])) {
        co_await lower_share_starts(groups[i], *ours[i]);
      } else if (ours[i]) {
        co_await lower(groups[i], *ours[i]);
      } else {
        errors.add(ours[i].error());
      }
    }
  }

  io::Task<void> lower(admin::ListedGroup listed, GroupOffsets here) {
    for (const client::TopicPartition& partition : here.unstable) {
      if (kept_ends.contains(partition)) co_return name_as_busy(listed);
    }
    for (const auto& [partition, committed] : here.committed) {
      if (!kept_ends.contains(partition)) continue;
      const std::int64_t end = kept_ends.at(partition);
      const bool is_old = !promoted_epoch || here.followed.contains(partition) ||
                          (committed.leader_epoch >= 0 && committed.leader_epoch < *promoted_epoch);
      if (committed.offset <= end || !is_old) continue;
      if (listed.state != "Empty") co_return name_as_busy(listed);
      client::Committer committer{.group = listed.name,
                                  .member_id = std::string(group::kConditionalCommitPrefix)};
      group::append_expected_offset(committer.member_id, committed.offset);
      client::CommittedOffsets lowered{
          {partition,
           {.offset = end,
            .leader_epoch = promoted_epoch ? committed.leader_epoch : -1,
            .metadata = committed.metadata,
            .is_followed = here.followed.contains(partition)}}};
      const auto done = co_await client::try_commit_with_metadata(
          local, std::move(committer), std::move(lowered), local.deadline());
      if (!done) co_return errors.add(done.error());
    }
  }

  // A partition's leader itself cuts the state that workers have used.
  io::Task<void> lower_share_starts(admin::ListedGroup listed, GroupOffsets here) {
    client::Positions starts;
    for (const auto& [partition, end] : kept_ends) {
      if (here.unstable.contains(partition))
        errors.add(
            client::refusal("group " + listed.name, wire::ErrorCode::kCoordinatorNotAvailable));
      if (here.followed.contains(partition) && here.committed.at(partition).offset > end)
        starts[partition] = end;
    }
    if (starts.empty()) co_return;
    if (listed.state != "Empty") co_return name_as_busy(listed);
    const auto done =
        co_await set_share_starts(local, here.coordinator, listed.name, std::move(starts));
    if (!done) errors.add(done.error());
  }

  void name_as_busy(const admin::ListedGroup& group) {
    if (++busy_count <= kNamedBusyGroupsMax) busy += (busy.empty() ? "" : ", ") + group.name;
    if (busy_count == kNamedBusyGroupsMax + 1) busy += " and others";
  }

  client::Client& local;
  client::Positions kept_ends;
  std::optional<std::int32_t> promoted_epoch;
  client::FirstError errors;
  std::string busy;
  std::size_t busy_count = 0;
};

}  // namespace

io::Task<client::Try<void>> lower_dropped_offsets(client::Client& local,
                                                  client::Positions kept_ends,
                                                  std::optional<std::int32_t> promoted_epoch) {
  std::vector<std::string> names{std::string(meta::kCoordinatorTopics[0])};
  const auto topics = co_await read_topics(local, std::move(names));
  if (!topics) co_return std::unexpected(topics.error());
  const auto listing = co_await admin::list_all_groups(local);
  if (!listing) co_return std::unexpected(listing.error());
  OffsetLowering lowering{local, std::move(kept_ends), promoted_epoch};
  // The groups that can be reached do not wait for the others.
  if (topics->has_offline_coordinators())
    lowering.errors.add(client::refusal("groups", wire::ErrorCode::kCoordinatorNotAvailable));
  for (const client::Error& error : listing->errors) lowering.errors.add(error);
  for (auto first = listing->groups.begin(); first != listing->groups.end();) {
    const auto count = std::min(listing->groups.end() - first, std::ptrdiff_t{kGroupsPerStepMax});
    co_await lowering.lower_all(std::vector(first, first + count));
    first += count;
  }
  if (lowering.busy_count == 0) co_return lowering.errors.result();
  co_return std::unexpected(client::Error{
      .what = "stop the consumers of these groups, which would skip records: " + lowering.busy});
}

}  // namespace broker
