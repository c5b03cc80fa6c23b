#include "gateway/shell/command/registry_client.h"

#include <thread>

#include "common/base/base64.h"
#include "common/base/text.h"
#include "common/host/secret_file.h"
#include "common/text/quantity.h"
#include "gateway/http/message.h"

namespace gateway::command {
namespace {

using std::chrono::steady_clock;
using Kind = io::HttpError::Kind;

// A page of the list of schemas can have 200 of the largest ones.
constexpr std::size_t kResponseSizeMax = std::size_t{256} << 20U;
constexpr std::chrono::milliseconds kRetryPause{200};

// These mean that the request has not reached this URL, so that another one can be tried.
bool is_unsent(const io::HttpError& error) {
  return error.kind == Kind::kConnect || error.kind == Kind::kHandshake;
}

// A deletion that is repeated could remove a second version, or report that its subject is gone.
bool may_repeat(const std::string& method, const io::HttpResult& result) {
  if (method == "DELETE") return result && result->status == 429;
  if (!result) return result.error().on_reused_connection && result.error().kind == Kind::kClosed;
  return result->status == 429 || (result->status >= 502 && result->status <= 504);
}

}  // namespace

std::string RegistryReply::message() const {
  const auto text = string_member(body, "message");
  return text ? std::string(base::trim_end(*text, ". "))
              : "the schema registry answered with the status " + std::to_string(status);
}

std::string subject_path(std::string_view subject) {
  return "/subjects/" + http::percent_encode(subject);
}

std::string type_in(const Json& schema) {
  return std::string(string_member(schema, "schemaType").value_or("AVRO"));
}

std::string checked_number(std::string_view option, const std::string& given, bool allows_latest) {
  if (allows_latest && (given.empty() || given == "latest")) return "latest";
  const auto number = text::parse_integer(given);
  if (number && *number > 0 && *number <= INT32_MAX) return std::to_string(*number);
  throw cli::usage_failure(std::string(option) + " " + given + " is not a positive number" +
                           (allows_latest ? " or latest" : ""));
}

RegistryClient::RegistryClient(RegistryAddress address, std::unique_ptr<io::HttpClient> http,
                               std::chrono::milliseconds timeout)
    : address_(std::move(address)), http_(std::move(http)), timeout_(timeout) {}

std::string RegistryClient::address_hint() const {
  return address_.is_guessed ? "this address is a guess; name the registry with --registry URL, "
                               "MOLDAU_REGISTRY or schema.registry.url in a profile"
                             : "check the URL, and whether it needs http or https";
}

std::string RegistryClient::authorization() const {
  if (!address_.basic_credentials.empty())
    return "Basic " + base::to_base64(address_.basic_credentials);
  if (address_.token_file.empty()) return "";
  const auto token = host::read_secret(address_.token_file);
  if (!token) throw cli::Failure("sasl.token.file: " + token.error());
  return "Bearer " + *token;
}

RegistryReply RegistryClient::send(const std::string& method, const std::string& target,
                                   const Json& body) {
  constexpr const char* kType = "application/vnd.schemaregistry.v1+json";
  io::HttpRequest request{
      .method = method,
      .headers = {{"Accept", kType}, {"Confluent-Accept-Unknown-Properties", "true"}},
      .body = body.is_null() ? "" : to_text(body),
      .idle_timeout = timeout_,
      .response_bytes_max = kResponseSizeMax};
  if (!body.is_null()) request.headers.emplace_back("Content-Type", kType);
  if (std::string value = authorization(); !value.empty())
    request.headers.emplace_back("Authorization", std::move(value));
  const auto deadline = steady_clock::now() + timeout_;
  io::HttpResult result;
  for (std::size_t unreachable = 0;;) {
    request.url = url() + target;
    request.timeout = std::chrono::ceil<base::Duration>(deadline - steady_clock::now());
    result = http_->send(request);
    const bool tries_next =
        !result && is_unsent(result.error()) && ++unreachable < address_.urls.size();
    if (!(tries_next || may_repeat(method, result)) ||
        steady_clock::now() + kRetryPause >= deadline)
      break;
    if (!tries_next) unreachable = 0;
    url_index_ = (url_index_ + 1) % address_.urls.size();
    if (result) std::this_thread::sleep_for(kRetryPause);
  }
  if (!result) {
    throw cli::Failure(
        "cannot reach the schema registry at " + url() + ": " + result.error().to_string(),
        result.error().kind == Kind::kUntrustedServer
            ? "give its CA as ssl.ca.location or schema.registry.ssl.ca.location in a profile"
            : address_hint());
  }
  auto parsed = parse_json(result->body);
  const bool is_denied = result->status == 401 || result->status == 403;
  if (!parsed && !is_denied && result->status != 404) {
    throw cli::Failure(url() + " answered with the status " + std::to_string(result->status) +
                           ", and not with the JSON of a schema registry",
                       address_hint());
  }
  return {result->status, parsed ? std::move(*parsed) : Json()};
}

Json RegistryClient::call(const std::string& method, const std::string& target, const Json& body) {
  RegistryReply reply = send(method, target, body);
  if (!reply.is_ok()) throw failure_of(reply);
  return std::move(reply.body);
}

cli::Failure RegistryClient::failure_of(const RegistryReply& reply) const {
  const std::int64_t code = reply.code();
  std::string hint;
  if (reply.status == 401 && address_.withholds_credentials) {
    hint =
        "credentials are not sent to a guessed address without TLS; to send them, add --registry " +
        url();
  } else if (reply.status == 401) {
    hint = "use a profile with sasl.username, sasl.token.file or basic.auth.user.info";
  } else if (code == 40401) {
    hint = "see `moldau schema list`, or create the subject with `moldau schema register`";
  } else if (code == 40402) {
    hint = "`moldau schema describe SUBJECT` lists the versions";
  } else if (code == 42205) {
    hint = "see `moldau schema mode`";
  } else if (code == 42206) {
    hint = "delete the versions that refer to it first";
  } else if (code == 404) {
    hint = address_hint();
  }
  const bool is_rejected = reply.status == 409 || code == 42201;
  return cli::Failure(reply.message() + " (error " + std::to_string(code) + ")", hint,
                      is_rejected ? cli::Exit::kRejectedSchema : cli::Exit::kFailure);
}

// Another cluster's registry would have other schemas under the same IDs.
void RegistryClient::check_cluster(const std::string& cluster_id) {
  if (!address_.is_guessed || cluster_id.empty()) return;
  const RegistryReply reply = send("GET", "/v1/metadata/id");
  const Json* scope = member(reply.body, "scope");
  const Json* clusters = scope != nullptr ? member(*scope, "clusters") : nullptr;
  const auto served =
      clusters != nullptr ? string_member(*clusters, "kafka-cluster") : std::nullopt;
  if (served && !served->empty() && *served != cluster_id)
    throw cli::Failure("the schema registry at " + url() + " serves another cluster",
                       address_hint());
}

}  // namespace gateway::command
