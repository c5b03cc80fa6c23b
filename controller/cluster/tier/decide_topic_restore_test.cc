// Tests the requests of a topic's restore, on an image that applies what is decided.
#include "controller/cluster/tier/decide_topic_restore.h"

#include "common/meta/tier/bucket.h"
#include "common/meta/tier/loss.h"
#include "controller/cluster/security/audit_calls.h"
#include "controller/cluster/test_decide.h"
#include "controller/cluster/tier/decide_alter_bucket.h"
#include "proto/topic_restore_methods.h"

namespace controller::cluster {
namespace {

class TopicRestores : public Decide {
 protected:
  using Stage = meta::TopicRestore::Stage;

  TopicRestores() {
    boot(1);
    boot(2);
    set_bucket({.name = "b", .generation = 1});
  }

  void set_bucket(const meta::Bucket& bucket) {
    std::vector<proto::Record> records(1);
    *records[0].mutable_bucket() = meta::record_of(bucket);
    apply(records);
  }
  ErrorCode take(const auto& decision) {
    if (!decision.records.empty()) apply(decision.records);
    return static_cast<ErrorCode>(decision.reply.error().code());
  }
  ErrorCode begin(const std::string& name, base::WallMs time = 5, const std::string& config = "") {
    proto::RestoreTopicRequest request;
    request.set_source_name("old");
    request.set_name(name);
    request.set_time_ms(time);
    if (!config.empty()) request.add_configs(config);
    return take(begin_topic_restore(request, *image, settings, random, 0));
  }
  ErrorCode cancel(const std::string& name) {
    proto::CancelTopicRestoreRequest request;
    request.set_name(name);
    return take(cancel_topic_restore(request, *image));
  }
  ErrorCode report(Stage stage, std::int32_t broker = 1, const char* is_tiered = "true") {
    proto::ReportTopicRestoreRequest request;
    request.set_broker_id(broker);
    request.set_broker_epoch(epoch_of(broker));
    meta::to_proto(last().topic_id, request.mutable_topic_id());
    request.set_stage(std::to_underlying(stage));
    auto& topic = *request.mutable_topic();
    topic.set_partitions(2);
    topic.set_replication_factor(2);
    topic.set_leader_epoch(7);
    topic.add_configs()->set_key("remote.storage.enable");
    topic.mutable_configs(0)->set_value(is_tiered);
    *request.add_losses() = meta::record_of(meta::Loss{.topic = last().name});
    return take(report_topic_restore(request, *image, settings, random));
  }
  const meta::TopicRestore& last() const { return image->bucket()->topic_restores.back(); }
};

TEST_F(TopicRestores, CreatesTheTopicAndItsLossesOnlyWithTheLastReport) {
  ASSERT_EQ(begin("t"), ErrorCode::kNone);
  EXPECT_EQ(report(Stage::kCopying), ErrorCode::kNone);
  EXPECT_EQ(report(Stage::kDone, 2), ErrorCode::kBrokerNotAvailable);
  EXPECT_EQ(report(Stage::kRequested), ErrorCode::kInvalidRequest);
  EXPECT_EQ(image->topic("t"), nullptr);
  EXPECT_EQ(image->losses().size(), 0U);
  EXPECT_FALSE(check_not_restoring("t", *image));
  EXPECT_TRUE(check_not_restoring("old", *image));

  ASSERT_EQ(report(Stage::kIncomplete), ErrorCode::kNone);
  ASSERT_NE(image->topic("t"), nullptr) << last().message;
  EXPECT_EQ(image->topic("t")->id, last().topic_id);
  EXPECT_EQ(image->topic("t")->tier.restored_epoch.value(), 7 + kRestoreEpochMargin);
  EXPECT_EQ(image->losses().size(), 1U);
  EXPECT_EQ(report(Stage::kFailed), ErrorCode::kResourceNotFound);
  EXPECT_EQ(cancel("t"), ErrorCode::kResourceNotFound);
}

TEST_F(TopicRestores, RefusesWrongRequests) {
  create_on("a.b", {{1}});
  EXPECT_EQ(begin("a.b"), ErrorCode::kTopicAlreadyExists);
  for (const char* name : {"a_b", "a/b", "__consumer_offsets"})
    EXPECT_EQ(begin(name), ErrorCode::kInvalidTopicException) << name;
  EXPECT_EQ(begin("t", 0), ErrorCode::kInvalidRequest);
  EXPECT_EQ(begin("t", 5, "retention.ms"), ErrorCode::kInvalidConfig);
  EXPECT_EQ(begin("t", 5, "k=" + std::string(kTopicRestoreTextBytesMax, 'v')),
            ErrorCode::kInvalidConfig);
  set_bucket({.name = "b", .generation = 1, .access = meta::BucketAccess::kReadOnly});
  EXPECT_EQ(begin("t"), ErrorCode::kInvalidRequest);
}

TEST_F(TopicRestores, FailsIfTheTopicCannotBeCreated) {
  begin("a.b");
  create_on("a_b", {{1}});
  report(Stage::kDone);
  EXPECT_EQ(last().stage, Stage::kFailed);
  EXPECT_EQ(image->topic("a.b"), nullptr);
  begin("t");
  report(Stage::kCopying, 1, "false");
  EXPECT_EQ(last().stage, Stage::kFailed);
}

TEST_F(TopicRestores, CancellingFreesTheNameAndTheCopies) {
  begin("t");
  EXPECT_EQ(begin("t"), ErrorCode::kNone);
  EXPECT_EQ(begin("t", 6), ErrorCode::kTopicAlreadyExists);
  EXPECT_EQ(list_topic_restores(*image).reply.restores_size(), 1);
  EXPECT_EQ(cancel("t"), ErrorCode::kNone);
  EXPECT_EQ(report(Stage::kDone), ErrorCode::kResourceNotFound);
  EXPECT_TRUE(check_not_restoring("t", *image));
  EXPECT_NE(image->deleted_tiered_topics().find(last().topic_id), nullptr);
}

TEST_F(TopicRestores, OnlyFinishedOnesMakeRoom) {
  for (std::size_t i = 0; i < kTopicRestoresMax; ++i) begin("t" + std::to_string(i));
  EXPECT_EQ(begin("more"), ErrorCode::kPolicyViolation);
  cancel("t3");
  EXPECT_EQ(begin("more"), ErrorCode::kNone);
  EXPECT_EQ(image->bucket()->topic_restores.size(), kTopicRestoresMax);
  EXPECT_TRUE(image->bucket()->is_restoring_topic("t0"));
}

TEST_F(TopicRestores, SurviveAnotherChangeOfTheBucketsRecord) {
  proto::AlterBucketRequest request;
  request.set_broker_id(1);
  request.set_broker_epoch(epoch_of(1));
  *request.mutable_next() = *request.mutable_expected() = meta::record_of(*image->bucket());
  begin("t");
  EXPECT_EQ(take(alter_bucket(request, *image, random)), ErrorCode::kNone);
  EXPECT_TRUE(image->bucket()->is_restoring_topic("t"));
}

TEST_F(TopicRestores, AuditsBothTopics) {
  proto::TopicRestoreReply reply;
  reply.set_offset(1);
  reply.mutable_restore()->set_name("t");
  reply.mutable_restore()->set_source_name("old");
  EXPECT_EQ(audit_call(proto::methods::kRestoreTopic.name, "", reply.SerializeAsString(),
                       *image->access())
                .size(),
            2U);
}

}  // namespace
}  // namespace controller::cluster
