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
    EXPECT_THAT(message_of(ns), HasSubstr("may belong to the namespace pay-"));
  EXPECT_THAT(Json(server.events).dump(), HasSubstr("may belong to the namespace pay-us "));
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

// Goal: controllers of an earlier release tell no ages. A tenant keeps its topics from a namespace
// that has just been created, but not from one that the operator sees late.
TEST_F(GuestUsers, CannotReadATopicThatOldControllersCannotDate) {
  nodes.cluster("n", "demo").now_ms = 0;
  apply_guest("pay", "app");
  start_all();
  for (const char* name : {"pay-eu-cards", "pay-us-cards"}) create_topic(name);
  create_namespace("pay-eu");
  create_namespace("pay-us", seconds(10));
  world.run_for(seconds(5));
  EXPECT_TRUE(may_read("pay_app", "pay-eu-cards"));
  EXPECT_FALSE(may_read("pay_app", "pay-us-cards"));
}

// Goal: topics from the time of prefixes that could not overlap stay private under ones that do,
// also if their namespace is gone or has never had a resource.
TEST_F(GuestUsers, CannotReadWhatAnotherSeparatorLeavesBehind) {
  Json& prefix = cluster["security"]["userNamespaces"][0]["prefix"];
  prefix = "{namespace}.";
  for (const std::string ns : {"pay", "pay-eu", "pay-us"}) {
    create_namespace(ns);
    apply_guest(ns, "app", {{"acls", {{"consume", {ns + ".*"}}}}});
  }
  create_namespace("pay-uk");
  start_all();
  const std::vector topics{"pay-eu.cards", "pay-us.cards", "pay-uk.cards"};
  for (const char* name : topics) create_topic(name);
  server.remove(kUsers, "pay-us", "app");
  server.remove(kConfigMaps, "pay-us", "kube-root-ca.crt");
  world.run_for(seconds(3));
  prefix = "{namespace}-";
  apply_cluster("demo", cluster);
  apply_guest("pay", "new");
  EXPECT_FALSE(until(
      [&] {
        return std::ranges::any_of(topics, [&](auto* each) { return may_read("pay_new", each); });
      },
      seconds(20)));
  EXPECT_TRUE(may_read("pay_new", "pay-orders"));
}

