#include "broker/tier/copy/partition_objects.h"

#include <gtest/gtest.h>

#include "tests/sim/sim_clock.h"
#include "tests/sim/sim_executor.h"
#include "tests/sim/sim_object_store.h"

namespace broker::tier {
namespace {

io::Task<void> write_and_note(PartitionObjects& objects, Manifest manifest, CopyResult<>& result) {
  result = co_await objects.write_manifest(std::make_shared<const Manifest>(std::move(manifest)));
}

// Goal: a manifest that claims offsets without segments never reaches the bucket.
TEST(PartitionObjects, RefuseAnInconsistentManifest) {
  sim::World world{1};
  sim::SimExecutor home{world, "home"};
  const sim::SimClock clock{world};
  sim::SimBucket bucket{world};
  sim::SimObjectStore store{bucket, "broker"};
  Ownership ownership{clock};
  ownership.grant(base::Instant::max());
  PartitionObjects objects({store, home, ownership}, "", {.topic = "t"});
  const ManifestName first{1, base::LeaderEpoch(0), 1};
  const ManifestName second{1, base::LeaderEpoch(0), 2};
  CopyResult<> good;
  CopyResult<> bad;
  io::spawn(write_and_note(objects, {.name = first}, good));
  io::spawn(write_and_note(objects, {.name = second, .end = base::Offset(10)}, bad));
  world.run_for(std::chrono::seconds(1));
  EXPECT_TRUE(good);
  ASSERT_FALSE(bad);
  EXPECT_TRUE(bad.error().message.contains(objects.keys().manifest(second) +
                                           " is not written because its segments do not cover"));
  EXPECT_TRUE(bucket.objects.contains(objects.keys().manifest(first)));
  EXPECT_EQ(bucket.objects.size(), 1U);
}

}  // namespace
}  // namespace broker::tier
