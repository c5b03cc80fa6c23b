// Tests the choice of replicas through a Fetcher. Broker 1 leads, and broker 2 is in the client's
// rack.
#include "common/client/read_replicas.h"

#include <array>

#include "common/client/fetcher.h"
#include "common/client/limits.h"
#include "common/client/offsets.h"
#include "common/client/test_cluster.h"
#include "common/record/builder.h"
#include "common/wire/msg/list_offsets_request.h"
#include "common/wire/msg/list_offsets_response.h"

namespace client {
namespace {

// The partition has the offsets 0 to 3, each in a batch of its own.
class ReadReplicasTest : public TestCluster {
 protected:
  using Sources = std::vector<std::int32_t>;

  ReadReplicasTest() {
    for (std::size_t i = 0; i < batches.size(); ++i) {
      record::BatchBuilder builder({.base_offset = base::Offset(static_cast<std::int64_t>(i))});
      builder.add(1, std::nullopt, std::nullopt);
      batches.at(i) = builder.build();
    }
    one.serve<wire::FetchRequest>([this](const auto& request) { return answer(1, request); });
    two.serve<wire::FetchRequest>([this](const auto& request) { return answer(2, request); });
    one.serve<wire::ListOffsetsRequest>([](const wire::ListOffsetsRequest& request) {
      const bool is_start = request.topics.at(0).partitions.at(0).timestamp == kEarliest;
      return wire::ListOffsetsResponse{.topics = {{.partitions = {{.offset = is_start ? 0 : 4}}}}};
    });
  }

  wire::FetchResponse answer(std::int32_t broker, const wire::FetchRequest& request) {
    const std::int64_t offset = request.topics.at(0).partitions.at(0).fetch_offset;
    FetchAnswer data{.high_watermark = broker == 1 ? 4 : follower_end};
    if (broker == 1 && request.rack_id == "b" && is_in_sync) {
      data.preferred_read_replica = 2;
      ++redirect_count;
    } else if (broker == 2 && follower_answer) {
      data = *follower_answer;
    } else if (offset < data.high_watermark) {
      data.records = wire::Records::of(batches.at(static_cast<std::size_t>(offset)));
      last_source = broker;
    }
    return {.responses = {{.topic = "t", .partitions = {data}}}};
  }

  // Returns the brokers that have sent the next `count` records, none of which may be skipped.
  Sources read(std::size_t count) {
    Sources sources;
    const auto sink = [&](const FetchedRecord& record) {
      EXPECT_EQ(record.offset, next++);
      sources.push_back(last_source);
      return true;
    };
    for (int i = 0; i < 20 && sources.size() < count && !fetcher.finished(); ++i) {
      EXPECT_TRUE(run(fetcher.wait(std::chrono::seconds(1))));
      EXPECT_TRUE(fetcher.read(sink));
    }
    return sources;
  }
  void pass(base::Duration span) { EXPECT_TRUE(run(kafka().pause(span))); }

  std::string rack = "b";
  std::array<base::Bytes, 4> batches;
  std::int64_t follower_end = 4;
  std::optional<FetchAnswer> follower_answer;
  bool is_in_sync = true;
  int redirect_count = 0;
  std::int32_t last_source = 0;
  std::int64_t next = 0;
  Fetcher fetcher{client_with_rack(), {}, [](const std::string& text) { ADD_FAILURE() << text; }};

 private:
  Client& client_with_rack() {
    options.rack = [this] { return rack; };
    return kafka();
  }
};

// Goal: the leader is asked once, and a client without a rack stays with it.
TEST_F(ReadReplicasTest, ReadsFromTheFollowerInItsRack) {
  rack = "";
  fetcher.assign(topic().value(), 0, {.end = 4});
  EXPECT_EQ(read(1), Sources{1});
  rack = "b";
  EXPECT_EQ(read(5), (Sources{2, 2, 2}));
  EXPECT_TRUE(fetcher.finished());
  EXPECT_EQ(redirect_count, 1);
}

// Goal: a range does not end where the follower's log does. Method: the leader keeps naming it.
TEST_F(ReadReplicasTest, ReadsTheRestOfARangeFromTheLeader) {
  follower_end = 2;
  fetcher.assign(topic().value(), 0, {.end = 4});
  EXPECT_EQ(read(5), (Sources{2, 2, 1, 1}));
  EXPECT_TRUE(fetcher.finished());
}

// Goal: a reader without an end notices a follower that is cut off from the leader.
TEST_F(ReadReplicasTest, AsksTheLeaderWhileTheFollowerIsIdle) {
  follower_end = 1;
  fetcher.assign(topic().value(), 0, {});
  EXPECT_EQ(read(2), Sources{2});
  is_in_sync = false;
  pass(kFollowerIdleMax);
  EXPECT_EQ(read(1), Sources{1});
}

// Goal: nothing that a follower says moves the position or ends the reading, and it is tried again
// later.
TEST_F(ReadReplicasTest, BelievesOnlyTheRecordsOfAFollower) {
  const FetchAnswer answers[] = {{.error_code = Code::kOffsetOutOfRange},
                                 {.error_code = Code::kTopicAuthorizationFailed},
                                 {.high_watermark = 4, .log_start_offset = 3},
                                 {.diverging_epoch = {.epoch = 0, .end_offset = 0}},
                                 {.preferred_read_replica = 1}};
  for (const FetchAnswer& each : answers) {
    follower_answer = each;
    fetcher.clear();
    fetcher.assign(topic().value(), 0, {.next = next = 1});
    EXPECT_EQ(read(2), (Sources{1, 1}));
    follower_answer.reset();
    pass(kLaggingFollowerPause);
    EXPECT_EQ(read(1), Sources{2});
  }
}

// Goal: a frozen follower delays the reader once, although the leader keeps naming it.
TEST_F(ReadReplicasTest, LeavesASilentFollower) {
  fetcher.assign(topic().value(), 0, {});
  EXPECT_EQ(read(1), Sources{2});
  two.fault = Fault::kSilence;
  EXPECT_EQ(read(1), Sources{1});
  pass(kLaggingFollowerPause);
  EXPECT_EQ(read(1), Sources{1});
  pass(kFailedFollowerPause);
  EXPECT_EQ(read(1), Sources{2});
}

// Goal: a choice ends with its leader, and with time even if records keep coming.
TEST(ReadReplicas, ForgetsAChoice) {
  ReadReplicas replicas;
  const base::Instant start;
  ReadReplicas::Ask ask{.topic = "t", .leader = 1, .broker = 1, .has_rack = true};
  EXPECT_FALSE(replicas.accept(ask, {.preferred_read_replica = 2}, {}, start));
  EXPECT_EQ(replicas.source_of("t", 0, 3, start), 3);
  ask.broker = 2;
  const base::Bytes bytes(1);
  base::Instant now = start;
  for (; now < start + kFollowerAgeMax; now += std::chrono::seconds(10)) {
    EXPECT_EQ(replicas.source_of("t", 0, 1, now), 2);
    EXPECT_TRUE(replicas.accept(ask, {.records = wire::Records::of(bytes)}, {}, now));
  }
  EXPECT_EQ(replicas.source_of("t", 0, 1, now), 1);
}

}  // namespace
}  // namespace client
