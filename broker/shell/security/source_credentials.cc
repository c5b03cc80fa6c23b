#include "broker/shell/security/source_credentials.h"

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <optional>
#include <string_view>
#include <utility>

#include "common/auth/cloud_login.h"
#include "common/auth/crypto.h"
#include "common/base/return_if_error.h"
#include "common/base/text.h"
#include "common/client/address.h"
#include "common/config/load/client_properties.h"
#include "common/config/load/properties.h"
#include "common/config/load/text_file.h"
#include "common/host/entropy.h"
#include "common/host/reactor/tcp_connection.h"
#include "common/host/secret_file.h"
#include "common/host/tls/tls_context.h"
#include "common/meta/link_pattern.h"
#include "common/s3/signature.h"

namespace broker::shell {
namespace {

template <class Value>
using OrReason = std::expected<Value, std::string>;

constexpr std::chrono::minutes kUnusedCredentialsLife{1};

// Unlike host::TlsNet, this keeps its TLS context for as long as a connection needs it, because a
// link's credentials may be replaced while a connection is being opened.
class SourceNet final : public io::Net {
 public:
  SourceNet(io::Net& reactor, std::shared_ptr<const host::TlsContext> tls)
      : reactor_(reactor), tls_(std::move(tls)) {}

  io::IoResult<io::Address> listen(const io::Address&, Accept) override {
    return io::io_failure(ENOTSUP, "the network of a cluster link does not listen");
  }
  void stop_listening() override {}
  void connect(const io::Address& address, Connected done) override {
    if (tls_ == nullptr) return reactor_.connect(address, std::move(done));
    reactor_.connect(address, [tls = tls_, server = address.host, done = std::move(done)](
                                  io::IoResult<std::shared_ptr<io::Connection>> made) mutable {
      if (made) static_cast<host::TcpConnection&>(**made).begin_tls(*tls, server);
      const auto both = std::make_shared<Secured>(Secured{tls, done(std::move(made))});
      return std::shared_ptr<io::ConnectionHandler>(both, both->handler.get());
    });
  }

 private:
  struct Secured {
    std::shared_ptr<const host::TlsContext> tls;
    std::shared_ptr<io::ConnectionHandler> handler;
  };

