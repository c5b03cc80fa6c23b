// Serves client metrics (KIP-714): it tells clients what to push, and keeps what they push for
// /metrics. Broker owns it, and any thread may call it. It keeps nothing of a client that no
// subscription matches, and has no timer.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "broker/telemetry/client_table.h"
#include "broker/telemetry/subscriptions.h"
#include "common/base/diag.h"
#include "common/base/metric_row.h"
#include "common/base/mutex.h"
#include "common/base/random.h"
#include "common/config/broker_config.h"
#include "common/io/clock.h"
#include "common/io/net.h"
#include "common/meta/delta.h"
#include "common/wire/error_code.h"

namespace wire {
struct GetTelemetrySubscriptionsResponse;
struct PushTelemetryRequest;
}  // namespace wire

namespace broker {

class ClientMetrics {
 public:
  // The client that sent a request.
  struct Sender {
    std::string_view user;
    std::string_view client_id;
    std::string_view software_name;
    std::string_view software_version;
    const io::Address& address;
  };
  struct Stats {
    std::uint64_t pushes = 0;
    std::uint64_t pushes_refused = 0;
    std::uint64_t series_dropped = 0;
    std::uint64_t clients = 0;
    std::uint64_t series = 0;
  };

  // The references outlive this object.
  ClientMetrics(const config::BrokerConfig& config, io::Clock& clock, base::Diag& diag,
                base::Random random);

  void on_change(const meta::Image& image, const meta::Delta& delta);

  // A client that has no instance ID yet sends zero, and gets a new one.
  wire::GetTelemetrySubscriptionsResponse subscription_of(const Sender& sender,
                                                          base::Uuid instance_id);
  wire::ErrorCode push(const Sender& sender, const wire::PushTelemetryRequest& request);

  // Returns the clients' series in Prometheus' text format.
  std::string exposition_text();
  Stats stats();

 private:
  using Subscriptions = std::vector<config::ClientSubscription>;

  telemetry::Requested requested_of(const Sender& sender, base::Uuid instance_id);
  wire::ErrorCode admit(const Sender& sender, const wire::PushTelemetryRequest& request,
                        std::int32_t interval_ms);
  wire::ErrorCode store(const Sender& sender, const wire::PushTelemetryRequest& request);
  void warn(const Sender& sender, std::string_view what, const std::string& why);

  const config::BrokerConfig& config_;
  io::Clock& clock_;
  base::Diag& diag_;

  // Matching, parsing and formatting happen outside the lock.
  base::Mutex mutex_;
  base::Random random_ MOLDAU_GUARDED_BY(mutex_);
  std::shared_ptr<const Subscriptions> subscriptions_ MOLDAU_GUARDED_BY(mutex_);
  telemetry::ClientTable table_ MOLDAU_GUARDED_BY(mutex_);
  Stats stats_ MOLDAU_GUARDED_BY(mutex_);
  base::Instant next_warning_at_ MOLDAU_GUARDED_BY(mutex_);
};

inline constexpr base::MetricRow<ClientMetrics::Stats> kTelemetryCounters[] = {
    {"moldau_telemetry_pushes_total", "Pushes of client metrics that were accepted.",
     &ClientMetrics::Stats::pushes},
    {"moldau_telemetry_pushes_refused_total",
     "Pushes of client metrics that were too early, too large, malformed or from one client too "
     "many.",
     &ClientMetrics::Stats::pushes_refused},
    {"moldau_telemetry_series_dropped_total",
     "Pushed series that exceeded a limit or had an unsupported type.",
     &ClientMetrics::Stats::series_dropped}};
inline constexpr base::MetricRow<ClientMetrics::Stats> kTelemetryGauges[] = {
    {"moldau_telemetry_clients", "Clients that push their metrics to this broker.",
     &ClientMetrics::Stats::clients},
    {"moldau_telemetry_series", "Series of client metrics that this broker keeps.",
     &ClientMetrics::Stats::series}};

}  // namespace broker
