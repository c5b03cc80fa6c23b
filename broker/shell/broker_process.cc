#include "broker/shell/broker_process.h"

#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <latch>
#include <memory>

#include "broker/shell/real_broker.h"
#include "common/control/quorum_client.h"
#include "common/host/entropy.h"
#include "common/host/node_exit.h"
#include "common/host/reactor/signals.h"
#include "common/host/rpc/grpc_rpc.h"

namespace broker::shell {
namespace {

class Process {
 public:
  Process(const config::BrokerConfig& config, base::Diag& diag, host::SystemClock& clock)
      : config_(config), diag_(diag), random_(host::system_seed()), broker_(config, diag, clock) {}

  int run() {
    host::Signals signals(reactor(), [this](int number) { on_signal(number); });
    if (const auto loaded = broker_.load_keys(); !loaded)
      return fail(loaded.error(), host::kExitBadConfig);
    if (const auto opened = broker_.open(); !opened) return fail(opened.error());
    reactor().post([this] { start(); });
    ended_.wait();
    if (const auto closed = broker_.close(); !closed && exit_code_ == 0)
      return fail(closed.error());
    return exit_code_;
  }

 private:
  host::Reactor& reactor() { return broker_.pool()[0]; }

  int fail(const std::string& message, int code = 1) {
    std::fprintf(stderr, "moldau-broker: %s\n", message.c_str());
    return code;
  }

  // ---- reactor 0

  void start() {
    control::QuorumClient::Addresses addresses;
    for (const config::Voter& voter : config_.controller_quorum_voters) {
      addresses[voter.id] = {voter.address.host, voter.address.port};
    }
    controllers_ = std::make_unique<control::QuorumClient>(
        reactor(), random_.split("controllers"), std::move(addresses),
        [this](std::int32_t, const io::Address& at) {
          return host::grpc_client(reactor(), at, {}, broker_.keyring().to_controllers);
        });
    broker_.start(
        config_.cluster_id.value_or(""), *controllers_, random_.split("broker"),
        [this](io::IoResult<void> started) {
          if (!started)
            return end(fail(started.error().what, host::exit_code_for(started.error())));
          on_ready();
        },
        [this](const std::string& why) {
          end(fail("this broker cannot join the cluster: " + why));
        });
  }

  void on_ready() {
    broker_.pages().metrics().gauge("moldau_controllers_known",
                                    "Controllers whose addresses this broker knows.", {},
                                    [this] { return static_cast<double>(controllers_->known()); });
    diag_.info("broker", "ready",
               {{"broker", std::to_string(broker_.broker().node().broker_id.value())},
                {"kafka", broker_.kafka_address().to_string()},
                {"http", broker_.http_address().to_string()}});
  }

  void on_signal(int number) {
    if (number == SIGHUP) return;
    if (stopping_) std::_Exit(1);  // asked twice: at once
    end(0);
  }

  void end(int code) {
    if (stopping_) return;
    stopping_ = true;
    exit_code_ = code;
    broker_.stop([this] { ended_.count_down(); });
  }

  const config::BrokerConfig& config_;
  base::Diag& diag_;
  base::Random random_;
  RealBroker broker_;
  // Goes first: replies that are still on their way then end while the broker is there.
  std::unique_ptr<control::QuorumClient> controllers_;
  bool stopping_ = false;
  int exit_code_ = 0;
  std::latch ended_{1};
};

}  // namespace

int run_broker(const config::BrokerConfig& config, base::Diag& diag, host::SystemClock& clock) {
  return Process(config, diag, clock).run();
}

}  // namespace broker::shell
