#include "common/control/quorum_description.h"

#include <gtest/gtest.h>

namespace control {
namespace {

// Goal: Kafka's tools get timestamps instead of ages, and never one ID twice. Method: a broker has
// the ID of a controller.
TEST(QuorumDescription, TranslatesMembers) {
  proto::DescribeQuorumReply quorum;
  auto& voter = *quorum.add_voters();
  voter.set_id(1);
  voter.set_last_contact_ms(40);
  voter.set_last_caught_up_ms(-1);
  quorum.add_observers()->set_id(1);
  quorum.add_observers()->set_id(2);
  wire::DescribeQuorumResponse response;
  describe(quorum, 1000, response);
  const auto& log = response.topics.at(0).partitions.at(0);
  EXPECT_EQ(log.current_voters.at(0).last_fetch_timestamp, 960);
  EXPECT_EQ(log.current_voters.at(0).last_caught_up_timestamp, -1);
  ASSERT_EQ(log.observers.size(), 1U);
  EXPECT_EQ(log.observers[0].replica_id, 2);
  EXPECT_TRUE(response.nodes.at(0).listeners.empty());
}

// Goal: only the one metadata partition is described. Method: add a partition to a valid request.
TEST(QuorumDescription, RefusesOtherPartitions) {
  wire::DescribeQuorumRequest request;
  EXPECT_FALSE(is_metadata_log(request));
  auto& topic = request.topics.emplace_back();
  topic.topic_name = "__cluster_metadata";
  topic.partitions.emplace_back().partition_index = 0;
  EXPECT_TRUE(is_metadata_log(request));
  topic.partitions.emplace_back().partition_index = 1;
  EXPECT_FALSE(is_metadata_log(request));
  wire::DescribeQuorumResponse response;
  refuse_topics(request, response);
  EXPECT_EQ(response.topics.at(0).partitions.at(1).error_code,
            wire::ErrorCode::kUnknownTopicOrPartition);
}

}  // namespace
}  // namespace control
