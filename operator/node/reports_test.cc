#include "operator/node/reports.h"

#include <gtest/gtest.h>

#include <utility>
#include <vector>

#include "tests/sim/sim_executor.h"
#include "tests/sim/world.h"

namespace kube {
namespace {

class ReportsTest : public testing::Test {
 protected:
  const Json pod = {{"metadata", {{"uid", "u"}}}, {"status", {{"podIP", "10.0.0.1"}}}};
  sim::World world{1};
  sim::SimExecutor executor{world, "reports"};
  std::vector<std::function<void(std::string)>> requests;
  Reports reports{executor, [this](const std::string&, std::function<void(std::string)> then) {
                    requests.push_back(std::move(then));
                  }};
};

// Goal: a node that does not respond has one open request, and a Pod without an address has none.
TEST_F(ReportsTest, RequestsDoNotPileUp) {
  reports.ask({{"metadata", {{"uid", "pending"}}}});
  reports.ask(pod);
  world.run_for(std::chrono::minutes(2));
  EXPECT_TRUE(reports.recent().empty());
  reports.ask(pod);
  EXPECT_EQ(requests.size(), 1U);
}

// Goal: no plan relies on a report once a later request has failed, or the report has expired.
TEST_F(ReportsTest, DropsAReportAfterAFailureOrItsExpiry) {
  reports.ask(pod);
  requests.back()("certificates abc\nunknown\nno_token_keys SSO\nquiet_seconds 12\n");
  EXPECT_TRUE(reports.recent().at("u").listeners_without_keys.contains("sso"));
  EXPECT_EQ(reports.recent().at("u").certificates, "abc");
  EXPECT_EQ(reports.recent().at("u").quiet_seconds, 12);
  reports.ask(pod);
  requests.back()("");
  EXPECT_TRUE(reports.recent().empty());
  reports.ask(pod);
  requests.back()("quiet_seconds 9223372036854775807\n");
  EXPECT_EQ(reports.recent().at("u").quiet_seconds, 0);
  world.run_for(std::chrono::minutes(1));
  EXPECT_TRUE(reports.recent().empty());
}

}  // namespace
}  // namespace kube
