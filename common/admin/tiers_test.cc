// Checks with scripted brokers how their reports about tiered storage are combined.
#include "common/admin/tiers.h"

#include <gmock/gmock.h>

#include "common/base/level.h"
#include "common/client/test_cluster.h"
#include "common/wire/msg/moldau_describe_tiers_request.h"
#include "common/wire/msg/moldau_describe_tiers_response.h"

namespace admin {
namespace {

using testing::ElementsAre;
using testing::Field;
using testing::Key;
using testing::Pair;

class AdminTiers : public client::TestCluster {
 protected:
  using Response = wire::MoldauDescribeTiersResponse;

  // A client without a name asks for ApiVersions 0, which has no features.
  AdminTiers() { options.connection.software_name = "test"; }

  // Like a real broker, it does not list the API, and shows only its feature version.
  void answer(client::TestBroker& broker, const Response& response) {
    broker.serve<wire::MoldauDescribeTiersRequest>([this, response](const auto&) {
      ++request_count;
      return response;
    });
    broker.capabilities.api_keys.pop_back();
    broker.capabilities.supported_features.push_back(
        {.name = std::string(base::kLevelFeature), .max_version = base::kTierLevel});
  }

  Health examine() {
    Health health;
    const auto task = [](Client& client, Health& into) -> io::Task<bool> {
      co_await add_tier_findings(client, into);
      co_return true;
    };
    EXPECT_TRUE(run(task(kafka(), health)));
    return health;
  }

  int request_count = 0;
};

TEST_F(AdminTiers, ReturnsOnlyTieredPartitionsAndExplainsGaps) {
  Response response;
  response.topics = {{.name = "t",
                      .partitions = {{.partition_index = 0, .state = 2, .copied_offset = 7},
                                     {.partition_index = 1, .state = 1, .last_error = "denied"},
                                     {.partition_index = 2},
                                     {.error_code = Code::kNotLeaderOrFollower}}}};
  answer(one, response);
  // Broker 2 is of an earlier release, and v-0 has no leader.
  const Tiers tiers = run(describe_tiers(kafka(), {{{"t", 0}, 1}, {{"u", 0}, 2}, {{"v", 0}, -1}}));
  ASSERT_THAT(tiers.partitions, ElementsAre(Key(Pair("t", 0)), Key(Pair("t", 1))));
  EXPECT_EQ(tiers.find({"t", 0})->copied_offset, 7);
  EXPECT_EQ(tiers.find({"t", 0})->remote_bytes, std::nullopt);
  EXPECT_EQ(tiers.find({"t", 0})->status(), "copying");
  EXPECT_EQ(tiers.find({"t", 1})->status(), "failing");
  EXPECT_THAT(tiers.errors, ElementsAre(Field(&Error::code, Code::kNotLeaderOrFollower)));
}

TEST_F(AdminTiers, ClusterWithoutBucketIsAskedOnce) {
  answer(one, {});
  answer(two, {});
  EXPECT_TRUE(examine().findings.empty());
  EXPECT_EQ(request_count, 1);
}

TEST_F(AdminTiers, LossBeforeTheUpgradeIsFinalizedNeedsNoBucket) {
  answer(one, {.keeps_losses = true});
  answer(two, {.problems = {{"records-lost"}}, .keeps_losses = true});
  EXPECT_THAT(examine().findings, ElementsAre(Field(&Finding::kind, "records-lost")));
}

TEST_F(AdminTiers, ProblemOfSeveralBrokersIsOneFinding) {
  answer(one, {.has_bucket = true, .problems = {{"tier-failing", "It is down.", 3, {{"u", 1}}}}});
  answer(two, {.has_bucket = true,
               .problems = {{"tier-failing", "So it is.", 2, {{"t", 0}}}, {"backup-failing"}}});
  const Health health = examine();
  EXPECT_FALSE(health.healthy);
  ASSERT_EQ(health.findings.size(), 2U);
  EXPECT_EQ(health.findings[0].message, "It is down.");
  EXPECT_EQ(health.findings[0].count, 5);
  EXPECT_EQ(health.findings[0].broker, std::nullopt);
  EXPECT_EQ(command_for(health.findings[0]), "moldau topic describe t");
  EXPECT_EQ(health.findings[1].broker, 2);
}

TEST_F(AdminTiers, BrokerThatDoesNotTellIsNoFault) {
  answer(one, {.has_bucket = true});
  answer(two, {.error_code = Code::kClusterAuthorizationFailed, .has_bucket = true});
  const Health health = examine();
  EXPECT_TRUE(health.healthy);
  EXPECT_THAT(health.findings, ElementsAre(Field(&Finding::kind, "tier-unknown")));
}

}  // namespace
}  // namespace admin
