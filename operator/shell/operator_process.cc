#include "operator/shell/operator_process.h"

#include <unistd.h>

#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <memory>
#include <optional>
#include <utility>

#include "common/base/mutex.h"
#include "common/host/entropy.h"
#include "common/host/reactor/blocking_pool.h"
#include "common/host/reactor/reactor_pool.h"
#include "common/host/reactor/signals.h"
#include "common/host/unused_code.h"
#include "operator/node/lease.h"
#include "operator/node/loop.h"
#include "operator/shell/kube_http.h"
#include "operator/shell/node_clients.h"
#include "operator/shell/operator_pages.h"
#include "operator/shell/real_issuer.h"

namespace kube {
namespace {

// How long the end may take: finish what is under way, give the Lease up.
constexpr base::Duration kEndTimeout = std::chrono::seconds(15);

// A reconcile makes one HTTP call at a time, and each can have a thread, so a slow gateway or
// worker delays no other call. Threads start only when they are needed.
std::size_t http_threads_max() {
  std::size_t sum = 0;
  for (const ResourceKind& kind : resource_kinds()) sum += kind.reconciles_max;
  return sum;
}

class Process {
 public:
  Process(ProcessOptions options, base::Diag& diag, host::SystemClock& clock)
      : options_(std::move(options)),
        diag_(diag),
        clock_(clock),
        random_(host::system_seed()),
        pool_({.reactors = 1, .reactor = {.diag = &diag}, .blocking = {.threads_max = 4}}),
        api_(options_.access, http_options(), pool_[0], random_.next()),
        lease_api_(options_.access, lease_options(), pool_[0], random_.next()),
        loop_(seams(), config()),
        pages_({.pool = pool_,
                .loop = loop_,
                .api = api_,
                .steady_api = options_.elect ? lease_api_ : api_,
                .leading = [this] { return leading(); },
                .waiting = [this] { return !acting_; },
                .elected = options_.elect},
               diag) {
    if (options_.elect) make_lease();
  }

  int run() {
    host::Signals signals(pool_[0], [this](int number) { on_signal(number); });
    end_limit_.on_fire([this] { ended(); });
    pool_.start();
    const auto http = pages_.start(options_.http);
    if (!http) {
      std::fprintf(stderr, "moldau-operator: cannot listen on the HTTP port: %s\n",
                   http.error().what.c_str());
      std::fflush(nullptr);
      std::_Exit(1);
    }
    diag_.info("operator", "started",
               {{"api", options_.access.to_string()},
                {"http", http->to_string()},
                {"identity", options_.identity}});
    host::unmap_unused_code();
    pool_[0].post([this] { begin(); });
    wait_for_end();
    // Threads may still hold a connection that answers to nobody: nothing here is worth waiting
    // for them.
    std::fflush(nullptr);
    std::_Exit(exit_code_);
  }

 private:
  KubeHttpOptions http_options() const {
    KubeHttpOptions out;
    out.user_agent = options_.user_agent;
    return out;
  }
  // A renewal waits behind no other call, and one that hangs leaves time for the next.
  KubeHttpOptions lease_options() const {
    KubeHttpOptions out = http_options();
    out.threads = 1;
    out.call_timeout = out.connect_timeout = std::chrono::seconds(4);
    out.throttle_wait_max = std::chrono::seconds(1);
    return out;
  }

  Operator::Config config() const {
    Operator::Config out;
    out.namespaces = options_.namespaces;
    if (!options_.image.empty()) out.settings.image = options_.image;
    if (!options_.connect_image.empty()) out.settings.connect_image = options_.connect_image;
    out.settings.pull_secrets = options_.pull_secrets;
    out.settings.maven_image = options_.maven_image;
    out.settings.operator_image = options_.operator_image;
    out.settings.name_space = options_.own_namespace;
    out.settings.assigned_ids = options_.assigned_ids;
    out.settings.issuer = &real_issuer();
    out.instance = options_.identity;
    return out;
  }
  Operator::Seams seams() {
    return {
        .executor = pool_[0],
        .api = api_,
        .clock = clock_,
        .diag = diag_,
        .random = random_.split("operator"),
        .connect =
            [this](const std::string& ns, const std::string& cluster,
                   const std::vector<ControllerAddress>& addresses, const SecretData& identity) {
              return connect(ns + "/" + cluster, addresses, identity);
            },
        .may_write = [this] { return may_write(); },
        .ask_node = std::bind_front(&Process::ask_node, this),
        .send_http = std::bind_front(&Process::send_http, this)};
  }

