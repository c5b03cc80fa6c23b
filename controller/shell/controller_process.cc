#include "controller/shell/controller_process.h"

#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <functional>
#include <latch>
#include <list>
#include <utility>

#include "common/config/http_tls.h"
#include "common/config/security_config.h"
#include "common/control/quorum_client.h"
#include "common/host/descriptor_limit.h"
#include "common/host/disk/posix_disk.h"
#include "common/host/entropy.h"
#include "common/host/node_exit.h"
#include "common/host/reactor/reactor_pool.h"
#include "common/host/reactor/shared_port.h"
#include "common/host/reactor/signals.h"
#include "common/host/reactor/socket_address.h"
#include "common/host/rpc/grpc_rpc.h"
#include "common/host/tls/tls_hello.h"
#include "common/host/tls/tls_net.h"
#include "common/host/tls/tls_stream.h"
#include "common/host/tls/tls_watch.h"
#include "controller/controller.h"
#include "controller/shell/audit.h"
#include "controller/shell/controller_config.h"
#include "controller/shell/controller_pages.h"
#include "controller/shell/tool_session.h"

namespace controller::shell {
namespace {

constexpr std::size_t kDescriptorsMax = 8192;
constexpr std::size_t kToolsMax = 64;  // connections; more are closed at once

class Process {
 public:
  Process(const config::BrokerConfig& config, base::Diag& diag, host::SystemClock& clock)
      : config_(config),
        diag_(diag),
        clock_(clock),
        random_(host::system_seed()),
        pool_({.reactors = 1,
               .reactor = {.connections_max = kToolsMax, .diag = &diag},
               .blocking = {.threads_max = 4}}),
        grpc_(pool_[0]),
        port_(pool_[0], [this](host::Descriptor socket,
                               std::byte first) { serve(std::move(socket), first); }),
        controller_(Seams{.disk = disk_,
                          .executor = pool_[0],
                          .clock = clock,
                          .diag = diag,
                          .rpc = grpc_.server(),
                          .random = random_.split("controller"),
                          .connect = [this](std::int32_t,
                                            const io::Address& address) { return dial(address); }},
                    with_end(controller_config(config))),
        pages_(pool_, controller_, diag, config) {}

  int run() {
    if (const auto secured = set_up_security(); !secured)
      return fail(secured.error(), host::kExitBadConfig);
    certificates_.start(pages_.metrics());
    if (auto made = disk_.make_directories(config_.log_dirs.front()); !made) {
      return fail("log.dirs: " + made.error().what);
    }
    host::Signals signals(pool_[0], [this](int number) { on_signal(number); });
    pool_.start();
    const auto http = pages_.start({config_.http_listen.host, config_.http_listen.port},
                                   config_.security->metrics_token_file, certificates_);
    if (!http) {
      pool_.stop();
      return fail("moldau.http.listen: " + http.error().what);
    }
    http_address_ = *http;
    pool_[0].post([this] { start(); });
    ended_.wait();
    // No call begins any more; then nothing that the controller holds runs any more.
    grpc_.stop();
    pages_.stop();
    pool_.stop();
    return exit_code_;
  }

 private:
  std::expected<void, std::string> set_up_security() {
    if (auto checked = check_files(config_); !checked) return checked;
    if (const auto http = certificates_.add_http(config::http_tls(config_.given)); !http)
      return std::unexpected(http.error());
    if (node_tls_ == config::NodeTls::kOff) return {};
    const auto own =
        certificates_.add_node(config_.security->node_tls_folder, base::NodeRole::kController,
                               config_.node_id.value_or(0));
    if (!own) return std::unexpected(own.error());
    own_ = *own;
    audit_.guard(grpc_, pages_.metrics());
    return {};
  }

  std::unique_ptr<io::RpcClient> dial(const io::Address& address) {
    return host::grpc_client(pool_[0], address, {},
                             node_tls_ >= config::NodeTls::kUse ? own_ : nullptr);
  }

  Config with_end(Config config) {
    config.on_broken = [this](const std::string& why) {
      pool_[0].post([this, why] { end(fail(why)); });
    };
    return config;
  }

  int fail(const std::string& message, int code = 1) {
    std::fprintf(stderr, "moldau-controller: %s\n", message.c_str());
    return code;
  }

  // ---- the reactor

