// Rolled segments get their indexes, and with that may be compacted.
#include <gtest/gtest.h>

#include "broker/partition/test_replicas.h"

namespace broker {
namespace {

// Goal: a segment that rolls while the indexes of an earlier one are being written is sealed though
// nothing more is appended. Method: the test holds on to the earlier work until after the roll.
TEST(Sealing, FollowsARollDuringEarlierUpkeep) {
  using namespace std::chrono_literals;
  test::Replicas replicas(1);
  test::Replica& one = replicas.at(1);
  replicas.config->segment_bytes = 100;
  one.partition->set_config(replicas.config, log_config(*replicas.config));
  replicas.append(one, "first");
  replicas.world.run_for(1s);
  const auto earlier = one.partition->with_log([](Log& log) { return log.take_checkpoint(0); });
  ASSERT_NE(earlier, nullptr);
  replicas.append(one, "second");
  replicas.append(one, "third");
  replicas.world.run_for(1s);
  ASSERT_TRUE(earlier->run(one.disk));
  replicas.world.run_for(1s);
  const auto view = one.partition->with_log([](Log& log) { return log.compaction_view(false); });
  EXPECT_EQ(view.value().segments.size(), 2u);
}

}  // namespace
}  // namespace broker
