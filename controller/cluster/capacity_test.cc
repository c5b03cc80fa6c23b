#include "controller/cluster/capacity.h"

#include "controller/cluster/health/metadata_usage.h"
#include "controller/cluster/test_decide.h"

namespace controller::cluster {
namespace {

class Capacities : public Decide {
 protected:
  using Records = std::vector<proto::Record>;

  Capacities() {
    for (const std::int32_t id : {1, 2, 3}) boot(id);
    create(create_request("t", 100, 2));
  }

  static Records config(proto::ConfigResource resource, std::optional<std::size_t> size) {
    Records records(1);
    auto* record = records[0].mutable_config();
    record->set_resource(resource);
    record->set_name("t");
    record->set_key("key");
    if (size) record->set_value(std::string(*size, 'v'));
    return records;
  }
  Records creation(const std::string& name) {
    return create_topics(create_request(name), *image, settings, random, 0).records;
  }
  // Returns the error, or nothing, when every kind has this limit.
  std::string refusal(const Records& records, std::int64_t bytes_max) const {
    auto capacities = kCapacities;
    for (Capacity& each : capacities) each.bytes_max = bytes_max;
    const auto fits = check_capacity(records, image, capacities);
    return fits ? "" : fits.error().message;
  }
};

// Goal: each kind of config is refused beyond its own limit, and what is above it can shrink.
TEST_F(Capacities, RefuseOnlyGrowth) {
  const meta::Footprint before = image->footprint();
  for (const auto resource : {proto::CONFIG_RESOURCE_TOPIC, proto::CONFIG_RESOURCE_GROUP,
                              proto::CONFIG_RESOURCE_CLIENT_METRICS}) {
    EXPECT_EQ(refusal(config(resource, 900), 1000), "");
    EXPECT_TRUE(refusal(config(resource, 1100), 1000).contains("but the limit is 1000"));
    apply(config(resource, 5000));
    EXPECT_NE(refusal(config(resource, 5001), 1000), "");
    EXPECT_EQ(refusal(config(resource, 4000), 1000), "");
    EXPECT_EQ(refusal(config(resource, std::nullopt), 1000), "");
    apply(config(resource, std::nullopt));
    EXPECT_EQ(image->footprint(), before);
  }
}

// Goal: ACLs count in bytes, once each, and can be removed from a full cluster.
TEST_F(Capacities, CountAcls) {
  Records acl(1);
  acl[0].mutable_acl()->set_name(std::string(1000, 'a'));
  EXPECT_TRUE(refusal(acl, 1000).contains("ACLs"));
  apply(acl);
  apply(acl);
  acl[0].mutable_acl()->set_removed(true);
  EXPECT_EQ(refusal(acl, 0), "");
  apply(acl);
  EXPECT_EQ(image->footprint().access, 0);
}

// Goal: a full cluster refuses topics, but still creates internal ones and moves replicas.
TEST_F(Capacities, KeepAReserve) {
  const std::int64_t full = image->footprint().topics;
  EXPECT_TRUE(refusal(creation("u"), full).contains("topics and partitions"));
  EXPECT_EQ(refusal(creation("__transaction_state"), full), "");
  EXPECT_EQ(refusal(creation("_schemas"), full), "");
  proto::AlterPartitionReassignmentsRequest request;
  request.add_topics()->set_name("t");
  auto* replicas = request.mutable_topics(0)->add_partitions()->mutable_replicas();
  for (const std::int32_t id : {1, 2, 3}) replicas->add_ids(id);
  const Records move = alter_partition_reassignments(request, *image, settings).records;
  EXPECT_EQ(refusal(move, full), "");
  EXPECT_NE(refusal(move, full / 2), "");
}

// Goal: no topic grows beyond what a restore can create.
TEST_F(Capacities, BoundOneTopic) {
  EXPECT_FALSE(check_capacity(config(proto::CONFIG_RESOURCE_TOPIC, kTopicConfigBytesMax), image));
  Records added;
  for (std::int32_t index = 100; std::cmp_less_equal(index, kTopicPartitionsMax); ++index) {
    auto* record = added.emplace_back().mutable_partition();
    meta::to_proto(image->topic("t")->id, record->mutable_topic_id());
    record->set_partition(index);
  }
  EXPECT_TRUE(refusal(added, 1 << 30).contains("at most 300000 partitions"));
}

// Goal: a snapshot of several parts has the bytes of one message, fits into the footprint, and
// gives the same image. A truncated one is refused.
TEST_F(Capacities, CoverTheSnapshot) {
  for (const char* name : {"a", "b"}) create(create_request(name, 5000, 3));
  apply(config(proto::CONFIG_RESOURCE_TOPIC, 100));
  proto::DeleteTopicsRequest request;
  request.add_topics()->set_name("t");
  apply(delete_topics(request, *image).records);
  const std::string bytes = meta::encode_snapshot(*image);
  EXPECT_TRUE(bytes == meta::to_snapshot(*image).SerializeAsString());
  EXPECT_LT(std::ssize(bytes), image->footprint().total());
  EXPECT_TRUE(*meta::decode_snapshot(bytes).value() == *image);
  EXPECT_FALSE(meta::decode_snapshot(bytes.substr(0, bytes.size() - 1)));
}

// Goal: a small change of configs may use half of the reserve, and a large one none.
TEST_F(Capacities, KeepAReserveForSmallConfigs) {
  apply(config(proto::CONFIG_RESOURCE_TOPIC, 100'000));
  Records more = config(proto::CONFIG_RESOURCE_TOPIC, 10);
  more[0].mutable_config()->set_key("retention.ms");
  EXPECT_EQ(refusal(more, 100'000), "");
  EXPECT_NE(refusal(more, 92'000), "");
  more[0].mutable_config()->set_value(std::string(2000, '1'));
  EXPECT_NE(refusal(more, 100'000), "");
}

// Goal: each kind is reported before it is full, with its largest holder first.
TEST_F(Capacities, AreReportedBeforeTheyAreFull) {
  for (const char* name : {"a", "b", "z"}) create(create_request(name));
  for (const auto resource : {proto::CONFIG_RESOURCE_TOPIC, proto::CONFIG_RESOURCE_GROUP,
                              proto::CONFIG_RESOURCE_CLIENT_METRICS})
    apply(config(resource, 5000));
  Records acl(1);
  acl[0].mutable_acl()->set_principal("t");
  apply(acl);
  for (Capacity each : kCapacities) {
    proto::ClusterHealthReply health;
    for (const std::int64_t percent : {70, 85}) {
      each.bytes_max = image->footprint().*each.used * 100 / percent;
      add_metadata_usage(health, *image, {&each, 1});
    }
    ASSERT_EQ(health.notices_size(), 1) << each.label;
    EXPECT_TRUE(health.notices(0).message().contains("holders are 't' (")) << each.label;
    EXPECT_FALSE(health.notices(0).message().contains("'z'"));
  }
}

}  // namespace
}  // namespace controller::cluster
