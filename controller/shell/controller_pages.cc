#include "controller/shell/controller_pages.h"

#include <chrono>
#include <string>

#include "common/host/metrics/metrics_page.h"
#include "controller/shell/controller_metrics.h"

namespace controller::shell {
namespace {

constexpr std::chrono::seconds kPatience{2};

}  // namespace

ControllerPages::ControllerPages(host::ReactorPool& pool, const Controller& controller,
                                 base::Diag& diag, const config::BrokerConfig& config)
    : pool_(pool), controller_(controller), diag_(diag), config_(config) {}

std::optional<Stats> ControllerPages::stats() const {
  return host::ask<Stats>(pool_[0], [this] { return controller_.stats(); }, kPatience);
}

io::IoResult<io::Address> ControllerPages::start(const io::Address& address,
                                                 const std::string& token_file,
                                                 const host::TlsWatch& certificates) {
  host::HttpAdminOptions options;
  options.address = address;
  options.tls = certificates.http();
  http_ = std::make_unique<host::HttpAdmin>(options, diag_);
  health_.live("reactor", [this]() -> std::string {
    return host::ask<bool>(
               pool_[0], [] { return true; }, kPatience)
               ? ""
               : "the reactor does not respond";
  });
  health_.ready("metadata log", [this]() -> std::string {
    const auto now = stats();
    if (!now) return "the reactor does not respond";
    return now->failed ? "the metadata log is offline; the controller's log says why" : "";
  });
  health_.ready("quorum", [this]() -> std::string {
    const auto now = stats();
    if (!now) return "the reactor does not respond";
    return now->leader > 0 ? "" : "this controller knows of no active controller";
  });
  health_.serve_on(*http_);
  add_controller_metrics(metrics_, pool_[0], controller_, config_);
  host::add_reactor_metrics(metrics_, pool_[0]);
  host::add_process_metrics(metrics_);
  host::serve_metrics(*http_, metrics_, token_file);
  const auto security = [&certificates](const host::HttpRequest&) {
    return host::HttpReply{200, certificates.report()};
  };
  // The operator reads it without TLS. It has no secrets.
  http_->route("GET", "/security", security, host::HttpAdmin::Plaintext::kAllowed);
  return http_->start();
}

void ControllerPages::stop() {
  if (http_) http_->stop();
}

}  // namespace controller::shell
