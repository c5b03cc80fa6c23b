// Holds the certificates and key sets that a broker's configuration names. It must outlive the
// reactors.
#pragma once

#include <list>
#include <map>

#include "broker/shell/security/fetched_keys.h"
#include "common/config/broker_config.h"
#include "common/host/tls/tls_stream.h"
#include "common/host/tls/tls_watch.h"

namespace broker::shell {

class Keyring {
 public:
  explicit Keyring(base::Diag& diag) : diag_(diag), certificates_(diag) {}
  // The error is a message for the user.
  std::expected<void, std::string> load(const config::BrokerConfig& config, host::Metrics& metrics);

  const host::TlsWatch& certificates() const { return certificates_; }
  // Returns lines for the page /security. They name each listener that refuses all tokens because
  // it has not got a key. Any thread may call it after load().
  std::string report() const;

  std::vector<host::TlsOffer> offers;  // There is one for each listener.
  std::map<std::string, KeySource*> token_keys;
  // These are null if the connections use plaintext.
  const host::TlsContext* to_brokers = nullptr;
  const host::TlsContext* to_controllers = nullptr;

 private:
  std::expected<void, std::string> load(const config::ListenerSecurity& listener,
                                        bool connects_to_peers);

  base::Diag& diag_;
  host::TlsWatch certificates_;
  std::list<FetchedKeys> key_sets_;
};

}  // namespace broker::shell
