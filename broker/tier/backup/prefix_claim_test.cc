#include "broker/tier/backup/prefix_claim.h"

#include <gtest/gtest.h>

#include <chrono>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "broker/membership/metadata_follower.h"
#include "common/io/task_scope.h"
#include "tests/sim/disk/sim_disk.h"
#include "tests/sim/sim_clock.h"
#include "tests/sim/sim_net.h"
#include "tests/sim/sim_object_store.h"

namespace broker::tier {
namespace {

using namespace std::chrono_literals;
using enum PrefixClaim::Mode;

// Several clusters want one prefix. They differ only in their owner IDs, and have no controllers.
class PrefixClaims : public ::testing::Test, private io::RpcClient {
 protected:
  PrefixClaims() {
    config.tier =
        std::make_shared<config::TierConfig>(config::TierConfig{.owner_timeout_ms = 10'000});
    node.metadata = &follower;
    node.reactors.push_back(std::make_unique<Reactor>(0, home, *net, base::Random(1), 1));
    calls.emplace(node, store, base::Random(1));
  }

  // The result is empty until the cluster has a generation or an error.
  const std::string& begin(std::uint64_t cluster, PrefixClaim::Mode mode) {
    scope.spawn(run(cluster, mode, results.emplace_back()));
    return results.back();
  }
  const std::string& take(std::uint64_t cluster, PrefixClaim::Mode mode) {
    const std::string& result = begin(cluster, mode);
    world.run_for(2s);
    return result;
  }
  // Repeats the attempt while it has to wait, but at most for `span`.
  std::string insist(std::uint64_t cluster, base::Duration span) {
    for (const base::Instant end = world.now() + span;;) {
      const std::string& result = take(cluster, kIfStopped);
      if (result.size() == 1 || world.now() >= end) return result;
    }
  }
  void renew() {
    for (auto& [key, object] : bucket.objects) object.modified_ms = bucket.wall_ms();
  }

  sim::World world{3};
  sim::SimNetwork network{world};
  sim::SimExecutor home{world, "home"};
  std::shared_ptr<io::Net> net = network.join("broker", home);
  sim::SimClock clock{world};
  sim::SimDisk disk{1};
  base::SilentDiag diag;
  sim::SimBucket bucket{world};
  sim::SimObjectStore store{bucket, "broker"};
  MetadataFollower follower{home, *this, diag, base::Random(1)};
  config::BrokerConfig config;
  Node node{config, disk, clock, diag, base::BrokerId(1)};
  std::optional<BucketCalls> calls;
  std::map<std::uint64_t, PrefixClaim> claims;
  std::list<std::string> results;
  io::TaskScope scope;

 private:
  io::Task<void> run(std::uint64_t cluster, PrefixClaim::Mode mode, std::string& result) {
    PrefixClaim& claim = claims.try_emplace(cluster, *calls).first->second;
    const auto generation = co_await claim.take({1, cluster}, mode);
    result = generation ? std::to_string(*generation) : generation.error().what;
  }
  void call(const std::string&, std::string, base::Duration, io::RpcReply) override {}
  std::unique_ptr<io::RpcStream> subscribe(const std::string&, std::string,
                                           io::RpcStreamHandler) override {
    return nullptr;
  }
};

// Goal: a new cluster gets an unused prefix, and writes nothing under a used one.
TEST_F(PrefixClaims, LeaveAUsedPrefixAlone) {
  EXPECT_EQ(take(1, kIfUnused), "1");
  const std::size_t count = bucket.objects.size();
  EXPECT_EQ(take(1, kIfUnused), "1");
  EXPECT_TRUE(take(2, kIfUnused).contains("belongs to another cluster"));
  EXPECT_EQ(bucket.objects.size(), count);
}

// Goal: of two clusters that claim in step, neither becomes the owner.
TEST_F(PrefixClaims, NoticeARival) {
  bucket.faults.delay_min = bucket.faults.delay_max;
  const std::string& first = begin(1, kIfUnused);
  EXPECT_TRUE(take(2, kIfUnused).contains("at the same time"));
  EXPECT_TRUE(first.contains("at the same time"));
}

// Goal: a restore that has seen the owner running writes nothing, also after the owner has stopped.
TEST_F(PrefixClaims, StayRefusedAfterSeeingTheOwnerRun) {
  EXPECT_EQ(take(1, kIfUnused), "1");
  const std::size_t count = bucket.objects.size();
  for (int renewals = 0; renewals < 2; ++renewals) {
    EXPECT_TRUE(take(2, kIfStopped).contains("until the old cluster's last heartbeat"));
    renew();
  }
  EXPECT_TRUE(insist(2, 60s).contains("is still running"));
  EXPECT_EQ(bucket.objects.size(), count);
}

// Goal: an expired heartbeat is watched for a whole timeout after any kind of request has failed.
TEST_F(PrefixClaims, DoNotTakeAnOutageForTheOwnersEnd) {
  using Bucket = sim::SimBucket;
  EXPECT_EQ(take(1, kIfUnused), "1");
  for (const auto failing : {Bucket::Operation::kPut, Bucket::Operation::kList}) {
    bucket.choose_fault = [failing](const Bucket::Request& request) {
      return request.operation == failing ? Bucket::Fault::kRefused : Bucket::Fault::kNone;
    };
    EXPECT_NE(insist(2, 40s), "2");
    bucket.choose_fault = nullptr;
    EXPECT_TRUE(insist(2, 10s).contains("until the old cluster's last heartbeat"));
  }
  // A request that hangs and then succeeds leaves such a pause.
  world.run_for(40s);
  EXPECT_NE(insist(2, 10s), "2");
  EXPECT_EQ(insist(2, 8s), "2");
}

// Goal: a forced restore does not begin while the former owner may still write.
TEST_F(PrefixClaims, OutwaitTheFormerLease) {
  EXPECT_EQ(take(1, kIfUnused), "1");
  const std::string& forced = begin(2, kFromAnyone);
  world.run_for(8s);
  EXPECT_EQ(forced, "");
  world.run_for(4s);
  EXPECT_EQ(forced, "2");
}

// Goal: a broker that stops during a request sends no further one.
TEST_F(PrefixClaims, EndWithTheirScope) {
  const std::string& result = begin(1, kIfUnused);
  scope.cancel();
  world.run_for(2s);
  EXPECT_EQ(result, "");
  EXPECT_TRUE(bucket.objects.empty());
}

}  // namespace
}  // namespace broker::tier
