// Plans of locked clusters and their users, with real certificates.
#include <gmock/gmock.h>

#include "common/base/random.h"
#include "common/host/tls/ca.h"
#include "operator/plan/cluster/saved_state.h"
#include "operator/plan/secret.h"
#include "operator/plan/test_run.h"
#include "operator/plan/users/user.h"
#include "operator/shell/real_issuer.h"

namespace kube {
namespace {

using testing::HasSubstr;

constexpr base::WallMs kDay = 86'400'000;

class Secured : public testing::Test {
 protected:
  Secured() {
    world.settings.issuer = &real_issuer();
    world.cluster["spec"] = Json::parse(
        R"({"security": {}, "brokers": {"replicas": 2}, "controllers": {"replicas": 1}})");
  }

  SecretData secret(const std::string& name) { return data_of(world.secrets[name]); }
  Json& security() { return world.cluster["spec"]["security"]; }
  std::int64_t authorities() const {
    return number_at(world.cluster, {"status", "security", "authorities"});
  }
  bool takes(const std::string& trust, const std::string& chain) const {
    return host::is_trusted(host::parse_store(chain, "").value(),
                            host::parse_store(trust, "").value(), world.now);
  }

  // The operator dies after every action, and kubelets mount when they like.
  void settle(const std::function<void()>& watch = [] {}) {
    for (int round = 0, calm = 0; calm < 2; ++round) {
      ASSERT_LT(round, 500) << world.cluster["status"].dump(1);
      const Plan plan = world.plan();
      for (const Action& each : plan.actions) {
        world.act(each);
        if (!std::holds_alternative<PatchStatus>(each) && !std::holds_alternative<EmitEvent>(each))
          break;
      }
      const bool moved = world.step();
      calm = mount() || moved || !plan.actions.empty() ? 0 : calm + 1;
      watch();
    }
  }

  bool mount() {
    bool differs = false;
    for (const std::string& pod : world.pods()) {
      SecretData& files = mounted[pod];
      differs = differs || files != secret(pod + "-tls");
      if (files.empty() || random.chance(1, 6)) files = secret(pod + "-tls");
      if (files.empty()) continue;
      world.reports[(*world.pod(pod))["metadata"]["uid"]] = {
          auth::base36_digest(files["tls.crt"] + files["ca.crt"]), quiet_seconds};
    }
    return differs;
  }

  // Every node takes every other, and so does a client with that trust.
  void settle_in_trust(const std::string& client) {
    settle([&] {
      for (auto& [name, server] : mounted) {
        ASSERT_TRUE(client.empty() || takes(client, server["tls.crt"])) << name;
        for (auto& [other, files] : mounted)
          ASSERT_TRUE(takes(files["ca.crt"], server["tls.crt"])) << other << " to " << name;
      }
    });
  }

  static SecretSeen shared(const SecretData& data) {
    const SecretSeen none;
    SecretDraft draft({{"metadata", {{"labels", {{label::kShared, "true"}}}}}}, {}, none);
    draft.data = data;
    return {draft.change().value().object};
  }

  void add_user(const char* name_space, const char* spec) {
    user.resource = {
        {"kind", "User"},
        {"metadata", {{"name", "billing"}, {"namespace", name_space}, {"generation", 1}}},
        {"spec", Json::parse(spec)}};
    user.resource["spec"]["clusterRef"] = {{"name", "demo"}, {"namespace", "ns"}};
    user.user.emplace();
  }

  // Returns the reason of Ready.
  std::string settle_user(bool dies_before_the_secret = false) {
    user.cluster = world.observe().resource;  // with the generation that an edit gives it
    user.saved = *world.at("ConfigMap/demo-state");
    user.ca_secret = world.secrets["demo-authority"];
    for (int round = 0; round < 4; ++round) {
      for (const Action& each : plan_user(user, real_issuer(), world.now).actions) {
        if (const auto* it = std::get_if<AlterUser>(&each)) user.user = it->to;
        if (const auto* it = std::get_if<PatchStatus>(&each)) user.resource["status"] = it->status;
        if (const auto* it = std::get_if<PatchFinalizers>(&each))
          user.resource["metadata"]["finalizers"] = it->finalizers;
        if (const auto* it = std::get_if<WriteSecret>(&each);
            it != nullptr && !dies_before_the_secret)
          user.secret.object.merge_patch(it->object);
      }
    }
    return text_at(condition_of(user.resource, "Ready"), {"reason"});
  }

