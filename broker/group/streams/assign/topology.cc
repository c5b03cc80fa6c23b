// The counts follow Kafka's rules, so that an application finds its internal topics as they should
// be after it has changed its group protocol or its cluster.
#include "broker/group/streams/assign/topology.h"

#include <algorithm>
#include <cstddef>
#include <set>
#include <string_view>
#include <utility>

#include "broker/group/streams/assign/limits.h"

namespace broker::group {
namespace {

using PartitionCounts = std::map<std::string_view, std::int32_t>;
using SubtopologyList = std::vector<const Topology::Subtopology*>;

std::unexpected<InvalidTopology> invalid_topology(std::string message) {
  return std::unexpected(InvalidTopology{std::move(message)});
}

// Names come from clients, so a message quotes no more than a valid topic name can have.
std::string quotable(std::string_view name) { return std::string(name.substr(0, 249)); }

std::string name_some_topics(const std::set<std::string_view>& names) {
  constexpr std::size_t kShown = 3;
  std::string text;
  std::size_t shown = 0;
  for (const std::string_view name : names) {
    if (shown == kShown) return text + " and " + std::to_string(names.size() - kShown) + " more";
    if (shown++ > 0) text += ", ";
    text += quotable(name);
  }
  return text;
}

std::size_t count_topic_mentions(const Topology::Subtopology& subtopology) {
  std::size_t count = subtopology.source_topics.size() + subtopology.state_changelog_topics.size() +
                      subtopology.repartition_sink_topics.size() +
                      subtopology.repartition_source_topics.size();
  for (const auto& group : subtopology.copartition_groups) {
    count += 1 + group.source_topics.size() + group.repartition_source_topics.size();
  }
  return count;
}

bool are_indexes_below(const std::vector<std::int16_t>& indexes, std::size_t count) {
  return std::ranges::all_of(indexes, [count](std::int16_t index) {
    return index >= 0 && static_cast<std::size_t>(index) < count;
  });
}

std::expected<void, InvalidTopology> check_subtopology(const Topology::Subtopology& subtopology) {
  const std::string& id = subtopology.subtopology_id;
  if (id.size() > kSubtopologyIdBytesMax) {
    return invalid_topology("The ID of a subtopology is longer than " +
                            std::to_string(kSubtopologyIdBytesMax) + " bytes.");
  }
  if (!subtopology.source_topic_regex.empty()) {
    return invalid_topology(
        "Subtopology " + id +
        " subscribes by a regular expression, which needs group.protocol=classic.");
  }
  if (subtopology.source_topics.empty() && subtopology.repartition_source_topics.empty()) {
    return invalid_topology("Subtopology " + id + " has no source topics.");
  }
  for (const auto& topic : subtopology.state_changelog_topics) {
    if (topic.partitions == 0) continue;
    return invalid_topology("The changelog topic " + quotable(topic.name) +
                            " must not have a partition count, but it has " +
                            std::to_string(topic.partitions) + ".");
  }
  for (const auto& topic : subtopology.repartition_source_topics) {
    if (topic.partitions >= 0) continue;
    return invalid_topology("The repartition topic " + quotable(topic.name) +
                            " has a negative partition count.");
  }
  for (const auto& group : subtopology.copartition_groups) {
    if (are_indexes_below(group.source_topics, subtopology.source_topics.size()) &&
        are_indexes_below(group.repartition_source_topics,
                          subtopology.repartition_source_topics.size())) {
      continue;
    }
    return invalid_topology("A copartition group of subtopology " + id +
                            " refers to a topic that it does not read.");
  }
  return {};
}

// Kafka Streams numbers its subtopologies, and this is their numeric order.
SubtopologyList sort_subtopologies(const Topology& topology) {
  SubtopologyList sorted;
  sorted.reserve(topology.subtopologies.size());
  for (const auto& subtopology : topology.subtopologies) sorted.push_back(&subtopology);
  std::ranges::sort(sorted, {}, [](const Topology::Subtopology* each) {
    return std::pair(each->subtopology_id.size(), std::string_view(each->subtopology_id));
  });
  return sorted;
}

PartitionCounts fixed_partition_counts(const SubtopologyList& subtopologies) {
  PartitionCounts fixed;
  for (const auto* subtopology : subtopologies) {
    for (const auto& topic : subtopology->repartition_source_topics) {
      if (topic.partitions > 0) fixed[topic.name] = topic.partitions;
    }
  }
  return fixed;
}

// Returns 0 for a topic that is not listed.
std::int32_t count_in(const PartitionCounts& counts, std::string_view topic) {
  const auto found = counts.find(topic);
  return found == counts.end() ? 0 : found->second;
}

// A repartition topic without a fixed count gets that of the largest known input of the first
// subtopology that writes to it. Kafka passes over all subtopologies until nothing changes. The
// queue visits them in the same order, but only when they have a known input.
PartitionCounts derive_repartition_counts(const SubtopologyList& subtopologies,
                                          const PartitionCounts& sources) {
  PartitionCounts counts = fixed_partition_counts(subtopologies);
  std::multimap<std::string_view, std::size_t> readers;
  std::set<std::pair<std::size_t, std::size_t>> queue;  // An entry is a pass and an index.
  for (std::size_t index = 0; index < subtopologies.size(); ++index) {
    queue.emplace(0, index);
    for (const auto& topic : subtopologies[index]->repartition_source_topics) {
      readers.emplace(topic.name, index);
    }
  }
  std::vector<bool> done(subtopologies.size());
  while (!queue.empty()) {
    const auto [pass, index] = queue.extract(queue.begin()).value();
    if (done[index]) continue;
    const Topology::Subtopology& writer = *subtopologies[index];
    std::int32_t largest = 0;
    for (const auto& name : writer.source_topics) {
      largest = std::max(largest, count_in(sources, name));
    }
    for (const auto& topic : writer.repartition_source_topics) {
      largest = std::max(largest, count_in(counts, topic.name));
    }
    if (largest == 0) continue;
    done[index] = true;
    for (const auto& sink : writer.repartition_sink_topics) {
      if (!counts.emplace(sink, largest).second) continue;
      for (auto [at, end] = readers.equal_range(sink); at != end; ++at) {
        queue.emplace(at->second > index ? pass : pass + 1, at->second);
      }
    }
  }
  return counts;
}

StreamsStatus incorrectly_partitioned(std::string detail) {
  return {StreamsStatusCode::kIncorrectlyPartitionedTopics, std::move(detail)};
}

// Decides the partition counts of one valid topology.
class PartitionPlanner {
 public:
  PartitionPlanner(const Topology& topology, const Topics& topics)
      : subtopologies_(sort_subtopologies(topology)),
        topics_(topics),
        fixed_(fixed_partition_counts(subtopologies_)) {}

