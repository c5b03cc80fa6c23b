// Requests whose share partitions are on several reactors, in a whole simulated node.
#include <gtest/gtest.h>

#include <map>
#include <numeric>

#include "broker/share/share_partitions.h"
#include "broker/test_share_api.h"

namespace broker::test {
namespace {

class ShareSplit : public ShareApi {
 protected:
  static constexpr std::int32_t kPartitionCount = 16;
  using Counts = std::map<std::int32_t, std::int64_t>;  // These are records by partition.

  ShareSplit() {
    node.reactor_count = 32;
    restart();
    create_topic("wide", kPartitionCount);
    topic = node.broker()->node().image()->topic("wide")->id;
    reset_all();
  }

  void reset_all() {
    for (std::int32_t i = 0; i < kPartitionCount; ++i) reset_to(base::Offset(0), i);
  }
  void produce_to(std::int32_t partition, int count) {
    record::BatchBuilder builder;
    for (int i = 0; i < count; ++i) {
      builder.add(node.broker()->node().clock.wall_ms(), std::nullopt, base::Bytes(100));
    }
    produce(builder.build(), "wide", partition);
  }
  void produce_to_all(int count) {
    for (std::int32_t i = 0; i < kPartitionCount; ++i) produce_to(i, count);
  }

  // Only the request that opens the session names the partitions.
  void begin(Member& member, wire::ShareFetchRequest request) {
    if (member.client == nullptr) member.client = connect();
    request.group_id = "g";
    request.member_id = member.id;
    request.share_session_epoch = member.epoch++;
    if (request.share_session_epoch == 0) {
      auto& partitions = request.topics.emplace_back(topic).partitions;
      for (std::int32_t i = 0; i < kPartitionCount; ++i) partitions.push_back({i});
    }
    member.client->keeps_records = true;
    member.client->write(sim::framed(request, 2, 1));
    world.run_for(100ms);
  }
  Counts end(const Member& member) {
    Counts counts;
    EXPECT_TRUE(is_answered(member.client, 1s));
    base::Bytes frame;
    const auto response = response_at<wire::ShareFetchResponse>(member.client, 2, frame);
    EXPECT_EQ(response.error_code, ErrorCode::kNone);
    for (const auto& topic_data : response.responses) {
      for (const auto& data : topic_data.partitions) {
        EXPECT_EQ(data.error_code, ErrorCode::kNone);
        for (const auto& range : data.acquired_records) {
          counts[data.partition_index] += range.last_offset - range.first_offset + 1;
        }
      }
    }
    return counts;
  }
  Counts take(Member& member, std::int32_t records_max) {
    begin(member, {.max_records = records_max, .share_acquire_mode = 1});
    return end(member);
  }
  static std::int64_t sum(const Counts& counts) {
    return std::accumulate(
        counts.begin(), counts.end(), std::int64_t{0},
        [](std::int64_t total, const auto& each) { return total + each.second; });
  }
  // Afterwards the member has a session, and all share partitions are loaded.
  void open(Member& member) { EXPECT_EQ(take(member, 1), Counts()); }
};

// Goal: several reactors fill one response exactly to its limit, and the queue has one series.
// The hash puts the 16 partitions on 15 of the group's 16 reactors.
TEST_F(ShareSplit, DividesTheLimitAmongReactors) {
  open(ann);
  produce_to_all(3);
  EXPECT_EQ(sum(take(ann, 40)), 40);
  EXPECT_EQ(sum(take(ann, 40)), 8);
  const SharePartitions& shares = *node.broker()->node().shares;
  EXPECT_EQ(
      std::ranges::count_if(shares.stats(), [](auto* it) { return it->acquired.value() > 0; }), 15);
  world.run_for(2s);
  ASSERT_EQ(shares.gauges().size(), 1U);
  EXPECT_EQ(shares.gauges()[0].acquired, 48);
}

// Goal: no partition starves while all have a backlog.
TEST_F(ShareSplit, ReachesEveryPartition) {
  open(ann);
  produce_to_all(300);
  Counts served;
  for (int i = 0; i < 300; ++i) served.merge(take(ann, 1));
  EXPECT_EQ(std::ssize(served), kPartitionCount);
}

// Goal: a record at any reactor ends the wait of the request that came first, and of no other.
TEST_F(ShareSplit, WakesWaitingFetchesInOrder) {
  open(ann);
  open(bob);
  begin(ann, {.max_wait_ms = 50'000, .max_records = 500});
  for (std::int32_t i = 0; i < kPartitionCount; ++i) {
    Member& earlier = i % 2 == 0 ? ann : bob;
    Member& later = i % 2 == 0 ? bob : ann;
    begin(later, {.max_wait_ms = 50'000, .max_records = 500});
    produce_to(i, 2);
    EXPECT_EQ(end(earlier), (Counts{{i, 2}}));
    EXPECT_FALSE(is_answered(later.client, 100ms));
  }
}

// Goal: MinBytes counts the bytes at all reactors, and the response then has all of them.
TEST_F(ShareSplit, WaitsForTheBytesOfAllReactors) {
  open(ann);
  begin(ann, {.max_wait_ms = 50'000, .min_bytes = 4'000, .max_records = 500});
  for (std::int32_t i = 0; i < 3; ++i) produce_to(i, 10);
  EXPECT_FALSE(is_answered(ann.client, 1s));
  produce_to(3, 10);
  EXPECT_EQ(sum(end(ann)), 40);
}

// Goal: a session that ends releases its records at every reactor, also without naming them.
TEST_F(ShareSplit, ReleasesAtAllReactors) {
  open(ann);
  open(bob);
  produce_to_all(1);
  EXPECT_EQ(sum(take(ann, 500)), kPartitionCount);
  ann.epoch = -1;
  EXPECT_EQ(take(ann, 0), Counts());
  EXPECT_EQ(sum(take(bob, 500)), kPartitionCount);
  bob.client->close(false);
  world.run_for(100ms);
  Member cay{"cay"};
  // A request that opens a session does not wait for all states to be checked.
  const std::int64_t first = sum(take(cay, 500));
  EXPECT_EQ(first + sum(take(cay, 500)), kPartitionCount);
  EXPECT_EQ(node.broker()->node().shares->session_count(), 1U);
}

// Goal: the end of a connection does not overtake the acknowledgements that came on it.
TEST_F(ShareSplit, AcknowledgesBeforeItReleases) {
  open(ann);
  open(bob);
  produce_to_all(1);
  ASSERT_EQ(sum(take(ann, 500)), kPartitionCount);
  wire::ShareFetchRequest request{.group_id = "g", .member_id = ann.id};
  request.share_session_epoch = ann.epoch;
  auto& partitions = request.topics.emplace_back(topic).partitions;
  for (std::int32_t i = 0; i < kPartitionCount; ++i) {
    partitions.push_back(
        {.partition_index = i, .acknowledgement_batches = {{.acknowledge_types = {1}}}});
  }
  base::Bytes frame = sim::framed(request, 2, 1);
  ann.client->handler->on_data(frame);
  ann.client->is_closed = true;
  std::exchange(ann.client->handler, nullptr)->on_closed("reset");
  world.run_for(100ms);
  EXPECT_EQ(take(bob, 500), Counts());
}

// Goal: a request whose acquisitions are all refused starts over instead of returning nothing.
TEST_F(ShareSplit, StartsOverAfterAReset) {
  open(ann);
  produce_to_all(1);
  reset_all();
  const std::int64_t first = sum(take(ann, 500));
  EXPECT_GT(first, 0);
  EXPECT_EQ(first + sum(take(ann, 500)), kPartitionCount);
}

}  // namespace
}  // namespace broker::test
