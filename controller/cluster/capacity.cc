#include "controller/cluster/capacity.h"

#include <algorithm>
#include <string>
#include <utility>

#include "common/base/check.h"
#include "common/meta/apply.h"

namespace controller::cluster {
namespace {

using wire::ErrorCode;

// A full cluster can still move replicas and create its internal topics.
constexpr std::int64_t with_reserve(std::int64_t bytes) { return bytes + bytes / 8; }
// Small changes of configs cannot use up what those need.
constexpr std::int64_t with_half_reserve(std::int64_t bytes) { return bytes + bytes / 16; }

// The rest is for what has limits elsewhere: brokers, cluster links and their marks on ACLs.
static_assert([] {
  std::int64_t total = 0;
  for (const Capacity& each : kCapacities) total += with_reserve(each.bytes_max);
  return std::cmp_less(total, meta::kSnapshotBytesMax / 3 * 2);
}());

bool may_grow(const proto::Record& record) {
  return record.has_partition() || record.config().has_value() || record.has_acl() ||
         record.has_credential() || record.has_quota() ||
         !record.partition_change().adding().ids().empty();
}

bool may_use_reserve(const std::vector<proto::Record>& records, const meta::Delta& delta) {
  const auto is_new_and_internal = [](const auto& each) {
    const meta::TopicDelta& topic = each.second;
    return !topic.before && (topic.after->is_internal || topic.after->name == "_schemas");
  };
  return std::ranges::all_of(records, &proto::Record::has_partition_change) ||
         (!delta.topics.empty() && std::ranges::all_of(delta.topics, is_new_and_internal));
}

// An example is a shorter retention that frees a disk.
bool is_small_config_change(const std::vector<proto::Record>& records) {
  constexpr std::size_t kSmallChangeBytesMax = 1024;
  std::size_t bytes = 0;
  for (const proto::Record& record : records) {
    if (record.has_partition_change()) continue;  // A config can cause elections.
    if (!record.has_config()) return false;
    bytes += record.ByteSizeLong();
  }
  return bytes <= kSmallChangeBytesMax;
}

std::size_t config_bytes_of(const meta::Topic& topic) {
  std::size_t bytes = 0;
  for (const auto& [key, value] : topic.configs) bytes += key.size() + value.size();
  return bytes;
}

Verdict<void> check_topic_size(const meta::Topic& before, const meta::Topic& after) {
  if (after.partitions.size() > std::max(kTopicPartitionsMax, before.partitions.size())) {
    return refuse(ErrorCode::kPolicyViolation, "The topic '" + after.name + "' may have at most " +
                                                   std::to_string(kTopicPartitionsMax) +
                                                   " partitions.");
  }
  if (config_bytes_of(after) > std::max(kTopicConfigBytesMax, config_bytes_of(before))) {
    return refuse(ErrorCode::kPolicyViolation,
                  "The configs of the topic '" + after.name + "' may take at most " +
                      std::to_string(kTopicConfigBytesMax) + " bytes.");
  }
  return {};
}

}  // namespace

Verdict<void> check_capacity(const std::vector<proto::Record>& records, const meta::ImagePtr& image,
                             std::span<const Capacity> capacities) {
  if (std::ranges::none_of(records, may_grow)) return {};
  meta::Builder builder(image, image->offset() + 1, image->epoch());
  for (const proto::Record& record : records) {
    const auto applied = builder.apply(record);
    CHECK(applied.has_value());
  }
  const meta::Step next = builder.finish();
  const bool has_reserve = may_use_reserve(records, next.delta);
  const bool is_small = is_small_config_change(records);
  for (const Capacity& each : capacities) {
    const std::int64_t used = next.image->footprint().*each.used;
    const std::int64_t limit = has_reserve ? with_reserve(each.bytes_max)
                               : is_small  ? with_half_reserve(each.bytes_max)
                                           : each.bytes_max;
    if (used <= std::max(limit, image->footprint().*each.used)) continue;
    return refuse(
        ErrorCode::kPolicyViolation,
        "The cluster's " + std::string(each.name) + " would take " + std::to_string(used) +
            " bytes of metadata, but the limit is " + std::to_string(limit) +
            ". Delete those that are no longer needed. `moldau cluster health` names the largest.");
  }
  const meta::Topic none;
  for (const auto& [id, change] : next.delta.topics) {
    if (!change.after) continue;
    if (auto fits = check_topic_size(change.before ? *change.before : none, *change.after); !fits)
      return fits;
  }
  return {};
}

}  // namespace controller::cluster
