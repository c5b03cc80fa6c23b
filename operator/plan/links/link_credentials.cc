#include "operator/plan/links/link_credentials.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "common/auth/jaas_file.h"
#include "operator/plan/secret.h"

namespace kube {
namespace {

// All links of a Cluster share one Secret, which Kubernetes limits to 1 MiB.
constexpr std::size_t kLinkPemBytesMax = 262'144;
constexpr std::size_t kLinkPasswordBytesMax = 4096;

std::string property_value(const std::string& text) {
  std::string out;
  for (const char each : text) {
    const std::size_t special = std::string_view("\\\n\r\t").find(each);
    if (special != std::string_view::npos) out += '\\';
    out += special == std::string_view::npos ? each : std::string_view("\\nrt")[special];
  }
  return out;
}

// The Secret of a Strimzi KafkaUser has the user's name only in its JAAS line.
std::string user_in_jaas(const std::string& line) {
  constexpr std::string_view kOption = " username=\"";
  const std::size_t start = line.find(kOption);
  if (start == std::string::npos) return "";
  std::string out;
  for (std::size_t at = start + kOption.size(); at < line.size(); ++at) {
    if (line[at] == '"') return out;
    if (line[at] == '\\' && at + 1 < line.size()) ++at;
    out += line[at];
  }
  return "";
}

bool is_one_line(const std::string& text) {
  return !text.empty() && text.size() <= kLinkPasswordBytesMax &&
         std::ranges::none_of(text, [](unsigned char each) { return each < ' '; });
}

class LinkProperties {
 public:
  LinkProperties(const LinkSecurity& security, const std::map<std::string, SecretSeen>& secrets)
      : security_(security), secrets_(secrets) {}

  std::expected<std::string, CredentialsProblem> make(const std::vector<std::string>& source) {
    // Brokers refuse to use the credentials for any other address.
    std::string servers;
    for (const std::string& each : source) servers += (servers.empty() ? "" : ",") + each;
    add("bootstrap.servers", servers);
    const bool has_sasl = !security_.type.empty() && security_.type != "tls";
    add("security.protocol",
        std::string(has_sasl ? "SASL_" : "") + (security_.has_tls ? "SSL" : "PLAINTEXT"));
    if (!security_.ca_secret.empty() && open(security_.ca_secret))
      add_pem("ssl.truststore.certificates", security_.ca_key, "CERTIFICATE");
    if (security_.type == "aws-msk-iam") {
      add_aws_login();
    } else if (security_.type == "oauth") {
      add_oauth_client();
    } else if (!security_.type.empty() && open(security_.user_secret)) {
      has_sasl ? add_password() : add_certificate();
    }
    if (problem_) return std::unexpected(std::move(*problem_));
    return std::move(text_);
  }

 private:
  void add(std::string_view key, const std::string& value) {
    text_.append(key).append("=").append(property_value(value)).append("\n");
  }

  void refuse(const std::string& why) {
    if (!problem_) problem_ = {.message = "Secret " + opened_ + " " + why};
  }

  bool open(const std::string& name) {
    static const SecretSeen kAbsent;
    const auto at = secrets_.find(name);
    const SecretSeen& seen = at == secrets_.end() ? kAbsent : at->second;
    if (auto why = why_not_shared(name, seen); why && !problem_)
      problem_ = {.message = std::move(*why), .is_transient = seen.is_transient};
    opened_ = name;
    data_ = data_of(seen);
    return !problem_;
  }

  void add_pem(std::string_view property, const std::string& key, const std::string& label) {
    const std::string& pem = data_[key];
    if (!pem.contains(label + "-----") || pem.size() > kLinkPemBytesMax || pem.contains('\0'))
      return refuse("needs the key " + key + " with a PEM " + label + " of at most 256 KiB.");
    add(property, pem);
  }

  // Strimzi and the operator's Users write user.crt, and cert-manager writes tls.crt.
  void add_certificate() {
    const std::string stem =
        data_.contains("tls.crt") && !data_.contains("user.crt") ? "tls" : "user";
    add_pem("ssl.keystore.certificate.chain", stem + ".crt", "CERTIFICATE");
    add_pem("ssl.keystore.key", stem + ".key", "PRIVATE KEY");
  }

  std::string line_at(const std::string& key) {
    std::string value = data_[key];
    value.erase(value.find_last_not_of("\r\n") + 1);
    if (!is_one_line(value)) refuse("needs the key " + key + " with a value of one line.");
    return value;
  }

  void add_oauth_client() {
    if (!open(security_.user_secret)) return;
    add("sasl.mechanism", "OAUTHBEARER");
    add("sasl.oauthbearer.token.endpoint.url", security_.token_url);
    if (data_.contains("ca.crt")) add_pem("https.ca.pem", "ca.crt", "CERTIFICATE");
    std::string jaas =
        "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required";
    const auto add_option = [&](const std::string& key, const std::string& value) {
      if (!value.empty()) jaas += " " + key + "=" + auth::in_jaas_quotes(value);
    };
    for (const char* key : {"clientId", "clientSecret"}) add_option(key, line_at(key));
    add_option("scope", security_.scope);
    for (const auto& [key, value] : security_.extensions) add_option("extension_" + key, value);
    add("sasl.jaas.config", jaas + ";");
  }

  // A Secret without keys is refused, so that it cannot select the brokers' own identity.
  void add_aws_login() {
    add("sasl.mechanism", "AWS_MSK_IAM");
    if (!security_.region.empty()) add("sasl.aws.region", security_.region);
    if (security_.user_secret.empty() || !open(security_.user_secret)) return;
    add("sasl.aws.access.key.id", line_at("AWS_ACCESS_KEY_ID"));
    add("sasl.aws.secret.access.key", line_at("AWS_SECRET_ACCESS_KEY"));
    if (data_.contains("AWS_SESSION_TOKEN"))
      add("sasl.aws.session.token", line_at("AWS_SESSION_TOKEN"));
  }

  // A value with several lines may be a private key, which must not be sent as a password.
  void add_password() {
    std::string user = security_.username;
    if (user.empty()) user = data_["username"];
    if (user.empty()) user = user_in_jaas(data_["sasl.jaas.config"]);
    std::string password = data_[security_.password_key];
    for (std::string* each : {&user, &password}) each->erase(each->find_last_not_of("\r\n") + 1);
    if (!is_one_line(user))
      return refuse("names no user. Set spec.source.authentication.username.");
    if (!is_one_line(password))
      return refuse("needs the key " + security_.password_key + " with a password of one line.");
    const bool is_plain = security_.type == "plain";
    const char* scram = security_.type == "scram-sha-256" ? "SCRAM-SHA-256" : "SCRAM-SHA-512";
    add("sasl.mechanism", is_plain ? "PLAIN" : scram);
    add("sasl.jaas.config", std::string("org.apache.kafka.common.security.") +
                                (is_plain ? "plain.Plain" : "scram.Scram") +
                                "LoginModule required username=" + auth::in_jaas_quotes(user) +
                                " password=" + auth::in_jaas_quotes(password) + ";");
  }

  const LinkSecurity& security_;
  const std::map<std::string, SecretSeen>& secrets_;
  std::string opened_;  // This Secret's contents are in `data_`.
  SecretData data_;
  std::string text_;
  std::optional<CredentialsProblem> problem_;
};

}  // namespace

std::expected<std::string, CredentialsProblem> link_properties(
    const LinkSpec& spec, const std::map<std::string, SecretSeen>& secrets) {
  return LinkProperties(spec.security, secrets).make(spec.settings.source);
}

}  // namespace kube
