// These tests run the whole operator with a secured Cluster and its Users.
#include "operator/node/test_users.h"

namespace kube {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

// Goal: every type of User that is deleted while its Cluster is away loses access when the Cluster
// returns. Users and passwords that the operator did not create stay.
TEST_F(Users, LoseAccessWhenDeletedWithoutTheirCluster) {
  add_by_hand("by-hand");
  add_by_hand("external");
  for (const char* type : {"scram-sha-512", "tls", "serviceAccount", "external"})
    apply_user("n", type == std::string("serviceAccount") ? "account" : type, type);
  apply_user("pay", "guest");
  apply_user("n", "stays");
  start_all();
  EXPECT_EQ(readers().size(), 7U);
  delete_cluster();
  for (const Json& each : server.all(kUsers)) {
    if (meta_name(each) != "stays")
      EXPECT_TRUE(server.serve({Verb::kDelete, &kUsers, meta_namespace(each), meta_name(each)}));
  }
  ASSERT_TRUE(until([&] { return server.all(kUsers).size() == 1; }, seconds(5)));
  EXPECT_EQ(readers().size(), 7U);
  apply_cluster("demo", cluster);
  ASSERT_TRUE(until([&] { return all_ready() && marked().size() == 1; }, seconds(20))) << why();
  EXPECT_THAT(readers(), ElementsAre("by-hand", "stays"));
  EXPECT_FALSE(has_password("scram-sha-512") || has_password("pay_guest"));
  EXPECT_TRUE(has_password("by-hand") && has_password("external") && has_password("stays"));
  expect_quiet(seconds(6));
}

// Goal: a finalizer that is removed by hand keeps no access, with or without a running operator,
// and a User that is restored late gets its password back. Method: the first User is as an earlier
// release left it, without a marker.
TEST_F(Users, LoseAccessWithoutTheFinalizerAndComeBackFromABackup) {
  apply_user("n", "first");
  apply_user("n", "second");
  start_all();
  uninstall();
  std::erase_if(access.acls, [](const auth::Acl& each) { return each.name.ends_with("/first"); });
  const std::string password = secret("second")["password"];
  server.remove(kUsers, "n", "second");
  install();
  ASSERT_TRUE(until([&] { return marked() == std::set<std::string>{"first"}; }, seconds(5)));
  EXPECT_THAT(readers(), ElementsAre("first"));
  server.remove(kUsers, "n", "first");
  ASSERT_TRUE(until([&] { return access.acls.empty(); }, seconds(2)));
  EXPECT_THAT(access.credentials, IsEmpty());
  apply_user("n", "second");
  ASSERT_TRUE(until([&] { return all_ready(); }, seconds(2)));
  EXPECT_TRUE(access.credentials.at({"second", auth::Mechanism::kScramSha512}).accepts(password));
  EXPECT_THAT(readers(), ElementsAre("second"));
}

// Goal: an empty cache is no proof of a deletion. Method: Users cannot be listed, and then their
// namespace is not watched. Only the Cluster's word removes them without a list.
TEST_F(Users, KeepAccessWhileTheyCannotBeSeen) {
  apply_user("n", "home");
  apply_user("pay", "guest");
  start_all();
  for (const int status : {403, 404, 500, 0}) {
    uninstall();
    list_status = status;
    install({"n"});
    world.run_for(seconds(1));
    EXPECT_THAT(readers(), ElementsAre("home", "pay_guest")) << status;
  }
  list_status = 403;
  cluster["security"].erase("userNamespaces");
  apply_cluster("demo", cluster);
  ASSERT_TRUE(until([&] { return !has_password("pay_guest"); }, seconds(2)));
  EXPECT_THAT(readers(), ElementsAre("home"));
}

// Goal: a User that never was allowed removes nothing, even if its author gives it the finalizer.
TEST_F(Users, RemoveNothingFromANamespaceThatIsNotAllowed) {
  add_by_hand("other_app");
  start_all();
  apply_user("other", "app");
  server.change(kUsers, "other", "app", [](Json& user) {
    user["metadata"]["finalizers"] = Json::array({"moldau.dev/user"});
  });
  ASSERT_TRUE(until([&] {
    return text_at(condition_of(*server.find(kUsers, "other", "app"), "Ready"), {"reason"}) ==
           "NotAllowed";
  }));
  EXPECT_TRUE(has_password("other_app"));
}

// Goal: a first install is never Degraded, in whatever order its parts arrive, and the User's
// Secret has the issuer's current CA from the start.
TEST_F(Users, WaitForTheirClusterAndFollowTheIssuer) {
  const auto issue = [](const char* ca) {
    return Json{{"metadata",
                 {{"name", "issued"}, {"namespace", "n"}, {"labels", {{label::kShared, "true"}}}}},
                {"data", {{"ca.crt", base::to_base64(ca)}}}};
  };
  cluster["listeners"][0]["certificate"] = {{"secretName", "issued"}};
  apply_user("n", "shop");
  apply_topic("orders", {{"replicationFactor", 1}});
  const auto until_calmly = [&](const std::function<bool()>& done) {
    return until([&] {
      EXPECT_FALSE(is(kUsers, "shop", "Degraded") || is(kTopics, "orders", "Degraded"));
      return done();
    });
  };
  install();
  ASSERT_TRUE(until_calmly([&] { return is(kUsers, "shop", "Progressing"); }));
  apply_cluster("demo", cluster);
  ASSERT_TRUE(until_calmly([&] { return ready() && is(kTopics, "orders", "Ready"); })) << why();
  EXPECT_TRUE(is(kUsers, "shop", "Progressing"));
  EXPECT_THAT(secret("shop"), IsEmpty());
  server.create(kSecrets, issue("first CA"));
  ASSERT_TRUE(until_calmly([&] { return all_ready(); })) << why(kUsers, "shop");
  EXPECT_EQ(secret("shop")["ca.crt"], "first CA");
  server.change(kSecrets, "n", "issued", [&](Json& it) { it.merge_patch(issue("second CA")); });
  ASSERT_TRUE(until([&] { return secret("shop")["ca.crt"] == "second CA"; }, seconds(45)));
  EXPECT_THAT(secret("shop")["client.properties"], HasSubstr("second CA"));
}

// Goal: no broker is restarted just after the Secret of its listener was deleted, although the
// operator has read that Secret a moment before.
TEST_F(Users, KeepTheirBrokerWhenAListenersSecretGoes) {
  server.create(kSecrets, {{"metadata", {{"name", "issued"}, {"namespace", "n"}}}});
  cluster["listeners"][0]["certificate"] = {{"secretName", "issued"}};
  start_all();
  const std::string uid = meta_uid(*server.find(kPods, "n", "demo-broker-1"));
  const auto annotate = [&](const char* key) {
    server.change(kPods, "n", "demo-broker-1",
                  [&](Json& pod) { pod["metadata"]["annotations"][key] = "true"; });
  };
  world.run_for(seconds(60));
  annotate("example.com/seen");
  world.run_for(seconds(1));
  server.remove(kSecrets, "n", "issued");
  annotate(annotation::kRestart);
  world.run_for(seconds(20));
  EXPECT_EQ(meta_uid(*server.find(kPods, "n", "demo-broker-1")), uid);
  EXPECT_THAT(why(), HasSubstr("the Secret issued"));
}

// Goal: the templates of a User and of the Cluster reach their Secrets.
TEST_F(Users, GetLabelsOnTheirSecrets) {
  const Json wanted = {{"labels", {{"team", "shop"}}}};
  cluster["caSecretTemplate"] = wanted;
  apply_user("n", "shop");
  server.change(kUsers, "n", "shop", [&](Json& user) { user["spec"]["secretTemplate"] = wanted; });
  start_all();
  for (const char* name : {"shop", "demo-cluster-ca-cert"})
    EXPECT_EQ(meta_label(*server.find(kSecrets, "n", name), "team"), "shop") << name;
  EXPECT_EQ(meta_label(*server.find(kSecrets, "n", "demo-authority"), "team"), "");
}

}  // namespace
}  // namespace kube
