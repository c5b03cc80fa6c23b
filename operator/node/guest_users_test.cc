// These tests run the whole operator with Users in other namespaces than their Cluster's.
#include "operator/node/users/test_guests.h"

namespace kube {
namespace {

using testing::HasSubstr;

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
