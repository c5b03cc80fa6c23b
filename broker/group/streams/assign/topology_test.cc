#include "broker/group/streams/assign/topology.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "broker/group/streams/assign/limits.h"
#include "common/base/random.h"

namespace broker::group {
namespace {

using CountsByTopic = std::map<std::string, std::int32_t, std::less<>>;

class TopicsWithCounts final : public Topics {
 public:
  explicit TopicsWithCounts(CountsByTopic given) : counts(std::move(given)) {}
  std::uint64_t version() const override { return 1; }
  std::optional<TopicShape> find(std::string_view name) const override {
    const auto found = counts.find(name);
    if (found == counts.end()) return std::nullopt;
    return TopicShape{.name = found->first, .partitions = found->second};
  }
  std::optional<std::string> name_of(const base::Uuid&) const override { return std::nullopt; }
  std::vector<std::string> racks(const base::Uuid&, std::int32_t) const override { return {}; }
  void for_each_name(const std::function<void(std::string_view)>&) const override {}

  CountsByTopic counts;
};

// Each text is a subtopology, and each word in it a topic. "a" is a source, "<r" a repartition
// source, "<r4" one with 4 partitions, ">r" a sink and "+c" a changelog. "=" copartitions all
// inputs.
Topology topology_of(const std::vector<std::string>& texts) {
  Topology topology;
  for (const std::string& text : texts) {
    Topology::Subtopology part{.subtopology_id = std::to_string(topology.subtopologies.size())};
    Topology::CopartitionGroup inputs;
    for (std::size_t at = 0; at < text.size(); at = std::min(text.find(' ', at), text.size()) + 1) {
      const std::string word = text.substr(at, text.find(' ', at) - at);
      const Topology::TopicInfo info{.name = word.substr(1, 1),
                                     .partitions = word.size() > 2 ? std::stoi(word.substr(2)) : 0};
      if (word[0] == '<') {
        inputs.repartition_source_topics.push_back(
            static_cast<std::int16_t>(part.repartition_source_topics.size()));
        part.repartition_source_topics.push_back(info);
      } else if (word[0] == '>') {
        part.repartition_sink_topics.push_back(info.name);
      } else if (word[0] == '+') {
        part.state_changelog_topics.push_back(info);
      } else if (word[0] == '=') {
        part.copartition_groups.push_back(inputs);
      } else {
        inputs.source_topics.push_back(static_cast<std::int16_t>(part.source_topics.size()));
        part.source_topics.push_back(word);
      }
    }
    topology.subtopologies.push_back(std::move(part));
  }
  return topology;
}

const CountsByTopic kSourceCounts = {{"a", 2}, {"b", 6}, {"d", 2}};

// Goal: internal topics get Kafka's counts, and the topology is ready once they exist.
TEST(StreamsTopology, DerivesPartitionCounts) {
  const struct {
    std::vector<std::string> topology;
    CountsByTopic internal;
    std::vector<std::int32_t> tasks;
  } cases[] = {
      {{"a b +c"}, {{"c", 6}}, {6}},
      {{"a b >r", "<r +c"}, {{"r", 6}, {"c", 6}}, {6, 6}},
      {{"b >r", "<r3 >s", "<s"}, {{"r", 3}, {"s", 3}}, {6, 3, 3}},
      {{"<s +c", "<r >s", "a >r"}, {{"r", 2}, {"s", 2}, {"c", 2}}, {2, 2, 2}},
      {{"b >r", "a <r +c ="}, {{"r", 2}, {"c", 2}}, {6, 2}},
      {{"a >r", "b >s", "<r <s ="}, {{"r", 6}, {"s", 6}}, {2, 6, 6}},
      {{"a >r", "b >s", "<r4 <s ="}, {{"r", 4}, {"s", 4}}, {2, 6, 4}},
      {{"a <r >r"}, {{"r", 2}}, {2}},
  };
  for (const auto& each : cases) {
    SCOPED_TRACE(::testing::PrintToString(each.topology));
    const Topology topology = topology_of(each.topology);
    TopicsWithCounts topics(kSourceCounts);
    const auto first = configure_topology(topology, topics).value();
    EXPECT_EQ(first.internal_partitions, each.internal);
    EXPECT_EQ(first.status.value().code, StreamsStatusCode::kMissingInternalTopics);
    for (const auto& topic : first.missing_topics) topics.counts[topic.name] = topic.partitions;
    const auto second = configure_topology(topology, topics).value();
    EXPECT_FALSE(second.status);
    EXPECT_TRUE(second.missing_topics.empty());
    for (std::size_t i = 0; i < each.tasks.size(); ++i) {
      const SubtopologyTasks expected{each.tasks[i], each.topology[i].contains('+')};
      EXPECT_EQ(second.tasks.at(std::to_string(i)), expected);
    }
  }
}

// Goal: topics that do not fit give a status that names them, and nothing is created.
TEST(StreamsTopology, ReportsTopicsThatDoNotFit) {
  using enum StreamsStatusCode;
  const struct {
    std::vector<std::string> topology;
    StreamsStatusCode code;
    std::string detail;
  } cases[] = {
      {{"a x +c"}, kMissingSourceTopics, "Source topics x are missing."},
      {{"v w x", "y z"}, kMissingSourceTopics, "v, w, x and 2 more"},
      {{"a b +c ="}, kIncorrectlyPartitionedTopics, "a has 2 partitions and b has 6"},
      {{"a <r3 ="}, kIncorrectlyPartitionedTopics, "a has 2 partitions and r has 3"},
      {{"<r3 <s4 ="}, kIncorrectlyPartitionedTopics, "r has 3 partitions and s has 4"},
      {{"b +c +d"}, kIncorrectlyPartitionedTopics, "d has 2 partitions, but the topology needs 6"},
      {{"<r20001"},
       kIncorrectlyPartitionedTopics,
       "20001 tasks, but a group can have at most 20000"},
      {{"<r2147483647", "<s2147483647"}, kIncorrectlyPartitionedTopics, "4294967294 tasks"},
  };
  for (const auto& each : cases) {
    const auto got =
        configure_topology(topology_of(each.topology), TopicsWithCounts(kSourceCounts)).value();
    EXPECT_EQ(got.status.value().code, each.code) << each.detail;
    EXPECT_TRUE(got.status->detail.contains(each.detail)) << got.status->detail;
    EXPECT_TRUE(got.tasks.empty() && got.missing_topics.empty());
  }
}

// Goal: a topology that can never work is refused with its cause.
TEST(StreamsTopology, RefusesInvalidTopologies) {
  std::vector<std::pair<Topology, std::string>> cases = {
      {topology_of({"a +c3"}), "must not have a partition count"},
      {topology_of({"+c"}), "has no source topics"},
      {topology_of({"<r-1"}), "negative"},
      {topology_of({"a <r"}), "no source topic leads to it"},
      {topology_of({"<r >s", "<s >r"}), "no source topic leads to it"},
      {topology_of(std::vector<std::string>(kSubtopologiesMax + 1, "a")), "subtopologies"},
  };
  const auto spoil = [&](const char* message) -> Topology::Subtopology& {
    return cases.emplace_back(topology_of({"a =", "b"}), message).first.subtopologies[0];
  };
  spoil("have the ID 1").subtopology_id = "1";
  spoil("longer than").subtopology_id.resize(kSubtopologyIdBytesMax + 1);
  spoil("regular expression").source_topic_regex = {"a.*"};
  spoil("does not read").copartition_groups[0].source_topics = {1};
  spoil("does not read").copartition_groups[0].repartition_source_topics = {-1};
  spoil("refers to topics").source_topics.resize(kTopologyTopicsMax);
  for (const auto& [topology, message] : cases) {
    const auto got = configure_topology(topology, TopicsWithCounts(kSourceCounts));
    ASSERT_FALSE(got) << message;
    EXPECT_TRUE(got.error().message.contains(message)) << got.error().message;
  }
}

// Goal: no topology crashes the rules or yields an empty topic. Method: random words.
TEST(StreamsTopology, AcceptsOrRefusesRandomTopologies) {
  const char* words[] = {"a", "b", "<r", "<s", "<t", "<r3", ">r", ">s", ">t", "+c", "+r", "="};
  base::Random random(1);
  int configured = 0;
  for (int round = 0; round < 2000; ++round) {
    std::vector<std::string> texts(1 + random.below(3));
    for (std::string& text : texts) {
      for (auto n = 1 + random.below(5); n > 0; --n) {
        text += words[random.below(std::size(words))] + std::string(" ");
      }
    }
    const auto got = configure_topology(topology_of(texts), TopicsWithCounts(kSourceCounts));
    if (!got) continue;
    configured += !got->tasks.empty();
    for (const auto& topic : got->missing_topics) EXPECT_GT(topic.partitions, 0);
    for (const auto& [id, tasks] : got->tasks) EXPECT_GT(tasks.count, 0);
  }
  EXPECT_GT(configured, 100);
}

}  // namespace
}  // namespace broker::group
