// What a connection does before it takes requests: it negotiates versions and authenticates.
#include <algorithm>
#include <chrono>

#include "common/base/level.h"
#include "common/client/connection.h"
#include "common/wire/api_key.h"
#include "common/wire/msg/api_versions_request.h"
#include "common/wire/msg/moldau_admin_request.h"
#include "common/wire/msg/sasl_authenticate_request.h"
#include "common/wire/msg/sasl_authenticate_response.h"
#include "common/wire/msg/sasl_handshake_request.h"
#include "common/wire/msg/sasl_handshake_response.h"
#include "common/wire/reader.h"

namespace client {
namespace {

// These are the keys from MoldauShareReceive to MoldauShareSubscribe.
constexpr std::int16_t kFirstQueueApiKey = 20002;
constexpr std::int16_t kLastQueueApiKey = 20005;
constexpr std::int16_t kDescribeTiersApiKey = 20007;

const wire::ApiVersionsResponse::ApiVersion* find_api(const wire::ApiVersionsResponse& response,
                                                      std::int16_t api_key) {
  const auto found = std::ranges::find(response.api_keys, api_key,
                                       &wire::ApiVersionsResponse::ApiVersion::api_key);
  return found == response.api_keys.end() ? nullptr : &*found;
}

}  // namespace

// --- versions

void Connection::ask_versions(std::int16_t version, bool is_second_attempt) {
  const wire::ApiVersionsRequest message{.client_software_name = options_->software_name,
                                         .client_software_version = options_->software_version};
  const auto encode = [&](wire::Writer& out, std::int16_t in) { message.encode(out, in); };
  auto request = frame({.api_key = wire::ApiVersionsRequest::kApiKey,
                        .version = version,
                        .answer =
                            [this, version, is_second_attempt](const Try<base::BytesView>& body) {
                              if (body) on_versions(*body, version, is_second_attempt);
                            }},
                       encode);
  if (!request) return fail(std::move(request.error()));
  transmit(std::move(*request));
}

void Connection::on_versions(base::BytesView body, std::int16_t version, bool is_second_attempt) {
  // A broker that does not know the request's version answers in version 0, and lists its own.
  const auto code =
      wire::Reader(body).read_number<wire::ErrorCode>("ApiVersionsResponse.ErrorCode");
  const bool is_too_new = code == wire::ErrorCode::kUnsupportedVersion;
  wire::Reader in(body);
  if (!capabilities_.decode(in, is_too_new ? std::int16_t{0} : version)) {
    fail_as_malformed(in.error());
  } else if (is_too_new && is_second_attempt) {
    fail_as_malformed("it rejected ApiVersions twice");
  } else if (is_too_new) {
    const auto* api = find_api(capabilities_, wire::ApiVersionsRequest::kApiKey);
    ask_versions(std::clamp<std::int16_t>(api == nullptr ? 0 : api->max_version, 0, version), true);
  } else if (code != wire::ErrorCode::kNone) {
    fail(refusal("broker " + address_.to_string(), code));
  } else if (*credentials_) {
    if (is_opening()) state_ = State::kAuthenticating;
    authenticate();
  } else {
    become_open();
  }
}

std::optional<std::int16_t> Connection::common_version(std::int16_t api_key, Versions ours) const {
  const auto* api = find_api(capabilities_, api_key);
  if (api == nullptr) return std::nullopt;
  const std::int16_t best = std::min(api->max_version, ours.max);
  if (best < api->min_version || best < ours.min) return std::nullopt;
  return best;
}

Try<std::int16_t> Connection::choose_version(std::int16_t api_key, Versions ours) const {
  if (const auto version = common_version(api_key, ours)) return *version;
  if (api_key == wire::MoldauAdminRequest::kApiKey) return ours.max;
  const bool is_for_queues = api_key >= kFirstQueueApiKey && api_key <= kLastQueueApiKey;
  // The finalized version can rise while the connection lives, so the broker checks that itself.
  const auto supports = [this](std::int16_t level) {
    return std::ranges::any_of(capabilities_.supported_features, [level](const auto& feature) {
      return feature.name == base::kLevelFeature && feature.max_version >= level;
    });
  };
  if (is_for_queues && supports(base::kQueueLevel)) return ours.max;
  if (api_key == kDescribeTiersApiKey && supports(base::kTierLevel)) return ours.max;
  const std::string name(wire::name(static_cast<wire::ApiKey>(api_key)));
  std::string what = "broker " + address_.to_string();
  if (is_for_queues) {
    what += " does not support " + name +
            ", an API for queues that Apache Kafka and earlier releases of Moldau lack";
  } else if (const auto* api = find_api(capabilities_, api_key)) {
    what += " supports " + name + " in versions " + std::to_string(api->min_version) + " to " +
            std::to_string(api->max_version) + ", none of which this client can use";
  } else {
    what += " does not support " + name;
  }
  return std::unexpected(Error{.what = std::move(what),
                               .retriable = false,
                               .code = wire::ErrorCode::kUnsupportedVersion,
                               .kind = Error::Kind::kUnsupported});
}

// --- authentication

// Sends one request of SASL, which passes the requests that are held.
template <class Response, class Message>
void Connection::ask(const Message& message, Versions versions,
                     void (Connection::*then)(const Response&)) {
  versions.max = Message::kVersionMax;
  const auto version = choose_version(Message::kApiKey, versions);
  if (!version) return fail(version.error());
  auto answer = [this, then, version = *version](const Try<base::BytesView>& body) {
    if (!body) return;
    wire::Reader in(*body);
    if (Response response; response.decode(in, version)) return (this->*then)(response);
    fail_as_malformed(in.error());
  };
  const auto encode = [&](wire::Writer& out, std::int16_t in) { message.encode(out, in); };
  auto request =
      frame({.api_key = Message::kApiKey, .version = *version, .answer = answer}, encode);
  if (!request) return fail(std::move(request.error()));
  transmit(std::move(*request));
}

void Connection::authenticate() {
  renew_at_.reset();
  sasl_ = std::make_shared<SaslClient>(**credentials_);
  // After version 0 of the handshake, tokens would travel outside of Kafka's requests.
  ask(wire::SaslHandshakeRequest{(*credentials_)->mechanism_name()}, {.min = 1},
      &Connection::on_mechanisms);
}

void Connection::on_mechanisms(const wire::SaslHandshakeResponse& response) {
  if (response.error_code == wire::ErrorCode::kNone) return send_token(sasl_->first(address_.host));
  if (response.mechanisms.empty()) {
    return fail_authentication("the listener does not use SASL authentication",
                               "set security.protocol to SSL or PLAINTEXT");
  }
  std::string offered;
  for (const std::string& each : response.mechanisms)
    offered += (offered.empty() ? "" : ", ") + each;
  fail_authentication("the listener does not support " + (*credentials_)->mechanism_name(),
                      "set sasl.mechanism to one of " + offered);
}

void Connection::send_token(const Try<std::optional<std::string>>& token) {
  if (!token) return fail_authentication(token.error().what, token.error().hint);
  if (!*token) return become_open();
  const auto bytes = base::as_bytes(**token);
  ask(wire::SaslAuthenticateRequest{{bytes.begin(), bytes.end()}}, {}, &Connection::on_token);
}

void Connection::on_token(const wire::SaslAuthenticateResponse& response) {
  if (response.error_code != wire::ErrorCode::kNone) {
    const std::string& user = (*credentials_)->user;
    const std::string subject = user.empty() ? "authentication" : "authentication of " + user;
    return fail_authentication(refusal(subject, response.error_code, response.error_message).what,
                               "the broker's log gives the reason");
  }
  if (response.session_lifetime_ms > 0) {
    renew_at_ = executor_.now() + std::chrono::milliseconds(std::min<std::int64_t>(
                                      response.session_lifetime_ms / 4 * 3, INT32_MAX));
  }
  auto next = std::make_shared<Try<std::optional<std::string>>>();
  executor_.blocking([sasl = sasl_, received = std::string(base::as_text(response.auth_bytes)),
                      next] { *next = sasl->next(received); },
                     [weak = weak_from_this(), next] {
                       const auto self = weak.lock();
                       if (self != nullptr && !self->is_broken()) self->send_token(*next);
                     });
}

void Connection::fail_authentication(std::string_view why, std::string hint) {
  // A session cannot change its principal, which new temporary keys of AWS may do.
  if (renewal_ == Renewal::kOnSameSocket && options_->latest_credentials) return connect();
  Error error = error_of(Error::Kind::kAuthentication, why);
  error.hint = std::move(hint);
  error.retriable = false;
  fail(std::move(error));
}

void Connection::become_open() {
  sasl_ = nullptr;
  open_by_.reset();
  // The state changes last, so that a request which is sent meanwhile stays behind the held ones.
  while (!held_.empty()) {
    Request request = std::move(held_.front());
    held_.pop_front();
    transmit(std::move(request));
  }
  if (is_broken()) return;
  state_ = State::kOpen;
  renewal_ = Renewal::kNotBegun;
  for (auto& each : std::exchange(settled_, {})) each();
}

}  // namespace client
