#include "broker/group/streams/group_topology.h"

#include <algorithm>
#include <set>
#include <utility>

#include "broker/group/epochs/topics_hash.h"
#include "broker/group/streams/streams_limits.h"

namespace broker::group {
namespace {

Topology sorted_topology(Topology topology) {
  std::ranges::sort(topology.subtopologies, {}, &Topology::Subtopology::subtopology_id);
  for (Topology::Subtopology& each : topology.subtopologies) {
    for (auto* topics : {&each.repartition_source_topics, &each.state_changelog_topics}) {
      for (Topology::TopicInfo& topic : *topics) {
        std::ranges::sort(topic.topic_configs, {}, &Topology::TopicConfig::key);
      }
    }
  }
  return topology;
}

// Returns an upper bound for the task lists in the record of a member that has every task.
std::size_t task_list_bytes(const TopologyTasks& tasks) {
  constexpr std::size_t kListCount = 6;
  constexpr std::size_t kListEntryOverheadBytes = 16;
  constexpr std::size_t kTaskBytes = 2 * sizeof(std::int32_t);  // A task has an epoch too.
  std::size_t bytes = 0;
  for (const auto& [id, each] : tasks) {
    const auto count = static_cast<std::size_t>(each.count);
    bytes += std::min(kListCount, count) * (id.size() + kListEntryOverheadBytes);
    bytes += count * kTaskBytes;
  }
  return bytes;
}

ConfiguredTopology unusable_topology(std::string why) {
  return {.status =
              StreamsStatus{StreamsStatusCode::kIncorrectlyPartitionedTopics, std::move(why)}};
}

}  // namespace

GroupTopology::GroupTopology(Topology stored) : stored_(std::move(stored)) {
  for (const Topology::Subtopology& each : stored_.subtopologies) {
    for (const std::string& topic : each.source_topics) {
      subtopology_by_input_[topic] = each.subtopology_id;
    }
    for (const Topology::TopicInfo& topic : each.repartition_source_topics) {
      subtopology_by_input_[topic.name] = each.subtopology_id;
    }
  }
}

bool GroupTopology::is_same_as(const Topology& other) const {
  return stored_ == other || sorted_topology(stored_) == sorted_topology(other);
}

const std::string* GroupTopology::subtopology_reading(std::string_view topic) const {
  const auto found = subtopology_by_input_.find(topic);
  return found == subtopology_by_input_.end() ? nullptr : &found->second;
}

void GroupTopology::refresh(const Topics& topics, std::size_t task_bytes_max) {
  if (std::exchange(task_bytes_max_, task_bytes_max) != task_bytes_max) topics_version_.reset();
  if (topics_version_ == topics.version()) return;
  std::set<std::string_view> names;
  for (const auto& [topic, subtopology_] : subtopology_by_input_) names.insert(topic);
  for (const Topology::Subtopology& each : stored_.subtopologies) {
    for (const Topology::TopicInfo& topic : each.state_changelog_topics) names.insert(topic.name);
  }
  const std::int64_t hash = topics_hash(names, /*with_racks=*/false, topics);
  const bool is_unchanged = topics_version_ && hash == metadata_hash_;
  topics_version_ = topics.version();
  if (is_unchanged) return;
  metadata_hash_ = hash;

  // Joining members are checked, so only a topology that Kafka stored can be invalid here.
  auto configured = configure_topology(stored_, topics);
  configured_ = configured ? *std::move(configured) : unusable_topology(configured.error().message);
  if (task_list_bytes(configured_.tasks) > task_bytes_max) {
    configured_ = unusable_topology(
        "The topology has more tasks than one record of __consumer_offsets can hold. Raise that "
        "topic's max.message.bytes, or use fewer partitions.");
  }
  if (configured_.missing_topics.empty()) creation_failure_.clear();
}

std::optional<CreateStreamsTopics> GroupTopology::order_missing_topics(OrderNumber number,
                                                                       base::Instant now) {
  if (configured_.missing_topics.empty()) return std::nullopt;
  if (next_order_at_ && now < *next_order_at_) return std::nullopt;
  last_order_ = number;
  next_order_at_ = now + kTopicOrderTimeout;
  CreateStreamsTopics order{.number = number};
  std::int64_t partitions = 0;
  for (const Topology::TopicInfo& topic : configured_.missing_topics) {
    partitions += topic.partitions;
    if (partitions > kPartitionsPerOrderMax && !order.topics.empty()) break;
    order.topics.push_back(topic);
  }
  return order;
}

void GroupTopology::on_topics_created(const StreamsTopicsCreated& result, base::Instant now) {
  if (result.number != last_order_) return;
  if (result.is_denied) return next_order_at_.reset();
  next_order_at_ = now + kTopicOrderPause;
  creation_failure_ = result.failure.substr(0, kStreamsMessageBytesMax);
}

std::optional<StreamsStatus> GroupTopology::status() const {
  std::optional<StreamsStatus> status = configured_.status;
  if (status && !configured_.missing_topics.empty() && !creation_failure_.empty()) {
    status->detail += "; Creation failed: " + creation_failure_ + ".";
  }
  return status;
}

}  // namespace broker::group
