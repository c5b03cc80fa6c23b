#include "gateway/subjects/schema_store.h"

#include <gmock/gmock.h>

#include "common/client/record_calls.h"
#include "common/client/test_cluster.h"
#include "common/record/batch_view.h"
#include "common/wire/msg/describe_configs_request.h"
#include "common/wire/msg/describe_configs_response.h"
#include "common/wire/msg/list_offsets_request.h"
#include "common/wire/msg/list_offsets_response.h"
#include "tests/sim/sim_clock.h"

namespace gateway {
namespace {

// Broker 1 has the log of the topic "t", and takes each sequence number once.
class SchemaStoreTest : public client::TestCluster {
 protected:
  SchemaStoreTest() {
    one.serve<wire::ListOffsetsRequest>([](const auto&) {
      return wire::ListOffsetsResponse{.topics = {{.partitions = {{.offset = 0}}}}};
    });
    one.serve<wire::DescribeConfigsRequest>([this](const auto&) {
      return wire::DescribeConfigsResponse{
          .results = {{.configs = {{.name = "cleanup.policy", .value = policy}}}}};
    });
    one.serve<wire::FetchRequest>([this](const wire::FetchRequest& request) {
      const std::int64_t offset = request.topics.at(0).partitions.at(0).fetch_offset;
      client::FetchAnswer answer{.error_code = fetch_error, .high_watermark = end};
      if (offset > end) answer.error_code = Code::kOffsetOutOfRange;
      if (batches.contains(offset)) answer.records = wire::Records::of(batches.at(offset));
      return wire::FetchResponse{.responses = {{.topic = "t", .partitions = {answer}}}};
    });
    one.serve<wire::ProduceRequest>([this](const wire::ProduceRequest& request) {
      const Code code = append(request.topic_data.at(0).partition_data.at(0).records.bytes);
      one.fault = std::exchange(produce_fault, Fault::kNone);
      return wire::ProduceResponse{
          .responses = {{.name = "t", .partition_responses = {{.error_code = code}}}}};
    });
  }
  ~SchemaStoreTest() override { kafka().shut_down(); }

  Code append(base::BytesView bytes) {
    const auto batch = record::BatchView::parse(bytes).value();
    if (produce_error != Code::kNone) return produce_error;
    if (batch.base_sequence() != end) return Code::kOutOfOrderSequenceNumber;
    batches[end].assign(bytes.begin(), bytes.end());
    base::store_be(batches[end].data(), end);
    end += batch.count();
    return Code::kNone;
  }

  SchemaStore::Result decide(bool writes) {
    ++decision_count;
    registry::Decision decision;
    if (writes) decision.records.push_back({.key = std::string(registry::kNoopKey)});
    co_return decision;
  }
  SchemaStore::Result change(SchemaStore& through) {
    return through.execute([this] { return decide(true); }, false);
  }
  SchemaStore::Result read() {
    return store.execute([this] { return decide(false); }, false);
  }

  std::map<std::int64_t, base::Bytes> batches;
  std::int64_t end = 0;
  std::string policy = "compact";
  Code fetch_error = Code::kNone;
  Code produce_error = Code::kNone;
  Fault produce_fault = Fault::kNone;
  int decision_count = 0;
  sim::SimClock clock{world};
  base::SilentDiag diag;
  SchemaStore store{executor, kafka(), clock, diag, "t", 1};
  SchemaStore other{executor, kafka(), clock, diag, "t", 1};
};

// Goal: a change whose response is lost succeeds, and is decided and stored once.
TEST_F(SchemaStoreTest, FindsItsChangeInTheLog) {
  produce_fault = Fault::kClose;
  EXPECT_TRUE(run(change(store)));
  EXPECT_EQ(batches.size(), 1U);
  EXPECT_EQ(decision_count, 1);
}

// Goal: of two gateways that decide on the same state, the loser decides again.
TEST_F(SchemaStoreTest, DecidesAgainAfterLosingARace) {
  const auto first = start(change(store));
  const auto second = start(change(other));
  world.run_for(std::chrono::seconds(2));
  EXPECT_TRUE(first->value() && second->value());
  EXPECT_EQ(batches.size(), 2U);
  EXPECT_EQ(decision_count, 3);
}

// Goal: nothing is written to a topic that would lose it, and the failure names the config.
TEST_F(SchemaStoreTest, RefusesATopicWithRetention) {
  policy = "delete";
  EXPECT_THAT(run(change(store)).error().message, testing::HasSubstr("cleanup.policy=delete"));
  EXPECT_TRUE(batches.empty());
}

// Goal: a client can tell a final refusal from a change that may have been stored.
TEST_F(SchemaStoreTest, TellsRefusalsFromUnknownOutcomes) {
  for (const auto& [given, wanted] :
       {std::pair(Code::kPolicyViolation, registry::Code::kNotPermitted),
        std::pair(Code::kMessageTooLarge, registry::Code::kTooLarge),
        std::pair(Code::kRequestTimedOut, registry::Code::kTimeout)}) {
    produce_error = given;
    EXPECT_EQ(run(change(store)).error().code, wanted);
  }
}

// Goal: while the topic is unreadable, reads are answered from memory and changes fail.
TEST_F(SchemaStoreTest, OnlyReadsDuringAnOutage) {
  ASSERT_TRUE(run(read()));
  fetch_error = Code::kNotLeaderOrFollower;
  EXPECT_TRUE(run(read()));
  EXPECT_EQ(run(change(store)).error().code, registry::Code::kStoreError);
  EXPECT_TRUE(batches.empty());
}

// Goal: after the log has lost records, the state is built again and writing goes on.
TEST_F(SchemaStoreTest, StartsOverAfterATruncation) {
  ASSERT_TRUE(run(change(store)));
  const std::uint64_t generation = store.reader().generation();
  batches.clear();
  end = 0;
  EXPECT_TRUE(run(change(store)));
  EXPECT_GT(store.reader().generation(), generation);
  EXPECT_EQ(batches.size(), 1U);
}

}  // namespace
}  // namespace gateway
