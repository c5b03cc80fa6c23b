#include "operator/plan/security/cluster_ca.h"

#include <gmock/gmock.h>

#include "operator/plan/security/test_issuer.h"

namespace kube {
namespace {

using testing::HasSubstr;

class ClusterCaTest : public testing::Test {
 protected:
  static constexpr base::WallMs kDay = 86'400'000;

  // Every step starts from the stored data, as it does in the operator.
  bool advance_at(base::WallMs now) {
    facts.now = now;
    ca = ClusterCa::read(ca.data(), issuer).value();
    return ca.advance(facts).has_value();
  }

  // Returns when the certificate expires.
  base::WallMs certify(const std::string& host = "a") {
    SecretDraft draft(Json::object(), {}, secret);
    const base::WallMs until =
        ca.certify(draft, "tls", {.common_name = "node", .names = {host}}, facts);
    if (const auto write = draft.change()) secret.object.merge_patch(write->object);
    return until;
  }

  test::TextIssuer issuer;
  SecuritySpec spec{.enabled = true,
                    .certificate_ms = 90 * kDay,
                    .ca_lifetime_ms = 900 * kDay,
                    .overlap_ms = 30 * kDay};
  ClusterCa::Facts facts{.spec = spec, .issuer = issuer, .is_published = true, .is_in_use = true};
  ClusterCa ca = ClusterCa::first(facts);
  SecretSeen secret;
};

// Goal: a new CA is trusted by all nodes before it signs, and the old one stays for the overlap.
TEST_F(ClusterCaTest, RotatesAfterTwoThirdsOfItsLifetime) {
  EXPECT_FALSE(advance_at(600 * kDay - 1));
  EXPECT_TRUE(advance_at(600 * kDay));
  EXPECT_EQ(ca.trust(), "-----BEGIN ca1\n-----BEGIN ca2\n");
  facts.is_published = false;
  EXPECT_FALSE(advance_at(601 * kDay));
  EXPECT_TRUE(ca.awaits_nodes(facts));
  facts.is_published = true;
  EXPECT_TRUE(advance_at(601 * kDay));
  certify();
  EXPECT_EQ(data_of(secret)["tls.crt"], "-----BEGIN node (a) by ca2\n-----BEGIN cross by ca1\n");
  EXPECT_FALSE(advance_at(631 * kDay - 1));
  EXPECT_TRUE(advance_at(631 * kDay));
  EXPECT_EQ(ca.trust(), "-----BEGIN ca2\n");
}

// Goal: nodes that do not report their certificates delay a rotation by an hour, not for ever.
TEST_F(ClusterCaTest, WaitsAnHourForSilentNodes) {
  facts.is_in_use = false;
  ASSERT_TRUE(advance_at(600 * kDay));
  EXPECT_FALSE(advance_at(600 * kDay + 3'599'999));
  EXPECT_TRUE(advance_at(600 * kDay + 3'600'000));
}

// Goal: each result of cross-signing is stored as released operators read it, and only a CA that
// clients would reject waits for the overlap before it signs.
TEST_F(ClusterCaTest, StoresEachResultOfCrossSigning) {
  const auto rotate = [&](CrossSignature::Kind kind) {
    issuer.cross = kind;
    facts.now = 0;
    ca = ClusterCa::first(facts);
    advance_at(600 * kDay);
    return text_at(Json::parse(ca.data()["state.json"]), {"next", "cross"}, "absent");
  };
  EXPECT_THAT(rotate(CrossSignature::Kind::kIssued), HasSubstr("cross by"));
  EXPECT_TRUE(advance_at(600 * kDay));
  EXPECT_EQ(rotate(CrossSignature::Kind::kNotNeeded), "");
  EXPECT_TRUE(advance_at(600 * kDay));
  EXPECT_EQ(rotate(CrossSignature::Kind::kImpossible), "absent");
  EXPECT_FALSE(advance_at(630 * kDay - 1));
  EXPECT_TRUE(advance_at(630 * kDay));
}

// Goal: a certificate changes only when it is due or its names change, and never outlives its CA.
TEST_F(ClusterCaTest, RenewsCertificatesOnlyWhenNeeded) {
  EXPECT_EQ(certify(), 90 * kDay);
  facts.now = 60 * kDay - 1;
  EXPECT_EQ(certify(), 90 * kDay);
  facts.now = 60 * kDay;
  EXPECT_EQ(certify(), 150 * kDay);
  facts.now = 61 * kDay;
  EXPECT_EQ(certify("b"), 151 * kDay);
  facts.now = 899 * kDay;
  EXPECT_EQ(certify("b"), 900 * kDay);
}

// Goal: a Secret that lacks a part is not taken for a CA.
TEST_F(ClusterCaTest, IsNotReadFromIncompleteData) {
  ASSERT_TRUE(advance_at(600 * kDay));
  for (const char* key : {"ca.key", "next.key", "state.json"}) {
    SecretData data = ca.data();
    data.erase(key);
    EXPECT_FALSE(ClusterCa::read(data, issuer)) << key;
  }
}

}  // namespace
}  // namespace kube
