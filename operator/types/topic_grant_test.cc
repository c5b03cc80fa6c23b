#include "operator/types/topic_grant.h"

#include <gmock/gmock.h>

namespace kube {
namespace {

// Goal: a namespace's own entry overrides the wildcard, wherever it is in the list.
TEST(TopicGrant, PrefersTheEntryOfTheNamespace) {
  const Json entries = Json::parse(R"([{"name": "a", "prefix": "first."},
      {"name": "*", "prefix": "{namespace}."}, {"name": "b", "prefix": "last."}])");
  EXPECT_EQ(TopicGrant::read(grant_entry(entries, "a")).prefix, "first.");
  EXPECT_EQ(TopicGrant::read(grant_entry(entries, "b")).prefix, "last.");
  EXPECT_EQ(TopicGrant::read(grant_entry(entries, "c")).prefix, "c.");
  EXPECT_TRUE(grant_entry(Json::array({entries[0]}), "c").is_null());
}

// Goal: 0 is a limit, a required config is also allowed, and no grant covers an internal topic.
TEST(TopicGrant, ReadsItsLimits) {
  const TopicGrant grant = TopicGrant::read(
      Json::parse(R"({"prefix": "", "maxTopics": 0, "maxRetention": "1h", "allowedConfigs": []})"));
  EXPECT_EQ(grant.topics_max, 0);
  EXPECT_FALSE(grant.partitions_max);
  EXPECT_EQ(grant.retention_ms_max, 3'600'000);
  EXPECT_TRUE(grant.allows_config("retention.ms"));
  EXPECT_FALSE(grant.allows_config("retention.bytes"));
  EXPECT_TRUE(grant.covers("_one"));
  EXPECT_FALSE(grant.covers("__consumer_offsets"));
}

}  // namespace
}  // namespace kube
