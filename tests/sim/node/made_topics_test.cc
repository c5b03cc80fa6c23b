// Tests the topics that a broker creates because a client asked for their metadata, in a whole
// simulated node.
#include <gtest/gtest.h>

#include <string>

#include "common/wire/msg/metadata_request.h"
#include "common/wire/msg/metadata_response.h"
#include "tests/sim/node/kafka_client.h"
#include "tests/sim/node/node_process.h"

namespace sim {
namespace {

using std::chrono::seconds;
using wire::ErrorCode;

class MadeTopics : public ::testing::Test {
 protected:
  MadeTopics() : node_(world_, network_, rpc_), client_(world_, network_, "client") {
    node_.start();
    EXPECT_TRUE(world_.run_until([&] { return node_.serving(); }, seconds(5)));
  }
  wire::MetadataResponse::MetadataResponseTopic ask(const std::string& topic, bool may_create) {
    wire::MetadataRequest request;
    request.topics->push_back({.name = topic});
    request.allow_auto_topic_creation = may_create;
    wire::MetadataResponse::MetadataResponseTopic told;
    bool answered = false;
    client_.call<wire::MetadataResponse>(request, 9, [&](const wire::MetadataResponse* response) {
      answered = response != nullptr;
      if (answered) told = response->topics.at(0);
    });
    EXPECT_TRUE(world_.run_until([&] { return answered; }, seconds(5)));
    EXPECT_FALSE(world_.failed()) << world_.why();
    return told;
  }

 private:
  World world_{3};
  SimNetwork network_{world_};
  SimRpc rpc_{world_};
  NodeProcess node_;
  KafkaClient client_;
};

// Goal: tools that read the offsets of groups start on a new cluster, as with Apache Kafka. Method:
// the topics of coordinators are asked for before anybody needed one.
TEST_F(MadeTopics, ThoseOfCoordinators) {
  for (const char* name : {"__consumer_offsets", "__transaction_state", "__share_group_state"}) {
    EXPECT_EQ(ask(name, false).error_code, ErrorCode::kUnknownTopicOrPartition) << name;
    const auto told = ask(name, true);
    EXPECT_EQ(told.error_code, ErrorCode::kNone) << name;
    EXPECT_TRUE(told.is_internal) << name;
    EXPECT_GT(told.partitions.size(), 1u) << name;
  }
}

}  // namespace
}  // namespace sim