  bool logs_in(const std::string& password) {
    return user.user.value().credentials[auth::Mechanism::kScramSha512].accepts(password);
  }

  test::World world;
  base::Random random{1};
  std::map<std::string, SecretData> mounted;
  std::int64_t quiet_seconds = 0;
  UserHave user;
};

// Goal: years pass without care and without a restart. Method: a client that restarts twice a year.
TEST_F(Secured, RenewsAndRotatesByItself) {
  security()["ca"]["lifetime"] = "700d";
  settle();
  EXPECT_EQ(world.condition("Locked"), "True AsWanted");
  std::set<std::string> keys;
  std::string client;
  for (int season = 0; season < 13; ++season) {
    if (season % 2 == 0) client = secret("demo-cluster-ca-cert")["ca.crt"];
    world.now += 80 * kDay;
    settle_in_trust(client);
    keys.insert(secret("demo-authority")["ca.key"]);
  }
  EXPECT_EQ(keys.size(), 3U);
  EXPECT_TRUE(world.restarted.empty());
}

// Goal: a client outlasts two changes, and without an overlap the old key ends with no harm to
// nodes.
TEST_F(Secured, ChangesItsKeyWhenAsked) {
  settle();
  SecretData first = secret("demo-broker-1-tls");
  for (const char* each : {"1", "2"}) {
    world.cluster["metadata"]["annotations"][annotation::kRenew] = each;
    settle_in_trust(first["ca.crt"]);
  }
  EXPECT_EQ(authorities(), 3);
  security()["authority"]["overlap"] = "0s";
  world.cluster["metadata"]["annotations"][annotation::kRenew] = "3";
  settle_in_trust("");
  EXPECT_EQ(authorities(), 1);
  EXPECT_FALSE(takes(mounted["demo-broker-2"]["ca.crt"], first["tls.crt"]));
}

// Goal: the status has each fact under both of its names, and its schema knows them all: the API
// server refuses a status with an unknown field.
TEST_F(Secured, ReportsUnderBothNames) {
  settle();
  const Json& status = world.cluster["status"];
  EXPECT_EQ(
      describe(check(object_at(cluster_schema(), {"properties", "status"}), status, "status")), "");
  EXPECT_EQ(world.condition("Secured"), "True AsWanted");
  EXPECT_EQ(number_at(status, {"security", "trustedCAs"}), 1);
  EXPECT_EQ(text_at(status, {"security", "caExpires"}, "none"),
            text_at(status, {"security", "authorityExpires"}));
}

// Goal: it needs no valid certificate to make new ones.
TEST_F(Secured, RecoversFromTheEndOfEverything) {
  settle();
  world.now += 5000 * kDay;
  settle();
  settle_in_trust(secret("demo-operator-tls")["ca.crt"]);
  EXPECT_EQ(authorities(), 1);
}

// Goal: one's own authority takes over, and its root signs no users.
TEST_F(Secured, MovesToAnAuthorityOfOnesOwn) {
  settle();
  const std::string client = secret("demo-cluster-ca-cert")["ca.crt"];
  const auto root = host::issue({"root", {}, 0, world.now + 900 * kDay, true}, nullptr);
  const auto middle = host::issue({"middle", {}, 0, world.now + 800 * kDay, true}, &root);
  SecretData own{{"tls.key", host::to_pem({middle.key})},
                 {"tls.crt", host::to_pem({nullptr, middle.certificates})}};
  world.secrets["own"] = shared(own);
  security()["authority"]["secretName"] = "own";
  settle_in_trust(client);
  EXPECT_THAT(text_at(world.cluster, {"status", "message"}), HasSubstr("lacks its root"));
  own["ca.crt"] = host::to_pem({nullptr, root.certificates});
  world.secrets["own"] = shared(own);
  settle_in_trust(client);
  security()["authority"]["overlap"] = "0s";
  settle_in_trust("");
  settle_in_trust(own["ca.crt"]);
  EXPECT_EQ(mounted["demo-broker-1"]["clients.crt"], own["tls.crt"]);
}

// Goal: nodes are never two steps apart, plain clients are waited for, and a new listener is
// never unsecured.
TEST_F(Secured, ComesFromOpenAndGoesBack) {
  security()["enabled"] = false;
  settle();
  EXPECT_EQ(world.condition("Locked"), "False Open");
  EXPECT_TRUE(secret("demo-authority").empty());
  const auto watch = [&] {
    std::set<int> steps;
    for (const std::string& name : world.pods()) {
      const std::string text = world.pod(name)->dump();
      steps.insert(std::to_underlying(security_phase_of(*world.pod(name))));
      ASSERT_EQ(text.contains("OUT://"), text.contains("OUT:SASL_SSL"));
      ASSERT_FALSE(text.contains("out.moldau.former"));
    }
    ASSERT_LE(*steps.rbegin() - *steps.begin(), 1);
  };
  security()["enabled"] = true;
  world.cluster["spec"]["listeners"] = Json::parse(R"([{"name": "client", "port": 9092},
      {"name": "out", "port": 9095, "type": "route", "bootstrapHost": "b.example", "advertisedHost": "b{nodeId}.example"}])");
  settle(watch);
  EXPECT_EQ(world.condition("Locked"), "False PlainClients");
  EXPECT_EQ(world.condition("Secured"), "False PlainClients");
  EXPECT_FALSE(world.at("NetworkPolicy/demo-moldau"));
  EXPECT_EQ((*world.at("Route/demo-broker-2-out"))["spec"]["host"], "b2.example");
  quiet_seconds = 4000;
  settle(watch);
  EXPECT_EQ(world.condition("Locked"), "True AsWanted");
  EXPECT_TRUE(world.at("NetworkPolicy/demo-moldau"));
  EXPECT_EQ(world.restarted.size(), 9U);
  security()["enabled"] = false;
  world.cluster["spec"].erase("listeners");
  settle(watch);
  EXPECT_EQ(world.condition("Locked"), "False Open");
}

// Goal: the password that applications have counts, however often the operator dies within a
// change.
TEST_F(Secured, ChangesAPasswordWithBothValid) {
  settle();
  add_user("ns", "{}");
  EXPECT_EQ(settle_user(), "Ready");
  const std::string first = data_of(user.secret)["password"];
  user.resource["metadata"]["annotations"][annotation::kRenew] = "1";
  settle_user(true);
  EXPECT_TRUE(logs_in(first));
  EXPECT_EQ(settle_user(), "Ready");
  const std::string second = data_of(user.secret)["password"];
  EXPECT_TRUE(second != first && logs_in(first) && logs_in(second));
  world.now += kDay;
  settle_user();
  EXPECT_TRUE(!logs_in(first) && logs_in(second));
}

// Goal: a User neither copies nor overwrites what is not meant for it.
TEST_F(Secured, LeavesSecretsOfOthersAlone) {
  settle();
  add_user(
      "ns",
      R"({"authentication": {"password": {"valueFrom": {"secretKeyRef": {"name": "a", "key": "b"}}}}})");
  user.password = shared({{"b", "say \"hi\"\r\n"}});
  user.secret = world.secrets["demo-authority"];
  EXPECT_EQ(settle_user(), "SecretRefused");
  EXPECT_EQ(user.secret.object, world.secrets["demo-authority"].object);
  user.secret = {};
  EXPECT_EQ(settle_user(), "Ready");
  EXPECT_THAT(data_of(user.secret)["sasl.jaas.config"], HasSubstr(R"(password="say \"hi\"";)"));
  user.password = shared({{"b", "private"}});
  user.password.object.erase("metadata");
  EXPECT_EQ(settle_user(), "SecretRefused");
  EXPECT_TRUE(logs_in("say \"hi\"") && !logs_in("private"));
}

// Goal: another namespace has what the Cluster allows, for as long as it does.
TEST_F(Secured, KeepsGuestsWithinTheirPrefix) {
  settle();
  add_user("pay", R"({"rights": {"consume": ["pay.*", "pay*", "*"], "admin": true}})");
  EXPECT_EQ(settle_user(), "NotAllowed");
  EXPECT_TRUE(user.secret.object.is_null());
  security()["userNamespaces"][0] = {{"name", "*"}, {"prefix", "{namespace}."}};
  EXPECT_EQ(settle_user(), "NotAllowed");
  ASSERT_EQ(user.user.value().acls.size(), 1U);
  EXPECT_EQ(user.user.value().acls.begin()->to_string(),
            "allow User:pay_billing Read on Topic pay.*");
  security().erase("userNamespaces");
  settle_user();
  EXPECT_TRUE(user.user == UserSeen());
}

}  // namespace
}  // namespace kube
