// These tests show who has the topics that are older than a namespace, or outlast an entry.
#include "operator/node/users/test_guests.h"

namespace kube {
namespace {

using testing::HasSubstr;

// Goal: nobody reads a topic that came around the same time as its namespace, until the Cluster's
// owner decides. Method: both appear while no operator runs.
TEST_F(GuestUsers, CannotReadATopicThatMayBeEithers) {
  apply_guest("pay", "app");
  start_all();
  uninstall();
  create_topic("pay-eu-cards", seconds(600));
  create_topic("pay-us-cards", seconds(-30));
  create_topic("pay-uk-cards", seconds(-90));
  for (const char* ns : {"pay-eu", "pay-us", "pay-uk"}) create_namespace(ns);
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
  create_topic("pay-eu-old", seconds(-90));
  create_namespace("pay-eu");
  world.run_for(seconds(3));
  create_topic("pay-eu-new", seconds(600));
  nodes.cluster("n", "demo").topics.erase("pay-eu-old");
  apply_guest("pay-eu", "app");
  ASSERT_TRUE(until_reason("pay-eu", "app", "NotAllowed"));
  world.run_for(seconds(2));
  EXPECT_TRUE(may_read("pay_app", "pay-eu-new"));
}

}  // namespace
}  // namespace kube
