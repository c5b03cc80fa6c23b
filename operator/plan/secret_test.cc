#include "operator/plan/secret.h"

#include <gmock/gmock.h>

#include "operator/plan/labels.h"
#include "operator/plan/users/user_secret.h"
#include "operator/types/secret_template.h"

namespace kube {
namespace {

using testing::HasSubstr;

// Goal: what leaves the template leaves the Secret, what others wrote stays, and each state takes
// one write.
TEST(SecretDraft, FollowsItsTemplate) {
  const Json shell = Json::parse(
      R"({"metadata": {"name": "shop", "labels": {"app.kubernetes.io/name": "moldau"}}})");
  SecretSeen seen;
  const auto write = [&](const char* wanted) {
    for (const bool is_first : {true, false}) {
      SecretDraft draft(shell, {}, seen);
      draft.put_template(Json::parse(wanted));
      const auto change = draft.change();
      ASSERT_EQ(change.has_value(), is_first) << wanted;
      if (change) seen.object.merge_patch(change->object);
    }
  };
  write(R"({"labels": {"a": "1", "app.kubernetes.io/name": "shop"}, "annotations": {"b": "2"}})");
  EXPECT_EQ(seen.object["metadata"]["labels"],
            Json::parse(R"({"a": "1", "app.kubernetes.io/name": "shop"})"));
  EXPECT_EQ(seen.object["metadata"]["annotations"]["b"], "2");
  seen.object["metadata"]["labels"]["foreign"] = "3";
  write(R"({"labels": {"a": "4"}})");
  EXPECT_EQ(seen.object["metadata"]["labels"],
            Json::parse(R"({"a": "4", "app.kubernetes.io/name": "moldau", "foreign": "3"})"));
  write("{}");
  EXPECT_EQ(seen.object["metadata"]["labels"].size(), 2U);
  EXPECT_EQ(seen.object["metadata"]["annotations"], Json({{annotation::kMadeFor, "/"}}));
}

// Goal: a key that would make the Secret's write fail, or change whose it is, makes the spec
// invalid.
TEST(SecretTemplate, RefusesInvalidAndReservedKeys) {
  const auto problems = [](const std::string& key) {
    std::vector<Problem> out;
    check_secret_template({{"annotations", {{key, ""}}}}, "spec", out);
    return describe(out);
  };
  EXPECT_EQ(problems("reflector.v1.k8s.emberstack.com/reflection-allowed"), "");
  EXPECT_THAT(problems(annotation::kMadeFor), HasSubstr("reserved"));
  for (const char* key : {"", "a b", "/a", "a/", "a/b/c", "A.b/c", "-a"})
    EXPECT_THAT(problems(key), HasSubstr("does not accept")) << key;
}

// Goal: only a shared Secret gives its CA, the spec's own CA comes first, and a Secret that cannot
// be read for a moment is not taken for a public issuer.
TEST(ListenerTrust, ComesFromTheSpecOrASharedSecret) {
  ListenerSpec listener;
  EXPECT_EQ(trust_of(listener, "cluster", {}).pem, "cluster");
  listener.fields["certificate"]["secretName"] = "issued";
  EXPECT_TRUE(trust_of(listener, "cluster", {}).is_pending);
  EXPECT_TRUE(trust_of(listener, "cluster", {Json(), "timeout", true}).is_pending);
  SecretSeen seen;
  seen.object["data"]["ca.crt"] = "Q0E=";
  for (const SecretSeen& unshared : {seen, SecretSeen{Json(), "403"}}) {
    const ListenerTrust trust = trust_of(listener, "cluster", unshared);
    EXPECT_TRUE(trust.pem.empty() && !trust.is_pending);
    EXPECT_THAT(trust.remark, HasSubstr("moldau.dev/shared=true"));
  }
  seen.object["metadata"]["labels"][label::kShared] = "true";
  EXPECT_EQ(trust_of(listener, "cluster", seen).pem, "CA");
  seen.object["data"]["ca.crt"] = "UFJJVkFURSBLRVk=";  // PRIVATE KEY
  EXPECT_EQ(trust_of(listener, "cluster", seen).pem, "");
  listener.fields["certificate"]["authority"] = "pasted";
  EXPECT_EQ(trust_of(listener, "cluster", seen).pem, "pasted");
}

}  // namespace
}  // namespace kube
