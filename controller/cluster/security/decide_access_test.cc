// Changes of passwords, the cluster's secret, and what the audit log says of a controller's calls.
#include <string>
#include <vector>

#include "common/auth/shared_password.h"
#include "controller/cluster/security/access_secret.h"
#include "controller/cluster/security/audit_calls.h"
#include "controller/cluster/test_decide.h"
#include "proto/methods.h"

namespace controller::cluster {
namespace {

using enum auth::Mechanism;
using Texts = std::vector<std::string>;

constexpr const char* kJavaSalt = "1a000000000000000000000000";

class Passwords : public Decide {
 protected:
  // The key is the password, so that a test can tell which ones are valid.
  static proto::CredentialRecord set(auth::Mechanism mechanism, const std::string& salt,
                                     const std::string& password) {
    return meta::record_of("alice", {mechanism, auth::kIterationsMin, salt, password});
  }
  static proto::CredentialRecord removal(auth::Mechanism mechanism) {
    proto::CredentialRecord record = meta::record_of("alice", {mechanism});
    record.set_removed(true);
    return record;
  }
  // Returns the messages of the audit log.
  Texts alter(const std::vector<proto::CredentialRecord>& records) {
    proto::AlterAccessRequest request;
    request.add_changes()->mutable_credentials()->Add(records.begin(), records.end());
    const auto before = image->access();
    auto decision = alter_access(request, *image);
    EXPECT_FALSE(decision.reply.results(0).has_error());
    decision.reply.set_offset(apply(decision.records));
    Texts messages;
    for (const auto& each : audit_call(proto::methods::kAlterAccess, request.SerializeAsString(),
                                       decision.reply.SerializeAsString(), *before))
      messages.emplace_back(each.message);
    return messages;
  }
  void set_as_the_command_does(const std::string& password) {
    for (const auto mechanism : {kScramSha512, kScramSha256})
      alter({set(mechanism,
                 auth::as_own_salt(auth::base36_digest(password + std::string(name(mechanism)))),
                 password)});
  }
  // Those of SCRAM-SHA-256 and SCRAM-SHA-512.
  Texts valid() const {
    proto::DescribeUserRequest request;
    request.set_user("alice");
    const auto decision = describe_user(request, *image);
    Texts all(2);
    for (const auto& each : decision.reply.credentials())
      all.at(static_cast<std::size_t>(each.mechanism() - 1)) = each.stored_key();
    return all;
  }
};

// Goal: a password that was set for both mechanisms ends for both. Method: change and delete each.
TEST_F(Passwords, EndForBothMechanisms) {
  for (const auto mechanism : {kScramSha256, kScramSha512}) {
    set_as_the_command_does("old");
    EXPECT_EQ(valid(), (Texts{"old", "old"}));
    EXPECT_EQ(alter({set(mechanism, kJavaSalt, "new")}),
              (Texts{"password set", "password removed"}));
    EXPECT_EQ(valid(), (mechanism == kScramSha256 ? Texts{"new", ""} : Texts{"", "new"}));
    set_as_the_command_does("old");
    alter({removal(mechanism)});
    EXPECT_EQ(valid(), (Texts{"", ""}));
    alter({removal(auth::other_scram(mechanism))});  // a tool's second request succeeds
    EXPECT_TRUE(image->access()->credentials.empty());
  }
}

// Goal: what Kafka's API has set separately stays separate. Method: the salts of several clients.
TEST_F(Passwords, OfKafkasApiStaySeparate) {
  for (const char* salt : {kJavaSalt, "zzzzzzzzzzzzzzzzzzzzzzzzz", "salt"}) {
    alter({set(kScramSha256, salt, "a")});
    alter({set(kScramSha512, salt, "b")});
    alter({set(kScramSha256, salt, "c")});
    EXPECT_EQ(valid(), (Texts{"c", "b"}));
    alter({removal(kScramSha256)});
    EXPECT_EQ(valid(), (Texts{"", "b"}));
  }
}

// Goal: the command sets both, whatever was there. Method: each pair of salts, twice in a row.
TEST_F(Passwords, OfTheCommandAreComplete) {
  const Texts salts{kJavaSalt, auth::base36_digest("a"), "salt"};
  for (const std::string& first : salts) {
    for (const std::string& second : salts) {
      alter({set(kScramSha256, first, "a"), set(kScramSha512, second, "b")});
      EXPECT_EQ(valid(), (Texts{"a", "b"}));
      set_as_the_command_does("new");
      EXPECT_EQ(valid(), (Texts{"new", "new"}));
    }
  }
}

// Goal: of two passwords that an earlier release left, the current one is never revoked, and the
// stale one is. Method: Java has replaced SCRAM-SHA-512; then change each.
TEST_F(Passwords, OfJavaOutliveAStaleOne) {
  const std::vector both{set(kScramSha256, std::string(26, 'a'), "stale"),
                         set(kScramSha512, kJavaSalt, "current")};
  EXPECT_EQ(alter(both), (Texts{"password set", "password set"}));
  EXPECT_EQ(alter(both), Texts()) << "a repeat is logged";
  alter({removal(kScramSha256)});
  EXPECT_EQ(valid(), (Texts{"", "current"}));
  alter(both);
  alter({set(kScramSha512, "salt", "next")});
  EXPECT_EQ(valid(), (Texts{"", "next"}));
}

// Goal: deleting one mechanism does not bring the initial password back. Method: an election then.
TEST_F(Passwords, OfTheFirstUserStayChanged) {
  set_as_the_command_does("rotated");
  alter({removal(kScramSha256)});
  EXPECT_TRUE(
      add_first_user({set(kScramSha256, "salt", "initial"), set(kScramSha512, "salt", "initial")},
                     *image)
          .empty());
}

// Goal: a deleted initial user does not come back. Method: delete the only one.
TEST_F(Passwords, OfInitialUsersAreSetOnce) {
  const std::vector initial{set(kScramSha256, "salt", "initial")};
  apply(add_initial_users(initial, *image));
  EXPECT_EQ(valid(), (Texts{"initial", ""}));
  apply(add_cluster_secret("secret", *image));
  alter({removal(kScramSha256)});
  EXPECT_TRUE(add_initial_users(initial, *image).empty());
}

// Goal: the secret is written once, and not before its feature version. Method: both versions.
TEST_F(Passwords, TheClusterHasOneSecret) {
  apply(add_cluster_secret("first", *image));
  EXPECT_EQ(image->access()->credentials.size(), 1U);
  EXPECT_TRUE(add_cluster_secret("second", *image).empty());
  image = std::make_shared<meta::Image>();
  apply(bootstrap({1, 1}, base::kUsersLevel));
  EXPECT_TRUE(add_cluster_secret("first", *image).empty());
}

// Goal: only a call that has changed something is logged. Method: one call with three replies.
TEST(AuditCalls, SkipsWhatChangedNothing) {
  proto::UnregisterBrokerRequest request;
  request.set_broker_id(4);
  proto::UnregisterBrokerReply reply;
  const auto events = [&] {
    return audit_call(proto::methods::kUnregisterBroker, request.SerializeAsString(),
                      reply.SerializeAsString(), {});
  };
  reply.set_offset(9);
  ASSERT_EQ(events().size(), 1U);
  EXPECT_EQ(events()[0].details.back().second, "Broker:4");
  reply.set_offset(-1);
  EXPECT_TRUE(events().empty());
  reply.set_offset(9);
  reply.mutable_error()->set_code(41);
  EXPECT_TRUE(events().empty());
  EXPECT_FALSE(is_audited(proto::methods::kClusterHealth));
}

}  // namespace
}  // namespace controller::cluster
