#include "broker/access/caller.h"

#include <gtest/gtest.h>

#include "broker/access/test_access_control.h"

namespace broker {
namespace {

using auth::Operation;
using auth::Resource;

TestAccessControl::Fields two_listeners(TestAccessControl::Fields more) {
  more.insert({{"listeners", "PLAINTEXT://a:1,INTERNAL://a:2"},
               {"controller.quorum.voters", "1@a:3"},
               {"authorizer.class.name", "moldau"}});
  return more;
}

// Goal: an open connection follows the ACLs, and a super user needs none. Method: add an ALLOW and
// then a DENY.
TEST(Caller, FollowsTheAcls) {
  TestAccessControl it(two_listeners({{"super.users", "User:root"}}));
  Caller caller(it.access_control, it.access_control.listener("PLAINTEXT"), "10.0.0.1");
  const auto reads = [&] {
    caller.refresh("client", {});
    return caller.permissions().allows(Operation::kRead, Resource::kTopic, "t");
  };
  auth::Acl acl{"User:*", "*", Resource::kTopic, "t", auth::Pattern::kLiteral, Operation::kRead};
  it.add(acl);
  EXPECT_FALSE(reads()) << "before it is named";
  caller.name_user("alice");
  EXPECT_TRUE(reads());
  EXPECT_FALSE(caller.permissions().is_denied(Operation::kRead, Resource::kTopic, "t"));
  acl.permission = auth::Permission::kDeny;
  it.add(acl);
  EXPECT_FALSE(reads());
  EXPECT_TRUE(caller.permissions().is_denied(Operation::kRead, Resource::kTopic, "t"));
  caller.name_user("root");
  EXPECT_TRUE(reads());
}

// Goal: who counts as a broker. Method: a super user on each listener, without and with node
// certificates, and a certificate for one ID.
TEST(Caller, IsABrokerOnlyWhereBrokersConnect) {
  for (const bool has_certificates : {false, true}) {
    auto settings = two_listeners({{"super.users", "User:root"}});
    if (has_certificates) settings["moldau.node.tls.location"] = "tls";
    TestAccessControl it(settings);
    for (const std::string listener : {"PLAINTEXT", "INTERNAL"}) {
      Caller caller(it.access_control, it.access_control.listener(listener), "10.0.0.1");
      caller.name_user("root");
      caller.refresh("broker-2-fetcher", {});
      EXPECT_EQ(caller.is_peer(), listener == "INTERNAL" && !has_certificates);
      caller.refresh("tool", {});
      EXPECT_FALSE(caller.is_peer());
      caller.name_broker(base::NodeIdentity::parse("moldau://c/broker/2").value());
      EXPECT_TRUE(caller.is_peer() && caller.is_broker(2) && !caller.is_broker(3));
    }
  }
}

// Goal: each event is one counted line with its principal and listener, and of bounded size.
// Method: one of each kind, with a long name of two-byte letters.
TEST(Caller, LogsAndCountsEachEvent) {
  TestAccessControl it(two_listeners({}));
  Listener& listener = it.access_control.listener("PLAINTEXT");
  Caller caller(it.access_control, listener, "::ffff:10.0.0.1");
  caller.name_user("alice");
  std::string name = "x";
  for (int i = 0; i < 400; ++i) name += "é";
  caller.audit_denial({{"resource", name}});
  caller.audit_change("ACL added", {});
  caller.audit_failed_authentication({});
  ASSERT_EQ(it.audit.size(), 3U);
  EXPECT_TRUE(listener.denials == 1 && listener.changes == 1 &&
              listener.failed_authentications == 1);
  EXPECT_EQ(it.audit[0]["resource"], name.substr(0, 299) + "...");
  for (auto& line : it.audit)
    EXPECT_EQ(line["principal"] + line["listener"] + line["host"], "User:alicePLAINTEXT10.0.0.1");
}

}  // namespace
}  // namespace broker
