// What a controller process serves over HTTP: /livez, /readyz, /metrics and /security.
#pragma once

#include <memory>
#include <optional>

#include "common/base/diag.h"
#include "common/config/broker_config.h"
#include "common/host/http/http_admin.h"
#include "common/host/metrics/metrics.h"
#include "common/host/reactor/reactor_pool.h"
#include "common/host/tls/tls_watch.h"
#include "controller/controller.h"

namespace controller::shell {

class ControllerPages {
 public:
  // All outlive it. The controller lives on the pool's first reactor.
  ControllerPages(host::ReactorPool& pool, const Controller& controller, base::Diag& diag,
                  const config::BrokerConfig& config);
  // The bound address. Port 0 picks one. The pool must run.
  io::IoResult<io::Address> start(const io::Address& address, const std::string& token_file,
                                  const host::TlsWatch& certificates);
  host::Metrics& metrics() { return metrics_; }
  void stop();

 private:
  // Nothing when the reactor does not answer.
  std::optional<Stats> stats() const;

  host::ReactorPool& pool_;
  const Controller& controller_;
  base::Diag& diag_;
  const config::BrokerConfig& config_;
  host::Metrics metrics_;
  host::Health health_;
  std::unique_ptr<host::HttpAdmin> http_;
};

}  // namespace controller::shell