  void start() {
    // A signal may have come first, and then the main thread is already stopping the gRPC server.
    if (stopping_) return;
    // It serves from this call on: until it leads it says that it does not.
    controller_.start(config_.log_dirs.front(), [this](io::IoResult<void> started) {
      if (stopping_) return;
      if (!started) return end(fail(started.error().what, host::exit_code_for(started.error())));
      const Stats now = controller_.stats();
      diag_.info("controller", "ready",
                 {{"controller", std::to_string(*config_.node_id)},
                  {"leader", std::to_string(now.leader)},
                  {"cluster", controller_.image()->cluster_id().to_string()},
                  {"grpc", grpc_address_.to_string()},
                  {"http", http_address_.to_string()}});
    });
    grpc_.start_without_port(own_);
    const auto bound = port_.listen({config_.grpc_listen.host, config_.grpc_listen.port});
    if (!bound) return end(fail("moldau.grpc.listen: " + bound.error().what));
    grpc_address_ = *bound;
  }

  // A request of Kafka's protocol begins with its size, so with 0. HTTP/2 begins with a letter.
  // Over TLS, only gRPC offers ALPN.
  void serve(host::Descriptor socket, std::byte first) {
    // Descriptors are given lowest first. The metadata log must still get one.
    if (static_cast<std::size_t>(socket.get()) >
        std::min(kDescriptorsMax, host::share_descriptors().connections)) {
      return diag_.warn("controller", "connection rejected: too many connections are open");
    }
    const bool is_tls = first == host::kTlsHello;
    if (is_tls && node_tls_ == config::NodeTls::kOff) {
      return diag_.warn(
          "controller",
          "connection rejected: the peer uses TLS, but moldau.node.tls.location is not set",
          {{"peer", host::peer_address(socket.get()).to_string()}});
    }
    if (!is_tls && node_tls_ == config::NodeTls::kRequire) {
      return audit_.failed_authentication("connection rejected: TLS is required",
                                          host::peer_address(socket.get()).host);
    }
    const bool is_tool =
        is_tls ? host::peek_hello(socket.get()).kind == host::Hello::Kind::kWithoutAlpn
               : first == std::byte{0};
    if (!is_tool) return grpc_.adopt(socket.release(), is_tls);
    const auto accept = [this, is_tls](std::shared_ptr<io::Connection> connection) {
      control::QuorumClient::Addresses members;
      for (const auto& each : config_.controller_quorum_voters)
        members[each.id] = {each.address.host, each.address.port};
      members[*config_.node_id] = connection->local();
      auto quorum = std::make_unique<control::QuorumClient>(
          pool_[0], random_.split("tool"), std::move(members),
          [this](std::int32_t, const io::Address& at) { return dial(at); });
      return tool_session(std::move(connection), std::move(quorum), controller_, clock_,
                          {.executor = is_tls ? &pool_[0] : nullptr,
                           .on_failed = std::bind_front(&Audit::failed_handshake, &audit_),
                           .unfinished = &unfinished_tools_});
    };
    // Every node of the cluster may describe the quorum (cluster::may_call).
    pool_[0].adopt(socket.release(), host::offering({.nodes = is_tls ? own_ : nullptr}, accept));
  }

  void on_signal(int number) {
    if (number == SIGHUP) return;
    if (stopping_) std::_Exit(1);  // asked twice: at once
    end(0);
  }

  void end(int code) {
    if (std::exchange(stopping_, true)) return;
    exit_code_ = code;
    controller_.stop([this] {
      pool_[0].stop_listening();
      ended_.count_down();
    });
  }

  const config::BrokerConfig& config_;
  base::Diag& diag_;
  host::SystemClock& clock_;
  base::Random random_;
  const config::NodeTls node_tls_ = config_.security->node_tls;
  host::TlsWatch certificates_{diag_};
  const host::TlsContext* own_ = nullptr;
  std::list<std::function<void()>> unfinished_tools_;
  host::PosixDisk disk_;
  host::ReactorPool pool_;
  host::GrpcServer grpc_;
  host::SharedPort port_;
  Controller controller_;
  Audit audit_{diag_, controller_, node_tls_};
  ControllerPages pages_;
  io::Address grpc_address_;
  io::Address http_address_;
  bool stopping_ = false;
  int exit_code_ = 0;
  std::latch ended_{1};
};

}  // namespace

int run_controller(const config::BrokerConfig& config, base::Diag& diag, host::SystemClock& clock) {
  return Process(config, diag, clock).run();
}

}  // namespace controller::shell
