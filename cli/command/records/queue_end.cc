#include "cli/command/records/queue_end.h"

#include <fmt/format.h>

#include <algorithm>

#include "cli/client/offsets.h"
#include "cli/command/context.h"
#include "cli/command/records/open_transaction.h"
#include "common/admin/configs.h"
#include "common/cli/table.h"

namespace cli {

std::int64_t undelivered_count(const admin::PartitionLag& partition,
                               const admin::InFlightCounts& in_flight,
                               std::optional<std::int64_t> stable_offset) {
  if (in_flight.acquired + in_flight.delayed + in_flight.archiving > 0) return 0;
  const std::int64_t hidden = stable_offset && partition.end ? *partition.end - *stable_offset : 0;
  return std::max<std::int64_t>(partition.lag().value_or(0) - hidden, 0);
}

bool QueueEnd::is_reached(client::ShareConsumer& consumer, const std::vector<std::string>& topics,
                          std::int64_t accepted_count) {
  if (!consumer.is_drained()) return false;
  warnings_.clear();
  // The transactions are looked up first. One that ends meanwhile is then reported, or is counted.
  const auto open = find_open_transactions(topics);
  client::Client& kafka = cluster_.client();
  const admin::Group group =
      Cluster::value_of(cluster_.run(admin::describe_with_lag(kafka, group_)));
  const admin::ShareWindows windows = cluster_.run(admin::describe_share_windows(kafka, group));
  // A request that is under way may just have acquired records.
  std::int64_t count = windows.held_by_members()[consumer.member_id()];
  std::int64_t unfinished_count = 0;
  for (const auto& [where, partition] : group.partitions) {
    if (std::ranges::count(topics, where.first) == 0) continue;
    const auto found = open.find(where);
    const auto stable = found == open.end() ? std::nullopt : std::optional(found->second);
    unfinished_count += undelivered_count(partition, {}, stable);
    const admin::ShareWindow* window = windows.find(where);
    // Apache Kafka does not say which records other members hold.
    if (!consumer.reads(where.first, where.second) || (!window && windows.errors.empty())) continue;
    count +=
        undelivered_count(partition, window ? window->counts : admin::InFlightCounts(), stable);
  }
  const auto& errors = windows.errors.empty() ? group.errors : windows.errors;
  if (count == 0) {
    if (unfinished_count > 0) {
      warnings_.push_back(
          fmt::format("group {} still has {}, which can be with other members or delayed",
                      escape_control(group_), counted(unfinished_count, "unfinished record")));
    }
    if (auto stall = windows.stall()) warnings_.push_back(std::move(*stall));
    if (!errors.empty()) warnings_.push_back("records may remain: " + errors.front().what);
    return true;
  }
  if (std::exchange(accepted_count_, accepted_count) != accepted_count)
    give_up_at_ = cluster_.deadline();
  if (give_up_at_ && give_up_at_->passed()) {
    throw Failure(fmt::format("the brokers do not deliver the remaining {} of group {}{}",
                              counted(count, "record"), escape_control(group_),
                              errors.empty() ? "" : ": " + errors.front().what));
  }
  consumer.expect_records();
  return false;
}

std::map<admin::TopicPartition, std::int64_t> QueueEnd::find_open_transactions(
    const std::vector<std::string>& topics) {
  const auto configs = cluster_.run(admin::describe_configs(
      cluster_.client(), {admin::ConfigResource::Kind::kGroup, group_}, {"share.isolation.level"}));
  if (configs && configs->size() == 1 && configs->front().value != "read_committed") return {};
  std::map<admin::TopicPartition, std::int64_t> open;
  for (const std::string& name : topics) {
    const client::TopicInfo topic = cluster_.topic(name);
    const client::Offsets ends = list_all_offsets(cluster_, topic, kLatest, false);
    const client::Offsets stable = list_all_offsets(cluster_, topic, kLatest, true);
    for (std::size_t i = 0; i < ends.size(); ++i) {
      if (stable[i] >= ends[i]) continue;
      const auto partition = static_cast<std::int32_t>(i);
      const std::int64_t offset = open[{name, partition}] = stable[i].value_or(0);
      warnings_.push_back(open_transaction_text(cluster_, topic, partition, offset) +
                          ", so a group with read_committed gets no later records");
    }
  }
  return open;
}

}  // namespace cli
