// Tests the creation, the settings and the deletion of links.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "controller/cluster/links/test_links.h"

namespace controller::cluster {
namespace {

using AlterLink = proto::AlterLinkRequest;

// Goal: no bad setting reaches the metadata. Method: spoil one setting of a good link at a time.
TEST_F(DecideLinks, RefusesBadSettings) {
  using Texts = std::vector<std::string>;
  link.name = "other";
  std::vector<meta::Link> bad;
  for (const std::string& name : Texts{"a/b", "..", ".a", "-a", "a b", std::string(254, 'a')}) {
    bad.emplace_back(link).name = name;
    bad.emplace_back(link).credentials = name;
  }
  bad.emplace_back(link).name = "";
  for (const char* address : {"h", ":1", "h:0", "h:65536", "a,b:1", "::1:1", "localhost:9092"}) {
    bad.emplace_back(link).source = {"good:1", address};
  }
  for (const Texts& list : {Texts(), Texts(1001, "h:1")}) bad.emplace_back(link).source = list;
  for (const Texts& list :
       {Texts{""}, Texts{".*"}, Texts{std::string(256, 'a')}, Texts(1001, "a")}) {
    for (const auto member : {&meta::Link::topics, &meta::Link::excluded_topics,
                              &meta::Link::groups, &meta::Link::excluded_groups}) {
      bad.emplace_back(link).*member = list;
    }
  }
  bad.emplace_back(link).topics = {};
  bad.emplace_back(link).topics = {"orders-[0-9]+"};
  bad.emplace_back(link).bytes_per_second = -1;
  bad.emplace_back(link).source_cluster_id = image->cluster_id().to_string();
  for (std::size_t i = 0; i < bad.size(); ++i) {
    EXPECT_EQ(alter(AlterLink::CREATE, bad[i]), ErrorCode::kInvalidRequest) << i;
    EXPECT_EQ(written, 0U);
  }
  EXPECT_EQ(alter(static_cast<AlterLink::Action>(9), link), ErrorCode::kInvalidRequest);
  link.source = {"[::1]:9092", "kafka_0.example:1"};
  link.credentials = "team.old-1";
  link.groups = {"any group!*"};
  EXPECT_EQ(alter(AlterLink::CREATE, link), ErrorCode::kNone) << last_message;
  EXPECT_EQ(*image->link("other"), link);
}

// Goal: names are unique, their number is bounded, and a dry run writes nothing.
TEST_F(DecideLinks, LimitsTheLinks) {
  EXPECT_EQ(alter(AlterLink::CREATE, link), ErrorCode::kDuplicateResource);
  link.name = "other";
  EXPECT_EQ(alter(AlterLink::UPDATE, link), ErrorCode::kResourceNotFound);
  EXPECT_EQ(alter(AlterLink::DELETE, link), ErrorCode::kResourceNotFound);
  AlterLink dry;
  *dry.mutable_link() = meta::record_of(link);
  dry.set_validate_only(true);
  EXPECT_EQ(code_of(take(alter_link(dry, *image, reports))), ErrorCode::kNone);
  EXPECT_EQ(written, 0U);
  for (std::size_t i = 1; i <= kLinksMax; ++i) {
    link.name = "link" + std::to_string(i);
    EXPECT_EQ(alter(AlterLink::CREATE, link),
              i < kLinksMax ? ErrorCode::kNone : ErrorCode::kPolicyViolation);
  }
}

// Goal: an update keeps the source's identity, and makes promotions wait for a new pass.
TEST_F(DecideLinks, UpdatesEverythingButTheSourcesId) {
  sync(sync_request());
  report_sync({});
  update();
  EXPECT_EQ(written, 0U);
  EXPECT_TRUE(describe().links(0).has_sync());
  link.source_cluster_id = "another";
  link.groups = {"*"};
  update();
  link.source_cluster_id = "source";
  EXPECT_EQ(*image->link("old"), link);
  EXPECT_FALSE(describe().links(0).has_sync());
}

// Goal: a link goes only when it has no mirrors, and a new link of its name does not inherit the
// promoted topics, which a reverse link can still find.
TEST_F(DecideLinks, DeletesALinkWithoutMirrors) {
  sync(source_topic("t"));
  EXPECT_EQ(alter(AlterLink::DELETE, link), ErrorCode::kPolicyViolation);
  ask(Action::FAILOVER);
  EXPECT_EQ(alter(AlterLink::DELETE, link), ErrorCode::kNone);
  proto::DescribeLinksRequest request;
  request.set_name("old");
  EXPECT_EQ(code_of(describe(request)), ErrorCode::kResourceNotFound);
  request.set_deleted(true);
  EXPECT_TRUE(describe(request).links().at(0).link().removed());
  EXPECT_EQ(alter(AlterLink::CREATE, link), ErrorCode::kNone);
  const auto both = describe(request);
  ASSERT_EQ(both.links_size(), 2);
  EXPECT_TRUE(both.links(0).topics().empty());
  EXPECT_TRUE(both.links(1).link().removed());
  EXPECT_EQ(both.links(1).topics().at(0).name(), "t");
  EXPECT_EQ(sync(source_topic("t")), ErrorCode::kTopicAlreadyExists);
}

// Goal: the end of a reversal changes nothing else, and an update from an older description of the
// link does not undo it.
TEST_F(DecideLinks, EndsAReversalForGood) {
  link.reverse = true;
  update();
  sync(source_topic("t"));
  report();
  meta::Link described = *image->link("old");
  ASSERT_TRUE(described.reverse);
  EXPECT_EQ(alter(AlterLink::UPDATE, {.name = "old"}), ErrorCode::kNone);
  EXPECT_TRUE(describe().links(0).has_sync());
  EXPECT_EQ(alter(AlterLink::UPDATE, described), ErrorCode::kNone);
  EXPECT_EQ(written, 0U);
  described.reverse = false;
  EXPECT_EQ(*image->link("old"), described);
}

// Goal: a promoted topic that is deleted is not copied again by its link, but a mirror is.
TEST_F(DecideLinks, RemembersDeletedPromotedTopics) {
  const auto remove = [&](const std::vector<std::string>& names) {
    proto::DeleteTopicsRequest request;
    for (const std::string& name : names) request.add_topics()->set_name(name);
    const auto decision = delete_topics(request, *image);
    if (!decision.records.empty()) apply(decision.records);
    return code_of(decision.reply.topics(0));
  };
  for (const char* name : {"t", "a", "last"}) sync(source_topic(name));
  ask(Action::FAILOVER);
  sync(source_topic("mirror"));
  EXPECT_EQ(remove({"t", "mirror", "a"}), ErrorCode::kNone);
  link.bytes_per_second = 5;
  update();
  EXPECT_EQ(image->link("old")->retired_topics, (std::vector<std::string>{"a", "t"}));
  EXPECT_EQ(sync(source_topic("t")), ErrorCode::kPolicyViolation);
  EXPECT_EQ(sync(source_topic("mirror")), ErrorCode::kNone);

  meta::Link full = *image->link("old");
  full.retired_topics.resize(kRetiredTopicsMax, "z");
  std::vector<proto::Record> records(1);
  *records[0].mutable_link() = meta::record_of(full);
  apply(records);
  EXPECT_EQ(remove({"last"}), ErrorCode::kPolicyViolation);
  link.excluded_topics = {"last"};
  update();
  EXPECT_EQ(remove({"last", "mirror"}), ErrorCode::kNone);
  EXPECT_EQ(alter(AlterLink::DELETE, link), ErrorCode::kNone);
  EXPECT_EQ(alter(AlterLink::CREATE, full), ErrorCode::kNone);
  EXPECT_EQ(sync(source_topic("t")), ErrorCode::kNone);
}

// Goal: before feature version 7, every method says what to do.
TEST_F(DecideLinks, NeedsItsFeatureVersion) {
  const auto sync_before = sync_request();
  const auto report_before = report_of(1);
  image = std::make_shared<meta::Image>();
  apply(bootstrap({1, 1}, base::kLinkLevel - 1));
  for (const ErrorCode code :
       {alter(AlterLink::CREATE, link), alter(AlterLink::DELETE, link), code_of(sync(sync_before)),
        send(report_before), code_of(take(alter_mirrors({}, *image, reports, now))),
        code_of(describe())}) {
    EXPECT_EQ(code, ErrorCode::kUnsupportedVersion);
  }
  EXPECT_TRUE(last_message.contains("feature version 7")) << last_message;
}

// Goal: a mirror accepts only this cluster's own configs and no partitions, until it is promoted.
TEST_F(DecideLinks, ProtectsMirrorsFromLocalChanges) {
  auto topic = source_topic("t");
  topic.add_configs()->set_key("cleanup.policy");
  topic.mutable_configs(0)->set_value("compact");
  sync(topic);
  const auto replace = [&](const meta::Configs& configs) {
    proto::AlterConfigsRequest request;
    auto* resource = request.add_resources();
    resource->set_type(proto::CONFIG_RESOURCE_TOPIC);
    resource->set_name("t");
    for (const auto& [key, value] : configs) {
      auto* config = resource->add_configs();
      config->set_key(key);
      config->set_value(value);
    }
    return code_of(take(alter_configs(request, *image, settings)).resources(0));
  };
  proto::CreatePartitionsRequest grow;
  grow.add_topics()->set_name("t");
  grow.mutable_topics(0)->set_count(3);
  EXPECT_EQ(replace({{"cleanup.policy", "compact"}, {"min.insync.replicas", "3"}}),
            ErrorCode::kNone);
  for (const ErrorCode expected : {ErrorCode::kPolicyViolation, ErrorCode::kNone}) {
    EXPECT_EQ(replace({}), expected);
    EXPECT_EQ(replace({{"cleanup.policy", "delete"}}), expected);
    EXPECT_EQ(code_of(take(create_partitions(grow, *image, random)).topics(0)), expected);
    ask(Action::FAILOVER);
  }
  EXPECT_EQ(image->partition("t", 2)->leader_epoch, image->topic("t")->mirror->promoted_epoch);
}

}  // namespace
}  // namespace controller::cluster
