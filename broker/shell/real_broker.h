// A broker over the real seams, with its listeners, its pages and the lines about its start. A
// process of its own has one (broker_process.h), as has the node of `moldau dev`. Made by main's
// thread before any other exists; from start() on it lives on reactor 0 of its pool.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "broker/broker.h"
#include "broker/shell/admin_pages.h"
#include "broker/shell/keyring.h"
#include "broker/shell/listening.h"
#include "common/base/timer_wheel.h"
#include "common/host/posix_disk.h"
#include "common/host/reactor_pool.h"
#include "common/host/system_clock.h"

namespace broker::shell {

class RealBroker {
 public:
  // All outlive it.
  RealBroker(const config::BrokerConfig& config, base::Diag& diag, host::SystemClock& clock);

  // Reads certificates and keys, before open(). What is wrong with them; empty: nothing.
  std::string load_keys();
  // Binds all listeners and starts the reactors and the pages, so that a taken port is said at
  // once. What cannot be had, as a text for people; empty: nothing.
  std::string open();
  // Connects to controllers by `controller`, which goes before this. `ready` comes once clients are
  // served, or with what prevents it; `refused` as Broker::start() says.
  void start(const std::string& cluster_id, io::RpcClient& controller, base::Random random,
             Broker::Done ready, Broker::OnRefused refused);
  // `done` on reactor 0, once everything taken is durable and the listeners are closed.
  void stop(std::function<void()> done);
  // Main's thread, after stop().
  void close();

  host::ReactorPool& pool() { return pool_; }
  const Keyring& keyring() const { return keyring_; }
  host::PosixDisk& disk() { return disk_; }
  AdminPages& pages() { return pages_; }
  Broker& broker() { return *broker_; }  // after start()
  const io::Address& kafka_address() const { return listening_.address(0); }
  const io::Address& http_address() const { return http_address_; }

 private:
  void say_progress();

  const config::BrokerConfig& config_;
  base::Diag& diag_;
  host::SystemClock& clock_;
  host::PosixDisk disk_;
  std::shared_ptr<io::Disk> log_disk_;
  Keyring keyring_{diag_};
  host::ReactorPool pool_;
  std::list<host::TlsNet> tls_nets_;
  Listening listening_;
  std::unique_ptr<Broker> broker_;
  AdminPages pages_;
  base::Timer progress_timer_;
  io::Address http_address_;
  bool stopping_ = false;
};

}  // namespace broker::shell
