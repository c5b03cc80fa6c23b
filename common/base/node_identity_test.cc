#include "common/base/node_identity.h"

#include <gtest/gtest.h>

namespace base {
namespace {

// Goal: each role is read back from its URI. Method: a round trip.
TEST(NodeIdentity, RoundTripsThroughItsUri) {
  for (const NodeIdentity& node :
       {NodeIdentity{.cluster = "a", .role = NodeRole::kBroker, .id = 0},
        NodeIdentity{.cluster = "broker", .role = NodeRole::kController, .id = 2147483647},
        NodeIdentity{.cluster = "a.b", .role = NodeRole::kOperator}}) {
    const auto parsed = NodeIdentity::parse(node.uri());
    ASSERT_TRUE(parsed) << node.uri();
    EXPECT_EQ(parsed->cluster, node.cluster);
    EXPECT_EQ(parsed->role, node.role);
    EXPECT_EQ(parsed->id, node.id);
  }
}

// Goal: a node has exactly one URI, so that no other certificate passes for it. Method: a table.
TEST(NodeIdentity, RejectsSimilarUris) {
  for (const char* uri :
       {"", "moldau://", "moldau://a", "spiffe://a/broker/1", "moldau://a/broker/01",
        "moldau://a/broker/-1", "moldau://a/broker/1x", "moldau://a/broker/4294967297",
        "moldau://a/b/broker/1", "moldau://a/operator/1", "moldau://a/client/1"}) {
    EXPECT_FALSE(NodeIdentity::parse(uri)) << uri;
  }
}

}  // namespace
}  // namespace base
