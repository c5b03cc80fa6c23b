// Tests the changes of the bucket's record and the restore of metadata, on an image that applies
// what is decided.
#include "controller/cluster/tier/decide_alter_bucket.h"

#include <functional>

#include "common/meta/access.h"
#include "common/meta/tier/bucket.h"
#include "controller/cluster/test_decide.h"

namespace controller::cluster {
namespace {

using meta::RestoreStage;

class AlterBucket : public Decide {
 protected:
  AlterBucket() {
    boot(1);
    boot(2);
  }

  proto::AlterBucketRequest request_of(std::int32_t broker) const {
    proto::AlterBucketRequest request;
    request.set_broker_id(broker);
    request.set_broker_epoch(epoch_of(broker));
    if (image->bucket() != nullptr) *request.mutable_expected() = meta::record_of(*image->bucket());
    return request;
  }
  ErrorCode send(const proto::AlterBucketRequest& request) {
    const auto decision = alter_bucket(request, *image, random);
    if (!decision.records.empty()) apply(decision.records);
    return static_cast<ErrorCode>(decision.reply.error().code());
  }
  ErrorCode enter(RestoreStage stage) {
    auto request = request_of(1);
    *request.mutable_next() = meta::record_of(meta::Bucket{.name = "b", .restore_stage = stage});
    return send(request);
  }
  proto::AlterBucketRequest restoring_two_topics() const {
    auto request = request_of(1);
    for (const char* name : {"tiered", "local"}) {
      auto* topic = request.mutable_restored()->add_topics();
      topic->set_name(name);
      topic->mutable_topic_id()->set_low(topic->name().size());
      topic->set_partitions(2);
      topic->set_replication_factor(3);
      topic->set_leader_epoch(5);
      topic->add_origins(77);
    }
    auto* config = request.mutable_restored()->mutable_topics(0)->add_configs();
    config->set_key("remote.storage.enable");
    config->set_value("true");
    return request;
  }
};

TEST_F(AlterBucket, ChangesTheRecordOnlyFromTheExpectedOne) {
  auto stale = request_of(2);
  stale.mutable_next()->set_name("other");
  EXPECT_EQ(enter(RestoreStage::kNone), ErrorCode::kNone);
  EXPECT_EQ(send(stale), ErrorCode::kInvalidUpdateVersion);
  stale = request_of(2);
  EXPECT_EQ(enter(RestoreStage::kRequested), ErrorCode::kNone);
  EXPECT_EQ(send(stale), ErrorCode::kInvalidUpdateVersion);
  stale = request_of(2);
  reboot(2);
  EXPECT_EQ(send(stale), ErrorCode::kStaleBrokerEpoch);
  EXPECT_EQ(image->bucket()->name, "b");
}

TEST_F(AlterBucket, ConfirmsOnlyTheLowestLiveBroker) {
  auto request = request_of(2);
  request.set_as_backup_broker(true);
  EXPECT_EQ(send(request), ErrorCode::kBrokerNotAvailable);
  fence(1);
  EXPECT_EQ(send(request), ErrorCode::kNone);
}

TEST_F(AlterBucket, RestoresOnlyIntoAClusterWithoutTopics) {
  create_on("t", {{1}});
  EXPECT_EQ(enter(RestoreStage::kRequested), ErrorCode::kTopicAlreadyExists);
  EXPECT_EQ(send(restoring_two_topics()), ErrorCode::kInvalidUpdateVersion);
}

TEST_F(AlterBucket, AllowsOnlyInternalTopicsDuringARestore) {
  enter(RestoreStage::kRequested);
  proto::CreateTopicsRequest request;
  for (const char* name : {"t", "__consumer_offsets"}) {
    request.add_topics()->set_name(name);
    request.mutable_topics()->rbegin()->set_partitions(1);
    request.mutable_topics()->rbegin()->set_replication_factor(1);
  }
  const auto reply = create_topics(request, *image, settings, random, 0).reply;
  EXPECT_EQ(reply.topics(0).error().code(), std::to_underlying(ErrorCode::kBrokerNotAvailable));
  EXPECT_EQ(reply.topics(1).error().code(), 0);
  enter(RestoreStage::kDone);
  EXPECT_TRUE(check_not_restoring("t", *image));
}

TEST_F(AlterBucket, PlacesTopicsOnTheNewBrokersOnce) {
  enter(RestoreStage::kMetadata);
  ASSERT_EQ(send(restoring_two_topics()), ErrorCode::kNone);
  EXPECT_EQ(image->topic("tiered")->id, (base::Uuid{0, 6}));
  EXPECT_EQ(image->topic("tiered")->tier.restored_epoch.value(), 5 + kRestoreEpochMargin);
  EXPECT_EQ(image->topic("local")->tier.restored_epoch.value(), 0);
  EXPECT_EQ(partition("local", 1).leader_epoch.value(), 5 + kRestoreEpochMargin);
  EXPECT_EQ(image->topic("local")->origins, std::vector{77U});
  EXPECT_EQ(partition("local", 1).isr.size(), 2U);
  EXPECT_TRUE(alter_bucket(restoring_two_topics(), *image, random).records.empty());
}

// Goal: a restore can write although a broker that had registered is gone.
TEST_F(AlterBucket, PlacesTopicsOnlyOnLiveBrokers) {
  enter(RestoreStage::kMetadata);
  fence(2);
  ASSERT_EQ(send(restoring_two_topics()), ErrorCode::kNone);
  EXPECT_EQ(partition("local", 1).replicas.size(), 1U);
}

TEST_F(AlterBucket, StartsLaterPartitionsAtTheRestoredEpoch) {
  enter(RestoreStage::kMetadata);
  ASSERT_EQ(send(restoring_two_topics()), ErrorCode::kNone);
  proto::CreatePartitionsRequest request;
  request.add_topics()->set_name("tiered");
  request.mutable_topics(0)->set_count(3);
  apply(create_partitions(request, *image, random).records);
  EXPECT_EQ(partition("tiered", 2).leader_epoch, image->topic("tiered")->tier.restored_epoch);
}

TEST_F(AlterBucket, KeepsThePasswordsOfTheNewCluster) {
  std::vector<proto::Record> first_user(1);
  first_user[0].mutable_credential()->set_user("admin");
  first_user[0].mutable_credential()->set_salt("new");
  apply(first_user);
  enter(RestoreStage::kMetadata);
  auto request = request_of(1);
  for (const char* user : {"admin", "alice"}) {
    auto* credential = request.mutable_restored()->add_records()->mutable_credential();
    credential->set_user(user);
    credential->set_salt("old");
  }
  ASSERT_EQ(send(request), ErrorCode::kNone);
  std::string salts;
  for (const auto& [key, credential] : image->access()->credentials) salts += credential.salt + " ";
  EXPECT_EQ(salts, "new old ");
}

TEST_F(AlterBucket, RefusesABackupThatTheImageCouldNotApply) {
  using Metadata = proto::BackupMetadata;
  const std::vector<std::function<void(Metadata&)>> faults{
      [](Metadata& m) { m.mutable_topics(1)->set_name("a/b"); },
      [](Metadata& m) { m.mutable_topics(1)->set_name("tiered"); },
      [](Metadata& m) { m.mutable_topics(1)->mutable_topic_id()->set_low(6); },
      [](Metadata& m) { m.mutable_topics(1)->set_partitions(-1); },
      [](Metadata& m) { m.mutable_topics(1)->set_partitions(INT32_MAX); },
      [](Metadata& m) { m.mutable_topics(1)->set_replication_factor(0); },
      [](Metadata& m) { m.mutable_topics(1)->set_leader_epoch(INT32_MAX); },
      [](Metadata& m) { m.add_records()->mutable_remove_broker(); },
      [](Metadata& m) { m.add_records()->mutable_quota()->set_kind(99); },
      [](Metadata& m) { m.add_records()->mutable_config()->set_name("unknown"); }};
  enter(RestoreStage::kMetadata);
  for (std::size_t i = 0; i < faults.size(); ++i) {
    auto request = restoring_two_topics();
    faults[i](*request.mutable_restored());
    EXPECT_EQ(send(request), ErrorCode::kInvalidRequest) << i;
  }
  EXPECT_TRUE(image->topics().empty());
}

TEST_F(AlterBucket, LeavesTheOldClustersRangeOfProducerIds) {
  auto request = request_of(1);
  request.set_former_producer_id_range(0);
  base::Random same = random;
  const std::int64_t drawn = meta::producer_id_range(
      alter_bucket(request, *image, same).records.at(0).producer_ids().next_id());
  request.set_former_producer_id_range(drawn);
  ASSERT_EQ(send(request), ErrorCode::kNone);
  EXPECT_NE(meta::producer_id_range(image->next_producer_id()), 0);
  EXPECT_NE(meta::producer_id_range(image->next_producer_id()), drawn);
}

}  // namespace
}  // namespace controller::cluster
