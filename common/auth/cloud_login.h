// Reads the client properties of the logins that managed Kafka services use: OAuth client
// credentials, SASL extensions, and Amazon MSK's IAM. It is pure, and no error quotes a value.
#pragma once

#include <expected>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace auth {

// It contains secrets, so it is never printed.
struct CloudLogin {
  struct OauthClient {
    std::string url;
    std::string authorization;  // This is the header with the client's ID and secret.
    std::string scope;
    std::string ca_file;
    std::string ca_pem;
  };
  struct Aws {
    std::string region;      // If it is empty, each broker's host name gives it.
    std::string access_key;  // If it is empty, the process uses its own identity.
    std::string secret_key;
    std::string session_token;
  };
  // At most one of these is set.
  std::optional<OauthClient> oauth;
  std::optional<Aws> aws;
  std::map<std::string, std::string> extensions;
};

using LoginProperties = std::map<std::string, std::string, std::less<>>;
// It takes the keys of Java's clients and of librdkafka.
std::expected<CloudLogin, std::string> read_cloud_login(const LoginProperties& all);
bool is_cloud_login_key(std::string_view key);
bool is_sasl_extension(std::string_view key, std::string_view value);

// Returns the region in a name such as b-1.shop.x.c2.kafka.eu-west-1.amazonaws.com, or "".
std::string aws_region_of(std::string_view host);

}  // namespace auth
