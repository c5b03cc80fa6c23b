#include "cli/command/records/queue_end.h"

#include <fmt/format.h>

#include <algorithm>

#include "cli/client/offsets.h"
#include "cli/command/context.h"
#include "cli/command/records/open_transaction.h"
#include "common/admin/configs.h"
#include "common/cli/table.h"

namespace cli {
namespace {

std::optional<std::int64_t> stable_offset_of(const OpenTransactions& open,
                                             const admin::TopicPartition& where) {
  const auto found = open.find(where);
  return found == open.end() ? std::nullopt : std::optional(found->second.offset);
}

// The group's errors can be about topics that the command does not read.
std::optional<std::string> first_error(const admin::Group& group,
                                       const admin::ShareWindows& windows) {
  if (!windows.errors.empty()) return windows.errors.front().what;
  const bool is_complete = std::ranges::all_of(group.partitions, [](const auto& each) {
    return each.second.end && !each.second.is_lag_unknown();
  });
  if (is_complete || group.errors.empty()) return std::nullopt;
  return group.errors.front().what;
}

}  // namespace

std::int64_t undelivered_count(const admin::PartitionLag& partition,
                               const admin::InFlightCounts& in_flight,
                               std::optional<std::int64_t> stable_offset) {
  if (in_flight.acquired + in_flight.delayed + in_flight.archiving > 0) return 0;
  const std::int64_t hidden = stable_offset && partition.end ? *partition.end - *stable_offset : 0;
  return std::max<std::int64_t>(partition.lag().value_or(0) - hidden, 0);
}

std::vector<std::string> explain_remainder(const admin::Group& group, const OpenTransactions& open,
                                           bool starts_at_end) {
  std::vector<std::string> warnings;
  std::int64_t unfinished_count = 0;
  std::int64_t unstarted_count = 0;
  for (const auto& [where, partition] : group.partitions) {
    unfinished_count += undelivered_count(partition, {}, stable_offset_of(open, where));
    if (!partition.committed && partition.end > 0 && !starts_at_end) ++unstarted_count;
    if (const auto found = open.find(where); found != open.end() && partition.lag() != 0) {
      warnings.push_back(found->second.text +
                         ", so a group with read_committed gets no later records");
    }
  }
  const std::string name = escape_control(group.name);
  if (unfinished_count > 0) {
    warnings.push_back(fmt::format("group {} still has {}; `moldau group describe` shows why", name,
                                   counted(unfinished_count, "unfinished record")));
  }
  if (unstarted_count > 0) {
    warnings.push_back(
        fmt::format("records may remain: other members of group {} have not begun to read {}", name,
                    counted(unstarted_count, "partition")));
  }
  return warnings;
}

bool QueueEnd::is_reached(client::ShareConsumer& consumer, const std::vector<std::string>& topics,
                          std::int64_t accepted_count) {
  if (!consumer.is_drained()) return false;
  // The transactions are looked up first. One that ends meanwhile is then reported, or is counted.
  const OpenTransactions open = find_open_transactions(topics);
  client::Client& kafka = cluster_.client();
  admin::Group group = Cluster::value_of(cluster_.run(admin::describe_with_lag(kafka, group_)));
  std::erase_if(group.partitions, [&](const auto& each) {
    return std::ranges::count(topics, each.first.first) == 0;
  });
  const admin::ShareWindows windows = cluster_.run(admin::describe_share_windows(kafka, group));
  // A request that is under way may just have acquired records.
  std::int64_t count = windows.held_by_members()[consumer.member_id()];
  for (const auto& [where, partition] : group.partitions) {
    const admin::ShareWindow* window = windows.find(where);
    // Apache Kafka does not say which records other members hold.
    if (!consumer.reads(where.first, where.second) || (!window && windows.errors.empty())) continue;
    count += undelivered_count(partition, window ? window->counts : admin::InFlightCounts(),
                               stable_offset_of(open, where));
  }
  const auto error = first_error(group, windows);
  if (count == 0) {
    warnings_ = explain_remainder(group, open, setting("share.auto.offset.reset") == "latest");
    if (auto stall = windows.stall()) warnings_.push_back(std::move(*stall));
    if (error) warnings_.push_back("records may remain: " + *error);
    return true;
  }
  if (std::exchange(accepted_count_, accepted_count) != accepted_count)
    give_up_at_ = cluster_.deadline();
  if (give_up_at_ && give_up_at_->passed()) {
    throw Failure(fmt::format("the brokers do not deliver the remaining {} of group {}{}",
                              counted(count, "record"), escape_control(group_),
                              error ? ": " + *error : ""));
  }
  consumer.expect_records();
  return false;
}

std::optional<std::string> QueueEnd::setting(const std::string& name) {
  const auto configs = cluster_.run(admin::describe_configs(
      cluster_.client(), {admin::ConfigResource::Kind::kGroup, group_}, {name}));
  if (!configs || configs->size() != 1) return std::nullopt;
  return configs->front().value;
}

OpenTransactions QueueEnd::find_open_transactions(const std::vector<std::string>& topics) {
  if (setting("share.isolation.level") == "read_uncommitted") return {};
  OpenTransactions open;
  for (const std::string& name : topics) {
    const client::TopicInfo topic = cluster_.topic(name);
    const client::Offsets ends = list_all_offsets(cluster_, topic, kLatest, false);
    const client::Offsets stable = list_all_offsets(cluster_, topic, kLatest, true);
    for (std::size_t i = 0; i < ends.size(); ++i) {
      if (stable[i] >= ends[i]) continue;
      const auto partition = static_cast<std::int32_t>(i);
      const std::int64_t offset = stable[i].value_or(0);
      open[{name, partition}] = {offset, open_transaction_text(cluster_, topic, partition, offset)};
    }
  }
  return open;
}

}  // namespace cli
