#include "controller/cluster/feature_versions.h"

#include <gtest/gtest.h>

#include "common/meta/access.h"
#include "common/meta/features.h"
#include "controller/cluster/brokers/producer_id_allocator.h"
#include "controller/cluster/decide.h"
#include "controller/cluster/relocation.h"
#include "controller/cluster/test_decide.h"
#include "controller/cluster/topics/topic_rules.h"

namespace controller::cluster {
namespace {

class Levels : public Decide {};

// Goal: a level is finalized when every member knows it, and who keeps it from that is named.
// Method: members that know it, that do not, and that are away.
TEST_F(Levels, NameWhoKeepsThemBack) {
  for (const int id : {1, 2, 3}) add_broker(id);
  MemberVersions members;
  members.broker = [](base::BrokerId) -> MemberVersions::Level { return 2; };
  members.controllers = {{1, 2}, {2, 3}};
  EXPECT_EQ(finalize_obstacle(2, *image, members), std::nullopt);
  members.controllers = {{1, 2}, {2, 1}, {3, std::nullopt}};
  members.broker = [](base::BrokerId id) -> MemberVersions::Level {
    return id == base::BrokerId(3) ? MemberVersions::Level(1) : 2;
  };
  EXPECT_EQ(finalize_obstacle(2, *image, members),
            "controller 2 supports feature versions up to 1; controller 3 is offline, so its "
            "release is not known; "
            "broker 3 supports feature versions up to 1");
}

// Goal: an old program that is started by mistake is told so. Method: levels below and above.
TEST_F(Levels, KeepOldBrokersOut) {
  EXPECT_TRUE(check_feature_version(1, 1));
  EXPECT_TRUE(check_feature_version(3, 2));
  const auto refused = check_feature_version(meta::level_told(0), 2);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, ErrorCode::kInvalidRegistration) << "which ends the process";
  EXPECT_EQ(refused.error().message,
            "This cluster is at feature version 2 of moldau.version, and the broker's release "
            "knows levels "
            "up to 1: start a later release.");
}

// A cluster of the first release whose nodes all know the newest level.
class FirstLevel : public Decide {
 protected:
  FirstLevel() {
    image = std::make_shared<const meta::Image>();
    apply(bootstrap({1, 1}, base::kFirstLevel));
    for (const int id : {1, 2, 3}) boot(id);
  }
  // Why not; empty when it was done.
  std::string finalize(int level) {
    proto::UpdateFeaturesRequest request;
    auto* feature = request.add_features();
    feature->set_name("moldau.version");
    feature->set_level(level);
    feature->set_upgrade_type(1);
    const auto decision = update_features(
        request, *image, {.broker = [](auto) { return base::kLevelMax; }}, settings, loads);
    EXPECT_TRUE(fit_feature_version(decision.records, *image));
    apply(decision.records);
    return decision.reply.error().message();
  }
  // What the leader of __consumer_offsets-0 tells of it; nothing while it is loading.
  void report_load(const std::optional<std::string>& error, std::int32_t epochs_ago = 0) {
    const meta::Topic& topic = *image->topic("__consumer_offsets");
    proto::HeartbeatRequest request;
    request.set_broker_id(topic.partitions[0].leader.value());
    auto* coordinators = request.mutable_coordinators();
    if (error) {
      auto* told = coordinators->add_partitions();
      meta::to_proto(topic.id, told->mutable_topic_id());
      told->set_leader_epoch(topic.partitions[0].leader_epoch.value() - epochs_ago);
      told->set_error(*error);
    }
    loads.take(request);
  }
  proto::ClusterHealthReply health_now() {
    return cluster_health({}, *image, settings, loads).reply;
  }

