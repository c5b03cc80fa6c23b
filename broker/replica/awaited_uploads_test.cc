// A follower that replicates through the bucket is always somewhat behind its leader.
#include <gtest/gtest.h>

#include <chrono>
#include <memory>

#include "broker/replica/leadership.h"

namespace broker {
namespace {

using namespace std::chrono_literals;
using base::BrokerId;

// The leader appends ten records a second for a minute, and its follower fetches as often. Returns
// whether the follower stays in the ISR.
bool stays_in_sync(bool awaits_uploads, std::int64_t records_behind) {
  base::Instant now{1h};
  const std::vector both{BrokerId(1), BrokerId(2)};
  const base::Offset start(1000);
  Leadership core({.self = BrokerId(1)}, {.replicas = both, .isr = both},
                  std::make_shared<LiveBrokers>(), start, base::Offset(0), now);
  for (base::Offset end = start; end < start + 600; end = end + 1, now += 100ms) {
    core.on_log(end, end);
    core.on_fetch({.id = BrokerId(2),
                   .epoch = base::BrokerEpoch(-1),
                   .offset = end - records_behind,
                   .awaits_uploads = awaits_uploads},
                  now);
  }
  return !core.wants_change();
}

// Goal: the delay of the bucket is allowed only to those who wait for it, and it is bounded.
TEST(AwaitedUploads, KeepAFollowerInSyncWithinTheirDelay) {
  EXPECT_TRUE(stays_in_sync(true, 5));
  EXPECT_FALSE(stays_in_sync(false, 5));
  EXPECT_FALSE(stays_in_sync(true, 60));
}

}  // namespace
}  // namespace broker
