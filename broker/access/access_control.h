// What all connections of a broker are judged by: its listeners, the ACLs, users and quotas in
// force, and the bounds. Any thread.
#pragma once

#include <atomic>
#include <deque>
#include <map>
#include <string>

#include "broker/access/client_traffic.h"
#include "broker/access/connection_limits.h"
#include "broker/access/key_source.h"
#include "broker/access/pending_logins.h"
#include "common/auth/rights.h"
#include "common/base/diag.h"
#include "common/config/security_config.h"
#include "common/meta/delta.h"

namespace broker {

// A listener.
struct Door {
  const config::ListenerSecurity* settings = nullptr;
  KeySource* keys = nullptr;
  bool is_spared = false;  // by the limits on connections: replication must go on
  std::atomic<std::int64_t> former_connections{0};
  std::atomic<std::int64_t> former_connections_ended{0};
  std::atomic<std::int64_t> logins{0};
  std::atomic<std::int64_t> failed_logins{0};
  std::atomic<std::int64_t> denials{0};
  std::atomic<std::int64_t> throttled_ms{0};
};

class Gate {
 public:
  // Nonces follow from `secret`. `keys` are by listener. What is pointed to outlives it.
  Gate(const config::BrokerConfig& config, base::Diag& log, std::size_t reactors,
       std::string secret, const std::map<std::string, KeySource*>& keys);

  // Before anybody is told that the change is in force.
  void on_change(const meta::Image& after, const meta::Delta& delta);
  // Rises when access() is another.
  std::uint64_t version() const { return version_.load(std::memory_order_acquire); }
  std::shared_ptr<const meta::Access> access() const { return access_.load(); }
  auth::Rights rights_of(const std::string& principal, const std::string& host);

  Door& door(std::string_view listener);
  const std::deque<Door>& doors() const { return doors_; }
  std::string new_nonce();

  const config::SecurityConfig& settings;
  const bool is_open = settings.is_open();
  base::Diag& diag;
  Quotas quotas;
  ConnectionLimits connections;
  PasswordChecks passwords;
  ClientTraffic traffic;
  std::vector<PendingLogins> pending;  // by reactor, each for its own thread

 private:
  const config::BrokerConfig& config_;
  const std::string secret_;
  std::deque<Door> doors_;
  std::atomic<std::uint64_t> nonces_{0};
  std::atomic<std::uint64_t> version_{1};
  std::atomic<std::shared_ptr<const meta::Access>> access_{meta::no_access()};
  base::Mutex mutex_;
  std::shared_ptr<const meta::Access> compiled_from_ MOLDAU_GUARDED_BY(mutex_);
  std::shared_ptr<const auth::CompiledAcls> compiled_ MOLDAU_GUARDED_BY(mutex_);
};

}  // namespace broker
