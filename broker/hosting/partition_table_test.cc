#include "broker/hosting/partition_table.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace broker {
namespace {

std::shared_ptr<const TopicPartitions> numbered_topic(const std::string& name, std::uint64_t id) {
  return std::make_shared<const TopicPartitions>(name, base::Uuid{1, id});
}

// Goal: the work for one more topic does not grow with the table. Method: counts the entries that
// were copied, by how many owners their topics have gained.
TEST(PartitionTable, CopiesFewEntriesForANewTopic) {
  PartitionTable::Snapshot before;
  std::vector<std::shared_ptr<const TopicPartitions>> topics;
  for (std::uint64_t i = 0; i < 10'000; ++i) {
    before.put(topics.emplace_back(numbered_topic("topic-" + std::to_string(i), i)));
  }
  const auto owners = topics.front().use_count();
  PartitionTable::Snapshot after = before;
  after.put(numbered_topic("new", 10'000));
  EXPECT_LE(std::ranges::count_if(topics, [&](const auto& it) { return it.use_count() > owners; }),
            256);
  EXPECT_NE(after.find("new"), nullptr);
  EXPECT_EQ(before.find("new"), nullptr);
}

// Goal: a deleted topic is released, and does not take the name from its successor.
TEST(PartitionTable, ErasesOnlyTheDeletedTopic) {
  PartitionTable::Snapshot table;
  auto old = numbered_topic("t", 1);
  table.put(old);
  table.put(numbered_topic("t", 2));
  table.erase(old->id);
  EXPECT_EQ(old.use_count(), 1);
  ASSERT_NE(table.find("t"), nullptr);
  table.erase(base::Uuid{1, 2});
  EXPECT_TRUE(table.by_name.empty() && table.by_id.empty());
}

}  // namespace
}  // namespace broker
