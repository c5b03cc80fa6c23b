#include "common/meta/topic_name.h"

#include <gtest/gtest.h>

#include <string>

namespace meta {
namespace {

// Goal: a topic's name is always safe as a directory's. Method: both sides of each of Kafka's
// rules.
TEST(TopicName, FollowsKafkasRules) {
  for (const char* name : {"a", "...", "-", "__consumer_offsets", "azAZ09._-"})
    EXPECT_EQ(why_bad_topic_name(name), std::nullopt);
  for (const char* name : {"", ".", "..", "a/b", "a b", "a:b", "\u00e4"})
    EXPECT_TRUE(why_bad_topic_name(name)) << name;
  EXPECT_FALSE(why_bad_topic_name(std::string(249, 'a')));
  EXPECT_TRUE(why_bad_topic_name(std::string(250, 'a')));
  EXPECT_LT(why_bad_topic_name(std::string(30'000, 'a')).value_or("").size(), 400U);
}

}  // namespace
}  // namespace meta
