#include "controller/node/arrivals.h"

#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <optional>
#include <vector>

#include "controller/cluster/test_decide.h"

namespace controller {
namespace {

using std::chrono::seconds;

class ArrivalsTest : public cluster::Decide {
 protected:
  static base::Instant at(int second) { return base::Instant() + seconds(second); }
  // Proposes to elect brokers 1 and 2, and returns those whose election may go ahead.
  std::vector<std::int32_t> electable(int second) {
    std::vector<proto::Record> elections;
    for (const int id : {1, 2}) elections.emplace_back().mutable_partition_change()->set_leader(id);
    retry_at = arrivals.hold_back(elections, seconds(10), at(second));
    std::vector<std::int32_t> leaders;
    leaders.reserve(elections.size());
    for (const auto& each : elections) leaders.push_back(each.partition_change().leader());
    return leaders;
  }

  Arrivals arrivals;
  std::optional<base::Instant> retry_at;
};

// Goal: each broker waits from its own arrival, and again after a restart. Method: two arrive five
// seconds apart, and one restarts between two observations.
TEST_F(ArrivalsTest, DelaysElectionsOfNewProcesses) {
  boot(1);
  arrivals.observe(*image, at(0));
  boot(2);
  arrivals.observe(*image, at(5));
  EXPECT_TRUE(electable(9).empty());
  EXPECT_EQ(retry_at, at(10));
  EXPECT_EQ(electable(10), std::vector{1});
  EXPECT_EQ(electable(15), (std::vector{1, 2}));
  EXPECT_EQ(retry_at, std::nullopt);
  fence(1);
  reboot(1);
  arrivals.observe(*image, at(20));
  EXPECT_EQ(electable(29), std::vector{2});
}

}  // namespace
}  // namespace controller
