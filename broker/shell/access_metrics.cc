#include "broker/shell/access_metrics.h"

namespace broker::shell {

void add_access_metrics(host::Metrics& metrics, const Gate& gate) {
  const auto value = [](const std::atomic<std::int64_t>& count, double unit = 1) {
    return [&count, unit] { return static_cast<double>(count) * unit; };
  };
  for (const Door& door : gate.doors()) {
    const host::Metrics::Labels labels{{"listener", door.settings->name}};
    metrics.gauge("moldau_former_protocol_connections",
                  "Connections that would be refused without moldau.former.protocol, or if nodes "
                  "required TLS.",
                  labels, value(door.former_connections));
    metrics.counter("moldau_logins_total", "SASL logins that succeeded, renewals too.", labels,
                    value(door.logins));
    metrics.counter("moldau_logins_failed_total", "Logins that were refused.", labels,
                    value(door.failed_logins));
    metrics.counter("moldau_denials_total", "Resources that a request was denied.", labels,
                    value(door.denials));
    metrics.counter("moldau_quota_throttle_seconds_total",
                    "Time that clients were told to wait for their quotas.", labels,
                    value(door.throttled_ms, 0.001));
  }
}

}  // namespace broker::shell