  std::expected<ConfiguredTopology, StreamsStatus> plan() {
    if (auto found = find_sources(); !found) return std::unexpected(found.error());
    decided_ = derive_repartition_counts(subtopologies_, sources_);
    for (const auto* subtopology : subtopologies_) {
      for (const auto& group : subtopology->copartition_groups) {
        if (auto equal = copartition(*subtopology, group); !equal) {
          return std::unexpected(equal.error());
        }
      }
    }
    if (auto counted = count_tasks(); !counted) return std::unexpected(counted.error());
    if (auto found = find_internal_topics(); !found) return std::unexpected(found.error());
    return std::move(result_);
  }

 private:
  using Step = std::expected<void, StreamsStatus>;

  Step find_sources() {
    std::set<std::string_view> missing;
    for (const auto* subtopology : subtopologies_) {
      for (const auto& name : subtopology->source_topics) {
        const auto topic = topics_.find(name);
        if (topic && topic->partitions > 0) {
          sources_[name] = topic->partitions;
        } else {
          missing.insert(name);
        }
      }
    }
    if (missing.empty()) return {};
    return std::unexpected(
        StreamsStatus{StreamsStatusCode::kMissingSourceTopics,
                      "Source topics " + name_some_topics(missing) + " are missing."});
  }

  // A repartition topic that exists counts with the partitions that it has.
  std::int32_t repartition_count(std::string_view name) const {
    const auto topic = topics_.find(name);
    return topic ? topic->partitions : count_in(decided_, name);
  }

  // Source topics and fixed repartition topics must agree, and the others follow them. If all are
  // free, they get the largest count among them.
  Step copartition(const Topology::Subtopology& subtopology,
                   const Topology::CopartitionGroup& group) {
    PartitionCounts given;
    std::vector<std::string_view> free;
    std::int32_t count = 0;
    for (const std::int16_t index : group.source_topics) {
      const std::string& name = subtopology.source_topics[static_cast<std::size_t>(index)];
      given[name] = count_in(sources_, name);
    }
    for (const std::int16_t index : group.repartition_source_topics) {
      const auto& topic = subtopology.repartition_source_topics[static_cast<std::size_t>(index)];
      if (fixed_.contains(topic.name)) {
        given[topic.name] = count_in(fixed_, topic.name);
      } else {
        free.push_back(topic.name);
        count = std::max(count, repartition_count(topic.name));
      }
    }
    if (!given.empty()) count = given.begin()->second;
    for (const auto& [name, partitions] : given) {
      if (partitions == count) continue;
      return std::unexpected(incorrectly_partitioned(
          "Subtopology " + subtopology.subtopology_id +
          " needs its topics to be copartitioned, but " + quotable(given.begin()->first) + " has " +
          std::to_string(count) + " partitions and " + quotable(name) + " has " +
          std::to_string(partitions) + "."));
    }
    for (const std::string_view name : free) decided_[name] = count;
    return {};
  }