// Goal: the Cluster is warned when a named entry takes topics of another tenant, and only then.
TEST_F(GuestUsers, GetOthersTopicsFromANamedEntryOnlyWithAWarning) {
  apply_guest("pay", "app");
  create_namespace("pay-us");
  start_all();
  for (const char* name : {"pay-eu.cards", "pay-us-cards"}) create_topic(name);
  cluster["security"]["userNamespaces"][0]["prefix"] = "{namespace}.";
  name_namespaces({{"pay-eu", "pay-eu."}, {"pay-us", "pay-us"}, {"pay-uk", "pay-uk."}});
  std::erase_if(server.events,
                [](const Json& each) { return each["reason"] != "TopicsHandedOver"; });
  ASSERT_EQ(server.events.size(), 1U);
  EXPECT_EQ(text_at(server.events[0], {"regarding", "name"}), "demo");
  EXPECT_THAT(text_at(server.events[0], {"note"}),
              HasSubstr("namespace pay, such as pay-eu.cards."));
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

// Goal: a named prefix within another one stays private when its entry is removed, until the
// records are deleted by hand.
TEST_F(GuestUsers, CannotReadWhatANestedEntryLeavesBehind) {
  cluster["security"]["userNamespaces"][0]["prefix"] = "{namespace}.";
  apply_guest("pay", "app", {{"acls", {{"consume", {"pay.*"}}}}});
  start_all();
  const auto is_record = [](const auth::Acl& each) {
    return each.principal == "User:moldau.dev/tenants";
  };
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

// Goal: after a rollback, nobody gets the topics that two tenants could write to. A tenant that
// joined meanwhile keeps a prefix without topics. Method: the test grants what an earlier release
// would, to Users that have lost their finalizers.
TEST_F(GuestUsers, GetNoTopicsOfOthersFromARollback) {
  apply_guest("pay", "app");
  start_all();
  create_topic("pay-old-orders", seconds(600));
  create_namespace("pay-old");
  apply_guest("pay-old", "app");
  ASSERT_TRUE(until_reason("pay-old", "app", "NotAllowed"));
  uninstall();
  for (const char* ns : {"pay-eu", "pay-us"}) {
    create_namespace(ns, seconds(600));
    apply_guest(ns, "app");
  }
  create_topic("pay-us-orders", seconds(0));
  for (const std::string ns : {"pay-eu", "pay-us", "pay-old"}) {
    server.change(kUsers, ns, "app", [&](Json& user) {
      user["status"].update({{"username", ns + "_app"}, {"secret", "app"}});
    });
    access.acls.insert(UserMarker::of(*server.find(kUsers, ns, "app")).acl());
    access.acls.insert({"User:" + ns + "_app", "*", auth::Resource::kTopic, ns + "-",
                        auth::Pattern::kPrefixed, auth::Operation::kRead});
  }
  install();
  world.run_for(seconds(15));
  EXPECT_TRUE(may_read("pay-eu_app", "pay-eu-cards"));
  for (const char* topic : {"pay-eu-cards", "pay-us-orders", "pay-old-orders"})
    EXPECT_FALSE(may_read("pay_app", topic)) << topic;
  EXPECT_FALSE(may_read("pay-us_app", "pay-us-orders") ||
               may_read("pay-old_app", "pay-old-orders"));
  expect_quiet(seconds(20));
}

// Goal: a tenant whose prefix is spelled out keeps its old topics from a new namespace. The Cluster
// is warned when that tenant can read another's.
TEST_F(GuestUsers, CannotTakeTheTopicsOfASpelledOutPrefix) {
  apply_guest("pay", "app", {{"acls", {{"consume", {"pay-*"}}}}});
  start_all();
  name_namespaces({{"pay", "pay-"}});
  create_topic("pay-eu-orders", seconds(600));
  for (const char* ns : {"pay-eu", "pay-us"}) {
    create_namespace(ns);
    apply_guest(ns, "app");
  }
  ASSERT_TRUE(until_reason("pay-eu", "app", "NotAllowed") &&
              until_reason("pay-us", "app", "Ready"));
  EXPECT_FALSE(may_read("pay-eu_app", "pay-eu-orders"));
  create_topic("pay-us-cards", seconds(0));
  server.events.clear();
  cluster["security"]["userNamespaces"].erase(0);
  apply_cluster("demo", cluster);
  EXPECT_TRUE(until([&] { return Json(server.events).dump().contains("they belong to pay-us."); },
                    seconds(20)));
}

// Goal: an entry in the other list decides nothing when the entry * is removed.
TEST_F(GuestUsers, GetNoTopicsFromAnEntryInTheOtherList) {
  cluster["topicNamespaces"] = Json::parse(R"([{"name": "pay-ops", "prefix": "ops."}])");
  create_namespace("pay-ops");
  apply_guest("pay", "app");
  start_all();
  create_topic("pay-ops-audit");
  name_namespaces({{"pay", "{namespace}-"}});
  cluster["security"]["userNamespaces"].erase(0);
  apply_cluster("demo", cluster);
  EXPECT_FALSE(until([&] { return may_read("pay_app", "pay-ops-audit"); }, seconds(320)));
}

// Goal: records of named entries do not count as the first comparison of the namespaces.
TEST_F(GuestUsers, KeepTheirTopicsWhenTheWildcardFirstApplies) {
  const Json wildcard = cluster["security"]["userNamespaces"][0];
  cluster["security"]["userNamespaces"] = Json::parse(
      R"([{"name": "web", "prefix": "{namespace}-"}, {"name": "audit", "prefix": "web-audit-"}])");
  create_namespace("web-x", seconds(600));
  apply_guest("web", "app");
  start_all();
  create_topic("web-x-pages", seconds(0));
  cluster["security"]["userNamespaces"].push_back(wildcard);
  apply_cluster("demo", cluster);
  EXPECT_FALSE(until([&] { return !may_read("web_app", "web-x-pages"); }, seconds(20)));
}

// Goal: the topics of named entries stay private when the entry * replaces them, whether or not its
// prefixes can overlap.
TEST_F(GuestUsers, CannotReadWhatNamedEntriesLeaveToTheWildcard) {
  Json& entries = cluster["security"]["userNamespaces"];
  entries = Json::parse(
      R"([{"name": "hr", "prefix": "{namespace}-"}, {"name": "audit", "prefix": "hr-audit-"}])");
  create_namespace("hr-us");
  start_all();
  world.run_for(seconds(3));
  for (const auto& [ns, end] :
       {std::pair<std::string, std::string>("hr-eu", "."), {"hr-us", "-"}}) {
    const std::string topic = ns + end + "salaries";
    create_topic(topic.c_str());
    entries = Json::array({{{"name", "*"}, {"prefix", "{namespace}" + end}}});
    apply_cluster("demo", cluster);
    world.run_for(seconds(3));
    apply_guest(ns, "app", {{"acls", {{"consume", {topic}}}}});
    EXPECT_TRUE(until_reason(ns, "app", "NotAllowed"));
    EXPECT_FALSE(may_read(ns + "_app", topic.c_str()));
  }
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

// Goal: a claim that is refused in one list lifts no denial from a shorter prefix in the other.
TEST_F(GuestUsers, GetNoTopicsFromAShorterPrefixInTheOtherList) {
  Json& entries = cluster["security"]["userNamespaces"];
  entries = Json::parse(R"([{"name": "legacy", "prefix": "hr."}])");
  start_all();
  world.run_for(seconds(3));
  create_topic("hr.pay");
  entries = Json::parse(R"([{"name": "*", "prefix": "{namespace}"}])");
  cluster["topicNamespaces"] = Json::parse(R"([{"name": "*", "prefix": "{namespace}."}])");
  apply_cluster("demo", cluster);
  world.run_for(seconds(3));
  create_namespace("hr");
  apply_guest("hr", "app", {{"acls", {{"consume", {"hr*"}}}}});
  EXPECT_FALSE(until([&] { return may_read("hr_app", "hr.pay"); }, seconds(20)));
  EXPECT_TRUE(may_read("hr_app", "hr-leave"));
}

// Goal: a namespace gets no topic that is in dispute when its prefix grows longer.
TEST_F(GuestUsers, GetNoDisputedTopicsFromALongerPrefix) {
  Json& prefix = cluster["security"]["userNamespaces"][0]["prefix"];
  prefix = "{namespace}";
  apply_guest("pay", "app");
  start_all();
  create_topic("pay-eu-orders", seconds(0));
  create_namespace("pay-eu");
  apply_guest("pay-eu", "app");
  ASSERT_TRUE(until_reason("pay-eu", "app", "NotAllowed"));
  prefix = "{namespace}-";
  apply_cluster("demo", cluster);
  EXPECT_FALSE(until([&] { return may_read("pay-eu_app", "pay-eu-orders"); }, seconds(20)));
}

// Goal: a tenant that may use nested prefixes does not lose one that it has kept.
TEST_F(GuestUsers, GetNoTopicsFromAnEntryThatAllowsNestedPrefixes) {
  apply_guest("pay", "app");
  start_all();
  create_topic("pay-eu-orders", seconds(600));
  create_namespace("pay-eu");
  apply_guest("pay-eu", "app");
  ASSERT_TRUE(until_reason("pay-eu", "app", "NotAllowed"));
  cluster["security"]["userNamespaces"].push_back(
      {{"name", "pay"}, {"prefix", "pay-"}, {"allowNested", true}});
  apply_cluster("demo", cluster);
  EXPECT_FALSE(until([&] { return may_read("pay-eu_app", "pay-eu-orders"); }, seconds(320)));
  EXPECT_TRUE(may_read("pay_app", "pay-eu-orders"));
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
