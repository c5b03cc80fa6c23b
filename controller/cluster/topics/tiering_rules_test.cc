// The controller's refusals of tiered topics, and of brokers that could not serve them.
#include <gmock/gmock.h>

#include "common/config/def.h"
#include "common/config/tier_config.h"
#include "controller/cluster/test_decide.h"

namespace controller::cluster {
namespace {

using testing::HasSubstr;

class DecideTiering : public Decide {
 protected:
  DecideTiering() {
    settings.config_rules.level_of = [](auto, std::string_view key, std::string_view value) {
      return config::level_of(config::Resource::kTopic, key, value);
    };
    settings.config_rules.tiering_refusal = [](const auto& before, const auto& after,
                                               const auto& cluster) {
      return config::tiering_refusal(before, after, {.cluster = &cluster});
    };
    add_broker(1);
    add_broker(2);
    settings.has_bucket = {{base::BrokerId(1), true}, {base::BrokerId(2), true}};
  }

  // These return the message of the refusal, which is empty after a success.
  std::string create_tiered(const std::string& name) {
    auto request = create_request(name);
    auto* config = request.mutable_topics(0)->add_configs();
    config->set_key("remote.storage.enable");
    config->set_value("true");
    const ErrorCode code = create(request);
    EXPECT_EQ(code, last_message.empty() ? ErrorCode::kNone : ErrorCode::kInvalidConfig);
    return last_message;
  }
  std::string change(const char* key, const char* value, const std::string& topic = "t") {
    proto::IncrementalAlterConfigsRequest request;
    auto* resource = request.add_resources();
    resource->set_type(topic.empty() ? proto::CONFIG_RESOURCE_BROKER
                                     : proto::CONFIG_RESOURCE_TOPIC);
    resource->set_name(topic);
    auto* config = resource->add_configs();
    config->set_key(key);
    config->set_value(value);
    const auto decision = incremental_alter_configs(request, *image, settings);
    apply(decision.records);
    return decision.reply.resources(0).error().message();
  }
};

// Goal: a topic is tiered only if the brokers have a bucket. Method: what two brokers have told.
TEST_F(DecideTiering, NeedsABucketOnAllBrokers) {
  settings.has_bucket.clear();
  EXPECT_THAT(create_tiered("t"), HasSubstr("the brokers have no bucket"));
  settings.has_bucket = {{base::BrokerId(1), true}, {base::BrokerId(2), false}};
  EXPECT_THAT(create_tiered("t"), HasSubstr("broker 2 has no bucket"));
  ASSERT_EQ(create(create_request("plain")), ErrorCode::kNone);
  EXPECT_THAT(change("remote.storage.enable", "true", "plain"), HasSubstr("broker 2"));
  // A new active controller has heard from nobody, but the metadata names the bucket.
  settings.has_bucket.clear();
  proto::Record bucket;
  bucket.mutable_bucket()->set_name("b");
  apply({bucket});
  EXPECT_EQ(create_tiered("t"), "");
  EXPECT_EQ(describe_cluster({}, *image).reply.bucket().name(), "b");
  EXPECT_THAT(create_tiered("__share_group_state"), HasSubstr("internal topic"));
}

// Goal: the bucket as a transport needs a bucket, and going back never does.
TEST_F(DecideTiering, ChecksTheTransport) {
  const char* key = "moldau.replication.transport";
  ASSERT_EQ(create(create_request("t")), ErrorCode::kNone);
  EXPECT_EQ(change(key, "bucket"), "");
  settings.has_bucket = {{base::BrokerId(1), true}, {base::BrokerId(2), false}};
  EXPECT_EQ(change(key, "direct"), "");
  EXPECT_THAT(change(key, "bucket"), HasSubstr("through the bucket, because broker 2 has no"));
  ASSERT_EQ(create(create_request("__share_group_state")), ErrorCode::kNone);
  EXPECT_THAT(change(key, "bucket", "__share_group_state"), HasSubstr("replicates directly"));
}

// Goal: the refusal names the feature version. Method: a cluster that has not finalized it.
TEST_F(DecideTiering, NeedsItsFeatureVersion) {
  image = std::make_shared<const meta::Image>();
  apply(bootstrap({1, 1}, base::kQueueLevel));
  add_broker(1);
  EXPECT_THAT(create_tiered("t"), HasSubstr("remote.storage.enable needs feature version 9"));
  ASSERT_EQ(create(create_request("t")), ErrorCode::kNone);
  EXPECT_EQ(change("remote.storage.enable", "false"), "");
}

// Goal: the rules of common/config apply to changes, with the cluster's defaults. Method: changes
// that are refused, and one that has nothing to do with a conflict that exists already.
TEST_F(DecideTiering, ChecksChanges) {
  ASSERT_EQ(create_tiered("t"), "");
  EXPECT_THAT(change("cleanup.policy", "compact"), HasSubstr("compacted"));
  EXPECT_EQ(change("local.retention.ms", "100"), "");
  EXPECT_EQ(change("log.retention.ms", "10", ""), "");
  EXPECT_THAT(change("local.retention.ms", "11"), HasSubstr("more than retention.ms=10"));
  EXPECT_EQ(change("segment.ms", "5"), "");
  EXPECT_THAT(change("remote.storage.enable", "false"), HasSubstr("delete.on.disable"));
  EXPECT_EQ(change("remote.log.delete.on.disable", "true"), "");
  EXPECT_EQ(change("remote.storage.enable", "false"), "");
}

// Goal: a broker without a bucket cannot join while a topic is tiered. Method: it tries.
TEST_F(DecideTiering, RefusesABrokerWithoutABucket) {
  ASSERT_EQ(create_tiered("t"), "");
  proto::RegisterBrokerRequest request;
  request.set_level(base::kLevelMax);
  request.set_broker_id(3);
  auto* listener = request.add_listeners();
  listener->set_name("PLAINTEXT");
  listener->set_host("localhost");
  listener->set_port(9092);
  EXPECT_THAT(register_broker(request, *image, settings).reply.error().message(),
              HasSubstr("'t' is tiered, but this broker has no bucket"));
  request.set_has_bucket(true);
  EXPECT_FALSE(register_broker(request, *image, settings).reply.has_error());
}

}  // namespace
}  // namespace controller::cluster
