#include "common/admin/topics.h"

#include "common/client/test_cluster.h"
#include "common/wire/msg/create_partitions_request.h"
#include "common/wire/msg/create_partitions_response.h"
#include "common/wire/msg/delete_records_request.h"
#include "common/wire/msg/delete_records_response.h"
#include "common/wire/msg/delete_topics_request.h"

namespace admin {
namespace {

using TopicChangesTest = client::TestCluster;

// Goal: a moved controller is asked again, and other refusals are reported or fail the operation.
TEST_F(TopicChangesTest, ReportsOrFailsOnARefusal) {
  Code first = Code::kNotController;
  one.serve<wire::CreateTopicsRequest>([&](const auto&) {
    return wire::CreateTopicsResponse{
        .topics = {{.name = "a", .error_code = std::exchange(first, Code::kNone)},
                   {.name = "b", .error_code = Code::kTopicAlreadyExists}}};
  });
  const std::vector<NewTopic> topics = {{.name = "a"}, {.name = "b"}};
  const auto results = run(create_topics(kafka(), topics, OnRefusal::kReport)).value().topics;
  EXPECT_EQ(results.at(0).error_code, Code::kNone);
  EXPECT_EQ(results.at(1).error_code, Code::kTopicAlreadyExists);
  EXPECT_TRUE(
      run(create_topics(kafka(), topics, OnRefusal::kFail)).error().what.starts_with("topic b"));
}

// Goal: a response without the topic is no success.
TEST_F(TopicChangesTest, FailsOnAnEmptyResponse) {
  one.serve<wire::DeleteTopicsRequest>([](const auto&) { return wire::DeleteTopicsResponse(); });
  one.serve<wire::CreatePartitionsRequest>(
      [](const auto&) { return wire::CreatePartitionsResponse(); });
  const std::string missing = missing_from_response("topic t").what;
  EXPECT_EQ(run(delete_topics(kafka(), {"t"}, OnRefusal::kReport)).error().what, missing);
  EXPECT_EQ(run(grow_topic(kafka(), "t", 2)).error().what, missing);
}

// Goal: only internal topics and the registry's configured topic are protected.
TEST_F(TopicChangesTest, KnowsWhichTopicsHoldState) {
  EXPECT_TRUE(holds_cluster_state({.name = "__consumer_offsets", .is_internal = true}));
  EXPECT_TRUE(holds_cluster_state({.name = "_schemas"}));
  EXPECT_FALSE(holds_cluster_state({.name = "_schemas"}, "registry"));
}

// Goal: each partition has its own result. Method: one succeeds, one is refused, one is left out
// of the response, and one has no leader.
TEST_F(TopicChangesTest, DeletesRecordsByPartition) {
  one.serve<wire::DeleteRecordsRequest>([](const auto& request) {
    const std::int64_t offset = request.topics.at(0).partitions.at(0).offset;
    return wire::DeleteRecordsResponse{
        .topics = {{.name = "t",
                    .partitions = {{.low_watermark = offset},
                                   {.partition_index = 1, .error_code = Code::kPolicyViolation}}}}};
  });
  client::TopicInfo info = topic().value();
  info.partitions.resize(3, {.leader = 1});
  const auto starts =
      run(try_delete_records(kafka(), info, {{0, 7}, {1, 1}, {2, 1}, {3, 1}}, kafka().deadline()));
  EXPECT_EQ(starts.at(0).value(), 7);
  EXPECT_TRUE(starts.at(1).error().hint.contains("cleanup.policy"));
  EXPECT_EQ(starts.at(2).error().what, missing_from_response("partition t-2").what);
  EXPECT_EQ(starts.at(3).error().what, "partition t-3 has no leader");
}

}  // namespace
}  // namespace admin
