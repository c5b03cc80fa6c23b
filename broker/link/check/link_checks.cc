#include "broker/link/check/link_checks.h"

#include <algorithm>
#include <utility>

#include "broker/link/check/preview.h"
#include "broker/link/check/verification.h"
#include "broker/link/core/limits.h"
#include "broker/link/core/link_preview.h"
#include "common/admin/requests.h"
#include "common/client/address.h"
#include "proto/link_check.pb.h"
#include "proto/link_methods.h"

namespace broker {
namespace {

std::expected<meta::Link, std::string> link_to_preview(const std::string& bytes) {
  constexpr auto kInvalid = wire::ErrorCode::kInvalidRequest;
  proto::PreviewLinkRequest request;
  if (!request.ParseFromString(bytes))
    return std::unexpected(failed_check(kInvalid, "The request cannot be parsed."));
  meta::Link link = meta::link_of(request.link());
  const auto is_address = [](const std::string& text) {
    return text.size() <= kLinkCheckTextBytesMax && client::parse_addresses(text).has_value();
  };
  if (link.source.empty() || link.source.size() > kLinkCheckAddressesMax ||
      !std::ranges::all_of(link.source, is_address)) {
    return std::unexpected(failed_check(kInvalid, "The source must be 1 to " +
                                                      std::to_string(kLinkCheckAddressesMax) +
                                                      " addresses of the form HOST:PORT."));
  }
  const auto lists = {&link.topics, &link.excluded_topics, &link.groups, &link.excluded_groups};
  if (link.name.size() > kLinkCheckTextBytesMax ||
      !std::ranges::all_of(lists,
                           [](const auto* patterns) { return are_check_patterns(*patterns); })) {
    return std::unexpected(failed_check(
        kInvalid,
        "The link has too many patterns, or a name or a pattern that is empty or too long."));
  }
  return link;
}

std::expected<meta::Link, std::string> link_to_verify(const std::string& bytes,
                                                      const meta::Image& image) {
  proto::VerifyLinkRequest request;
  if (!request.ParseFromString(bytes)) {
    return std::unexpected(
        failed_check(wire::ErrorCode::kInvalidRequest, "The request cannot be parsed."));
  }
  if (const meta::Link* link = image.link(request.link())) return *link;
  return std::unexpected(failed_check(wire::ErrorCode::kResourceNotFound,
                                      "The link " + request.link() + " does not exist."));
}

// A caller's reply belongs to another thread, so it must be handed back instead of being dropped.
std::string stopped_check() {
  return failed_check(wire::ErrorCode::kBrokerNotAvailable, "This broker is shutting down.");
}

}  // namespace

struct LinkChecks::Call {
  bool is_preview = false;
  std::string request;
  meta::Link link;
  std::move_only_function<void(std::string)> done;
  std::shared_ptr<LinkClients> clients;  // It is null while the credentials are being read.
  base::Timer timeout;
};

LinkChecks::LinkChecks(Node& node, LoadSourceSecurity load, base::Random random)
    : node_(node), load_(std::move(load)), random_(random) {}

void LinkChecks::answer(std::string_view method, std::string request,
                        std::move_only_function<void(std::string)> done) {
  if (is_stopped_) return done(stopped_check());
  if (calls_.size() >= kLinkChecksAtOnceMax) {
    return done(failed_check(wire::ErrorCode::kThrottlingQuotaExceeded,
                             "This broker is busy with other previews or verifications of links."));
  }
  if (request.size() > kLinkCheckRequestBytesMax)
    return done(failed_check(wire::ErrorCode::kInvalidRequest, "The request is too large."));
  const bool is_preview = method == proto::methods::kPreviewLink.name;
  auto link = is_preview ? link_to_preview(request) : link_to_verify(request, *node_.image());
  if (!link) return done(std::move(link.error()));
  const std::uint64_t id = ++last_call_;
  calls_[id] = std::make_shared<Call>(is_preview, std::move(request), *link, std::move(done));
  calls_[id]->timeout.on_fire(
      [this, id] { home().post([self = shared_from_this(), id] { self->give_up(id); }); });
  home().timers().set(calls_[id]->timeout, home().now() + kLinkCheckTimeout);
  const auto security = std::make_shared<Loaded>();
  home().blocking([load = load_, link = std::move(*link), security] { *security = load(link); },
                  [self = shared_from_this(), id, security] { self->run(id, *security); });
}

void LinkChecks::run(std::uint64_t id, const Loaded& security) {
  if (!calls_.contains(id)) return;
  if (!security)
    return finish(id, failed_check(wire::ErrorCode::kInvalidRequest, security.error()));
  Call& call = *calls_.at(id);
  if (idle_clients_ != nullptr && idle_link_.name == call.link.name &&
      idle_link_.source == call.link.source &&
      idle_clients_->security()->version == (*security)->version) {
    call.clients = std::exchange(idle_clients_, nullptr);
  } else {
    call.clients = std::make_shared<LinkClients>(
        node_, call.link, *security, base::Random(random_.next()), kLinkCheckRequestTimeout);
  }
  CheckCall check{node_, call.link, call.clients};
  auto task = call.is_preview ? preview_link(std::move(check))
                              : verify_link(std::move(check), std::move(call.request));
  const auto reply = std::make_shared<std::string>();
  // The task may end inside a callback of one of its connections, which finish() may destroy.
  io::spawn(admin::store(std::move(task), reply.get()), [self = shared_from_this(), id, reply] {
    if (self->calls_.contains(id))
      self->home().post([self, id, reply] { self->finish(id, std::move(*reply)); });
  });
}

void LinkChecks::finish(std::uint64_t id, std::string reply) {
  const auto entry = calls_.extract(id);
  if (entry.empty()) return;
  Call& call = *entry.mapped();
  if (call.clients != nullptr && call.is_preview) call.clients->shut_down();
  if (call.clients != nullptr && !call.is_preview) {
    close_idle_clients();
    idle_clients_ = call.clients;
    idle_link_ = call.link;
    home().timers().set(idle_timer_, home().now() + kLinkCheckIdleTime);
  }
  call.done(std::move(reply));
}

void LinkChecks::give_up(std::uint64_t id) {
  const auto entry = calls_.extract(id);
  if (entry.empty()) return;
  Call& call = *entry.mapped();
  if (call.clients != nullptr) call.clients->shut_down();
  call.done(failed_check(wire::ErrorCode::kRequestTimedOut,
                         "The source or this cluster answers too slowly."));
}

void LinkChecks::close_idle_clients() {
  idle_timer_.cancel();
  if (const auto clients = std::exchange(idle_clients_, nullptr)) clients->shut_down();
}

void LinkChecks::stop() {
  is_stopped_ = true;
  close_idle_clients();
  for (const auto& [id, call] : std::exchange(calls_, {})) {
    if (call->clients != nullptr) call->clients->shut_down();
    call->done(stopped_check());
  }
}

}  // namespace broker
