#include "common/host/s3/s3_transport.h"

#include <algorithm>
#include <utility>

#include "common/base/backoff.h"
#include "common/host/entropy.h"
#include "common/host/metrics/metrics.h"

namespace host {
namespace {

// Callers try again later, so a few attempts are enough. They keep a thread while they wait.
constexpr unsigned kS3AttemptsMax = 4;
// A request that gets no answer is usually faster on a new connection, so the first attempt of one
// without a large body gives up after this long, and each further attempt waits twice as long.
constexpr std::chrono::seconds kS3FirstIdleTimeout{5};
constexpr std::chrono::seconds kS3ProbeTimeout{3};
constexpr std::chrono::seconds kS3KeepAlive{15};
// A transfer that is slower than this fails, even if it makes progress.
constexpr std::uint64_t kS3BytesPerSecondMin = std::uint64_t{64} << 10U;
// A listing of 1,000 encoded keys of the greatest length fits into this.
constexpr std::size_t kS3DocumentBytesMax = std::size_t{8} << 20U;

bool is_success_status(int status) { return status >= 200 && status < 300; }

}  // namespace

S3Transport::S3Transport(S3Options options, s3::BucketAddress address, s3::CredentialSource source,
                         const io::Clock& clock, base::Diag& diag)
    : options_(std::move(options)),
      address_(std::move(address)),
      clock_(clock),
      bucket_route_(options_, address_.origin,
                    {.tls = {.ca_file = options_.ca_file, .cache = make_http_tls_cache()},
                     .keep_alive = kS3KeepAlive},
                    diag),
      // The token service may be a public one, or the bucket's own server.
      token_route_(options_, source.may_use_proxy() ? source.url : "",
                   {.tls = {.extra_ca_files = {options_.ca_file}}}, diag),
      credentials_(std::move(source), token_route_.make_client(), clock, diag),
      random_(system_seed()) {}

S3Result<io::HttpResponse> S3Transport::call(const S3Call& call) {
  base::Instant deadline;
  for (unsigned failures = 0;; ++failures) {
    const auto credentials = credentials_.get();
    S3Result<io::HttpResponse> result =
        credentials ? attempt(call, *credentials, failures) : std::unexpected(credentials.error());
    if (result) return result;
    // The time for retries begins now, because an attempt that has stalled has used as much.
    if (failures == 0) deadline = clock_.now() + options_.request_timeout;
    const bool is_key_refused = result.error().kind == io::ObjectError::Kind::kWrongKey;
    const bool may_retry =
        !call.is_probe && failures + 1 < kS3AttemptsMax && clock_.now() < deadline &&
        (is_key_refused && credentials ? credentials_.replace(*credentials)
                                       : result.error().is_retriable() && back_off(failures));
    if (!may_retry) {
      if (credentials && (is_key_refused || result.error().kind == io::ObjectError::Kind::kDenied))
        result.error().cause += "; the credentials come from " + credentials_.source().describe();
      return result;
    }
    ++retries_;
  }
}

S3Result<io::HttpResponse> S3Transport::attempt(const S3Call& call,
                                                const s3::Credentials& credentials,
                                                unsigned failures) {
  io::HttpRequest request = s3::sign(call.request, address_, credentials, clock_.wall_ms());
  const bool may_be_slow =
      call.request.method == "POST" || request.body_size() > io::PutObject::kSmallBytesMax;
  request.idle_timeout =
      may_be_slow ? options_.request_timeout
                  : base::doubled(kS3FirstIdleTimeout, failures, options_.request_timeout);
  request.connect_timeout = std::min(request.connect_timeout, options_.request_timeout);
  request.timeout =
      options_.request_timeout + std::chrono::seconds(call.transfer_bytes / kS3BytesPerSecondMin);
  if (call.is_probe) request.timeout = kS3ProbeTimeout;

  S3Result<void> received;
  bool is_streamed = false;
  std::string document;
  request.on_head = [&](const io::HttpResponse& head) {
    document.clear();  // The route may send the request twice.
    is_streamed = call.on_head && is_success_status(head.status);
    if (is_streamed) received = call.on_head(head);
    return received.has_value();
  };
  request.on_body = [&](std::string_view bytes) {
    received_bytes_.fetch_add(bytes.size(), std::memory_order_relaxed);
    if (is_streamed) {
      received = call.on_body(bytes);
    } else if (document.append(bytes).size() > kS3DocumentBytesMax) {
      received = std::unexpected(s3::failure_of({.kind = io::HttpError::Kind::kTooLarge}));
    }
    return received.has_value();
  };
  io::HttpResult response = send(request, call.operation);
  if (!received) return std::unexpected(std::move(received.error()));
  if (!response) return std::unexpected(s3::failure_of(response.error()));
  sent_bytes_ += request.body_size();
  response->body = std::move(document);
  if (!is_success_status(response->status)) return std::unexpected(s3::failure_of(*response));
  if (call.accept) received = call.accept(*response);
  if (!received) return std::unexpected(std::move(received.error()));
  return *std::move(response);
}

io::HttpResult S3Transport::send(const io::HttpRequest& request, S3Operation operation) {
  io::HttpClient& client = borrow_client();
  const base::Instant start = clock_.now();
  io::HttpResult response = client.send(request);
  const base::Duration duration = clock_.now() - start;
  const base::Lock lock(mutex_);
  idle_clients_.push_back(&client);
  requests_[std::to_underlying(operation)].add();
  durations_[std::to_underlying(operation)].record(static_cast<std::uint64_t>(duration.count()));
  return response;
}

io::HttpClient& S3Transport::borrow_client() {
  const base::Lock lock(mutex_);
  if (idle_clients_.empty()) {
    io::HttpClient& client = *clients_.emplace_back(bucket_route_.make_client());
    if (is_cancelled_) client.cancel();
    return client;
  }
  io::HttpClient& client = *idle_clients_.back();
  idle_clients_.pop_back();
  return client;
}

bool S3Transport::back_off(unsigned failures) {
  base::Lock lock(mutex_);
  const base::Duration pause = base::spread(
      base::doubled(options_.first_backoff, failures, options_.request_timeout), random_);
  return !cancelled_.wait_for(lock, pause, [this] { return is_cancelled(); });
}

void S3Transport::cancel() {
  credentials_.cancel();
  const base::Lock lock(mutex_);
  is_cancelled_ = true;
  for (const auto& client : clients_) client->cancel();
  cancelled_.notify_all();
}

void S3Transport::add_metrics(Metrics& metrics) {
  const auto value_of = [](const std::atomic<std::uint64_t>& counter) {
    return [&counter] { return static_cast<double>(counter.load()); };
  };
  constexpr std::array kOperations = {"get", "put", "list", "delete"};
  for (std::size_t i = 0; i < kOperations.size(); ++i) {
    metrics.counter("moldau_s3_requests_total",
                    "HTTP requests to the bucket, including retries and the parts of uploads.",
                    {{"operation", kOperations[i]}}, requests_[i]);
    metrics.histogram("moldau_s3_request_seconds",
                      "Time from sending a request to the bucket until its response is complete.",
                      {{"operation", kOperations[i]}}, durations_[i]);
  }
  metrics.counter("moldau_s3_retries_total", "Requests to the bucket that were tried again.", {},
                  value_of(retries_));
  metrics.counter("moldau_s3_sent_bytes_total", "Bytes that were sent to the bucket.", {},
                  value_of(sent_bytes_));
  metrics.counter("moldau_s3_received_bytes_total", "Bytes that were received from the bucket.", {},
                  value_of(received_bytes_));
}

std::unexpected<s3::Failure> unexpected_response(const io::HttpResponse& response) {
  return std::unexpected(s3::failure_of(response));
}

}  // namespace host
