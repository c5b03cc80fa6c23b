// Tests what a link's coordinator can ask for.
#include <gtest/gtest.h>

#include <cstdlib>
#include <limits>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "common/meta/access.h"
#include "controller/cluster/brokers/producer_id_allocator.h"
#include "controller/cluster/links/test_links.h"

namespace controller::cluster {
namespace {

proto::SyncLinkRequest::Topic with_configs(proto::SyncLinkRequest::Topic topic,
                                           const meta::Configs& configs) {
  for (const auto& [key, value] : configs) {
    auto* config = topic.add_configs();
    config->set_key(key);
    config->set_value(value);
  }
  return topic;
}

// Goal: one entry makes a mirror whose epochs are above the source's, and a repeat writes nothing.
TEST_F(DecideLinks, CreatesAMirrorInOneEntry) {
  const auto topic = with_configs(source_topic("t"), {{"retention.ms", "5"}});
  EXPECT_EQ(sync(topic), ErrorCode::kNone);
  EXPECT_EQ(
      mirror(),
      (meta::Mirror{
          .link = "old", .source_topic_id = {5, 5}, .first_offsets = {0, 10}, .created_ms = 1234}));
  EXPECT_EQ(leader_epoch(1), 7 + meta::kMirrorEpochMargin);
  EXPECT_EQ(image->topic("t")->configs, (meta::Configs{{"retention.ms", "5"}}));
  EXPECT_EQ(image->link("old")->source_cluster_id, "source");
  EXPECT_EQ(sync(topic), ErrorCode::kNone);
  EXPECT_EQ(written, 0U);
}

// Goal: the replication factor lies between this cluster's default and its number of brokers.
TEST_F(DecideLinks, BoundsTheReplicationFactor) {
  for (const auto& [source, local_default, expected] :
       {std::tuple(1, 0, 3U), {1, 1, 1U}, {2, 1, 2U}, {5, 1, 3U}, {-1, 2, 2U}}) {
    settings.default_replication_factor = static_cast<std::int16_t>(local_default);
    auto topic = source_topic("t" + std::to_string(offset));
    topic.set_source_replication_factor(source);
    ASSERT_EQ(sync(topic), ErrorCode::kNone);
    EXPECT_EQ(partition(topic.name()).replicas.size(), expected) << source;
  }
}

// Goal: partitions and configs follow until the promotion, this cluster's own configs stay, and a
// refused config is named without keeping the others out.
TEST_F(DecideLinks, FollowsPartitionsAndConfigs) {
  sync(with_configs(source_topic("t"), {{"gone", "1"}}));
  set_config("t", "min.insync.replicas", "3");
  auto request = sync_request();
  auto& topic = *request.add_topics();
  topic = with_configs(source_topic("t", 3), {{"bad", "1"},
                                              {"good", "2"},
                                              {"huge", std::string(5000, 'x')},
                                              {"min.insync.replicas", "1"}});
  topic.set_first_offsets(0, 99);
  topic.set_source_leader_epoch(50);
  const auto reply = sync(request);
  EXPECT_EQ(mirror().first_offsets, (std::vector<std::int64_t>{0, 10, 20}));
  EXPECT_EQ(leader_epoch(2), 50 + meta::kMirrorEpochMargin);
  const meta::Configs expected{{"good", "2"}, {"min.insync.replicas", "3"}};
  EXPECT_EQ(image->topic("t")->configs, expected);
  ASSERT_EQ(reply.skipped_size(), 2);
  EXPECT_EQ(reply.skipped(0).name(), "t/bad");
  ask(Action::FAILOVER);
  EXPECT_EQ(sync(source_topic("t", 4)), ErrorCode::kNone);
  EXPECT_EQ(written, 0U);
}

// Goal: a config that is valid only together with a later one survives the refusal of a third.
TEST_F(DecideLinks, KeepsConfigsThatDependOnEachOther) {
  settings.config_rules.validate = [](auto, const meta::Configs& configs) {
    const bool is_bad =
        configs.contains("bad") || (configs.contains("a") && !configs.contains("z"));
    return is_bad ? std::optional<std::string>("refused") : std::nullopt;
  };
  sync(with_configs(source_topic("t"), {{"a", "1"}, {"bad", "1"}, {"z", "1"}}));
  EXPECT_EQ(image->topic("t")->configs, (meta::Configs{{"a", "1"}, {"z", "1"}}));
}

// Goal: a topic that cannot be mirrored leaves no record, and does not keep others out.
TEST_F(DecideLinks, RefusesSingleTopics) {
  create(create_request("local"));
  sync(source_topic("t"));
  link.excluded_topics = {"x*"};
  update();
  auto request = sync_request();
  std::vector<ErrorCode> expected;
  const auto add = [&](const std::string& name, ErrorCode code, int partitions = 1) {
    expected.push_back(code);
    return &(*request.add_topics() = source_topic(name, partitions));
  };
  add("local", ErrorCode::kTopicAlreadyExists);
  add("xy", ErrorCode::kPolicyViolation);
  add("__consumer_offsets", ErrorCode::kPolicyViolation);
  add("../up", ErrorCode::kInvalidTopicException);
  add("a.b", ErrorCode::kNone);
  add("a_b", ErrorCode::kInvalidTopicException);
  add("empty", ErrorCode::kInvalidRequest, 0);
  add("negative", ErrorCode::kInvalidRequest)->set_first_offsets(0, -1);
  add("epoch", ErrorCode::kInvalidRequest)->set_source_leader_epoch(kSourceEpochMax + 1);
  add("t", ErrorCode::kInconsistentTopicId, 3)->mutable_source_topic_id()->set_low(6);
  add("giant", ErrorCode::kPolicyViolation, 10'001);
  add("later", ErrorCode::kThrottlingQuotaExceeded, 10'000);
  *request.add_topics() = source_topic("a.b");
  const auto reply = sync(request);
  std::vector<ErrorCode> codes;
  for (const auto& each : reply.topics()) codes.push_back(code_of(each));
  EXPECT_EQ(codes, expected);
  EXPECT_EQ(written, 3U) << "the topic a.b, its partition and its mirror";
}

// Goal: only a present broker process can speak for a running link, and only about its source.
TEST_F(DecideLinks, RefusesWholeRequests) {
  const auto code_with = [&](auto edit) {
    auto request = sync_request();
    *request.add_topics() = source_topic("t");
    edit(request);
    return code_of(sync(request));
  };
  const auto from = [&](const std::string& id) {
    return code_with([&](auto& request) { request.set_source_cluster_id(id); });
  };
  EXPECT_EQ(from(image->cluster_id().to_string()), ErrorCode::kInvalidRequest);
  EXPECT_EQ(from(""), ErrorCode::kInvalidRequest);
  sync(sync_request());
  EXPECT_EQ(from("another"), ErrorCode::kInconsistentClusterId);
  EXPECT_EQ(code_with([](auto& each) { each.set_broker_epoch(0); }), ErrorCode::kStaleBrokerEpoch);
  EXPECT_EQ(code_with([](auto& each) { each.set_link("x"); }), ErrorCode::kResourceNotFound);
  EXPECT_EQ(code_with([](auto& each) {
              each.add_topics()->set_name(std::string(kLinkRequestBytesMax, 'x'));
            }),
            ErrorCode::kInvalidRequest);
  link.paused = true;
  update();
  EXPECT_EQ(from("source"), ErrorCode::kPolicyViolation);
  EXPECT_TRUE(image->topics().empty());
}

// Goal: a link removes only the ACLs that it has created, and an invalid one is only skipped.
TEST_F(DecideLinks, RemovesOnlyItsOwnAcls) {
  const auto acl = [](const std::string& name) {
    return meta::record_of(auth::Acl{.principal = "User:a",
                                     .resource = auth::Resource::kTopic,
                                     .name = name,
                                     .operation = auth::Operation::kRead});
  };
  std::vector<proto::Record> local(1);
  *local[0].mutable_acl() = acl("local");
  apply(local);
  auto request = sync_request();
  for (const char* name : {"local", "copied", "copied"}) *request.add_acls() = acl(name);
  *request.add_acls() = acl("\xff");
  request.mutable_acls(3)->set_principal("nobody");
  proto::SyncLinkReply reply;
  ASSERT_TRUE(reply.ParseFromString(sync(request).SerializeAsString()));
  EXPECT_EQ(reply.skipped_size(), 1);
  EXPECT_EQ(describe().links(0).acl_count(), 1);
  for (auto& each : *request.mutable_acls()) each.set_removed(true);
  sync(request);
  ASSERT_EQ(image->access()->acls.size(), 1U);
  EXPECT_EQ(image->access()->acls.begin()->key.name, "local");
}

// Goal: the first mirror moves the allocator once, and IDs of other ranges never move it.
TEST_F(DecideLinks, KeepsProducerIdsInARangeOfItsOwn) {
  constexpr std::int64_t kRange = std::int64_t{1} << meta::kProducerIdRangeBits;
  EXPECT_FALSE(lift_producer_ids(20 * kRange, *image)) << "as at the source of forwarded writes";
  apply({lift_producer_ids(2500, *image).value()});
  sync(sync_request());
  EXPECT_EQ(image->next_producer_id(), 4000);
  const auto last = move_producer_ids(std::numeric_limits<std::uint64_t>::max(), *image);
  EXPECT_LT(last->producer_ids().next_id(), std::int64_t{1} << 53);
  sync(source_topic("t"));
  const std::int64_t own = image->next_producer_id();
  EXPECT_NE(meta::producer_id_range(own), 0);
  sync(source_topic("u"));
  EXPECT_EQ(image->next_producer_id(), own);
  EXPECT_EQ(image->shared_range_end(), 4000);
  EXPECT_FALSE(lift_producer_ids(own + kRange, *image));
  EXPECT_TRUE(lift_producer_ids(own, *image));
}

// Goal: two clusters that draw the same range hand out different IDs, also after one has found an
// ID of the other in its logs.
TEST_F(DecideLinks, KeepsProducerIdsApartInOneRange) {
  constexpr std::int64_t kMany = 10'000'000;
  base::Random seeded(7);
  std::map<std::int64_t, std::int64_t> start_in_range;
  int shared_count = 0;
  for (int cluster = 0; cluster < 3000; ++cluster) {
    const std::int64_t start = move_producer_ids(seeded.next(), *image)->producer_ids().next_id();
    const auto [other, is_new] = start_in_range.emplace(meta::producer_id_range(start), start);
    if (is_new) continue;
    ++shared_count;
    EXPECT_GT(std::abs(start - other->second), kMany);
  }
  EXPECT_GT(shared_count, 10);
  sync(source_topic("t"));
  const std::int64_t found = image->next_producer_id() + kMany;
  const std::int64_t lifted = lift_producer_ids(found, *image)->producer_ids().next_id();
  EXPECT_GT(lifted, found + kMany);
  EXPECT_EQ(meta::producer_id_range(lifted), meta::producer_id_range(found));
}

// Goal: a coordinator whose image lacks a promotion cannot close the promoted topic.
TEST_F(DecideLinks, AddsNoAclToAPromotedTopic) {
  sync(source_topic("t"));
  ask(Action::FAILOVER);
  auto request = sync_request();
  for (const char* name : {"t", "*", "other"}) {
    *request.add_acls() = meta::record_of(auth::Acl{.principal = "User:a",
                                                    .resource = auth::Resource::kTopic,
                                                    .name = name,
                                                    .operation = auth::Operation::kWrite,
                                                    .permission = auth::Permission::kDeny});
  }
  sync(request);
  EXPECT_EQ(describe().links(0).acl_count(), 1);
}

// Goal: a reverse link takes a topic over only if the source's copy is the newer one. All
// partitions then get an epoch in which they may truncate, also those without a leader.
TEST_F(DecideLinks, TakesOverAReversedTopic) {
  create_on("t", {{1}, {3}});
  fence(3);
  ASSERT_EQ(partition("t", 1).leader, meta::kNoBroker);
  EXPECT_EQ(take_over(5000), ErrorCode::kTopicAlreadyExists) << "the link is not a reverse link";
  link.reverse = true;
  update();
  EXPECT_EQ(take_over(leader_epoch(1)), ErrorCode::kTopicAlreadyExists);
  EXPECT_EQ(take_over(5000, 1), ErrorCode::kInvalidPartitions);
  EXPECT_EQ(take_over(5000, 3), ErrorCode::kNone);
  EXPECT_EQ(mirror().state, State::kResyncing);
  EXPECT_EQ(mirror().first_offsets.size(), 3U);
  for (const std::int32_t index : {0, 1, 2}) {
    EXPECT_EQ(leader_epoch(index), 5002 + meta::kMirrorEpochMargin);
    EXPECT_EQ(partition("t", index).unclean_leader_epoch.value(), leader_epoch(index));
  }
  EXPECT_NE(meta::producer_id_range(image->next_producer_id()), 0);
  EXPECT_EQ(take_over(5000, 3), ErrorCode::kNone);
  EXPECT_EQ(written, 0U);
  ask(Action::FAILOVER);
  take_over(1'000'000, 3);
  EXPECT_EQ(written, 0U) << "the link has promoted the topic";
  create_on("own", {{1}});
  auto own = source_topic("own");
  meta::to_proto(image->topic("own")->id, own.mutable_reversed_topic_id());
  own.set_source_promoted_epoch(5000);
  EXPECT_EQ(sync(own), ErrorCode::kPolicyViolation) << "the link has no mirror left";
  replace_with_reverse_link();
  EXPECT_EQ(take_over(5000, 3), ErrorCode::kTopicAlreadyExists) << "this copy is newer now";
  const base::LeaderEpoch promoted = mirror().promoted_epoch;
  EXPECT_EQ(take_over(promoted.value() + 1, 3), ErrorCode::kNone);
  EXPECT_EQ(mirror().promoted_epoch, promoted);
}

}  // namespace
}  // namespace controller::cluster