  std::shared_ptr<io::RpcClient> connect(const std::string& cluster,
                                         std::vector<ControllerAddress> addresses,
                                         const SecretData& identity) {
    if (const auto at = options_.controllers.find(cluster); at != options_.controllers.end()) {
      const bool has_tls = std::ranges::any_of(addresses, &ControllerAddress::has_tls);
      addresses.clear();
      for (const io::Address& each : at->second)
        addresses.push_back(
            {static_cast<std::int32_t>(addresses.size()) + 1, "", each.host, each.port, has_tls});
    }
    return controllers_client(pool_[0], random_.split(cluster + std::to_string(++clients_)),
                              addresses, identity);
  }

  void ask_node(const std::string& pod_ip, std::function<void(std::string)> then) {
    const auto page = std::make_shared<std::string>();
    pool_[0].blocking([page, pod_ip] { *page = fetch_report(pod_ip); },
                      [page, then = std::move(then)] { then(*page); });
  }

  void send_http(HttpTarget target, io::HttpRequest request,
                 std::function<void(io::HttpResult)> then) {
    http_pool_.run([this, target = std::move(target), request = std::move(request),
                    then = std::move(then)]() mutable {
      pool_[0].post([result = send_to(target, request), then = std::move(then)]() mutable {
        then(std::move(result));
      });
    });
  }

  bool may_write() const {
    const ActStats& done = loop_.acted();
    if (options_.dies_after_action &&
        done.applied + done.deleted + done.orders + done.finalizers > 0)
      std::raise(SIGKILL);
    return leading();
  }

  // ---- the reactor

  void make_lease() {
    Lease::Options lease;
    lease.ns = options_.lease_namespace;
    lease.name = "moldau-operator";
    lease.identity = options_.identity;
    lease_ = std::make_unique<Lease>(
        pool_[0], lease_api_, clock_, diag_, random_.split("lease"), std::move(lease),
        [this] { act(); },
        [this] { diag_.warn("operator", "lost leadership; waiting to acquire the Lease again"); });
  }
  bool leading() const { return acting_ && (!lease_ || lease_->leading()); }
  void begin() {
    if (lease_) return lease_->start();
    act();
  }
  void act() {
    if (!std::exchange(acting_, true)) loop_.start();
  }

  void on_signal(int number) {
    if (number == SIGHUP) return;
    if (std::exchange(stopping_, true)) std::_Exit(1);  // asked twice: at once
    diag_.info("operator", "shutting down");
    pool_[0].timers().set(end_limit_, pool_[0].now() + kEndTimeout);
    loop_.stop([this] {
      if (!lease_) return ended();
      lease_->release([this] { ended(); });
    });
  }

  void ended() {
    base::Lock lock(mutex_);
    ended_ = true;
    wake_.notify_one();
  }
  // Main's thread.
  void wait_for_end() {
    base::Lock lock(mutex_);
    wake_.wait(lock, [this] { return ended_; });
  }

  const ProcessOptions options_;
  base::Diag& diag_;
  host::SystemClock& clock_;
  base::Random random_;
  host::ReactorPool pool_;
  host::BlockingPool http_pool_{{.threads_max = http_threads_max(), .follow_caller = false}};
  KubeHttp api_;
  KubeHttp lease_api_;
  std::unique_ptr<Lease> lease_;
  Operator loop_;
  OperatorPages pages_;
  base::Timer end_limit_;
  std::uint64_t clients_ = 0;
  bool acting_ = false;
  bool stopping_ = false;
  int exit_code_ = 0;

  base::Mutex mutex_;
  base::Condition wake_;
  bool ended_ = false;
};

}  // namespace

int run_operator(ProcessOptions options, base::Diag& diag, host::SystemClock& clock) {
  return Process(std::move(options), diag, clock).run();
}

}  // namespace kube
