#include "common/host/tls/tls_context.h"

#include <gtest/gtest.h>
#include <openssl/ssl.h>

#include <string>

#include "common/host/tls/ca.h"

namespace host {
namespace {

class TlsContextTest : public testing::Test {
 protected:
  using Side = TlsContext::Side;
  std::string error_of(Side side) const {
    const auto context = TlsContext::make(settings, side);
    return context ? "none" : context.error();
  }
  std::shared_ptr<SSL_CTX> server() const {
    return TlsContext::make(settings, Side::kServer).value()->current();
  }

  const KeyStore ca = issue({.common_name = "ca", .is_ca = true}, nullptr);
  config::TlsSettings settings{.key_pem = to_pem(issue({.common_name = "server"}, &ca))};
};

// Goal: a server never falls back to the system's CAs for its clients. Method: each value of
// ssl.client.auth, without and with a truststore.
TEST_F(TlsContextTest, ClientAuthNeedsATruststore) {
  EXPECT_EQ(SSL_CTX_get_verify_mode(server().get()), SSL_VERIFY_NONE);
  settings.client_auth = "requested";
  EXPECT_EQ(error_of(Side::kServer), "ssl.client.auth requires ssl.truststore.location");
  settings.trust_pem = to_pem({.certificates = ca.certificates});
  EXPECT_EQ(SSL_CTX_get_verify_mode(server().get()), SSL_VERIFY_PEER);
  settings.client_auth = "required";
  EXPECT_EQ(SSL_CTX_get_verify_mode(server().get()),
            SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT);
}

// Goal: a TLS version is off when none of its cipher suites is listed. Method: list one suite.
TEST_F(TlsContextTest, CipherSuitesLimitTheVersions) {
  EXPECT_EQ(SSL_CTX_get_min_proto_version(server().get()), TLS1_2_VERSION);
  settings.cipher_suites = {"TLS_AES_128_GCM_SHA256"};
  EXPECT_EQ(SSL_CTX_get_min_proto_version(server().get()), TLS1_3_VERSION);
  settings.protocols = {"TLSv1.2"};
  EXPECT_TRUE(error_of(Side::kServer).contains("has no cipher suite for the versions"));
  settings.cipher_suites = {"TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"};
  EXPECT_EQ(SSL_CTX_get_max_proto_version(server().get()), TLS1_2_VERSION);
  settings.cipher_suites = {"AES"};
  EXPECT_EQ(error_of(Side::kServer), "ssl.cipher.suites: AES is not a known cipher suite");
}

// Goal: a node rejects a certificate that its peers would reject. Method: one without a URI, one
// for clients only, and one from another CA.
TEST_F(TlsContextTest, ChecksANodesCertificateAsItsPeersWill) {
  settings.trust_pem = to_pem({.certificates = ca.certificates});
  EXPECT_TRUE(error_of(Side::kNode).contains("has no subject alternative name"));
  CertificateRequest request{.common_name = "node", .names = {"moldau://c/broker/1"}};
  settings.key_pem = to_pem(issue(request, &ca));
  EXPECT_EQ(error_of(Side::kNode), "none");
  settings.key_pem = to_pem(issue(request, nullptr));
  EXPECT_TRUE(error_of(Side::kNode).contains("does not verify against its ca.crt"));
  request.is_client = true;
  settings.key_pem = to_pem(issue(request, &ca));
  EXPECT_TRUE(error_of(Side::kNode).contains("does not verify against its ca.crt"));
}

}  // namespace
}  // namespace host
