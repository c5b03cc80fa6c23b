#include "broker/access/quotas.h"

#include <gtest/gtest.h>

#include <chrono>
#include <memory>
#include <string>

#include "broker/access/test_access_control.h"

namespace broker {
namespace {

using auth::QuotaKind;
using std::chrono::seconds;

class QuotasTest : public testing::Test {
 protected:
  void set(const auth::QuotaEntity& entity, double limit, QuotaKind kind = QuotaKind::kProduce) {
    test.set_quota({.entity = entity, .kind = kind}, limit);
  }
  Quota of(const std::string& user, const std::string& client_id) {
    return quotas.of_client(*test.image().access(), QuotaKind::kProduce, user, client_id, now);
  }

  TestAccessControl test{TestAccessControl::Fields()};
  Quotas quotas{auth::QuotaWindow(), auth::QuotaWindow()};
  base::Instant now = base::Instant() + std::chrono::hours(1);
};

// Goal: the most specific quota applies. Method: add ever more specific ones.
TEST_F(QuotasTest, TheMostSpecificApplies) {
  EXPECT_FALSE(of("alice", "app"));
  set({.client_id = "app"}, 1);
  EXPECT_EQ(of("alice", "app").limit, 1);
  set({.user = ""}, 2);
  EXPECT_EQ(of("alice", "app").limit, 2);
  set({.user = "alice", .client_id = "app"}, 3);
  EXPECT_EQ(of("alice", "app").limit, 3);
  EXPECT_EQ(of("alice", "other").limit, 2);
}

// Goal: under a default, each user or address has its own bucket, which a new client ID does not
// escape. Method: compare the buckets, also of long names that differ only at the end.
TEST_F(QuotasTest, ADefaultGivesEachNameItsOwnBucket) {
  set({.user = ""}, 100);
  EXPECT_EQ(of("alice", "a").bucket, of("alice", "b").bucket);
  EXPECT_NE(of("alice", "a").bucket, of("bob", "a").bucket);
  const std::string prefix(100, 'x');
  EXPECT_NE(of(prefix + "1", "a").bucket, of(prefix + "2", "a").bucket);
  set({.ip = ""}, 5, QuotaKind::kConnection);
  const meta::Access& access = *test.image().access();
  EXPECT_NE(quotas.of_address(access, "10.0.0.1", now).bucket,
            quotas.of_address(access, "10.0.0.2", now).bucket);
}

// Goal: idle buckets are freed, but reconnecting does not cancel a debt. Method: drop two buckets,
// one of them in debt, and pass the time of the next sweep.
TEST_F(QuotasTest, ForgetsOnlyIdleBuckets) {
  set({.user = ""}, 1);
  const std::weak_ptr<QuotaBucket> idle = of("alice", "a").bucket;
  const std::weak_ptr<QuotaBucket> in_debt = of("bob", "a").bucket;
  EXPECT_GT(of("bob", "a").bucket->take_tokens(1000, 1, now), seconds(900));
  now += seconds(61);
  of("carol", "a");
  EXPECT_TRUE(idle.expired());
  EXPECT_FALSE(in_debt.expired());
}

// Goal: a consumer can always read one batch, and what is withheld from it is not counted. Method:
// a first batch far over the quota, and retries until its window has passed.
TEST_F(QuotasTest, TryUseCountsOnlyWhatPasses) {
  QuotaBucket bucket({.samples = 11, .seconds = 1});
  EXPECT_EQ(bucket.try_use(10'000, 10, now), base::Duration());
  for (int i = 0; i < 10; ++i)
    EXPECT_GT(bucket.try_use(10'000, 10, now + seconds(i)), base::Duration());
  EXPECT_EQ(bucket.try_use(10'000, 10, now + seconds(13)), base::Duration());
}

}  // namespace
}  // namespace broker
