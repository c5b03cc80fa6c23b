#include "operator/plan/topics/topic_limits.h"

#include <gmock/gmock.h>

namespace kube {
namespace {

using testing::HasSubstr;

// Goal: a retention limit cannot be evaded by a value that Kafka reads as unlimited, or by none.
TEST(TopicLimits, RequireARetentionWithinTheLimit) {
  const TopicGrant grant{.retention_ms_max = 1000};
  const auto is_refused = [&](const char* value) {
    return check_topic_spec({.config = {{"retention.ms", value}}}, grant).has_value();
  };
  for (const char* value : {"0", "1000"}) EXPECT_FALSE(is_refused(value)) << value;
  for (const char* value : {"1001", "-1", "", "1d", "99999999999999999999"})
    EXPECT_TRUE(is_refused(value)) << value;
  EXPECT_TRUE(check_topic_spec({}, grant));
}

// Goal: a topic's own partitions count once, and an existing topic is not refused for the number of
// topics.
TEST(TopicLimits, CountTheOtherTopics) {
  const TopicGrant grant{.topics_max = 1, .partitions_max = 10};
  TopicHave have{.topic = TopicSeen(), .granted_topics = {{"mine", 3}, {"other", 4}}};
  EXPECT_FALSE(check_topic_growth(have, {.name = "mine", .partitions = 6}, grant));
  EXPECT_TRUE(check_topic_growth(have, {.name = "mine", .partitions = 7}, grant));
  have.topic.reset();
  const auto refusal = check_topic_growth(have, {.name = "mine", .partitions = 1}, grant);
  EXPECT_THAT(refusal.value().message, HasSubstr("at most 1 topics"));
  EXPECT_TRUE(refusal.value().degraded);
}

}  // namespace
}  // namespace kube
