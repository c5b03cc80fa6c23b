#include "broker/shell/source_credentials.h"

#include <algorithm>
#include <filesystem>
#include <optional>
#include <string_view>

#include "common/auth/crypto.h"
#include "common/base/text.h"
#include "common/client/address.h"
#include "common/config/load/client_properties.h"
#include "common/config/load/properties.h"
#include "common/config/load/text_file.h"
#include "common/host/entropy.h"
#include "common/host/reactor/tcp_connection.h"
#include "common/host/secret_file.h"
#include "common/host/tls/tls_context.h"

namespace broker::shell {
namespace {

template <class Value>
using OrReason = std::expected<Value, std::string>;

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
  const bool is_read = each.key.starts_with("ssl.") || each.key.starts_with("sasl.");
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
    if (const auto known = config::check_client_key(each.key, true); !known)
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
OrReason<void> check_source_is_listed(const config::ClientProperties& all, const meta::Link& link) {
  const auto servers = all.find("bootstrap.servers");
  if (servers == all.end()) return {};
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

// Returns a digest of the properties and of all files that the settings use.
OrReason<std::string> credentials_version(const std::string& text,
                                          const config::ClientSecurity& settings) {
  std::vector<std::string> paths{settings.password_file.value_or(""), settings.token_file};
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

OrReason<SourceSecurityPtr> make_source_security(const config::ClientSecurity& settings,
                                                 const std::vector<io::Net*>& reactors,
                                                 std::string version) {
  SourceSecurity security{.version = std::move(version)};
  const host::TlsContext::Made tls =
      settings.tls ? host::TlsContext::make(*settings.tls, host::TlsContext::Side::kClient)
                   : host::TlsContext::Made(nullptr);
  if (!tls) return std::unexpected(tls.error());
  security.nets.reserve(reactors.size());
  for (io::Net* reactor : reactors)
    security.nets.push_back(std::make_shared<SourceNet>(*reactor, *tls));
  if (settings.mechanism) {
    auto credentials = sasl_credentials(settings);
    if (!credentials) return std::unexpected(credentials.error());
    security.credentials = std::move(*credentials);
  }
  return std::make_shared<const SourceSecurity>(std::move(security));
}

}  // namespace

std::expected<SourceSecurityPtr, std::string> SourceCredentials::load(const meta::Link& link) {
  if (link.credentials.empty()) return make_source_security({}, reactors_, "");
  if (!is_credentials_name(link.credentials)) {
    return std::unexpected(
        "The name of credentials consists of letters, digits, '.', '_' and '-', and does not begin "
        "with a dot.");
  }
  const std::string path = std::filesystem::path(directory_) / (link.credentials + ".properties");
  const auto unusable = [&](const std::string& cause) {
    return std::unexpected("The credentials " + link.credentials + " cannot be used: " + cause +
                           (cause.ends_with('?') ? "" : "."));
  };
  const auto text = read_regular_file(path);
  if (!text) return unusable(text.error());
  const auto all = parse_credentials(*text, directory_);
  if (!all) return unusable(path + ": " + all.error());
  if (const auto listed = check_source_is_listed(*all, link); !listed)
    return unusable(path + ": " + listed.error());
  const auto settings = config::client_security(*all);
  if (!settings) return unusable(path + ": " + with_hint(settings.error()).error());
  // The version is computed first. A file that changes afterwards is then loaded again next time.
  const auto version = credentials_version(*text, *settings);
  if (!version) return unusable(path + ": " + version.error());
  if (SourceSecurityPtr same = find_loaded(*version)) return same;
  auto security = make_source_security(*settings, reactors_, *version);
  if (!security) return unusable(path + ": " + security.error());
  const base::Lock lock(mutex_);
  loaded_[*version] = *security;
  return security;
}

SourceSecurityPtr SourceCredentials::find_loaded(const std::string& version) {
  const base::Lock lock(mutex_);
  std::erase_if(loaded_, [](const auto& each) { return each.second.expired(); });
  const auto found = loaded_.find(version);
  return found == loaded_.end() ? nullptr : found->second.lock();
}

}  // namespace broker::shell
