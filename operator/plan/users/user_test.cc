#include "operator/plan/users/user.h"

#include <gmock/gmock.h>

#include "common/base/base64.h"
#include "operator/plan/cluster/saved_state.h"
#include "operator/plan/labels.h"
#include "operator/plan/security/cluster_ca.h"
#include "operator/plan/security/test_issuer.h"
#include "operator/plan/status.h"

namespace kube {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class PlanUser : public testing::Test {
 protected:
  PlanUser() {
    have.cluster = Json::parse(R"({"metadata": {"name": "demo", "namespace": "ns"},
        "spec": {"security": {}},
        "status": {"listeners": [{"name": "client", "bootstrapServers": "demo:9092"}]}})");
    have.saved = SavedState{.phase = SecurityPhase::kRequiresTls}.render(Names(have.cluster));
    const SecuritySpec spec;
    for (const auto& [key, value] : ClusterCa::first({.spec = spec, .issuer = issuer}).data())
      have.ca_secret.object["data"][key] = base::to_base64(value);
    have.resource = Json::parse(R"({"kind": "User",
        "metadata": {"name": "shop", "namespace": "ns", "generation": 1,
                     "finalizers": ["moldau.dev/user"]},
        "spec": {"clusterRef": {"name": "demo"}, "acls": {"consume": ["orders"]}}})");
    have.user.emplace();
  }

  // Carries out one plan, and returns the reason of the Ready condition.
  std::string reconcile() {
    for (const Action& each : plan_user(have, issuer, 0).actions) {
      if (const auto* it = std::get_if<PatchStatus>(&each)) have.resource["status"] = it->status;
      if (const auto* it = std::get_if<AlterUser>(&each)) {
        writes.emplace_back("user");
        have.user = it->to;
      }
      if (const auto* it = std::get_if<WriteSecret>(&each)) {
        writes.emplace_back("secret");
        have.secret.object.merge_patch(it->object);
      }
    }
    return text_at(condition_of(have.resource, "Ready"), {"reason"});
  }

  test::TextIssuer issuer;
  UserHave have;
  std::vector<std::string> writes;
};

// Goal: the cluster accepts a password before an application can read it, and nothing is written
// twice.
TEST_F(PlanUser, ChangesTheClusterBeforeTheSecret) {
  EXPECT_EQ(reconcile(), "Changing");
  EXPECT_EQ(reconcile(), "Ready");
  EXPECT_THAT(writes, ElementsAre("user", "secret"));
  SecretData data = data_of(have.secret);
  EXPECT_TRUE(have.user->credentials[auth::Mechanism::kScramSha256].accepts(data["password"]));
  EXPECT_EQ(data["bootstrap.servers"], "demo:9092");
}

// Goal: no password is handed out while the cluster cannot store it.
TEST_F(PlanUser, WritesNothingWhileItMustWait) {
  have.user.reset();
  EXPECT_EQ(reconcile(), "ClusterUnreachable");
  have.user.emplace();
  have.rivals = {{.name = "older"}};
  have.resource["metadata"]["uid"] = "u";
  EXPECT_EQ(reconcile(), "Conflict");
  have.saved["data"]["lock"] = "1";
  EXPECT_EQ(reconcile(), "Starting");
  EXPECT_THAT(writes, IsEmpty());
}

// Goal: a provided password is used only from a shared Secret, is escaped for JAAS and for
// properties, and survives an invalid replacement.
TEST_F(PlanUser, TakesOnlyAValidSharedPassword) {
  have.resource["spec"]["authentication"]["password"]["valueFrom"]["secretKeyRef"] = {
      {"name", "own"}, {"key", "p"}};
  have.password.object["data"]["p"] = base::to_base64("a\"b\n");
  EXPECT_EQ(reconcile(), "SecretRefused");
  EXPECT_TRUE(have.user->credentials.empty());
  have.password.object["metadata"]["labels"][label::kShared] = "true";
  EXPECT_EQ(reconcile(), "Changing");
  EXPECT_THAT(data_of(have.secret)["client.properties"], HasSubstr(R"(password="a\\"b";)"));
  EXPECT_THAT(data_of(have.secret)["librdkafka.properties"], HasSubstr("sasl.password=a\"b\n"));
  have.password.object["data"]["p"] = base::to_base64("two\nlines");
  EXPECT_EQ(reconcile(), "SecretRefused");
  EXPECT_EQ(data_of(have.secret)["password"], "a\"b");
}

// Goal: a User gets its ACLs even if it gets no Secret.
TEST_F(PlanUser, GrantsAclsWithoutASecret) {
  have.resource["spec"]["authentication"]["type"] = "tls";
  EXPECT_EQ(reconcile(), "NoListener");
  EXPECT_EQ(have.user->acls.size(), 1U);
  have.resource["spec"]["authentication"]["type"] = "external";
  EXPECT_EQ(reconcile(), "Changing");
  EXPECT_EQ(have.user->acls.begin()->principal, "User:shop");
  EXPECT_TRUE(have.secret.object.is_null());
}

}  // namespace
}  // namespace kube
