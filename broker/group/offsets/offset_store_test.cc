#include "broker/group/offsets/offset_store.h"

#include <gtest/gtest.h>

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "common/base/random.h"

namespace broker::group::testing {
namespace {

void put_offset(OffsetStore& store, const std::string& group_id,
                std::optional<base::ProducerId> producer, std::int32_t partition,
                std::int64_t offset) {
  std::vector<OffsetStore::Commit> commits;
  commits.emplace_back(TopicPartition{.topic = "t", .partition = partition},
                       CommittedOffset{.offset = offset});
  store.put(group_id, producer, commits);
}

// The simplest model of the store: every write that is still valid, in order.
struct OffsetHistory {
  struct Write {
    std::string group_id;
    std::int32_t partition = 0;
    std::int64_t offset = 0;
    std::optional<base::ProducerId> open_in;
  };
  std::vector<Write> writes;

  void end_transaction(base::ProducerId producer, bool commit) {
    if (!commit) std::erase_if(writes, [&](const Write& each) { return each.open_in == producer; });
    for (Write& each : writes) {
      if (each.open_in == producer) each.open_in.reset();
    }
  }

  void expect_equal(const OffsetStore& store, const std::string& group_id,
                    std::int32_t partition) const {
    std::int64_t newest = -1;
    bool is_unstable = false;
    for (const Write& each : writes) {
      if (each.group_id != group_id || each.partition != partition) continue;
      is_unstable = is_unstable || each.open_in.has_value();
      if (!each.open_in) newest = each.offset;
    }
    const TopicPartition at{.topic = "t", .partition = partition};
    const CommittedOffset* found = store.of(group_id).find(at);
    EXPECT_EQ(found == nullptr ? -1 : found->offset, newest);
    EXPECT_EQ(store.of(group_id).unstable.contains(at), is_unstable);
  }
};

void change_at_random(OffsetStore& store, OffsetHistory& history, std::int64_t offset,
                      base::Random& random) {
  const std::string group_id = random.chance(1, 2) ? "a" : "b";
  const auto partition = static_cast<std::int32_t>(random.below(2));
  const base::ProducerId producer(random.between(0, 2));
  const auto choice = random.below(12);
  if (choice < 7) {
    const auto open_in = choice < 5 ? std::optional(producer) : std::nullopt;
    put_offset(store, group_id, open_in, partition, offset);
    history.writes.push_back(
        {.group_id = group_id, .partition = partition, .offset = offset, .open_in = open_in});
  } else if (choice < 10) {
    store.end_transaction(producer, choice < 9);
    history.end_transaction(producer, choice < 9);
  } else if (choice == 10) {
    const auto erased = std::erase_if(history.writes, [&](const auto& each) {
      return each.group_id == group_id && each.partition == partition;
    });
    EXPECT_EQ(store.erase(group_id, {.topic = "t", .partition = partition}), erased > 0);
  } else {
    store.erase_group(group_id);
    std::erase_if(history.writes, [&](const auto& each) { return each.group_id == group_id; });
  }
}

// Goal: the offset is the last valid write, in whatever order transactions end. Method: random
// operations on the store and on a list of all writes.
TEST(OffsetStore, MatchesTheHistoryOfWrites) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    SCOPED_TRACE(seed);
    base::Random random(seed);
    OffsetStore store;
    OffsetHistory history;
    for (std::int64_t offset = 0; offset < 60; ++offset) {
      change_at_random(store, history, offset, random);
      store.check_invariants();
      for (const char* group_id : {"a", "b"}) {
        history.expect_equal(store, group_id, 0);
        history.expect_equal(store, group_id, 1);
      }
    }
  }
}

// Goal: an abort names the groups whose readers must wait for its marker, and leaves no entry
// behind. Method: abort one of two transactions.
TEST(OffsetStore, AbortNamesItsGroupsAndFreesThem) {
  OffsetStore store;
  put_offset(store, "a", base::ProducerId(1), 0, 5);
  put_offset(store, "b", base::ProducerId(1), 0, 5);
  put_offset(store, "c", base::ProducerId(2), 0, 5);
  EXPECT_EQ(store.end_transaction(base::ProducerId(1), false),
            (std::vector<std::string>{"a", "b"}));
  EXPECT_EQ(store.groups().size(), 1U);
  EXPECT_TRUE(store.end_transaction(base::ProducerId(1), true).empty());
}

}  // namespace
}  // namespace broker::group::testing
