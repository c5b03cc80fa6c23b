// Retention of a tiered log that has odd timestamps, or whose manifest cannot be loaded.
#include "broker/tier/copy/log_review.h"

#include <gtest/gtest.h>

#include "broker/hosting/tiered_space.h"
#include "broker/partition/test_tiers.h"

namespace broker::tier {
namespace {

// Offset 0 is a minute ahead of the clock, and the other eight records are very old. Local
// retention has freed the first four in two steps.
class ReviewedLog : public ::testing::Test, protected broker::test::TieredReplicas {
 protected:
  ReviewedLog() {
    config->retention_ms = 1000;
    config->local_retention_ms = 1;
    config->timestamp_after_max_ms = 3'600'000;
    apply_config();
    record::BatchBuilder builder({});
    builder.add(ahead, std::nullopt, base::as_bytes("0"));
    base::Bytes bytes = builder.build();
    BatchAppend batch{.batch = bytes};
    one.partition->append(batch, 1000);
    commit(8);
    for (const int copied : {2, 4}) {
      set_copied(copied);
      TieredSpace::Replica replica{.partition = one.partition.get()};
      TieredSpace(one.disk, one.diag, {}, {})
          .free(*one.directory, {&replica, 1}, one.clock.wall_ms());
      one.partition->with_log([&](Log& log) { (void)log.take_removals().rename_all(one.disk); });
    }
  }
  std::int64_t start_at(base::WallMs now) {
    return review_log(*one.partition, nullptr, now).start.value();
  }

  broker::test::Replica& one = at(1);
  const base::WallMs ahead = one.clock.wall_ms() + 60'000;
};

// Goal: a future timestamp keeps no copied segment on the disk.
TEST_F(ReviewedLog, FreesSegmentsWithFutureTimestamps) {
  EXPECT_EQ(one.partition->bounds().local_start, base::Offset(4));
}

// Goal: old local records expire without a manifest, but not before the remote ones do.
TEST_F(ReviewedLog, ExpiresWithItsRemoteRecords) {
  EXPECT_EQ(start_at(ahead + 1000), 0);
  EXPECT_EQ(start_at(ahead + 1001), 9);
}

// Goal: a damaged note delays retention until any remote record must have expired.
TEST_F(ReviewedLog, AssumesTheLatestPossibleTimestamp) {
  ASSERT_TRUE(one.disk.replace_file("/data/t-0/.moldau-remote-time", "4 0 0 0\n"));
  const base::WallMs closed = one.partition->with_log([](Log& log) { return log.closed_at(0); });
  EXPECT_EQ(start_at(closed + 3'601'000), 0);
  EXPECT_EQ(start_at(closed + 3'601'001), 9);
}

// Goal: retention.bytes needs no manifest if the local segments alone exceed it.
TEST_F(ReviewedLog, LimitsItsSize) {
  config->retention_bytes = 150;
  EXPECT_EQ(start_at(ahead), 6);
}

}  // namespace
}  // namespace broker::tier
