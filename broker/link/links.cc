#include "broker/link/links.h"

#include <chrono>
#include <expected>
#include <utility>

#include "broker/link/check/link_checks.h"
#include "broker/link/core/limits.h"
#include "broker/link/failover_losses.h"
#include "broker/link/fetch/mirror_set.h"
#include "broker/link/in_process_net.h"
#include "broker/link/repeat_lookup.h"
#include "broker/link/replaceable_security.h"
#include "broker/link/sync/link_sync.h"
#include "broker/membership/controller_client.h"
#include "broker/membership/loss_reports.h"
#include "broker/membership/registrar.h"
#include "common/meta/reportable_text.h"
#include "proto/link_methods.h"

namespace broker {
namespace {

// News that comes within this time shares a report.
constexpr std::chrono::milliseconds kLinkReportGapMin{10};
constexpr std::chrono::seconds kLinkReportTimeout{3};

LoadSourceSecurity without_security(Node& node) {
  return [&node](const meta::Link&) {
    auto security = std::make_shared<SourceSecurity>();
    for (const auto& reactor : node.reactors) {
      security->nets.emplace_back(std::shared_ptr<void>(), &reactor->net);
    }
    return SourceSecurityPtr(security);
  };
}

}  // namespace

struct Links::Running {
  meta::Link link;
  std::shared_ptr<Traffic> traffic = std::make_shared<Traffic>();
  bool is_loading = false;
  base::Instant load_at{};
  std::string error;           // It says why the credentials cannot be loaded.
  SourceSecurityPtr security;  // The parts exist while this does.
  ReplaceableSecurity credentials;
  std::shared_ptr<LinkClients> forwarder_clients;
  std::shared_ptr<Forwarder> forwarder;
  std::unique_ptr<MirrorSet> mirrors;
  std::unique_ptr<LinkSync> sync;
  std::unique_ptr<FirstOffsetLookup> first_offsets;
  io::TaskScope scope;