  CoordinatorLoads loads;
};

// Goal: a level that no release knows is refused, the present one changes nothing, none is left.
TEST_F(FirstLevel, IsLeftForGood) {
  EXPECT_NE(finalize(base::kLevelMax + 1), "");
  EXPECT_EQ(finalize(1), "");
  EXPECT_EQ(image->feature(base::kLevelFeature), 0);
  EXPECT_EQ(finalize(2), "");
  EXPECT_EQ(image->relocation(), meta::Relocation::kDone) << "there is nothing to move";
  EXPECT_NE(finalize(1), "");
}

// Goal: neither a record nor a config of a later level gets into the log.
TEST_F(FirstLevel, TakesNothingOfALaterOne) {
  std::vector<proto::Record> records;
  begin_relocation(*image, records);
  EXPECT_FALSE(fit_feature_version(records, *image));
  settings.config_rules.level_of = [](auto, auto, auto) { return 2; };
  auto request = create_request("t");
  auto* config = request.mutable_topics(0)->add_configs();
  config->set_key("flush.ms");
  config->set_value("1");
  EXPECT_EQ(create(request), ErrorCode::kInvalidConfig);
  EXPECT_EQ(
      last_message,
      "flush.ms needs feature version 2 of moldau.version, and this cluster is at 1: see `moldau "
      "cluster upgrade status`.");
  finalize(2);
  EXPECT_EQ(create(request), ErrorCode::kNone);
  EXPECT_TRUE(image->topic("t")->id.is_signed_by(image->cluster_id()));
}

// Goal: who was eligible under the first level's minimum is not when the leader acknowledges alone.
TEST_F(FirstLevel, EndsWithItsMinimumOfReplicas) {
  min_isr = "";
  create_on("t", {{1, 2}});
  alter_isr(isr_request({1}));
  EXPECT_EQ(partition().elr, ids({2}));
  finalize(2);
  EXPECT_EQ(partition().elr, ids({}));
}

// Goal: coordinators are not stopped for a move that has no room.
TEST_F(FirstLevel, RelocationNeedsRoom) {
  create_on("__consumer_offsets", {{1}});
  proto::Snapshot snapshot = meta::to_snapshot(*image);
  for (auto& record : *snapshot.mutable_records()) {
    if (!record.has_broker()) continue;
    record.mutable_broker()->clear_directory_ids();
    meta::to_proto({1, 1}, record.mutable_broker()->add_directory_ids());
    meta::to_proto({1, 1}, record.mutable_broker()->add_full_directory_ids());
  }
  image = meta::from_snapshot(snapshot).value();
  EXPECT_TRUE(finalize(2).ends_with("__consumer_offsets-0 is on a full disk."));
}

// Goal: no user is stored before its level, and the first one never replaces a password.
TEST_F(FirstLevel, UsersWaitForTheirLevel) {
  const std::vector first{meta::record_of("admin", auth::Credential{.salt = "salt"})};
  EXPECT_TRUE(add_first_user(first, *image).empty());
  EXPECT_EQ(finalize(base::kSecurityLevel), "");
  apply(add_first_user(first, *image));
  EXPECT_EQ(image->access()->credentials.size(), 1U);
  EXPECT_TRUE(add_first_user(first, *image).empty());
}

// Goal: a second password is refused before its level, and comes back from a snapshot after it.
TEST_F(FirstLevel, ASecondPasswordWaitsForItsLevel) {
  const auth::Credential both{.salt = "salt", .former = {"stored", "server", 7}};
  proto::AlterAccessRequest request;
  *request.add_changes()->add_credentials() = meta::record_of("alice", both);
  EXPECT_EQ(finalize(base::kJournalLevel), "");
  EXPECT_TRUE(alter_access(request, *image).reply.error().message().contains("feature version 5"));
  EXPECT_EQ(finalize(base::kUsersLevel), "");
  apply(alter_access(request, *image).records);
  proto::DescribeUserRequest question;
  question.set_user("alice");
  const auto told =
      describe_user(question, *meta::from_snapshot(meta::to_snapshot(*image)).value()).reply;
  ASSERT_EQ(told.credentials_size(), 1);
  EXPECT_EQ(meta::credential_of(told.credentials(0)), both);
}

// Goal: no version is finalized until the present leader of each coordinator partition has loaded
// it, and health names one that fails to load, also once the relocation has begun.
TEST_F(FirstLevel, StaysWhileACoordinatorPartitionIsNotLoaded) {
  create_on("__consumer_offsets", {{1, 2}});
  const std::string loading = "__consumer_offsets-0 is still loading on broker 1.";
  report_load(std::nullopt);
  EXPECT_TRUE(finalize(2).ends_with(loading));
  EXPECT_TRUE(health_now().healthy());
  report_load("", 1);
  EXPECT_TRUE(finalize(2).ends_with(loading));

  const std::string failed = "__consumer_offsets-0 cannot be loaded on broker 1 (a damaged batch)";
  report_load("a damaged batch");
  EXPECT_TRUE(finalize(2).contains(failed));
  EXPECT_FALSE(health_now().healthy());
  EXPECT_EQ(health_now().findings(0).kind(), proto::FINDING_KIND_COORDINATOR_FAILED);
  EXPECT_TRUE(health_now().findings(0).message().contains(failed));

  report_load("");
  EXPECT_EQ(finalize(2), "");
  report_load("a damaged batch");
  EXPECT_EQ(health_now().findings(1).kind(), proto::FINDING_KIND_RELOCATING);
  EXPECT_TRUE(health_now().findings(1).message().contains(failed));
}

// Goal: the relocation begins only where it can end, and a stage ends by its present leaders' word.
TEST_F(FirstLevel, RelocationWaitsForThePresentLeaders) {
  const std::string topic = "__consumer_offsets";
  create_on(topic, {{1, 2}, {2, 3}});
  alter_isr(isr_request({1}, topic));
  EXPECT_TRUE(finalize(2).ends_with(
      "Finalizing it moves groups and transactions, and __consumer_offsets-0 has a "
      "replica that is not in sync."));
  alter_isr(isr_request({1, 2}, topic));
  EXPECT_EQ(finalize(2), "");
  EXPECT_EQ(cluster_health({}, *image, settings).reply.findings(0).message(),
            "Groups and transactions are moving to other partitions, and their clients wait. No "
            "action is needed.");
  RelocationReports reports;
  const auto through = [&](std::int32_t index) {
    proto::HeartbeatRequest request;
    auto* told = request.add_relocated();
    meta::to_proto(image->topic(topic)->id, told->mutable_topic_id());
    told->set_partition(index);
    told->set_leader_epoch(partition(topic, index).leader_epoch.value());
    told->set_stage(1);
    std::vector<proto::Record> records;
    reports.take(request, *image, records);
    apply(records);
    return image->relocation();
  };
  through(0);
  fence(1);
  EXPECT_EQ(through(1), meta::Relocation::kCopying);
  EXPECT_EQ(through(0), meta::Relocation::kClearing);
  EXPECT_EQ(through(1), meta::Relocation::kClearing);
}

// Goal: share.version and streams.version need version 8, which enables those that a request does
// not name, and an upgrade to a release of Kafka lowers nothing. Method: a table of requests, each
// sent to a new cluster at version 7 or 8.
TEST_F(Levels, EnableShareAndStreamsGroups) {
  struct Update {
    const char* name;
    int level;
    int type = 1;
  };
  const struct {
    std::int16_t start;
    std::vector<Update> updates;
    const char* expected;  // This has share.version and streams.version, or a part of the error.
  } cases[] = {{7, {}, "0 0"},
               {8, {}, "2 1"},
               {7, {{"share.version", 1}}, "moldau cluster upgrade finalize"},
               {7, {{"streams.version", 1}}, "moldau cluster upgrade finalize"},
               {7, {{"moldau.version", 8}}, "2 1"},
               {7, {{"share.version", 1}, {"moldau.version", 8}}, "1 1"},
               {7, {{"moldau.version", 8}, {"streams.version", 0, 2}}, "2 0"},
               {8, {{"share.version", 0, 2}, {"moldau.version", 8}}, "0 1"},
               {8, {{"share.version", 1}}, "A lower version needs"},
               {8, {{"share.version", 1}, {"metadata.version", 30}}, "2 1"},
               {8, {{"share.version", 1, 2}, {"metadata.version", 30, 2}}, "1 1"},
               {8, {{"share.version", 3}, {"metadata.version", 30}}, "supports versions 0-2"}};
  for (const auto& each : cases) {
    image = std::make_shared<const meta::Image>();
    apply(bootstrap({1, 1}, each.start));
    proto::UpdateFeaturesRequest request;
    for (const Update& update : each.updates) {
      auto* feature = request.add_features();
      feature->set_name(update.name);
      feature->set_level(update.level);
      feature->set_upgrade_type(update.type);
    }
    const auto decision = update_features(request, *image);
    apply(decision.records);
    const std::string outcome = decision.reply.has_error()
                                    ? decision.reply.error().message()
                                    : std::to_string(image->feature("share.version")) + " " +
                                          std::to_string(image->feature("streams.version"));
    EXPECT_TRUE(decision.reply.has_error() ? outcome.contains(each.expected)
                                           : outcome == each.expected)
        << "case " << &each - cases << ": " << outcome;
  }
}

// Goal: finalizing does not end the wait of consumers for their first offsets in a new mirror,
// and begins none for a link without mirrors.
TEST_F(FirstLevel, HasLinksConfirmTheirFirstOffsets) {
  ASSERT_EQ(finalize(base::kLossLevel - 1), "");
  const base::Uuid id{4, 4};
  std::vector<proto::Record> records(4);
  *records[0].mutable_link() = meta::record_of(meta::Link{.name = "old", .groups = {"*"}});
  *records[1].mutable_link() = meta::record_of(meta::Link{.name = "promoted", .groups = {"*"}});
  records[2].mutable_topic()->set_name("mirror");
  meta::to_proto(id, records[2].mutable_topic()->mutable_topic_id());
  *records[3].mutable_mirror() = meta::record_of(id, meta::Mirror{.link = "old"});
  apply(records);
  ASSERT_EQ(finalize(base::kLossLevel), "");
  EXPECT_NE(image->link("old")->first_offsets_since, 0);
  EXPECT_EQ(image->link("promoted")->first_offsets_since, 0);
}

// Goal: two clusters that drew the same range with 0.3.0 stop handing out the same producer IDs.
TEST_F(FirstLevel, LeavesTheStartOfItsProducerIdRange) {
  constexpr std::int64_t kRange = 99;
  constexpr std::int64_t kStart = kRange << meta::kProducerIdRangeBits;
  ASSERT_EQ(finalize(base::kLossLevel - 1), "");
  EXPECT_FALSE(leave_start_of_id_range(*image)) << "a cluster without links keeps its IDs";
  std::vector<proto::Record> records(1);
  records[0].mutable_producer_ids()->set_next_id(kStart);
  apply(records);
  ASSERT_EQ(finalize(base::kLossLevel), "");
  const auto place = static_cast<std::int64_t>(image->cluster_id().low % (std::uint64_t{1} << 34));
  EXPECT_GT(image->next_producer_id(), kStart + place);
  EXPECT_EQ(meta::producer_id_range(image->next_producer_id()), kRange);
}

// Goal: transaction decisions are synced in a new topic, and in an older one once it is upgraded.
TEST_F(FirstLevel, SyncsTheTransactionLog) {
  const std::string name = "__transaction_state";
  const meta::Configs synced{{"moldau.durability", "fsync"}};
  ASSERT_EQ(finalize(base::kLossLevel - 1), "");
  create_on("other", {{1}});
  create_on(name, {{1}});
  EXPECT_EQ(image->topic(name)->configs, synced);
  std::vector<proto::Record> records;
  add_config_records(proto::CONFIG_RESOURCE_TOPIC, name, synced, {}, records);
  apply(records);
  ASSERT_EQ(finalize(base::kLossLevel), "");
  EXPECT_EQ(image->topic(name)->configs, synced);
  EXPECT_TRUE(image->topic("other")->configs.empty());
}

}  // namespace
}  // namespace controller::cluster