  Step count_tasks() {
    std::int64_t total = 0;
    for (const auto* subtopology : subtopologies_) {
      std::int32_t count = 0;
      for (const auto& name : subtopology->source_topics) {
        count = std::max(count, count_in(sources_, name));
      }
      for (const auto& topic : subtopology->repartition_source_topics) {
        count = std::max(count, repartition_count(topic.name));
        internal_[topic.name] = {&topic, count_in(decided_, topic.name)};
      }
      for (const auto& topic : subtopology->state_changelog_topics) {
        internal_[topic.name] = {&topic, count};
      }
      result_.tasks[subtopology->subtopology_id] = {
          .count = count, .is_stateful = !subtopology->state_changelog_topics.empty()};
      total += count;
    }
    if (total <= kTasksMax) return {};
    return std::unexpected(incorrectly_partitioned("The topology has " + std::to_string(total) +
                                                   " tasks, but a group can have at most " +
                                                   std::to_string(kTasksMax) + "."));
  }

  Step find_internal_topics() {
    std::set<std::string_view> missing;
    for (const auto& [name, wanted] : internal_) {
      result_.internal_partitions.emplace(name, wanted.partitions);
      const auto topic = topics_.find(name);
      if (!topic) {
        missing.insert(name);
        result_.missing_topics.push_back(*wanted.info);
        result_.missing_topics.back().partitions = wanted.partitions;
      } else if (topic->partitions != wanted.partitions) {
        return std::unexpected(incorrectly_partitioned(
            "The internal topic " + quotable(name) + " has " + std::to_string(topic->partitions) +
            " partitions, but the topology needs " + std::to_string(wanted.partitions) + "."));
      }
    }
    if (!missing.empty()) {
      result_.status = {StreamsStatusCode::kMissingInternalTopics,
                        "Internal topics are missing: " + name_some_topics(missing)};
    }
    return {};
  }

  struct InternalTopic {
    const Topology::TopicInfo* info = nullptr;
    std::int32_t partitions = 0;
  };

  const SubtopologyList subtopologies_;
  const Topics& topics_;
  const PartitionCounts fixed_;
  PartitionCounts sources_;
  PartitionCounts decided_;  // This has the repartition topics.
  std::map<std::string_view, InternalTopic> internal_;
  ConfiguredTopology result_;
};

// Whether a repartition topic gets a count does not depend on the counts of the source topics.
std::expected<void, InvalidTopology> check_repartition_topics(const Topology& topology) {
  const SubtopologyList subtopologies = sort_subtopologies(topology);
  PartitionCounts sources;
  for (const auto* subtopology : subtopologies) {
    for (const auto& name : subtopology->source_topics) sources[name] = 1;
  }
  const PartitionCounts counts = derive_repartition_counts(subtopologies, sources);
  for (const auto* subtopology : subtopologies) {
    for (const auto& topic : subtopology->repartition_source_topics) {
      if (counts.contains(topic.name)) continue;
      return invalid_topology("The repartition topic " + quotable(topic.name) +
                              " has no partition count, and no source topic leads to it.");
    }
  }
  return {};
}

}  // namespace

std::expected<void, InvalidTopology> check_topology(const Topology& topology) {
  if (topology.subtopologies.size() > kSubtopologiesMax) {
    return invalid_topology("The topology has more than " + std::to_string(kSubtopologiesMax) +
                            " subtopologies.");
  }
  std::set<std::string_view> ids;
  std::size_t mentions = 0;
  for (const auto& subtopology : topology.subtopologies) {
    mentions += count_topic_mentions(subtopology);
    if (mentions > kTopologyTopicsMax) {
      return invalid_topology("The topology refers to topics more than " +
                              std::to_string(kTopologyTopicsMax) + " times.");
    }
    if (auto valid = check_subtopology(subtopology); !valid) return valid;
    if (!ids.insert(subtopology.subtopology_id).second) {
      return invalid_topology("Two subtopologies have the ID " + subtopology.subtopology_id + ".");
    }
  }
  return check_repartition_topics(topology);
}

std::expected<ConfiguredTopology, InvalidTopology> configure_topology(const Topology& topology,
                                                                      const Topics& topics) {
  if (auto valid = check_topology(topology); !valid) return std::unexpected(valid.error());
  auto planned = PartitionPlanner(topology, topics).plan();
  if (!planned) return ConfiguredTopology{.status = std::move(planned.error())};
  return std::move(*planned);
}

}  // namespace broker::group