  void stop_parts() {
    if (std::exchange(security, nullptr) == nullptr) return;
    first_offsets = nullptr;
    std::exchange(sync, nullptr)->stop();
    std::exchange(mirrors, nullptr)->stop();
    std::exchange(forwarder, nullptr)->stop();
    forwarder_clients = nullptr;
    // Connections that are still closing must not get the credentials of another source.
    credentials = {};
  }
};

Links::Links(Node& node, LoadSourceSecurity load, io::Net::Accept accept, base::Random random)
    : node_(node),
      load_(load ? std::move(load) : without_security(node)),
      random_(random),
      checks_(std::make_shared<LinkChecks>(node, load_, random_.split("checks"))) {
  const base::NodeIdentity self{node.cluster_id, base::NodeRole::kBroker, node.broker_id.value()};
  if (node.config.controller_quorum_voters.empty())
    in_process_net_ = std::make_unique<InProcessNet>(home(), self, std::move(accept));
  repeats_ = std::make_unique<RepeatLookup>(node, random_.split("repeats"), in_process_net());
}

io::Net* Links::in_process_net() { return in_process_net_.get(); }

io::Net& Links::local_net() { return in_process_net_ ? *in_process_net_ : node_.reactors[0]->net; }

std::shared_ptr<LinkClients> Links::shared_clients(const std::string& link) const {
  const auto found = running_.find(link);
  return found == running_.end() ? nullptr : found->second->forwarder_clients;
}

Links::~Links() = default;

void Links::stop() {
  if (scope_.is_cancelled()) return;
  scope_.cancel();
  report_timer_.cancel();
  checks_->stop();
  for (auto& [name, running] : std::exchange(running_, {})) running->stop_parts();
  if (in_process_net_) in_process_net_->stop_listening();
}

void Links::abandon() {
  stop();
  for (const auto& each : std::exchange(loops_, {})) {
    if (const auto loop = each.lock()) loop->stop();
  }
}

void Links::on_change(meta::ImagePtr after, const meta::Delta& delta) {
  if (scope_.is_cancelled()) return;
  // Hosting repeats an image when it has opened partitions again.
  if (image_ == nullptr || after->offset() >= image_->offset()) image_ = std::move(after);
  if (running_.empty() && image_->links()->empty()) return;
  // The forwarder appends held writes of promoted topics before a deleted link's parts stop.
  for (auto& [name, running] : running_) {
    if (running->forwarder != nullptr) running->forwarder->on_image(*image_);
  }
  follow_settings();
  for (auto& [name, running] : running_) {
    // Every broker reports these, because the link may be deleted before it has a coordinator.
    for (const auto& loss : {loss_by_early_failover(running->link),
                             loss_by_unfinished_reversal(running->link, *image_)}) {
      if (loss) node_.loss_reports->record(*loss);
    }
    if (running->security == nullptr) continue;
    running->mirrors->on_image(*image_, &delta);
    running->sync->on_image(*image_);
  }
  if (!report_timer_.is_set() && !is_reporting_) report_soon();
}

void Links::follow_settings() {
  std::erase_if(running_, [this](const auto& each) {
    if (image_->link(each.first) != nullptr) return false;
    each.second->stop_parts();
    return true;
  });
  auto traffic = std::make_shared<TrafficByLink>();
  for (const auto& [name, link] : *image_->links()) {
    std::unique_ptr<Running>& running = running_[name];
    if (running == nullptr) running = std::make_unique<Running>();
    traffic->emplace(name, running->traffic);
    if (running->link == link) continue;
    const meta::Link before = std::exchange(running->link, link);
    if (before.source != link.source || before.credentials != link.credentials) {
      if (before.source != link.source) running->stop_parts();
      running->scope.spawn(load(*running));
    }
    if (before.bytes_per_second != link.bytes_per_second && running->security != nullptr) {
      running->mirrors->stop();
      start_mirrors(*running);
    }
  }
  traffic_.store(std::move(traffic));
}

// Credentials that become unreadable stay in use, since their files are not replaced all at once.
io::Task<void> Links::load(Running& running) {
  if (std::exchange(running.is_loading, true)) co_return;
  const meta::Link link = running.link;
  const auto loaded =
      co_await io::run_blocking(home(), [read = load_, link] { return read(link); });
  running.is_loading = false;
  if (link.source != running.link.source || link.credentials != running.link.credentials)
    co_return running.scope.spawn(load(running));
  running.load_at = home().now() + kCredentialsInterval;
  const std::string error = loaded ? "" : meta::reportable_text(loaded.error());
  if (std::exchange(running.error, error) != error && !error.empty()) {
    node_.diag.warn("link", "the credentials of a cluster link cannot be loaded",
                    {{"link", link.name}, {"error", error}});
  }
  if (!loaded) co_return;
  running.credentials.replace(*loaded);
  if (running.security != nullptr) co_return;
  running.security = running.credentials.view();
  start_parts(running);
}

void Links::start_parts(Running& running) {
  const std::string& name = running.link.name;
  const auto clients = [&] {
    return std::make_shared<LinkClients>(node_, running.link, running.security,
                                         random_.split("clients " + std::to_string(++starts_)),
                                         kSourceRequestTimeout);
  };
  running.forwarder_clients = clients();
  running.forwarder = std::make_shared<Forwarder>(node_, name, running.forwarder_clients);
  running.forwarder->on_image(*image_);
  running.sync = std::make_unique<LinkSync>(node_, name, clients(),
                                            random_.split("sync " + std::to_string(++starts_)),
                                            [this] { report_soon(); });
  running.first_offsets = std::make_unique<FirstOffsetLookup>(node_, *running.sync);
  start_mirrors(running);
  running.sync->on_image(*image_);
}

void Links::start_mirrors(Running& running) {
  base::Random random = random_.split("mirrors " + std::to_string(++starts_));
  running.mirrors = std::make_unique<MirrorSet>(
      node_, running.link,
      MirrorSet::Parts{
          .clients = std::make_shared<LinkClients>(node_, running.link, running.security,
                                                   random.split("clients"), kSourceRequestTimeout),
          .forwarder = running.forwarder,
          .mirrored_bytes = {running.traffic, &running.traffic->mirrored_bytes},
          .report_soon = [this] { report_soon(); }},
      random, loops_);
  running.mirrors->on_image(*image_, nullptr);
}

void Links::report_soon() {
  has_news_ = true;
  if (!scope_.is_cancelled() && !is_reporting_)
    home().timers().set(report_timer_, reported_at_ + kLinkReportGapMin);
}

void Links::report() {
  if (running_.empty()) return;
  proto::ReportLinksRequest request;
  request.set_broker_id(node_.broker_id.value());
  request.set_broker_epoch(node_.registrar->epoch().value());
  for (auto& [name, running] : running_) {
    if (home().now() >= running->load_at) running->scope.spawn(load(*running));
    auto& link = *request.add_links();
    link.set_name(name);
    link.set_error(running->error);
    if (running->security == nullptr) continue;
    running->mirrors->describe(link);
    if (!running->sync->describe(*link.mutable_sync())) link.clear_sync();
  }
  is_reporting_ = true;
  has_news_ = false;
  reported_at_ = home().now();
  node_.controller->call(proto::methods::kReportLinks, request, kLinkReportTimeout, home(),
                         scope_.guard([this](const auto& reply) {
                           is_reporting_ = false;
                           for (const auto& [name, running] : running_) {
                             if (reply && running->mirrors != nullptr)
                               running->mirrors->on_reported(*reply);
                           }
                           if (has_news_) return report_soon();
                           home().timers().set(report_timer_, reported_at_ + kLinkReportInterval);
                         }));
}

void Links::forward(std::string link, ForwardedWrite write) {
  home().post([this, link = std::move(link), write = std::move(write)]() mutable {
    const auto found = running_.find(link);
    if (found == running_.end() || found->second->forwarder == nullptr) {
      return write.done({.error = wire::ErrorCode::kNotEnoughReplicas,
                         .message = "the cluster link " + link + " is not running on this broker"});
    }
    write.done = [done = std::move(write.done), traffic = found->second->traffic,
                  size = write.batch.size()](ForwardResult result) mutable {
      if (result.error == wire::ErrorCode::kNone && !result.appended_end)
        traffic->forwarded_bytes += size;
      done(std::move(result));
    };
    found->second->forwarder->forward(std::move(write));
  });
}

void Links::look_up_first_offset(FirstOffsetQuery query, io::Executor& back,
                                 std::move_only_function<void(FirstOffset)> done) {
  home().post([this, query = std::move(query), &back, done = std::move(done)]() mutable {
    const bool is_over =
        !query.mirrored.empty() &&
        first_offset_waits_.is_over(query.group, query.mirrored.begin()->first, home().now());
    const FirstOffset expected = is_over ? FirstOffset::kOverdue : FirstOffset::kExpected;
    ask_for_first_offset(std::move(query),
                         [expected, &back, done = std::move(done)](bool is_expected) mutable {
                           const FirstOffset result = is_expected ? expected : FirstOffset::kAbsent;
                           back.post([done = std::move(done), result]() mutable { done(result); });
                         });
  });
}

void Links::ask_for_first_offset(FirstOffsetQuery query, FirstOffsetLookup::Done done) {
  const auto found = running_.find(query.link);
  if (found == running_.end() || query.is_provisional) return done(true);
  const Running& running = *found->second;
  // The link starts soon, unless its credentials cannot be loaded.
  if (running.first_offsets == nullptr)
    return done(running.error.empty() || query.presumes_offset());
  running.first_offsets->run(std::move(query), std::move(done));
}

void Links::check(std::string method, std::string request,
                  std::move_only_function<void(std::string)> done) {
  home().post([checks = checks_, method = std::move(method), request = std::move(request),
               done = std::move(done)]() mutable {
    checks->answer(method, std::move(request), std::move(done));
  });
}

}  // namespace broker