  io::Net& reactor_;
  const std::shared_ptr<const host::TlsContext> tls_;
};

bool is_credentials_name(std::string_view name) {
  const auto is_plain = [](char c) {
    const char letter = base::lower_case_letter(c);
    return (letter >= 'a' && letter <= 'z') || (c >= '0' && c <= '9') || c == '.' || c == '_' ||
           c == '-';
  };
  return name.size() <= 240 && !name.starts_with('.') && std::ranges::all_of(name, is_plain);
}

std::unexpected<std::string> with_hint(const config::ClientPropertyError& error) {
  return std::unexpected(error.hint.empty() ? error.what : error.what + "; " + error.hint);
}

// Opening a pipe could block the thread for ever.
OrReason<std::string> read_regular_file(const std::string& path) {
  std::error_code ignored;
  if (std::filesystem::is_other(path, ignored))
    return std::unexpected("cannot read " + path + ": it is not a regular file");
  return host::read_small_file(path);
}

// Errors quote these values. If a line end is missing, or PEM is in the wrong place, they hold a
// secret.
bool may_hold_misplaced_secret(const config::Property& each) {
  const bool is_read = each.key.starts_with("ssl.") || each.key.starts_with("sasl.") ||
                       auth::is_cloud_login_key(each.key);
  if (is_read && config::is_client_path_key(each.key))
    return each.value.find_first_of("=\n") != std::string::npos || each.value.contains("-----");
  return (each.key == "security.protocol" || each.key.starts_with("sasl.mechanism") ||
          each.key == "ssl.cipher.suites") &&
         each.value.find_first_of("=\n") != std::string::npos;
}

OrReason<config::ClientProperties> parse_credentials(const std::string& text,
                                                     const std::filesystem::path& directory) {
  const auto lines = config::read_properties(config::decoded_text(text));
  if (!lines) return std::unexpected(lines.error());
  config::ClientProperties all;
  for (const config::Property& each : *lines) {
    const std::string line = "line " + std::to_string(each.line);
    if (each.key.empty()) return std::unexpected(line + " begins a section, which is not allowed");
    if (const auto known = config::check_client_key(each.key, true);
        !known && !auth::is_cloud_login_key(each.key))
      return with_hint({line + ": " + known.error().what, known.error().hint});
    if (may_hold_misplaced_secret(each))
      return std::unexpected(line + " has more than a name or a path as its value");
    const bool is_path = config::is_client_path_key(each.key) && !each.value.empty();
    config::put_client_property(all, each.key,
                                is_path ? (directory / each.value).string() : each.value);
  }
  return all;
}

// This keeps whoever may create links from sending the credentials to a server of their choice.
OrReason<void> check_source_is_listed(const config::ClientProperties& all, const meta::Link& link,
                                      bool is_required) {
  const auto servers = all.find("bootstrap.servers");
  if (servers == all.end()) {
    if (!is_required) return {};
    return std::unexpected(
        "bootstrap.servers is missing; it lists the addresses to which these credentials may be "
        "sent");
  }
  const auto listed = client::parse_addresses(servers->second);
  if (!listed) return std::unexpected("bootstrap.servers is not a list of HOST:PORT");
  for (const std::string& text : link.source) {
    const auto is_listed = [&](const io::Address& address) {
      return std::ranges::any_of(*listed, [&](const io::Address& each) {
        return each.port == address.port && base::equals_ignoring_case(each.host, address.host);
      });
    };
    const auto addresses = client::parse_addresses(text);
    if (!addresses || !std::ranges::all_of(*addresses, is_listed))
      return std::unexpected("the link's source " + text + " is not among its bootstrap.servers");
  }
  return {};
}

// Whoever supplies credentials must not use the broker's other secrets, or those of another link.
// Symbolic links are followed, because a Kubernetes Secret cannot create one.
OrReason<void> check_secrets_are_inside(const config::ClientSecurity& settings,
                                        const std::filesystem::path& directory) {
  std::vector<std::string> paths{settings.password_file.value_or(""), settings.token_file};
  if (settings.tls) paths.insert(paths.end(), {settings.tls->keystore, settings.tls->key_file});
  std::erase(paths, "");
  for (const std::string& path : paths) {
    if (path.contains('\0') || path.ends_with(".properties"))
      return std::unexpected("a file of properties cannot be a password, a token or a key");
    const auto inside = std::filesystem::path(path).lexically_relative(directory);
    if (inside.empty() || std::ranges::count(inside, std::filesystem::path("..")) > 0)
      return std::unexpected(path +
                             " is outside of moldau.link.credentials.dir; put the file or a "
                             "symbolic link to it there");
  }
  return {};
}

// Returns a digest of the properties and of all files that the settings use.
OrReason<std::string> credentials_version(const std::string& text,
                                          const config::ClientSecurity& settings,
                                          const auth::CloudLogin& cloud) {
  std::vector<std::string> paths{settings.password_file.value_or(""), settings.token_file};
  if (cloud.oauth) paths.push_back(cloud.oauth->ca_file);
  if (const auto& tls = settings.tls) {
    paths.insert(paths.end(), {tls->keystore, tls->key_file});
    if (tls->trust_pem.empty()) paths.push_back(tls->truststore);
  }
  std::erase(paths, "");
  std::string version = auth::digest(auth::Hash::kSha256, text);
  for (const std::string& path : paths) {
    std::error_code ignored;
    std::vector<std::string> files{path};
    if (std::filesystem::is_directory(path, ignored)) {
      files = {path + "/ca.crt", path + "/tls.crt", path + "/tls.key"};
      std::erase_if(files,
                    [&](const auto& each) { return !std::filesystem::exists(each, ignored); });
    }
    for (const std::string& file : files) {
      const auto bytes = read_regular_file(file);
      if (!bytes) return bytes;
      version = auth::hmac(auth::Hash::kSha256, version, *bytes);
    }
  }
  return version;
}

// The token is read here and not at each authentication, which runs on a reactor.
OrReason<client::Credentials> sasl_credentials(const config::ClientSecurity& settings) {
  const bool has_token = settings.mechanism == auth::Mechanism::kOauthBearer;
  const OrReason<std::string> secret = has_token ? host::read_secret(settings.token_file)
                                       : settings.password_file
                                           ? host::read_secret(*settings.password_file)
                                           : settings.password;
  if (!secret) return std::unexpected(secret.error());
  if (secret->empty())
    return std::unexpected("the password is missing; set sasl.jaas.config or sasl.password.file");
  client::Credentials credentials{.mechanism = *settings.mechanism,
                                  .user = settings.user,
                                  .password = has_token ? "" : *secret,
                                  .entropy = host::system_secret};
  if (has_token) credentials.token = [secret] { return secret; };
  return credentials;
}

// Nothing in the link's file decides where the broker's own identity comes from.
OrReason<s3::CredentialSource> secret_source(const auth::CloudLogin& login,
                                             const SourceCredentials::Options& options) {
  using Kind = s3::CredentialSource::Kind;
  if (const auto& oauth = login.oauth)
    return s3::CredentialSource{.kind = Kind::kOauthClient,
                                .url = oauth->url,
                                .token = oauth->authorization,
                                .scope = oauth->scope};
  if (const auto& aws = *login.aws; !aws.access_key.empty()) {
    const s3::Credentials given{aws.access_key, aws.secret_key, aws.session_token};
    if (!given.is_usable()) return std::unexpected("the AWS keys must not contain spaces");
    return s3::CredentialSource{.kind = Kind::kVariables, .given = given};
  }
  const std::string advice = "set sasl.aws.access.key.id and sasl.aws.secret.access.key, or ";
  if (options.aws_identity_hosts.empty())
    return std::unexpected(advice +
                           "list the source in moldau.link.aws.identity.hosts on the brokers");
  const std::string region = options.cloud.environment("AWS_REGION");
  auto source = s3::choose_source({.region = region.empty() ? "us-east-1" : region,
                                   .environment = options.cloud.environment,
                                   .file_exists =
                                       [](const std::string& path) {
                                         std::error_code ignored;
                                         return std::filesystem::exists(path, ignored);
                                       },
                                   .metadata_endpoint = options.cloud.metadata_endpoint});
  if (source) source->advice = advice + "give the brokers an AWS identity";
  return source;
}

client::Credentials cloud_credentials(const auth::CloudLogin& login,
                                      const std::shared_ptr<host::RenewedCredentials>& renewed,
                                      const std::vector<std::string>& identity_hosts,
                                      const io::Clock& clock) {
  if (login.oauth) {
    return {.mechanism = auth::Mechanism::kOauthBearer,
            .token = [renewed]() -> OrReason<std::string> {
              const auto latest = renewed->latest();
              RETURN_IF_ERROR(latest);
              return latest->token;
            }};
  }
  // Each host is checked, because the source names its other brokers itself.
  return {.sign_for_msk = [aws = *login.aws, renewed, identity_hosts,
                           &clock](const std::string& server) -> OrReason<std::string> {
    // The resolver would end the name at a null byte, and the patterns would not.
    if (aws.access_key.empty() &&
        (server.contains('\0') || !meta::matches_any(identity_hosts, server)))
      return std::unexpected("this host is not in moldau.link.aws.identity.hosts");
    const std::string region = aws.region.empty() ? auth::aws_region_of(server) : aws.region;
    if (region.empty())
      return std::unexpected("the host's name has no region; set sasl.aws.region");
    const auto latest = renewed->latest();
    RETURN_IF_ERROR(latest);
    return s3::sign_for_msk(server, region, *latest, clock.wall_ms());
  }};
}

}  // namespace

struct SourceCredentials::Settings {
  config::ClientSecurity client;  // It has no mechanism if is_cloud().
  auth::CloudLogin cloud;
  bool lists_source = false;

