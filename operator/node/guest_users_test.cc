// These tests run the whole operator with Users in other namespaces than their Cluster's.
#include "common/base/timed_uuid.h"
#include "operator/node/test_users.h"

namespace kube {
namespace {

using testing::HasSubstr;

class GuestUsers : public Users {
 protected:
  GuestUsers() {
    cluster["security"]["userNamespaces"] =
        Json::parse(R"([{"name": "*", "prefix": "{namespace}-"}])");
  }
  // Each User is younger than the one before.
  void apply_guest(const std::string& ns, const std::string& name, Json spec = Json::object()) {
    spec["clusterRef"] = {{"name", "demo"}, {"namespace", "n"}};
    if (!spec.contains("acls")) spec["acls"] = {{"consume", {ns + "-*"}}, {"produce", {ns + "-*"}}};
    server.create(kUsers, {{"metadata", {{"name", name}, {"namespace", ns}}}, {"spec", spec}});
    server.change(kUsers, ns, name, [&](Json& user) {
      user["metadata"]["creationTimestamp"] = timestamp(1'000 * ++created);
    });
  }
  void create_namespace(const std::string& ns) {
    server.create(kConfigMaps, {{"metadata", {{"name", "kube-root-ca.crt"}, {"namespace", ns}}}});
  }
  void create_topic(const char* name) { nodes.cluster("n", "demo").topics[name] = {{1, 1}, {{1}}}; }
  // The test's API server gives all objects the same creation time.
  void create_topic(const char* name, std::chrono::seconds after_namespaces) {
    base::Random random(1);
    const base::WallMs time =
        parse_timestamp("2026-01-01T00:00:00Z").value() + 1'000 * after_namespaces.count();
    nodes.cluster("n", "demo").topics[name] = {base::timed_uuid(time, random), {{1}}};
  }
  // Replaces the named entries of userNamespaces.
  void name_namespaces(const std::map<std::string, std::string>& prefixes) {
    Json& entries = cluster["security"]["userNamespaces"];
    entries.erase(entries.begin() + 1, entries.end());
    for (const auto& [ns, prefix] : prefixes) entries.push_back({{"name", ns}, {"prefix", prefix}});
    apply_cluster("demo", cluster);
    world.run_for(seconds(3));
  }
  std::string message_of(const std::string& ns) const {
    return text_at(*server.find(kUsers, ns, "app"), {"status", "message"});
  }
  bool may_read(const std::string& user, const char* name,
                auth::Resource resource = auth::Resource::kTopic) const {
    const std::vector<auth::Acl> all(access.acls.begin(), access.acls.end());
    const auth::Acl* rule =
        auth::explain(all, {"User:" + user, "", resource, name, auth::Operation::kRead}).rule;
    return rule != nullptr && rule->permission == auth::Permission::kAllow;
  }
  bool until_reason(const std::string& ns, const std::string& name, const char* reason) {
    return until(
        [&] {
          return text_at(condition_of(*server.find(kUsers, ns, name), "Ready"), {"reason"}) ==
                 reason;
        },
        seconds(5));
  }

  std::int64_t created = 0;
};

// Goal: a User that `kubectl replace` has made invalid, and has left without its finalizer, is
// still kept out of a later tenant's prefix.
TEST_F(GuestUsers, InvalidSpecDoesNotEvadeADenial) {
  apply_guest("pay", "app");
  start_all();
  server.change(kUsers, "pay", "app", [](Json& user) {
    user["metadata"].erase("finalizers");
    user["spec"]["acls"]["consume"] = 5;
  });
  ASSERT_TRUE(until_reason("pay", "app", "InvalidSpec"));
  apply_guest("pay-prod", "app");
  ASSERT_TRUE(until_reason("pay-prod", "app", "Ready"));
  world.run_for(seconds(2));
  EXPECT_FALSE(may_read("pay_app", "pay-prod-cards"));
}

// Goal: a tenant that comes later is private at once, and stays so without its Users. The earlier
// one keeps the rest of its prefix.
TEST_F(GuestUsers, CannotReadALongerPrefix) {
  apply_guest("pay", "app");
  start_all();
  EXPECT_TRUE(is(kClusters, "demo", "Stable"));
  EXPECT_THAT(text_at(*server.find(kClusters, "n", "demo"), {"status", "message"}),
              HasSubstr("such as \"{namespace}.\""));
  apply_guest("pay-prod", "app");
  ASSERT_TRUE(until([&] { return all_ready(); }, seconds(2)));
  EXPECT_TRUE(may_read("pay-prod_app", "pay-prod-cards") && may_read("pay_app", "pay-orders"));
  EXPECT_FALSE(may_read("pay_app", "pay-prod-cards"));
  expect_quiet(seconds(6));
  uninstall();
  create_topic("pay-prod-cards");
  server.remove(kUsers, "pay-prod", "app");
  apply_guest("pay", "direct", {{"acls", {{"consume", {"pay-prod-cards", "pay-orders"}}}}});
  install();
  ASSERT_TRUE(until_reason("pay", "direct", "NotAllowed"));
  world.run_for(seconds(2));
  EXPECT_TRUE(may_read("pay_direct", "pay-orders"));
  EXPECT_FALSE(may_read("pay_direct", "pay-prod-cards") || may_read("pay_app", "pay-prod-cards"));
}

// Goal: the topics of a namespace are private although it has no resource, and a new User has no
// access to them at any moment. Method: somebody else creates the topic before the User exists.
TEST_F(GuestUsers, CannotReadANamespaceWithoutResources) {
  create_namespace("pay-prod");
  start_all();
  create_topic("pay-prod-cards");
  apply_guest("pay", "app");
  EXPECT_TRUE(until(
      [&] {
        EXPECT_FALSE(may_read("pay_app", "pay-prod-cards"));
        return all_ready();
      },
      seconds(5)));
  EXPECT_TRUE(may_read("pay_app", "pay-orders"));
  expect_quiet(seconds(6));
}

// Goal: a new namespace gets its prefix at once, and keeps it until it and its topics are gone.
TEST_F(GuestUsers, YieldAPrefixWhileItsNamespaceOrTopicsExist) {
  apply_guest("pay", "app");
  start_all();
  const auto before = access.acls;
  for (const char* ns : {"pay-a", "pay-b"}) create_namespace(ns);
  ASSERT_TRUE(until([&] { return !may_read("pay_app", "pay-b-1"); }, seconds(1)));
  EXPECT_FALSE(may_read("pay_app", "pay-a-1"));
  create_topic("pay-a-1");
  for (const char* ns : {"pay-a", "pay-b"}) server.remove(kConfigMaps, ns, "kube-root-ca.crt");
  ASSERT_TRUE(until([&] { return may_read("pay_app", "pay-b-1"); }, seconds(1)));
  EXPECT_FALSE(may_read("pay_app", "pay-a-1"));
  nodes.cluster("n", "demo").topics.clear();
  uninstall();
  install();
  EXPECT_TRUE(until([&] { return access.acls == before; }, seconds(5)));
}

// If the parameter is true, the operator watches each namespace separately, and a User is invalid.
class UpgradedGuests : public GuestUsers, public testing::WithParamInterface<bool> {};
INSTANTIATE_TEST_SUITE_P(Watches, UpgradedGuests, testing::Bool());

// Goal: an upgrade revokes what an earlier release granted, and both tenants keep their own topics.
// Method: the records and the denials are removed while no operator runs.
TEST_P(UpgradedGuests, LoseWhatAnEarlierReleaseGranted) {
  apply_guest("pay", "app");
  apply_guest("pay-prod", "app");
  start_all();
  uninstall();
  create_topic("pay-prod-cards");
  create_topic("pay-eu-orders");
  for (const char* ns : {"pay", "pay-prod", "pay-eu"}) create_namespace(ns);
  std::erase_if(access.acls, [](const auth::Acl& each) {
    return each.permission == auth::Permission::kDeny && !UserMarker::read(each);
  });
  ASSERT_TRUE(may_read("pay_app", "pay-prod-cards"));
  if (GetParam())
    server.change(kUsers, "pay", "app", [](Json& user) { user["spec"]["acls"]["consume"] = 5; });
  install(GetParam() ? std::vector<std::string>{"n", "pay", "pay-prod", "pay-eu"}
                     : std::vector<std::string>());
  EXPECT_TRUE(until(
      [&] {
        EXPECT_TRUE(may_read("pay-prod_app", "pay-prod-cards") &&
                    may_read("pay_app", "pay-eu-orders"));
        return !may_read("pay_app", "pay-prod-cards");
      },
      seconds(5)));
}

// Goal: nobody takes a tenant's topic by choosing the name of a namespace, until the Cluster names
// it.
TEST_F(GuestUsers, CannotTakeNamesThatAreInUse) {
  apply_guest("pay", "app");
  start_all();
  create_topic("pay-eu-orders");
  world.run_for(seconds(3));
  create_namespace("pay-eu");
  apply_guest("pay-eu", "app");
  ASSERT_TRUE(until_reason("pay-eu", "app", "NotAllowed"));
  expect_quiet(seconds(20));
  EXPECT_TRUE(may_read("pay_app", "pay-eu-orders"));
  EXPECT_FALSE(has_password("pay-eu_app") || may_read("pay-eu_app", "pay-eu-orders"));
  cluster["security"]["userNamespaces"].push_back({{"name", "pay-eu"}, {"prefix", "pay-eu-"}});
  apply_cluster("demo", cluster);
  ASSERT_TRUE(until([&] { return all_ready(); }, seconds(5)));
  EXPECT_TRUE(may_read("pay-eu_app", "pay-eu-orders"));
  EXPECT_FALSE(may_read("pay_app", "pay-eu-orders"));
}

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

// Goal: a tenant keeps its topics also while it has no valid User.
TEST_F(GuestUsers, KeepTheirTopicsWithoutAUser) {
  apply_guest("pay", "app");
  start_all();
  create_topic("pay-eu-orders");
  uninstall();
  server.remove(kUsers, "pay", "app");
  create_namespace("pay-eu");
  apply_guest("pay-eu", "app");
  install();
  ASSERT_TRUE(until_reason("pay-eu", "app", "NotAllowed"));
  apply_guest("pay", "app");
  ASSERT_TRUE(until_reason("pay", "app", "Ready"));
  EXPECT_TRUE(may_read("pay_app", "pay-eu-orders"));
  EXPECT_FALSE(may_read("pay-eu_app", "pay-eu-orders"));
}

// Goal: topics stay private when their namespace goes before the covering tenant comes.
TEST_F(GuestUsers, CannotReadANamespaceThatWasDeleted) {
  start_all();
  create_namespace("hr-prod");
  world.run_for(seconds(1));
  create_topic("hr-prod-salaries");
  server.remove(kConfigMaps, "hr-prod", "kube-root-ca.crt");
  apply_guest("hr", "app");
  ASSERT_TRUE(until_reason("hr", "app", "Ready"));
  EXPECT_FALSE(may_read("hr_app", "hr-prod-salaries"));
}

// Goal: a namespace owns a Topic that was applied with it, although the operator sees it later.
TEST_F(GuestUsers, CannotReadATopicThatCameWithItsNamespace) {
  apply_guest("pay", "app");
  start_all();
  apply_topic("pay-eu-cards", Json::object());
  server.change(kTopics, "n", "pay-eu-cards", [&](Json& topic) {
    topic["metadata"]["creationTimestamp"] = timestamp(sim::SimClock(world).wall_ms());
  });
  world.run_for(seconds(1));
  create_namespace("pay-eu");
  ASSERT_TRUE(until([&] { return is(kTopics, "pay-eu-cards", "Ready"); }, seconds(5)));
  EXPECT_FALSE(may_read("pay_app", "pay-eu-cards"));
}

// Goal: a namespace that does not use the Cluster takes no consumer group from a tenant.
TEST_F(GuestUsers, YieldGroupsOnlyToATenant) {
  create_namespace("shop-orders");
  apply_guest("shop", "app", {{"acls", {{"consume", {"shop-*"}}, {"groups", {"shop-*"}}}}});
  start_all();
  const auto may_join = [&] {
    return may_read("shop_app", "shop-orders-worker", auth::Resource::kGroup);
  };
  EXPECT_TRUE(may_join());
  apply_guest("shop-orders", "app");
  EXPECT_TRUE(until([&] { return !may_join(); }, seconds(2)));
}

// Goal: a namespace that has only Topics is a tenant too.
TEST_F(GuestUsers, CannotReadATenantWithoutUsers) {
  cluster["topicNamespaces"] = Json::parse(R"([{"name": "*", "prefix": "{namespace}."}])");
  apply_guest("pay", "app");
  start_all();
  server.create(kTopics,
                Json::parse(R"({"metadata": {"name": "pay-prod.cards", "namespace": "pay-prod"},
      "spec": {"clusterRef": {"name": "demo", "namespace": "n"}}})"));
  ASSERT_TRUE(until([&] { return !nodes.cluster("n", "demo").topics.empty(); }, seconds(5)));
  EXPECT_TRUE(until([&] { return !may_read("pay_app", "pay-prod.cards"); }, seconds(1)));
}

// Goal: a User without a grant cannot block the name of a User in the Cluster's namespace.
TEST_F(GuestUsers, BlockNoUserNameWithoutAGrant) {
  cluster["security"].erase("userNamespaces");
  start_all();
  apply_guest("web", "app");
  apply_guest("n", "home", {{"username", "web_app"}});
  EXPECT_TRUE(until_reason("n", "home", "Ready"));
}

// Goal: the shares follow the Users of a namespace as they come and go.
TEST_F(GuestUsers, ShareTheQuotasOfTheirNamespace) {
  cluster["security"]["userNamespaces"][0]["quotas"] = {{"producerByteRate", 1000}};
  const auto rate = [&](const char* user) {
    return access.quotas.at({user, auth::QuotaKind::kProduce});
  };
  apply_guest("pay", "a");
  apply_guest("web", "a");
  start_all();
  EXPECT_EQ(rate("pay_a"), 1000);
  apply_guest("pay", "b", {{"quotas", {{"producerByteRate", 5000}}}});
  ASSERT_TRUE(until([&] { return all_ready() && rate("pay_a") == 500; }, seconds(2)));
  EXPECT_EQ(rate("pay_b"), 500);
  EXPECT_EQ(rate("web_a"), 1000);
  expect_quiet(seconds(6));
  EXPECT_TRUE(server.serve({Verb::kDelete, &kUsers, "pay", "b"}));
  EXPECT_TRUE(until([&] { return rate("pay_a") == 1000; }, seconds(2)));
  // A User that is held in deletion without the operator's finalizer still has its share.
  server.change(kUsers, "pay", "a", [](Json& user) {
    user["metadata"]["finalizers"] = Json::array({"example.com/held"});
    user["metadata"]["deletionTimestamp"] = timestamp(0);
  });
  apply_guest("pay", "c");
  ASSERT_TRUE(until_reason("pay", "c", "Ready"));
  EXPECT_EQ(rate("pay_c"), 500);
}

}  // namespace
}  // namespace kube
