#include "broker/link/check/link_checks.h"

#include <optional>
#include <utility>

#include "broker/link/core/limits.h"
#include "broker/link/link_clients.h"
#include "common/client/address.h"
#include "proto/link_check.pb.h"

namespace broker {
namespace {

// Both replies begin with their error, so either can be read from this.
std::string failed_check(wire::ErrorCode code, const std::string& message) {
  proto::VerifyLinkReply reply;
  reply.mutable_error()->set_code(std::to_underlying(code));
  reply.mutable_error()->set_message(message);
  return reply.SerializeAsString();
}

std::expected<meta::Link, std::string> link_to_preview(const std::string& bytes) {
  constexpr auto kInvalid = wire::ErrorCode::kInvalidRequest;
  proto::PreviewLinkRequest request;
  if (!request.ParseFromString(bytes))
    return std::unexpected(failed_check(kInvalid, "The request cannot be parsed."));
  return meta::link_of(request.link());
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

}  // namespace

struct LinkChecks::Call {
  bool is_preview = false;
  std::string request;
  meta::Link link;
  std::move_only_function<void(std::string)> done;
  std::shared_ptr<LinkClients> clients;  // It is null while the credentials are being read.
};

LinkChecks::LinkChecks(Node& node, LoadSourceSecurity load, base::Random random)
    : node_(node), load_(std::move(load)), random_(random) {}

void LinkChecks::answer(std::string_view method, std::string request,
                        std::move_only_function<void(std::string)> done) {
  if (is_stopped_) return;
  if (calls_.size() >= kLinkChecksAtOnceMax) {
    return done(failed_check(wire::ErrorCode::kThrottlingQuotaExceeded,
                             "This broker is busy with other previews or verifications of links."));
  }
  if (request.size() > kLinkCheckRequestBytesMax)
    return done(failed_check(wire::ErrorCode::kInvalidRequest, "The request is too large."));
  const bool is_preview = method == "Node/PreviewLink";
  auto link = is_preview ? link_to_preview(request) : link_to_verify(request, *node_.image());
  if (!link) return done(std::move(link.error()));
  const std::uint64_t id = ++last_call_;
  calls_[id] = std::make_shared<Call>(Call{is_preview, std::move(request), *link, std::move(done)});
  const auto security = std::make_shared<Loaded>();
  home().blocking([load = load_, link = std::move(*link), security] { *security = load(link); },
                  [self = shared_from_this(), id, security] { self->run(id, *security); });
}

void LinkChecks::run(std::uint64_t id, const Loaded& security) {
  if (is_stopped_) return;
  if (!security) return finish(id, failed_check(wire::ErrorCode::kInvalidConfig, security.error()));
  finish(id, failed_check(wire::ErrorCode::kUnsupportedVersion,
                          "This broker cannot preview or verify links."));
}

void LinkChecks::finish(std::uint64_t id, std::string reply) {
  if (is_stopped_) return;
  const std::shared_ptr<Call> call = std::move(calls_.extract(id).mapped());
  call->done(std::move(reply));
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
  }
}

}  // namespace broker
