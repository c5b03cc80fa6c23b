// Checks which URL and credentials follow from a profile. No test here connects to anything.
#include "gateway/shell/command/registry_address.h"

#include <gtest/gtest.h>

#include <fstream>

#include "common/cli/failure.h"
#include "common/host/test_directory.h"

namespace gateway::command {
namespace {

RegistryAddress address_of(Properties settings) {
  settings.merge(Properties{{"user", "alice"}, {"password", "secret"}, {"broker.port", "9092"}});
  return registry_address(settings);
}

TEST(RegistryAddress, SendsCredentialsToAGuessOnlyOverTlsOrLoopback) {
  struct Case {
    std::string host, tls, url;
    bool has_credentials;
  };
  const Case cases[] = {
      {"127.0.0.1", "", "http://127.0.0.1:8081", true},
      {"localhost", "true", "http://localhost:8081", true},
      {"::1", "", "http://[::1]:8081", true},
      {"kafka.example", "true", "https://kafka.example:8081", true},
      {"kafka.example", "", "http://kafka.example:8081", false},
      {"127.0.0.1.example", "", "http://127.0.0.1.example:8081", false},
  };
  for (const Case& each : cases) {
    const RegistryAddress address =
        address_of({{"broker.host", each.host}, {"broker.tls", each.tls}});
    EXPECT_EQ(address.urls, std::vector{each.url});
    EXPECT_EQ(address.basic_credentials, each.has_credentials ? "alice:secret" : "") << each.host;
    EXPECT_EQ(address.withholds_credentials, !each.has_credentials);
  }
  EXPECT_EQ(address_of({{"broker.host", "kafka.example"}, {"token.file", "t"}}).token_file, "");
}

TEST(RegistryAddress, TakesGivenUrlsAndTheRegistrysOwnCredentials) {
  const RegistryAddress address =
      address_of({{"schema.registry.url", "a.example:81, https://b.example/sr/"},
                  {"basic.auth.user.info", "key:word"}});
  EXPECT_EQ(address.urls,
            (std::vector<std::string>{"http://a.example:81", "https://b.example/sr"}));
  EXPECT_EQ(address.basic_credentials, "key:word");
  for (const char* url : {"ftp://a.example", "http://u:p@a.example", "http://a.example/?x", ","})
    EXPECT_THROW(address_of({{"schema.registry.url", url}}), cli::Failure) << url;
}

TEST(RegistryAddress, FindsTheGatewayOfTheDevClusterThatHasTheBroker) {
  const host::TestDirectory directory;
  std::ofstream(directory.path() + "/gateway.url")
      << "127.0.0.1:9092,127.0.0.1:9093 http://127.0.0.1:5\n";
  const auto url = [&](const char* host, const char* port) {
    return address_of({{"broker.host", host},
                       {"broker.port", port},
                       {"dev.cluster.directory", directory.path()}})
        .urls.at(0);
  };
  EXPECT_EQ(url("localhost", "9093"), "http://127.0.0.1:5");
  EXPECT_EQ(url("localhost", "9094"), "http://localhost:8081");
  EXPECT_EQ(url("kafka.example", "9093"), "http://kafka.example:8081");
}

}  // namespace
}  // namespace gateway::command