  bool is_cloud() const { return cloud.oauth || cloud.aws; }

  static OrReason<Settings> from(config::ClientProperties all) {
    const std::string protocol = config::client_protocol(all);
    const auto login =
        protocol.starts_with("SASL_") ? auth::read_cloud_login(all) : auth::CloudLogin();
    RETURN_IF_ERROR(login);
    if (login->oauth || login->aws)
      all["security.protocol"] = protocol.substr(protocol.find('_') + 1);
    const auto security = config::client_security(all);
    if (!security) return with_hint(security.error());
    if (login->aws && (!security->tls || security->tls->endpoint_identification.empty()))
      return std::unexpected("AWS_MSK_IAM needs SASL_SSL with verified host names");
    return Settings{*security, *login, all.contains("bootstrap.servers")};
  }
};

SourceCredentials::SourceCredentials(Options options, const io::Clock& clock, base::Diag& diag)
    : options_(std::move(options)), clock_(clock), diag_(diag) {}

SourceCredentials::~SourceCredentials() {
  const base::Lock lock(mutex_);
  for (const auto& [version, each] : loaded_) {
    if (each.renewed) each.renewed->cancel();
  }
}

std::expected<SourceSecurityPtr, std::string> SourceCredentials::load(const meta::Link& link) {
  renew_and_forget();
  if (link.credentials.empty()) return make({}, "")->security;
  if (!is_credentials_name(link.credentials)) {
    return std::unexpected(
        "The name of credentials consists of letters, digits, '.', '_' and '-', and does not begin "
        "with a dot.");
  }
  const std::string path =
      std::filesystem::path(options_.directory) / (link.credentials + ".properties");
  const auto unusable = [&](const std::string& cause) {
    return std::unexpected("The credentials " + link.credentials + " cannot be used: " + cause +
                           (cause.ends_with('?') ? "" : "."));
  };
  const auto text = read_regular_file(path);
  if (!text) return unusable(text.error());
  auto security = load_text(*text, link);
  if (!security) return unusable(path + ": " + security.error());
  return security;
}

OrReason<SourceSecurityPtr> SourceCredentials::load_text(const std::string& text,
                                                         const meta::Link& link) {
  const auto all = parse_credentials(text, options_.directory);
  RETURN_IF_ERROR(all);
  const auto settings = Settings::from(*all);
  RETURN_IF_ERROR(settings);
  const bool must_list = settings->is_cloud() || (options_.is_strict && settings->client.mechanism);
  RETURN_IF_ERROR(check_source_is_listed(*all, link, must_list));
  if (options_.is_strict || settings->is_cloud())
    RETURN_IF_ERROR(check_secrets_are_inside(settings->client, options_.directory));
  // The version is computed first. A file that changes afterwards is then loaded again next time.
  const auto version = credentials_version(text, settings->client, settings->cloud);
  RETURN_IF_ERROR(version);
  base::Lock lock(mutex_);
  if (!loaded_.contains(*version)) {
    lock.unlock();
    const auto made = make(*settings, *version);
    lock.lock();
    RETURN_IF_ERROR(made);
    loaded_.emplace(*version, *made);
  }
  loaded_[*version].asked_at = clock_.now();
  const Loaded loaded = loaded_[*version];
  lock.unlock();
  if (loaded.renewed) {
    loaded.renewed->renew(renewals_);
    RETURN_IF_ERROR(loaded.renewed->await_latest());
  }
  return loaded.security;
}

OrReason<SourceCredentials::Loaded> SourceCredentials::make(const Settings& settings,
                                                            const std::string& version) const {
  const auto security = std::make_shared<SourceSecurity>(SourceSecurity{.version = version});
  Loaded loaded{.security = security};
  const host::TlsContext::Made tls =
      settings.client.tls
          ? host::TlsContext::make(*settings.client.tls, host::TlsContext::Side::kClient)
          : host::TlsContext::Made(nullptr);
  RETURN_IF_ERROR(tls);
  for (io::Net* reactor : options_.reactors)
    security->nets.push_back(std::make_shared<SourceNet>(*reactor, *tls));
  if (settings.is_cloud()) {
    const auto source = secret_source(settings.cloud, options_);
    RETURN_IF_ERROR(source);
    host::HttpTlsOptions trust;
    if (const auto& oauth = settings.cloud.oauth)
      trust = {.ca_pem = oauth->ca_pem, .ca_file = oauth->ca_file};
    loaded.renewed =
        std::make_shared<host::RenewedCredentials>(*source, options_.cloud, trust, clock_, diag_);
    security->credentials =
        cloud_credentials(settings.cloud, loaded.renewed, options_.aws_identity_hosts, clock_);
  } else if (settings.client.mechanism) {
    const auto credentials = sasl_credentials(settings.client);
    RETURN_IF_ERROR(credentials);
    security->credentials = *credentials;
    security->may_go_anywhere = !settings.lists_source;
  }
  if (security->credentials) security->credentials->extensions = settings.cloud.extensions;
  return loaded;
}

// A link keeps its credentials while their files are unreadable, so those are renewed too.
void SourceCredentials::renew_and_forget() {
  const base::Lock lock(mutex_);
  std::erase_if(loaded_, [this](const auto& each) {
    return each.second.security.use_count() == 1 &&
           clock_.now() > each.second.asked_at + kUnusedCredentialsLife;
  });
  for (const auto& [version, each] : loaded_) {
    if (each.renewed && each.security.use_count() > 1) each.renewed->renew(renewals_);
  }
}

}  // namespace broker::shell
