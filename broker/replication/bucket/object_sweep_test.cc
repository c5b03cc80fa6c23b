#include "broker/replication/bucket/object_sweep.h"

#include <gmock/gmock.h>

#include <chrono>
#include <string>

#include "broker/replication/bucket/object_keys.h"
#include "broker/replication/bucket/test_bucket.h"
#include "common/base/timed_uuid.h"
#include "common/io/task_scope.h"

namespace broker::transport {
namespace {

using namespace std::chrono_literals;

class Sweeps : public BucketTest {
 protected:
  Sweeps() {
    scope.spawn(sweep_objects({store, home, clock, causes, "p/", [this] { return may_write; },
                               [this] { return upload_count; }}));
  }
  std::string upload(const std::string& prefix = "p/") {
    const std::string key = object_key(prefix, base::timed_uuid(clock.wall_ms(), random));
    bucket.objects[key].bytes = "x";
    return key;
  }

  base::Random random{1};
  bool may_write = true;
  std::uint64_t upload_count = 0;
  io::TaskScope scope;
};

// Goal: what a crash has left is deleted, over several pages, and nothing else is touched.
TEST_F(Sweeps, DeleteOnlyOldObjectsOfThisForm) {
  for (int i = 0; i < 1500; ++i) upload();
  upload(objects_folder("p/"));
  bucket.objects[upload() + ".copy"].bytes = "x";
  bucket.objects[objects_folder("p/") + std::string(32, 'g') + ".ranges"].bytes = "x";
  world.run_for(90s);
  const std::string young = upload();
  world.run_for(40s);
  EXPECT_EQ(bucket.objects.size(), 4U);
  EXPECT_TRUE(bucket.objects.contains(young));
  world.run_for(2min);
  EXPECT_EQ(bucket.objects.size(), 3U);
}

// Goal: an idle broker makes no requests, and begins again after an upload.
TEST_F(Sweeps, RestWhileNothingIsUploaded) {
  world.run_for(20min);
  EXPECT_EQ(bucket.count(sim::SimBucket::Operation::kList), 1U);
  upload();
  ++upload_count;
  world.run_for(4min);
  EXPECT_TRUE(bucket.objects.empty());
}

// Goal: a cluster that does not own the prefix deletes nothing, and a failure names its cause.
TEST_F(Sweeps, WaitForTheOwnershipAndTheBucket) {
  may_write = false;
  upload();
  ++upload_count;
  world.run_for(5min);
  EXPECT_EQ(bucket.objects.size(), 1U);
  may_write = true;
  bucket.faults.error = io::ObjectError::Kind::kDenied;
  world.run_for(2min);
  EXPECT_NE(causes.all, "");
  bucket.faults = {};
  world.run_for(2min);
  EXPECT_TRUE(bucket.objects.empty());
}

}  // namespace
}  // namespace broker::transport
