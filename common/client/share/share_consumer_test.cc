#include "common/client/share/share_consumer.h"

#include <gmock/gmock.h>

#include <algorithm>
#include <string>
#include <vector>

#include "common/client/test_cluster.h"
#include "common/record/builder.h"
#include "common/wire/msg/share_acknowledge_request.h"
#include "common/wire/msg/share_acknowledge_response.h"
#include "common/wire/msg/share_fetch_request.h"
#include "common/wire/msg/share_group_heartbeat_request.h"
#include "common/wire/msg/share_group_heartbeat_response.h"

namespace client {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

// The leader hands out the offsets from `next` up to `end` of one batch with 100 records.
class ShareConsumerTest : public TestCluster {
 protected:
  ShareConsumerTest() {
    record::BatchBuilder builder;
    for (int i = 0; i < 100; ++i) builder.add(0, std::nullopt, std::nullopt);
    batch_ = builder.build();
    for (TestBroker* broker : {&one, &two}) {
      broker->serve<wire::ShareGroupHeartbeatRequest>([this](const auto& asked) {
        member_epochs.push_back(asked.member_epoch);
        wire::ShareGroupHeartbeatResponse response{
            .error_code = std::exchange(heartbeat_error, Code::kNone),
            .member_epoch = 7,
            .heartbeat_interval_ms = 5000};
        response.assignment.emplace().topic_partitions = {{.partitions = {0}}};
        return response;
      });
      broker->serve<wire::ShareFetchRequest>(
          [this, broker](const auto& asked) { return fetch(asked, broker == &one ? 1 : 2); });
      broker->serve<wire::ShareAcknowledgeRequest>([this](const auto& asked) {
        log(asked);
        return wire::ShareAcknowledgeResponse{
            .responses = {{.partitions = {{.error_code = acknowledge_error}}}}};
      });
    }
  }

  // Waits and reads once, and returns the offsets of the records.
  std::vector<std::int64_t> poll(std::int64_t wanted_count = INT64_MAX, std::int64_t stop_at = -1) {
    std::vector<std::int64_t> offsets;
    result = run(consumer.wait(std::chrono::seconds(1), wanted_count));
    if (!result) return offsets;
    result = consumer.read([&](const FetchedRecord& record, std::int16_t) {
      offsets.push_back(record.offset);
      return record.offset != stop_at;
    });
    return offsets;
  }

  std::int64_t next = 0;
  std::int64_t end = 5;
  Code heartbeat_error = Code::kNone;
  Code session_error = Code::kNone;
  Code acknowledge_error = Code::kNone;
  std::vector<int> member_epochs;
  std::vector<std::string> requests;  // Each has the session's epoch and the accepted ranges.
  std::vector<std::string> warnings;
  Try<void> result;
  ShareConsumer consumer{
      kafka(), "g", {"t"}, [this](const auto& text) { warnings.push_back(text); }};

 private:
  template <class Request>
  void log(const Request& request) {
    std::string& text = requests.emplace_back(std::to_string(request.share_session_epoch));
    if (request.topics.empty()) return;
    for (const auto& batch : request.topics.at(0).partitions.at(0).acknowledgement_batches) {
      if (batch.acknowledge_types == std::vector<std::int8_t>{4}) {
        text += " renews";
      } else {
        EXPECT_THAT(batch.acknowledge_types, ElementsAre(1));
      }
      text += " " + std::to_string(batch.first_offset) + "-" + std::to_string(batch.last_offset);
    }
  }

  wire::ShareFetchResponse fetch(const wire::ShareFetchRequest& request, std::int32_t broker) {
    log(request);
    if (session_error != Code::kNone) return {.error_code = std::exchange(session_error, {})};
    wire::ShareFetchResponse::PartitionData data{.acknowledge_error_code = acknowledge_error};
    if (broker != leader) {
      data.error_code = data.acknowledge_error_code = Code::kNotLeaderOrFollower;
    } else if (next < end) {
      const std::int64_t first = std::exchange(next, std::min(end, next + request.max_records));
      data.records = wire::Records::of(batch_);
      data.acquired_records = {{first, next - 1, 1}};
    }
    return {.acquisition_lock_timeout_ms = 8000, .responses = {{.partitions = {data}}}};
  }

