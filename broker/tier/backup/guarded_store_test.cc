#include "broker/tier/backup/guarded_store.h"

#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <vector>

#include "broker/tier/backup/bucket_probe.h"
#include "common/admin/requests.h"
#include "common/io/task_scope.h"
#include "tests/sim/sim_clock.h"
#include "tests/sim/sim_net.h"
#include "tests/sim/sim_object_store.h"

namespace broker::tier {
namespace {

using namespace std::chrono_literals;

class GuardedStores : public ::testing::Test {
 protected:
  GuardedStores() { ownership.grant(base::Instant::max()); }

  auto note() {
    return [this](const auto& result) { results.push_back(result.has_value()); };
  }
  void put(const std::string& key) {
    store.put({.key = key}, home, note());
    world.run_for(1s);
  }

  sim::World world{3};
  sim::SimExecutor home{world, "home"};
  sim::SimClock clock{world};
  sim::SimBucket bucket{world};
  sim::SimObjectStore real{bucket, "broker"};
  Ownership ownership{clock};
  bool wants_lease = false;
  GuardedStore store{real, ownership, clock, "p/", [this] { wants_lease = true; }};
  std::vector<bool> results;
};

// Goal: a write waits for a lease, and fails if none comes. Heartbeats need none.
TEST_F(GuardedStores, WriteOnlyUnderALease) {
  put("p/first");
  EXPECT_TRUE(wants_lease && bucket.objects.empty());
  store.set_lease(clock.now() + 1s);
  world.run_for(2s);
  put("p/second");
  store.refuse_waiting("Another cluster has the prefix.");
  put("p/moldau/owners/heartbeat");
  EXPECT_EQ(results, (std::vector{true, false, true}));
  EXPECT_FALSE(bucket.objects.contains("p/second"));
}

// Goal: a drill changes nothing, even if it had a lease.
TEST_F(GuardedStores, OnlyReadInADrill) {
  bucket.objects["p/kept"].bytes = "x";
  store.set_lease(base::Instant::max());
  ownership.set_read_only(true);
  store.remove({.keys = {"p/kept"}}, home, note());
  store.abort_uploads({.prefix = "p/"}, home, note());
  store.get({.key = "p/kept"}, home, note());
  put("p/moldau/owners/claim");
  EXPECT_EQ(results, (std::vector{false, false, false, true}));
  EXPECT_EQ(bucket.objects.size(), 1U);
}

// Goal: local copies may be freed only after a read has worked, and an outage changes no verdict.
TEST_F(GuardedStores, ProbeTellsADenialFromAnOutage) {
  using enum io::ObjectError::Kind;
  store.set_lease(base::Instant::max());
  BucketProbe probe(store, home, ownership, "p/probe");
  io::TaskScope scope;
  const auto run_with = [&](std::optional<io::ObjectError::Kind> read_error) {
    bucket.choose_fault = [this, read_error](const sim::SimBucket::Request& request) {
      bucket.faults.error =
          request.operation == sim::SimBucket::Operation::kGet ? read_error : std::nullopt;
      return std::nullopt;
    };
    bool is_good = false;
    scope.spawn(admin::store(probe.run(), &is_good));
    world.run_for(5s);
    return is_good;
  };
  EXPECT_FALSE(run_with(kUnavailable) || ownership.may_free() || ownership.is_read_denied());
  EXPECT_TRUE(!run_with(kDenied) && ownership.is_read_denied());
  EXPECT_TRUE(!run_with(kUnavailable) && ownership.is_read_denied());
  EXPECT_TRUE(run_with(std::nullopt) && ownership.may_free());
  EXPECT_EQ(probe.denials(), Denials());
  EXPECT_TRUE(bucket.objects.empty());
}

}  // namespace
}  // namespace broker::tier
