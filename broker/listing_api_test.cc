// ListGroups and ListTransactions say on request which partitions of the coordinator topic their
// list covers. common/admin/coverage.h explains why.
#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <vector>

#include "broker/test_node.h"
#include "common/wire/msg/list_groups_request.h"
#include "common/wire/msg/list_groups_response.h"
#include "common/wire/msg/list_transactions_request.h"
#include "common/wire/msg/list_transactions_response.h"

namespace broker::test {
namespace {

using CoveredPartitions = std::vector<std::int8_t>;

class Listings : public NodeTest {
 protected:
  Listings() { start({}); }

  CoveredPartitions of_groups(bool wants_coverage) {
    const wire::ListGroupsRequest request{.moldau_wants_coverage = wants_coverage};
    return call<wire::ListGroupsResponse>(request, 4).moldau_coverage;
  }
  CoveredPartitions of_transactions(bool wants_coverage) {
    const wire::ListTransactionsRequest request{.moldau_wants_coverage = wants_coverage};
    return call<wire::ListTransactionsResponse>(request, 0).moldau_coverage;
  }
};

// Goal: each list has an entry for every partition of its own topic, and Kafka's clients get none.
// Method: the node leads both topics, which have different numbers of partitions.
TEST_F(Listings, NameTheirPartitionsOnlyOnRequest) {
  EXPECT_TRUE(of_groups(true).empty());
  EXPECT_TRUE(of_transactions(true).empty());

  create_topic("__consumer_offsets", 2);
  create_topic("__transaction_state", 3);
  world.run_for(std::chrono::seconds(1));
  EXPECT_EQ(of_groups(true), (CoveredPartitions{1, 1}));
  EXPECT_EQ(of_transactions(true), (CoveredPartitions{1, 1, 1}));
  EXPECT_TRUE(of_groups(false).empty());
  EXPECT_TRUE(of_transactions(false).empty());
}

}  // namespace
}  // namespace broker::test
