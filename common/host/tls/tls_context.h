// One side of TLS: its certificate, whom it trusts, what it allows. refresh() takes new files in;
// connections keep what they began with. Any thread, but only one refreshes.
#pragma once

#include <openssl/types.h>

#include <atomic>
#include <expected>
#include <memory>
#include <string>

#include "common/base/node_identity.h"
#include "common/base/time.h"
#include "common/config/tls_settings.h"
#include "common/host/descriptor.h"

namespace host {

// The server name by which a node asks another for its node certificate. So one port serves clients
// and nodes, each with their own authority.
inline constexpr const char* kNodeServerName = "node.moldau.invalid";

struct KeyStore;

class TlsContext {
 public:
  enum class Side : std::uint8_t { kServer, kClient, kNode };
  // The error is for people, and names the file or the setting.
  using Made = std::expected<std::shared_ptr<TlsContext>, std::string>;

  static Made make(config::TlsSettings settings, Side side);
  // Of a folder with tls.crt, tls.key and ca.crt.
  static Made of_node(const std::string& folder);

  // True when the files have changed. After an error all stays as it was.
  std::expected<bool, std::string> refresh();

  std::shared_ptr<SSL_CTX> current() const { return current_.load(); }
  // Of the certificates in use, as PEM, its own before the trusted. For the thread that refreshes.
  const std::string& fingerprint() const { return fingerprint_; }
  base::WallMs valid_until() const { return valid_until_; }
  bool checks_host() const {
    return side_ == Side::kClient && !settings_.endpoint_identification.empty();
  }
  // Of Side::kNode. It never changes.
  const std::optional<base::NodeIdentity>& node() const { return node_; }
  // Of Side::kNode, for gRPC, which reads files itself: these hold only what was found good.
  std::string checked_identity_file() const;
  std::string checked_trust_file() const;

 private:
  TlsContext(config::TlsSettings settings, Side side)
      : settings_(std::move(settings)), side_(side) {}
  std::expected<void, std::string> check(const KeyStore& own) const;

  const config::TlsSettings settings_;
  const Side side_;
  std::string in_force_;  // a digest of the files
  std::string fingerprint_;
  std::atomic<std::shared_ptr<SSL_CTX>> current_;
  std::atomic<base::WallMs> valid_until_{0};
  std::optional<base::NodeIdentity> node_;
  Descriptor identity_file_;
  Descriptor trust_file_;
};

}  // namespace host
