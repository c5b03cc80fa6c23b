// Checks the text form of a share partition's key by a round trip and by texts that are no keys.
#include "broker/share_state/coordinator_key.h"

#include <gtest/gtest.h>

namespace broker::share_state {
namespace {

TEST(CoordinatorKey, GroupMayContainColons) {
  const Key key{.group = "a:b", .topic_id = {0, 1}, .partition = 7};
  EXPECT_EQ(coordinator_key(key), "a:b:AAAAAAAAAAAAAAAAAAAAAQ:7");
  EXPECT_EQ(parse_coordinator_key(coordinator_key(key)), key);
}

TEST(CoordinatorKey, OtherTextIsRefused) {
  for (const char* text : {"", "g", "::", "g:x:0", "AAAAAAAAAAAAAAAAAAAAAQ:0",
                           " :AAAAAAAAAAAAAAAAAAAAAQ:0", "g:AAAAAAAAAAAAAAAAAAAAAQ:",
                           "g:AAAAAAAAAAAAAAAAAAAAAQ:1x", "g:AAAAAAAAAAAAAAAAAAAAAQ:2147483648"}) {
    EXPECT_FALSE(parse_coordinator_key(text).has_value()) << text;
  }
}

}  // namespace
}  // namespace broker::share_state
