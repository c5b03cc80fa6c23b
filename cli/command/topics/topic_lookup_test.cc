#include "cli/command/topics/topic_lookup.h"

#include <gmock/gmock.h>

#include "cli/test_failure.h"

namespace cli {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

// Goal: partitions are sorted and unique, none means all, and a missing one is refused.
TEST(TopicLookup, SelectsPartitions) {
  TopicInfo topic{.name = "a"};
  topic.partitions.resize(3);
  EXPECT_THAT(partitions_in(topic, {}), ElementsAre(0, 1, 2));
  EXPECT_THAT(partitions_in(topic, {2, 0, 2}), ElementsAre(0, 2));
  EXPECT_EQ(failure_of([&] { partitions_in(topic, {0, 3}); }),
            "topic a has no partition 3; its partitions are 0 to 2");
  EXPECT_THAT(failure_of([&] { partitions_in(topic, {-1}); }), HasSubstr("no partition -1"));
}

// Goal: only a similar name is suggested.
TEST(TopicLookup, SuggestsASimilarName) {
  EXPECT_EQ(did_you_mean("ordres", {"events", "orders"}), "; did you mean orders?");
  EXPECT_EQ(did_you_mean("payments", {"events", "orders"}), "");
}

}  // namespace
}  // namespace cli
