// What a broker process serves over HTTP: /livez, /readyz, /metrics and /security.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <string>

#include "broker/broker.h"
#include "broker/shell/security/keyring.h"
#include "common/base/mutex.h"
#include "common/host/http/http_admin.h"
#include "common/host/metrics/metrics.h"
#include "common/host/reactor/reactor_pool.h"

namespace broker::shell {

class AdminPages {
 public:
  // Both outlive it.
  AdminPages(host::ReactorPool& pool, base::Diag& diag);
  // The bound address. Port 0 picks one. The pool must run for /livez to be answered well.
  io::IoResult<io::Address> start(const io::Address& address, const std::string& token_file,
                                  const Keyring& keyring);
  // The broker has started, and outlives this: from now on its parts are shown.
  void show(Broker& broker, bool kafka_names);
  host::Metrics& metrics() { return metrics_; }
  void stop();

 private:
  // For at least so long no client has used moldau.former.protocol.
  std::int64_t quiet_seconds();
  void add_ready(std::string name, std::function<std::string(Broker&)> check);

  host::ReactorPool& pool_;
  base::Diag& diag_;
  std::atomic<Broker*> broker_{nullptr};  // null: not started yet
  base::Mutex mutex_;
  std::int64_t former_ended_ MOLDAU_GUARDED_BY(mutex_) = -1;
  std::chrono::steady_clock::time_point quiet_since_ MOLDAU_GUARDED_BY(mutex_);
  host::Metrics metrics_;
  host::Health health_;
  std::unique_ptr<host::HttpAdmin> http_;
};

}  // namespace broker::shell
