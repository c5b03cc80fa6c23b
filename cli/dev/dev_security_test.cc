#include "cli/dev/dev_security.h"

#include <gmock/gmock.h>

#include "cli/test_directory.h"
#include "cli/test_failure.h"
#include "common/auth/jaas.h"
#include "common/cli/properties.h"

namespace cli {
namespace {

using testing::HasSubstr;

// Goal: --secure fills in what is not given, and adds its administrator to the super users.
TEST(DevSecurity, KeepsGivenSettings) {
  config::GivenValues given{{"super.users", {.value = "User:ops"}},
                            {"ssl.keystore.location", {.value = "/own"}}};
  DevSecurity("/data").add_settings(base::NodeRole::kBroker, 2, given);
  EXPECT_EQ(given["super.users"].value, "User:ops;User:admin");
  EXPECT_EQ(given["ssl.keystore.location"].value, "/own");
  EXPECT_EQ(given["moldau.node.tls.location"].value, "/data/secrets/broker/2");
  EXPECT_EQ(given["authorizer.class.name"].value, "moldau");
}

// Goal: a first listener that the generated client files could not use is refused.
TEST(DevSecurity, RequiresSaslSsl) {
  config::GivenValues given{{"listeners", {.value = "PLAINTEXT://127.0.0.1:1"}}};
  EXPECT_THAT(
      failure_of([&] { DevSecurity("/data").add_settings(base::NodeRole::kBroker, 1, given); }),
      HasSubstr("must be SASL_SSL, not PLAINTEXT"));
}

// Goal: an existing password is kept and reaches Java's clients unchanged, and the directory stays
// secured. Method: a password and a path that need escaping.
TEST(DevSecurity, WritesClientFiles) {
  const TestDirectory directory;
  const std::string password = R"(a"b\c)";
  directory.write("my data/secrets/admin.password", password + "\n");
  const DevSecurity security(directory.path("my data"));
  config::GivenValues given;
  security.add_settings(base::NodeRole::kBroker, 1, given);
  EXPECT_FALSE(security.was_secured());
  const auto lines = security.write_client_files(given, "127.0.0.1:1", "127.0.0.1:2");
  EXPECT_TRUE(security.was_secured());
  EXPECT_THAT(lines.profile, HasSubstr("/my data/clients/moldau.properties'\n"));
  Properties java = parse_properties(directory.read("my data/clients/java.properties")).value()[""];
  EXPECT_EQ(auth::parse_jaas(java["sasl.jaas.config"]).value().at("password"), password);
  EXPECT_EQ(java["ssl.truststore.location"],
            std::filesystem::absolute(directory.path("my data/clients/ca.crt"))
                .lexically_normal()
                .string());
  EXPECT_EQ(directory.read("my data/clients/ca.crt"), directory.read("my data/secrets/ca/tls.crt"));
}

}  // namespace
}  // namespace cli
