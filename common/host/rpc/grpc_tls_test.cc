#include "common/host/rpc/grpc_tls.h"

#include <gtest/gtest.h>

#include "common/host/tls/ca.h"

namespace host {
namespace {

// Goal: the files that gRPC watches stay open for as long as it has the credentials, and no longer.
// Method: drop the context first, for each kind of credentials.
TEST(GrpcTls, CredentialsKeepTheirContext) {
  const KeyStore ca = issue({.common_name = "ca", .is_ca = true}, nullptr);
  config::TlsSettings settings;
  settings.key_pem = to_pem(issue({.common_name = "node", .names = {"moldau://c/broker/1"}}, &ca));
  settings.trust_pem = to_pem({.certificates = ca.certificates});
  const auto check = [&](auto credentials_of) {
    auto context = TlsContext::make(settings, TlsContext::Side::kNode).value();
    const std::weak_ptr<TlsContext> watched = context;
    auto credentials = credentials_of(*context);
    context.reset();
    EXPECT_FALSE(watched.expired());
    credentials.reset();
    EXPECT_TRUE(watched.expired());
  };
  check(channel_credentials);
  check(server_credentials);
}

}  // namespace
}  // namespace host
