#include "gateway/api/call.h"

#include <algorithm>
#include <charconv>

#include "common/base/check.h"
#include "common/base/text.h"

namespace gateway {
namespace {

int status_of_refusal(const client::Error& error) {
  using enum wire::ErrorCode;
  constexpr std::pair<wire::ErrorCode, int> kStatuses[] = {
      {kTopicAuthorizationFailed, 403},
      {kGroupAuthorizationFailed, 403},
      {kClusterAuthorizationFailed, 403},
      {kTransactionalIdAuthorizationFailed, 403},
      {kUnknownTopicOrPartition, 404},
      {kUnknownTopicId, 404},
      {kGroupIdNotFound, 404},
      {kResourceNotFound, 404},
      {kTopicAlreadyExists, 409},
      {kNonEmptyGroup, 409},
      {kGroupSubscribedToTopic, 409},
      {kReassignmentInProgress, 409},
      {kMessageTooLarge, 413},
      {kRecordListTooLarge, 413},
      {kThrottlingQuotaExceeded, 429},
      {kUnknownServerError, 502},
      {kUnsupportedVersion, 501},
  };
  for (const auto& [code, status] : kStatuses) {
    if (code == error.code) return status;
  }
  return error.retriable ? 503 : 400;
}

int status_of(const client::Error& error) {
  using enum client::Error::Kind;
  if (error.kind == kAuthentication) return 401;
  if (error.kind == kUnknownPartition || (error.kind == kUnknownBroker && !error.retriable))
    return 404;
  if (error.code != wire::ErrorCode::kNone) return status_of_refusal(error);
  return error.retriable || error.kind == kCancelled ? 503 : 502;
}

}  // namespace

Failure failure_of(const client::Error& error) {
  using enum client::Error::Kind;
  std::string message = error.what;
  if (!error.hint.empty()) {
    message += "; " + error.hint;
  } else if (error.kind == kMayNeedTls || error.kind == kMayNotUseTls ||
             error.kind == kMayNeedAuthentication) {
    message += "; check that the gateway's security.protocol is that of the listener";
  } else if (error.kind == kTlsUntrusted) {
    message += "; check the gateway's ssl.truststore.location";
  }
  message.replace(0, 1, base::to_upper(message.substr(0, 1)));
  if (!message.ends_with('.')) message += '.';
  return {.code = status_of(error), .message = std::move(message)};
}

http::Response json_response(const Json& body, int status) {
  return {.status = status, .body = to_text(body)};
}

const std::string& Call::path(std::string_view name) const {
  const auto found = std::ranges::find(path_parameters, name, &http::Fields::value_type::first);
  CHECK(found != path_parameters.end());
  return found->second;
}

Try<Json> Call::json_body() const {
  if (request.body.empty()) return fail(400, "The request needs a JSON body.");
  auto body = parse_json(request.body);
  if (!body) return fail(400, "The request body is not valid JSON: " + body.error() + ".");
  return std::move(*body);
}

Try<std::int64_t> Call::integer_parameter(std::string_view name, std::int64_t otherwise,
                                          std::int64_t min, std::int64_t max) const {
  const auto text = request.parameter(name);
  if (!text) return otherwise;
  std::int64_t value = 0;
  const auto [end, error] = std::from_chars(text->begin(), text->end(), value);
  if (error == std::errc() && end == text->end() && value >= min && value <= max) return value;
  return fail(400, "The parameter " + std::string(name) + " must be an integer from " +
                       std::to_string(min) + " to " + std::to_string(max) + ".");
}

}  // namespace gateway
