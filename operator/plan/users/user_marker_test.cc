#include "operator/plan/users/user_marker.h"

#include <gtest/gtest.h>

#include "operator/types/user.h"

namespace kube {
namespace {

// Goal: the stored form stays as it is, and reads back for a name with slashes.
TEST(UserMarker, HasAFixedForm) {
  const auth::Acl acl = UserMarker{"pay", "CN=a/b", false}.acl();
  EXPECT_EQ(acl.to_string(),
            "deny User:moldau.dev/managed-users Describe on TransactionalId "
            "moldau.dev/users/pay/acls/CN=a/b");
  EXPECT_EQ(UserMarker::read(acl).value().user, "CN=a/b");
  EXPECT_TRUE(UserMarker::read(UserMarker{"pay", "a", true}.acl()).value().has_password);
}

// Goal: no other ACL makes the operator remove a user.
TEST(UserMarker, IsNotReadFromOtherAcls) {
  auth::Acl acl = UserMarker{"pay", "shop", true}.acl();
  acl.principal = "User:shop";
  EXPECT_FALSE(UserMarker::read(acl));
  acl = UserMarker{"pay", "shop", true}.acl();
  for (const char* rest : {"", "pay", "pay/", "pay/acls/", "/acls/a", "pay/other/a", "../acls/a",
                           "pay/acls/moldau.dev/managed-users"}) {
    acl.name = std::string("moldau.dev/users/") + rest;
    EXPECT_FALSE(UserMarker::read(acl)) << rest;
  }
}

// Goal: a User keeps its predecessor's user only if its own plan is going to take it over.
TEST(UserMarker, IsKeptOnlyByAUserThatWillBeReconciled) {
  const Json cluster = {{"metadata", {{"name", "demo"}, {"namespace", "n"}}}};
  const auto keeps = [&](const char* change) {
    Json user = Json::parse(
        R"({"metadata": {"name": "shop", "namespace": "n"}, "spec": {"clusterRef": {"name": "demo"}}})");
    user.merge_patch(Json::parse(change));
    return manages(user, cluster, {"n", "shop", true});
  };
  EXPECT_TRUE(keeps("{}"));
  EXPECT_TRUE(keeps(R"({"metadata": {"finalizers": ["moldau.dev/user"]}, "spec": {"typo": 1}})"));
  EXPECT_FALSE(keeps(R"({"spec": {"typo": 1}})"));
  EXPECT_FALSE(keeps(R"({"spec": {"clusterRef": {"name": "other"}}})"));
  EXPECT_FALSE(keeps(R"({"metadata": {"deletionTimestamp": "t", "finalizers": ["other"]}})"));
}

// Goal: no User can own the markers, which it would remove as ACLs that its spec lacks.
TEST(UserMarker, HasAReservedPrincipal) {
  Json user = Json::parse(R"({"spec": {"clusterRef": {"name": "demo"}, "username": "shop"}})");
  EXPECT_TRUE(user_spec(user));
  user["spec"]["username"] = kMarkerUser;
  EXPECT_FALSE(user_spec(user));
}

}  // namespace
}  // namespace kube
