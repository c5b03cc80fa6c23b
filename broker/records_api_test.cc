// DeleteRecords and the wait for acknowledged records (broker/api/records), in a whole simulated
// node.
#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "broker/test_node.h"
#include "common/meta/link.h"
#include "common/record/builder.h"
#include "common/wire/msg/delete_records_request.h"
#include "common/wire/msg/delete_records_response.h"
#include "common/wire/msg/list_offsets_request.h"
#include "common/wire/msg/list_offsets_response.h"
#include "common/wire/msg/produce_request.h"
#include "common/wire/msg/produce_response.h"
#include "tests/sim/node/cluster_facts.h"

namespace broker::test {
namespace {

using wire::ErrorCode;

class RecordsApi : public NodeTest {
 protected:
  RecordsApi() {
    start({});
    create_topic("t", 1);
  }

  // With acks=1 the response does not wait until the records are visible.
  void produce_three() { produce(sim::make_value_batch({1, 2, 3}, 1'700'000'000'000, 10)); }
  void produce(const base::Bytes& batch) {
    wire::ProduceRequest request{.acks = 1};
    request.topic_data.push_back({.name = "t"});
    request.topic_data[0].partition_data.push_back({.records = wire::Records::of(batch)});
    const auto response = call<wire::ProduceResponse>(request, 9);
    EXPECT_EQ(response.responses.at(0).partition_responses.at(0).error_code, ErrorCode::kNone);
  }
  std::int64_t offset_at(std::int64_t timestamp) {
    wire::ListOffsetsRequest request{.replica_id = -1};
    request.topics.push_back({.name = "t", .partitions = {{.timestamp = timestamp}}});
    return call<wire::ListOffsetsResponse>(request, 5).topics.at(0).partitions.at(0).offset;
  }
  auto delete_below(std::int64_t offset, const std::string& topic = "t") {
    wire::DeleteRecordsRequest request;
    request.topics.push_back({.name = topic, .partitions = {{.offset = offset}}});
    return call<wire::DeleteRecordsResponse>(request, 2).topics.at(0).partitions.at(0);
  }
};

// Goal: a record that was acknowledged counts in the very next request. Method: ask for the latest
// offset, and delete up to the high watermark, directly after each acknowledgement.
TEST_F(RecordsApi, CountsAcknowledgedRecords) {
  for (std::int64_t end = 6; end <= 30; end += 6) {
    produce_three();
    EXPECT_EQ(offset_at(-1), end - 3);
    produce_three();
    EXPECT_EQ(delete_below(-1).low_watermark, end);
  }
}

// Goal: the log start offset only advances, and it survives a crash. Method: delete, then restart.
TEST_F(RecordsApi, DeletesDurably) {
  produce_three();
  EXPECT_EQ(delete_below(2).low_watermark, 2);
  EXPECT_EQ(delete_below(1).low_watermark, 2);
  start({});
  EXPECT_EQ(offset_at(-2), 2);
}

// Goal: a log raises the producer ID allocator only within this cluster's range. Method: write one
// ID of that range, and one as another cluster's link would forward it, and restart.
TEST_F(RecordsApi, IgnoresProducerIdsOfOtherClusters) {
  for (const std::int64_t id :
       {std::int64_t{5000}, std::int64_t{99} << meta::kProducerIdRangeBits}) {
    record::BatchBuilder batch({.producer_id = base::ProducerId(id),
                                .producer_epoch = base::ProducerEpoch(0),
                                .base_sequence = 0});
    batch.add(1'700'000'000'000, std::nullopt, std::nullopt);
    produce(batch.build());
  }
  ASSERT_EQ(offset_at(-1), 2);
  start({});
  const auto next = [&] { return node.broker()->node().image()->next_producer_id(); };
  ASSERT_TRUE(world.run_until([&] { return next() > 5000; }, std::chrono::seconds(30)));
  EXPECT_EQ(meta::producer_id_range(next()), 0);
}

// Goal: an impossible deletion has Kafka's error and deletes nothing. Method: one of each.
TEST_F(RecordsApi, RejectsBadDeletions) {
  produce_three();
  EXPECT_EQ(delete_below(4).error_code, ErrorCode::kOffsetOutOfRange);
  EXPECT_EQ(delete_below(-2).error_code, ErrorCode::kOffsetOutOfRange);
  EXPECT_EQ(delete_below(0, "missing").error_code, ErrorCode::kUnknownTopicOrPartition);
  EXPECT_EQ(delete_below(0, "__consumer_offsets").error_code, ErrorCode::kInvalidTopicException);
  EXPECT_EQ(offset_at(-2), 0);
}

}  // namespace
}  // namespace broker::test