  base::Bytes batch_;
};

// Goal: the consumer acquires no more than is wanted, and accepts with its next request.
TEST_F(ShareConsumerTest, AcceptsWithTheNextRequestAndLeaves) {
  EXPECT_THAT(poll(2), ElementsAre(0, 1));
  consumer.accept();
  EXPECT_THAT(poll(), ElementsAre(2, 3, 4));
  consumer.accept();
  EXPECT_TRUE(run(consumer.close()));
  EXPECT_THAT(requests, ElementsAre("0", "1 0-1", "-1 2-4"));
  EXPECT_THAT(member_epochs, ElementsAre(0, -1));
  EXPECT_THAT(warnings, IsEmpty());
}

// Goal: a record is accepted only if the sink got it and accept() was called afterwards.
TEST_F(ShareConsumerTest, AcceptsNothingThatWasNotWritten) {
  end = 3;
  EXPECT_THAT(poll(10, 1), ElementsAre(0, 1));
  consumer.accept();
  end = 5;
  EXPECT_THAT(poll(), ElementsAre(3, 4));
  EXPECT_TRUE(run(consumer.close()));
  EXPECT_THAT(requests, ElementsAre("0", "1 0-1", "-1"));
}

// Goal: a slow reader keeps its locks and its membership, and only what it has taken is accepted.
TEST_F(ShareConsumerTest, RenewsTheLocksOfRecordsThatAreNotAccepted) {
  EXPECT_THAT(poll(), ElementsAre(0, 1, 2, 3, 4));
  consumer.accept(2);
  EXPECT_TRUE(run(consumer.keep_locks()));
  EXPECT_THAT(requests, ElementsAre("0"));
  EXPECT_TRUE(run(kafka().pause(std::chrono::seconds(6))));
  EXPECT_TRUE(run(consumer.keep_locks()));
  consumer.accept(1);
  EXPECT_TRUE(run(consumer.close()));
  EXPECT_THAT(requests, ElementsAre("0", "1 0-1", "2 renews 2-4", "-1 2-2"));
  EXPECT_THAT(member_epochs, ElementsAre(0, 7, -1));
}

// Goal: the count doubles after a quick and full round, and falls until rounds are quick again.
TEST_F(ShareConsumerTest, AsksForWhatTheReaderFinishesWithinTheLock) {
  const struct {
    std::int64_t end;
    std::size_t expected_count;
    int round_ms;
  } rounds[] = {{2, 2, 0},      {100, 5, 0},    {100, 10, 900}, {100, 20, 1100}, {100, 10, 3000},
                {100, 2, 9000}, {100, 1, 9000}, {100, 1, 0},    {100, 2, 0}};
  for (const auto& round : rounds) {
    end = round.end;
    EXPECT_EQ(poll().size(), round.expected_count) << next;
    consumer.accept();
    ASSERT_TRUE(run(kafka().pause(std::chrono::milliseconds(round.round_ms))));
  }
}

// Goal: a lost session is opened again without the old acknowledgements, which are reported.
TEST_F(ShareConsumerTest, OpensALostSessionAgain) {
  poll(2);
  consumer.accept();
  session_error = Code::kShareSessionNotFound;
  EXPECT_THAT(poll(), IsEmpty());
  while (result && poll().empty()) {
  }
  EXPECT_THAT(requests, ElementsAre("0", "1 0-1", "0"));
  EXPECT_THAT(warnings, ElementsAre(HasSubstr("2 records may be delivered again")));
}

// Goal: the consumer follows the partition to its new leader.
TEST_F(ShareConsumerTest, FollowsTheLeader) {
  poll(1);
  consumer.accept();
  leader = 2;
  EXPECT_THAT(poll(), IsEmpty());
  EXPECT_THAT(warnings, ElementsAre(HasSubstr("NOT_LEADER_OR_FOLLOWER")));
  EXPECT_THAT(poll(), ElementsAre(1, 2, 3, 4));
}

// Goal: acknowledgements for a leader that has died are given up, and do not end the reading.
TEST_F(ShareConsumerTest, OutlastsADeadLeader) {
  leader = 2;
  poll(1);
  consumer.accept();
  leader = 1;
  two.scripts[wire::ApiVersionsRequest::kApiKey] = [this](auto&&...) { two.fault = Fault::kClose; };
  run(kafka().connect(Target::broker_id(2), kafka().deadline(), Lane::kFetch)).value()->close();
  run(kafka().connect(Target::broker_id(2), kafka().deadline())).value()->close();
  for (int polls = 0; polls < 20 && result && !consumer.is_drained(); ++polls) poll();
  EXPECT_TRUE(consumer.is_drained());
  EXPECT_THAT(warnings, ElementsAre(HasSubstr("1 record may be delivered again")));
}

// Goal: close() fails if the last acknowledgement does.
TEST_F(ShareConsumerTest, ReportsAFailedLastAcknowledgement) {
  poll(1);
  consumer.accept();
  acknowledge_error = Code::kInvalidRecordState;
  EXPECT_THAT(run(consumer.close()).error().what, HasSubstr("1 record may be delivered again"));
}

// Goal: a removed member joins again, but a refused one gives up.
TEST_F(ShareConsumerTest, JoinsAgainAfterItsRemoval) {
  poll();
  for (const Code code : {Code::kUnknownMemberId, Code::kGroupAuthorizationFailed}) {
    ASSERT_TRUE(result);
    heartbeat_error = code;
    consumer.subscribe({"t"});
    poll();
  }
  EXPECT_THAT(member_epochs, ElementsAre(0, 7, 0, 7));
  EXPECT_EQ(result.error().code, Code::kGroupAuthorizationFailed);
}

// Goal: the queue counts as drained only after more than one empty response.
TEST_F(ShareConsumerTest, IsDrainedAfterEmptyPolls) {
  for (int polls = 0; polls < 3; ++polls) {
    EXPECT_FALSE(consumer.is_drained()) << polls;
    poll();
  }
  EXPECT_TRUE(consumer.is_drained());
  EXPECT_TRUE(consumer.reads("t", 0));
  EXPECT_FALSE(consumer.reads("t", 7));
  consumer.expect_records();
  EXPECT_FALSE(consumer.is_drained());
}

// Goal: a partition that stays without a leader ends the reading after the client's timeout.
TEST_F(ShareConsumerTest, GivesUpWithoutALeader) {
  poll();
  leader = -1;
  for (int polls = 0; polls < 1000 && result; ++polls) poll();
  ASSERT_FALSE(result);
  EXPECT_TRUE(result.error().retriable);
}

}  // namespace
}  // namespace client
