// These tests show who has the topics that are older than a namespace, or outlast an entry.
#include "operator/node/users/test_guests.h"

namespace kube {
namespace {

using testing::HasSubstr;

// Goal: nobody reads a topic that came around the same time as its namespace, until the Cluster's
// owner decides. Method: both appear while no operator runs. The controllers' clock is wrong,
// and the namespaces get their ConfigMaps ten minutes late.
TEST_F(GuestUsers, CannotReadATopicThatMayBeEithers) {
  apply_guest("pay", "app");
  start_all();
  uninstall();
  create_topic("pay-eu-cards", seconds(300));
  create_topic("pay-us-cards", seconds(630));
  create_topic("pay-uk-cards", seconds(690));
  for (const char* ns : {"pay-eu", "pay-us", "pay-uk"}) create_namespace(ns, seconds(600));
  for (const char* ns : {"pay-eu", "pay-uk"}) apply_guest(ns, "app");
  install();
  ASSERT_TRUE(until_reason("pay-eu", "app", "NotAllowed"));
  world.run_for(seconds(15));
  expect_quiet(seconds(20));
  EXPECT_FALSE(may_read("pay_app", "pay-eu-cards") || may_read("pay-eu_app", "pay-eu-cards"));
  EXPECT_FALSE(may_read("pay_app", "pay-us-cards") || may_read("pay-uk_app", "pay-uk-cards"));
  EXPECT_TRUE(may_read("pay_app", "pay-uk-cards"));
  for (const char* ns : {"pay", "pay-eu"})
    EXPECT_THAT(message_of(ns), HasSubstr("around the same time as the namespace pay-"));
  EXPECT_THAT(Json(server.events).dump(), HasSubstr("as the namespace pay-us."));
  name_namespaces({{"pay-eu", "pay-eu-"}, {"pay-us", "us."}});
  ASSERT_TRUE(until_reason("pay-eu", "app", "Ready"));
  world.run_for(seconds(2));
  EXPECT_TRUE(may_read("pay-eu_app", "pay-eu-cards") && may_read("pay_app", "pay-us-cards"));
  EXPECT_FALSE(may_read("pay_app", "pay-eu-cards"));
}

// Goal: a failure to learn a namespace's age hands no topic over. The operator tries again after a
// transient one.
TEST_F(GuestUsers, CannotReadATopicOfUnknownAge) {
  apply_guest("pay", "app");
  start_all();
  server.config_map_dry_runs = 403;
  for (const char* name : {"pay-eu-cards", "pay-us-cards"}) create_topic(name, seconds(600));
  create_namespace("pay-eu");
  EXPECT_TRUE(until([&] { return !may_read("pay_app", "pay-eu-cards"); }, seconds(5)));
  server.config_map_dry_runs = 503;
  create_namespace("pay-us");
  apply_guest("pay-us", "app");
  world.run_for(seconds(20));
  server.config_map_dry_runs = 0;
  world.run_for(seconds(60));
  EXPECT_THAT(message_of("pay-us"), HasSubstr("The namespace pay already uses"));
  EXPECT_TRUE(may_read("pay_app", "pay-us-cards"));
  EXPECT_FALSE(may_read("pay-us_app", "pay-us-cards"));
}

// Goal: removing the entry * hands no topics to a named entry that remains, also after a restart.
// That tenant keeps its groups under the prefix of a namespace that never used the Cluster.
TEST_F(GuestUsers, CannotReadWhatTheWildcardLeavesBehind) {
  apply_guest("pay", "app", {{"acls", {{"consume", {"pay-*"}}, {"groups", {"pay-*"}}}}});
  apply_guest("pay-prod", "app");
  for (const char* ns : {"pay-prod", "pay-idle"}) create_namespace(ns);
  start_all();
  for (const char* name : {"pay-prod-cards", "pay-idle-cards"}) create_topic(name);
  uninstall();
  cluster["security"]["userNamespaces"] =
      Json::parse(R"([{"name": "pay", "prefix": "{namespace}-"}])");
  apply_cluster("demo", cluster);
  install();
  EXPECT_FALSE(until(
      [&] {
        return may_read("pay_app", "pay-prod-cards") || may_read("pay_app", "pay-idle-cards");
      },
      seconds(20)));
  EXPECT_TRUE(may_read("pay_app", "pay-idle-worker", auth::Resource::kGroup));
  nodes.cluster("n", "demo").topics.clear();
  EXPECT_TRUE(until([&] { return may_read("pay_app", "pay-prod-cards"); }, seconds(320)));
}

// Goal: prefixes that cannot overlap need no records. A named prefix within another one stays
// private when its entry is removed, until the records are deleted by hand.
TEST_F(GuestUsers, CannotReadWhatANestedEntryLeavesBehind) {
  cluster["security"]["userNamespaces"][0]["prefix"] = "{namespace}.";
  apply_guest("pay", "app", {{"acls", {{"consume", {"pay.*"}}}}});
  start_all();
  const auto is_record = [](const auth::Acl& each) {
    return each.principal == "User:moldau.dev/tenants";
  };
  EXPECT_TRUE(std::ranges::none_of(access.acls, is_record));
  name_namespaces({{"hr", "pay.hr."}});
  create_topic("pay.hr.salaries");
  name_namespaces({});
  EXPECT_FALSE(until([&] { return may_read("pay_app", "pay.hr.salaries"); }, seconds(320)));
  std::erase_if(access.acls, [&](const auth::Acl& each) {
    return is_record(each) && each.name.ends_with("/pay.hr.");
  });
  EXPECT_TRUE(until([&] { return may_read("pay_app", "pay.hr.salaries"); }, seconds(660)));
}

// Goal: removing a tenant's entry hands its topics to no namespace that they kept out.
TEST_F(GuestUsers, CannotReadWhatACoveringEntryLeavesBehind) {
  cluster["security"]["userNamespaces"] = Json::parse(
      R"([{"name": "*", "prefix": "{namespace}."}, {"name": "pay", "prefix": "{namespace}-"}])");
  apply_guest("pay", "app");
  start_all();
  create_topic("pay-eu.orders");
  create_namespace("pay-eu");
  apply_guest("pay-eu", "app", {{"acls", {{"consume", {"pay-eu.*"}}}}});
  ASSERT_TRUE(until_reason("pay-eu", "app", "NotAllowed"));
  name_namespaces({});
  EXPECT_FALSE(until([&] { return may_read("pay-eu_app", "pay-eu.orders"); }, seconds(20)));
}

// Goal: a tenant that joined while an earlier release ran keeps its topics after the next upgrade.
// Method: its records and the denials are removed while no operator runs.
TEST_F(GuestUsers, KeepWhatTheyGotDuringARollback) {
  apply_guest("pay", "app");
  start_all();
  create_namespace("pay-eu");
  apply_guest("pay-eu", "app");
  ASSERT_TRUE(until_reason("pay-eu", "app", "Ready"));
  uninstall();
  create_topic("pay-eu-cards");
  std::erase_if(access.acls, [](const auth::Acl& each) {
    return each.permission == auth::Permission::kDeny && !UserMarker::read(each) &&
           each.name.ends_with("pay-eu-");
  });
  ASSERT_TRUE(may_read("pay_app", "pay-eu-cards"));
  install();
  EXPECT_TRUE(until(
      [&] {
        EXPECT_TRUE(may_read("pay-eu_app", "pay-eu-cards"));
        return !may_read("pay_app", "pay-eu-cards");
      },
      seconds(5)));
}

// Goal: an entry with another prefix never hands a tenant's topics over: not while the entry * of
// the other list still applies, and not when it is removed.
TEST_F(GuestUsers, GetNoTopicsFromAnEntryWithAnotherPrefix) {
  apply_guest("pay", "app");
  start_all();
  create_topic("pay-eu-orders");
  create_namespace("pay-eu");
  apply_guest("pay-eu", "app", {{"acls", {{"consume", {"pay-eu-*", "eu.*"}}}}});
  const auto is_kept = [&] {
    return may_read("pay_app", "pay-eu-orders") && !may_read("pay-eu_app", "pay-eu-orders");
  };
  cluster["topicNamespaces"] = Json::parse(R"([{"name": "pay-eu", "prefix": "eu."}])");
  name_namespaces({});
  EXPECT_TRUE(is_kept());
  cluster["topicNamespaces"] = Json::parse(R"([{"name": "*", "prefix": "{namespace}."}])");
  name_namespaces({{"pay-eu", "eu."}});
  EXPECT_TRUE(is_kept() && may_read("pay-eu_app", "eu.orders"));
  name_namespaces({});
  EXPECT_TRUE(is_kept());
}

// Goal: topics stay private when their namespace gets another prefix, and when it is deleted with
// its entry.
TEST_F(GuestUsers, CannotReadWhatAnEntryLeavesBehind) {
  apply_guest("pay", "app");
  apply_guest("pay-eu", "app");
  for (const char* ns : {"pay-eu", "hr"}) create_namespace(ns);
  start_all();
  name_namespaces({{"hr", "pay-hr-"}});
  for (const char* name : {"pay-eu-cards", "pay-hr-salaries"}) create_topic(name);
  server.remove(kConfigMaps, "hr", "kube-root-ca.crt");
  name_namespaces({{"pay-eu", "eu."}});
  world.run_for(seconds(320));
  EXPECT_FALSE(may_read("pay_app", "pay-eu-cards") || may_read("pay_app", "pay-hr-salaries"));
  nodes.cluster("n", "demo").topics.clear();
  world.run_for(seconds(320));
  EXPECT_TRUE(may_read("pay_app", "pay-eu-cards") && may_read("pay_app", "pay-hr-salaries"));
}

// Goal: a tenant that has kept a prefix also keeps the topics that it creates there later.
TEST_F(GuestUsers, KeepLaterTopicsOfAPrefixThatTheyKept) {
  apply_guest("pay", "app");
  start_all();
  create_topic("pay-eu-old", seconds(90));
  create_namespace("pay-eu");
  world.run_for(seconds(3));
  create_topic("pay-eu-new", seconds(0));
  nodes.cluster("n", "demo").topics.erase("pay-eu-old");
  apply_guest("pay-eu", "app");
  ASSERT_TRUE(until_reason("pay-eu", "app", "NotAllowed"));
  world.run_for(seconds(2));
  EXPECT_TRUE(may_read("pay_app", "pay-eu-new"));
}

}  // namespace
}  // namespace kube
