#include "common/meta/access_changes.h"

#include <gtest/gtest.h>

#include <initializer_list>
#include <string>

#include "common/auth/shared_password.h"

namespace meta {
namespace {

// Alice has both SCRAM credentials, as `moldau user` creates them from one password.
class AccessChangesTest : public testing::Test {
 protected:
  static constexpr auto kSha256 = auth::Mechanism::kScramSha256;
  static constexpr auto kSha512 = auth::Mechanism::kScramSha512;
  const std::string own_salt = std::string(26, 'z');
  const std::string javas_salt = std::string(25, 'z');

  AccessChangesTest() {
    store(kSha256, own_salt);
    store(kSha512, own_salt);
  }
  void store(auth::Mechanism mechanism, const std::string& salt) {
    access.credentials.set({"alice", mechanism},
                           {.mechanism = mechanism, .salt = salt, .stored_key = "old"});
  }
  static AccessChange setting(std::initializer_list<auth::Mechanism> mechanisms,
                              const std::string& salt, const std::string& key = "new key") {
    AccessChange change;
    for (const auth::Mechanism each : mechanisms)
      *change.add_credentials() =
          record_of("alice", {.mechanism = each, .salt = salt, .stored_key = key});
    return change;
  }

  Access access;
};

// Goal: a password that was replaced does not live on under the other mechanism. Method: Kafka's
// tool sets one mechanism.
TEST_F(AccessChangesTest, ChangingOneMechanismRevokesTheOther) {
  const auto revoked = revoked_by(setting({kSha256}, javas_salt), access);
  ASSERT_EQ(revoked.size(), 1U);
  EXPECT_EQ(credential_of(revoked[0]).mechanism, kSha512);
  EXPECT_TRUE(auth::is_revoked(credential_of(revoked[0])));
}

// Goal: a password that may still be wanted is kept. Method: both are set at once, `moldau user`
// sets the second, or the other credential came from Java.
TEST_F(AccessChangesTest, KeepsIndependentCredentials) {
  EXPECT_TRUE(revoked_by(setting({kSha256, kSha512}, javas_salt), access).empty());
  EXPECT_TRUE(revoked_by(setting({kSha256}, own_salt), access).empty());
  store(kSha256, javas_salt);
  EXPECT_TRUE(revoked_by(setting({kSha512}, own_salt), access).empty());
}

// Goal: only parts that change something remain. Method: a repeat and a change of each kind.
TEST_F(AccessChangesTest, DropsWhatIsAlreadyInForce) {
  const auth::Acl acl{.principal = "User:alice", .resource = auth::Resource::kTopic, .name = "a"};
  const auth::QuotaKey quota{.entity = {.user = "alice"}};
  access.acls.set(acl, {});
  access.quotas.set(quota, 10);
  AccessChange change = setting({kSha256}, own_salt, "old");
  *change.add_acls() = record_of(acl);
  *change.add_quotas() = record_of(quota, 10);
  *change.add_quotas() = record_of(auth::QuotaKey{.entity = {.user = "bob"}}, std::nullopt);
  EXPECT_EQ(without_repeats(change, access).ByteSizeLong(), 0U);

  change = setting({kSha256}, own_salt);
  *change.add_acls() = record_of(acl);
  change.mutable_acls(0)->set_removed(true);
  *change.add_quotas() = record_of(quota, std::nullopt);
  EXPECT_EQ(without_repeats(change, access).SerializeAsString(), change.SerializeAsString());
}

// Goal: the audit log names the user, but no part of the credential. Method: compare all details.
TEST_F(AccessChangesTest, AuditEventsHaveNoSecrets) {
  const auto events = audit_events(setting({kSha256}, own_salt), {});
  ASSERT_EQ(events.size(), 1U);
  EXPECT_EQ(events[0].message, "password set");
  EXPECT_EQ(events[0].details,
            (base::Diag::Details{{"user", "alice"}, {"mechanism", "SCRAM-SHA-256"}}));
}

}  // namespace
}  // namespace meta
