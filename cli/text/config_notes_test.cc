#include "cli/text/config_notes.h"

#include <gmock/gmock.h>

namespace cli {
namespace {

using testing::HasSubstr;

// Goal: a retention that was probably meant in days or gigabytes gets a note, and others do not.
TEST(ConfigNotes, SuspectAMissingUnit) {
  EXPECT_THAT(topic_config_note("retention.ms", "7", 1).value(), HasSubstr("retention.ms=7d"));
  EXPECT_THAT(topic_config_note("retention.bytes", "999", 1).value(), HasSubstr("=999GB"));
  for (const char* value : {"-1", "0", "1000", "text"}) {
    EXPECT_FALSE(topic_config_note("retention.ms", value, 1)) << value;
    EXPECT_FALSE(topic_config_note("retention.bytes", value, 1)) << value;
  }
}

// Goal: min.insync.replicas gets a note only if it exceeds a known replication factor.
TEST(ConfigNotes, CompareMinIsrWithTheReplicas) {
  EXPECT_THAT(topic_config_note("min.insync.replicas", "3", 2).value(), HasSubstr("acts as 2"));
  EXPECT_FALSE(topic_config_note("min.insync.replicas", "2", 2));
  EXPECT_FALSE(topic_config_note("min.insync.replicas", "3", 0));
}

// Goal: a config without effect points to the one that has the effect.
TEST(ConfigNotes, NameConfigsWithoutEffect) {
  EXPECT_THAT(topic_config_note("flush.messages", "1", 1).value(), HasSubstr("moldau.durability"));
}

}  // namespace
}  // namespace cli
