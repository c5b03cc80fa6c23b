// The certificates and key sets of a broker process, as its configuration names them. Outlives the
// reactors.
#pragma once

#include <list>
#include <map>

#include "broker/shell/fetched_keys.h"
#include "common/config/broker_config.h"
#include "common/host/tls_stream.h"
#include "common/host/tls_watch.h"

namespace broker::shell {

class Keyring {
 public:
  explicit Keyring(base::Diag& diag) : diag_(diag), certificates_(diag) {}
  // The error is for people.
  std::expected<void, std::string> load(const config::BrokerConfig& config, host::Metrics& metrics);

  const host::TlsWatch& certificates() const { return certificates_; }

  std::vector<host::TlsOffer> offers;  // by listener
  std::map<std::string, KeySource*> token_keys;
  // Null: plain.
  const host::TlsContext* to_brokers = nullptr;
  const host::TlsContext* to_controllers = nullptr;

 private:
  std::expected<void, std::string> load(const config::ListenerSecurity& listener, bool dials);

  base::Diag& diag_;
  host::TlsWatch certificates_;
  std::list<FetchedKeys> key_sets_;
};

}  // namespace broker::shell
