#include "common/host/tls/ca.h"

#include <gtest/gtest.h>

#include "common/host/tls/key_store.h"

namespace host {
namespace {

constexpr base::WallMs kIssuedAt = 1'700'000'000'000;
constexpr base::WallMs kExpiresAt = kIssuedAt + 86'400'000;

KeyStore issue_for_a_day(const std::string& name, const KeyStore* ca) {
  return issue(
      {.common_name = name, .from = kIssuedAt, .until = kExpiresAt, .is_ca = ca == nullptr}, ca);
}

// Goal: a certificate is trusted only under its CA and while it is valid. Method: vary both.
TEST(Ca, IssuesCertificatesForALimitedTime) {
  const KeyStore ca = issue_for_a_day("ca", nullptr);
  const KeyStore user = issue_for_a_day("user", &ca);
  EXPECT_EQ(valid_from(*user.certificates[0]), kIssuedAt);
  EXPECT_EQ(valid_until(*user.certificates[0]), kExpiresAt);
  EXPECT_TRUE(is_trusted(user, ca, kIssuedAt + 1000));
  EXPECT_FALSE(is_trusted(user, ca, kIssuedAt - 1000));
  EXPECT_FALSE(is_trusted(user, ca, kExpiresAt + 1000));
  EXPECT_FALSE(is_trusted(user, issue_for_a_day("ca", nullptr), kIssuedAt + 1000));
  EXPECT_FALSE(is_trusted({}, ca, kIssuedAt + 1000));
}

// Goal: a user cannot issue certificates. Method: it signs one and presents the whole chain.
TEST(Ca, UserCertificatesCannotSign) {
  const KeyStore ca = issue_for_a_day("ca", nullptr);
  const KeyStore user = issue_for_a_day("user", &ca);
  KeyStore forged = issue_for_a_day("admin", &user);
  forged.certificates.push_back(user.certificates[0]);
  EXPECT_FALSE(is_trusted(forged, ca, kIssuedAt + 1000));
}

// Goal: while a CA is replaced, peers with either CA accept the new certificates. Method: a chain
// with the cross-signed certificate.
TEST(Ca, CrossSigningConnectsTwoCas) {
  const KeyStore former = issue_for_a_day("former", nullptr);
  const KeyStore next = issue_for_a_day("next", nullptr);
  KeyStore node = issue_for_a_day("node", &next);
  EXPECT_FALSE(is_trusted(node, former, kIssuedAt + 1000));
  node.certificates.push_back(cross_sign(*next.certificates[0], former));
  EXPECT_TRUE(is_trusted(node, former, kIssuedAt + 1000));
  EXPECT_TRUE(is_trusted(node, next, kIssuedAt + 1000));
}

// Goal: exported stores have the same content, behind their password. Method: read them back.
TEST(Ca, ExportsPkcs12) {
  const KeyStore ca = issue_for_a_day("ca", nullptr);
  KeyStore user = issue_for_a_day("user", &ca);
  user.certificates.push_back(ca.certificates[0]);
  const std::string keystore = to_pkcs12(user, "secret");
  EXPECT_EQ(to_pem(parse_keystore(keystore, {.password = "secret"}).value()), to_pem(user));
  EXPECT_FALSE(parse_keystore(keystore, {.password = "wrong"}));
  const KeyStore roots{.certificates = ca.certificates};
  EXPECT_EQ(to_pem(parse_truststore(to_pkcs12(roots, "secret"), {.password = "secret"}).value()),
            to_pem(roots));
}

}  // namespace
}  // namespace host
