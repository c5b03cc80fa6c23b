#include "broker/telemetry/client_metrics.h"

#include <chrono>
#include <utility>

#include "broker/telemetry/limits.h"
#include "common/meta/reportable_text.h"
#include "common/record/compress.h"
#include "common/wire/msg/get_telemetry_subscriptions_response.h"
#include "common/wire/msg/push_telemetry_request.h"

namespace broker {
namespace {

using telemetry::PayloadError;
using wire::ErrorCode;

std::string identity_label(std::string_view name, std::string_view value) {
  return telemetry::label_text(name, value, telemetry::kIdentityBytesMax);
}

std::expected<telemetry::PushedSeries, PayloadError> series_of_push(
    const wire::PushTelemetryRequest& request, std::size_t size_max) {
  if (request.metrics.size() > size_max) return std::unexpected(PayloadError::kTooLarge);
  if (request.metrics.empty()) return telemetry::PushedSeries();
  const auto codec = static_cast<record::Codec>(request.compression_type);
  const auto payload = record::decompress(codec, request.metrics, size_max);
  if (payload) return telemetry::parse_pushed_series(*payload);
  const bool is_large = payload.error() == record::DecompressError::kTooLarge;
  return std::unexpected(is_large ? PayloadError::kTooLarge : PayloadError::kMalformed);
}

}  // namespace

ClientMetrics::ClientMetrics(const config::BrokerConfig& config, io::Clock& clock, base::Diag& diag,
                             base::Random random)
    : config_(config),
      clock_(clock),
      diag_(diag),
      random_(random),
      subscriptions_(std::make_shared<Subscriptions>()),
      table_({.clients = static_cast<std::size_t>(config.telemetry_max_clients),
              .series = static_cast<std::size_t>(config.telemetry_max_series),
              .series_per_client =
                  static_cast<std::size_t>(config.telemetry_max_series_per_client)}) {}

void ClientMetrics::on_change(const meta::Image& image, const meta::Delta& delta) {
  if (!delta.client_metrics_changed) return;
  auto subscriptions = std::make_shared<Subscriptions>();
  for (const auto& [name, configs] : image.client_metrics_subscriptions()) {
    if (auto subscription = config::ClientSubscription::from(*configs)) {
      subscriptions->push_back(*std::move(subscription));
    } else {
      diag_.warn("telemetry", "a subscription to client metrics is ignored",
                 {{"name", name}, {"why", subscription.error()}});
    }
  }
  const base::Lock lock(mutex_);
  subscriptions_ = std::move(subscriptions);
}

wire::GetTelemetrySubscriptionsResponse ClientMetrics::subscription_of(const Sender& sender,
                                                                       base::Uuid instance_id) {
  if (instance_id.is_zero()) {
    const base::Lock lock(mutex_);
    instance_id = base::Uuid::random(random_);
  }
  telemetry::Requested requested = requested_of(sender, instance_id);
  wire::GetTelemetrySubscriptionsResponse response;
  response.client_instance_id = instance_id;
  response.subscription_id = requested.id;
  using enum record::Codec;
  for (const record::Codec codec : {kZstd, kLz4, kGzip, kSnappy})
    response.accepted_compression_types.push_back(static_cast<std::int8_t>(codec));
  response.push_interval_ms = requested.interval_ms;
  response.telemetry_max_bytes = config_.telemetry_max_bytes;
  // Cumulative sums stay correct when a push is lost or the client turns to another broker.
  response.delta_temporality = false;
  response.requested_metrics = std::move(requested.metric_prefixes);
  return response;
}

ErrorCode ClientMetrics::push(const Sender& sender, const wire::PushTelemetryRequest& request) {
  // Kafka reserves the IDs 0 and 1.
  if (request.client_instance_id <= base::Uuid{0, 1}) return ErrorCode::kInvalidRequest;
  const telemetry::Requested requested = requested_of(sender, request.client_instance_id);
  if (request.subscription_id != requested.id) return ErrorCode::kUnknownSubscriptionId;
  if (request.compression_type < 0 || request.compression_type >= record::kCodecCount)
    return ErrorCode::kUnsupportedCompressionType;
  if (requested.metric_prefixes.empty()) return ErrorCode::kNone;
  ErrorCode error = admit(sender, request, requested.interval_ms);
  if (error == ErrorCode::kNone) error = store(sender, request);
  const base::Lock lock(mutex_);
  ++(error == ErrorCode::kNone ? stats_.pushes : stats_.pushes_refused);
  return error;
}

std::string ClientMetrics::exposition_text() {
  telemetry::ClientsSeries clients;
  {
    const base::Lock lock(mutex_);
    clients = table_.snapshot(clock_.now());
  }
  return telemetry::exposition_text(clients);
}

ClientMetrics::Stats ClientMetrics::stats() {
  const base::Lock lock(mutex_);
  table_.expire(clock_.now());
  stats_.clients = table_.client_count();
  stats_.series = table_.series_count();
  return stats_;
}

telemetry::Requested ClientMetrics::requested_of(const Sender& sender, base::Uuid instance_id) {
  std::shared_ptr<const Subscriptions> subscriptions;
  {
    const base::Lock lock(mutex_);
    subscriptions = subscriptions_;
  }
  return telemetry::requested_of(*subscriptions,
                                 {.instance_id = instance_id.to_string(),
                                  .client_id = sender.client_id,
                                  .software_name = sender.software_name,
                                  .software_version = sender.software_version,
                                  .source_address = sender.address.host,
                                  .source_port = std::to_string(sender.address.port)});
}

ErrorCode ClientMetrics::admit(const Sender& sender, const wire::PushTelemetryRequest& request,
                               std::int32_t interval_ms) {
  using enum telemetry::ClientTable::Admission;
  auto admission = kAdmitted;
  {
    const base::Lock lock(mutex_);
    admission = table_.admit({.instance_id = request.client_instance_id,
                              .user = sender.user,
                              .subscription_id = request.subscription_id,
                              .interval = std::chrono::milliseconds(interval_ms),
                              .is_terminating = request.terminating,
                              .connection = sender.address.to_string()},
                             clock_.now());
  }
  switch (admission) {
    case kAdmitted:
      return ErrorCode::kNone;
    case kTooManyClients:
      warn(sender, "a client's metrics are refused", "moldau.telemetry.max.clients is reached");
      [[fallthrough]];
    case kTooEarly:
      // After this error a client tries again in its next interval.
      return ErrorCode::kThrottlingQuotaExceeded;
    case kTerminated:
    case kOtherUser:
      break;
  }
  return ErrorCode::kInvalidRequest;
}

ErrorCode ClientMetrics::store(const Sender& sender, const wire::PushTelemetryRequest& request) {
  auto pushed = series_of_push(request, static_cast<std::size_t>(config_.telemetry_max_bytes));
  if (!pushed) {
    {
      const base::Lock lock(mutex_);
      table_.abandon(request.client_instance_id);
    }
    const bool is_large = pushed.error() == PayloadError::kTooLarge;
    warn(sender, "a client's metrics are refused",
         is_large ? "they exceed telemetry.max.bytes or have too many entries; subscribe to fewer"
                  : "they are not valid OTLP");
    return is_large ? ErrorCode::kTelemetryTooLarge : ErrorCode::kInvalidRecord;
  }
  telemetry::ClientSeries series{
      .labels = identity_label("client_id", sender.client_id) +
                identity_label("client_instance_id", request.client_instance_id.to_string()),
      .info_labels = identity_label("software_name", sender.software_name) +
                     identity_label("software_version", sender.software_version) +
                     identity_label("source_address", sender.address.host) +
                     identity_label("user", sender.user),
      .series = std::move(pushed->series)};
  std::size_t excess = 0;
  {
    const base::Lock lock(mutex_);
    excess = table_.store(request.client_instance_id, std::move(series));
    stats_.series_dropped += excess + pushed->dropped_count;
  }
  if (excess > 0) {
    warn(sender, "some of a client's metrics are dropped",
         "moldau.telemetry.max.series or moldau.telemetry.max.series.per.client is reached");
  }
  return ErrorCode::kNone;
}

void ClientMetrics::warn(const Sender& sender, std::string_view what, const std::string& why) {
  {
    const base::Lock lock(mutex_);
    if (clock_.now() < next_warning_at_) return;
    next_warning_at_ = clock_.now() + telemetry::kWarningInterval;
  }
  diag_.warn("telemetry", what,
             {{"client_id", meta::reportable_text(sender.client_id, telemetry::kIdentityBytesMax)},
              {"peer", sender.address.to_string()},
              {"why", why}});
}

}  // namespace broker
