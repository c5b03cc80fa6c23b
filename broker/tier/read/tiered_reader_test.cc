#include "broker/tier/read/tiered_reader.h"

#include <gtest/gtest.h>

#include "broker/partition/test_tiers.h"
#include "broker/tier/core/keys.h"
#include "broker/tier/read/remote_reader.h"
#include "broker/tier/read/test_segments.h"
#include "tests/sim/sim_object_store.h"

namespace broker::tier::test {
namespace {

using namespace std::chrono_literals;
using Outcome = TieredReader::Outcome;

// The offsets 0 to 3 are only in the bucket, and 4 is local.
class TieredReads : public ::testing::Test, protected broker::test::TieredReplicas {
 protected:
  TieredReads() {
    commit(5);
    set_copied(4);
    free_copied(leader());
    segment.add(4, 100);
    bucket.objects[keys.indexes(segment.entry)].bytes = segment.indexes();
    bucket.objects[keys.log(segment.entry)].bytes = segment.log;
    manifest = std::make_shared<const Manifest>(
        Manifest{.end = segment.entry.end, .tail = {segment.entry}});
    remote.start();
  }
  ~TieredReads() override { home.kill(); }

  Outcome read(TieredReader& with, std::int64_t from) {
    request = {.from = base::Offset(from), .bytes_max = 1 << 20};
    return with.read(*leader().partition, request, answer);
  }
  Outcome read_after_retry(std::int64_t from) {
    EXPECT_EQ(read(reader, from), Outcome::kWaiting);
    EXPECT_EQ(answer.error, wire::ErrorCode::kNone);
    EXPECT_TRUE(world.run_until([this] { return has_retried; }, 5s));
    return read(reader, from);
  }

  sim::SimExecutor home{world, "home"};
  sim::SimBucket bucket{world};
  sim::SimObjectStore store{bucket, "broker"};
  const PartitionKeys keys{"", "t", {1, 1}, 0};
  TestSegment segment{base::Offset(0)};
  Remote<std::shared_ptr<const Manifest>> manifest;
  RemoteReader remote{
      {store, leader().disk, leader().diag, home, [this](const auto&) { return manifest; }},
      {.cache_dir = "/cache", .cache_bytes = 16 << 20, .chunk_bytes = 64 << 10},
      {.name = "one"},
      config::TierLimits::resolve({})};
  bool has_retried = false;
  TieredReader reader{&remote, home, [this] { has_retried = true; }};
  ReadRequest request;
  ReadAnswer answer;
};

// Goal: local records come at once and remote ones after a wait. Only the latter are counted.
TEST_F(TieredReads, ServeBothTiers) {
  ASSERT_EQ(read(reader, 4), Outcome::kAnswered);
  reader.note_used(answer, answer.slice.value().bytes.length);
  ASSERT_EQ(read_after_retry(0), Outcome::kAnswered);
  reader.note_used(answer, answer.slice.value().bytes.length);
  EXPECT_EQ(remote.stats().read_bytes, segment.log.size());
}

// Goal: a missing object and a missing bucket are storage errors that name their cause.
TEST_F(TieredReads, NameTheCauseOfAFailure) {
  bucket.objects.clear();
  EXPECT_EQ(read_after_retry(0), Outcome::kFailed);
  EXPECT_EQ(answer.error, wire::ErrorCode::kKafkaStorageError);
  EXPECT_TRUE(reader.failure().contains(keys.log(segment.entry))) << reader.failure();
  TieredReader local(nullptr, home, [] {});
  EXPECT_EQ(read(local, 4), Outcome::kAnswered);
  EXPECT_EQ(read(local, 1), Outcome::kFailed);
  EXPECT_EQ(local.failure(), "Partition t-0 cannot be read at offset 1: the broker has no bucket.");
}

// Goal: a read may block only after warm-ups that did not help.
TEST_F(TieredReads, BlockAfterFutileWarmUps) {
  for (std::uint32_t count = 0; count <= kWarmUpsMax; ++count) {
    read(reader, 4);
    EXPECT_EQ(request.may_block, count == kWarmUpsMax);
    reader.warm_up({answer.slice.value().bytes}, [] {});
  }
  reader.note_warm();
  EXPECT_FALSE(reader.may_block());
}

}  // namespace
}  // namespace broker::tier::test
