// Reads the credentials of cluster links, which are files of Kafka client properties, and makes the
// networks through which a link reaches its source. Any thread may use it, and it blocks.
#pragma once

#include <expected>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "broker/link/source_security.h"
#include "common/base/mutex.h"
#include "common/host/s3/renewed_credentials.h"

namespace broker::shell {

class SourceCredentials {
 public:
  struct Options {
    std::string directory;
    // These are host::Reactors, which add neither the TLS nor the identity that the brokers use
    // among themselves. They outlive all connections.
    std::vector<io::Net*> reactors;
    std::vector<std::string> aws_identity_hosts;
    bool is_strict = false;  // This is moldau.link.credentials.strict.
    // Its environment and its metadata endpoint give the broker's own AWS identity, and its
    // `make_client` reaches token services.
    host::S3Options cloud;
  };
  // `clock` and `diag` outlive it and all connections.
  SourceCredentials(Options options, const io::Clock& clock, base::Diag& diag);
  ~SourceCredentials();

  // No controller need have validated the link. An error names the file, and quotes no secret.
  // Each call also renews the tokens and the temporary keys that are in use.
  std::expected<SourceSecurityPtr, std::string> load(const meta::Link& link);

 private:
  struct Settings;
  struct Loaded {
    SourceSecurityPtr security;
    std::shared_ptr<host::RenewedCredentials> renewed;  // It is null if the files have the secret.
    base::Instant asked_at{};
  };
  std::expected<SourceSecurityPtr, std::string> load_text(const std::string& text,
                                                          const meta::Link& link);
  std::expected<Loaded, std::string> make(const Settings& settings,
                                          const std::string& version) const;
  void renew_and_forget();

  const Options options_;
  const io::Clock& clock_;
  base::Diag& diag_;
  base::Mutex mutex_;
  // Links ask every few seconds, and opening a keystore or the system's CAs takes many
  // milliseconds. So what is still in use is kept by its version.
  std::map<std::string, Loaded> loaded_ MOLDAU_GUARDED_BY(mutex_);
  // A slow token service must not take the threads that sync the logs.
  host::BlockingPool renewals_;
};

}  // namespace broker::shell
