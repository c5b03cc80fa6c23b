#include "broker/shell/access_metrics.h"

namespace broker::shell {

void add_access_metrics(host::Metrics& metrics, const AccessControl& access_control) {
  const auto value = [](const std::atomic<std::int64_t>& count, double unit = 1) {
    return [&count, unit] { return static_cast<double>(count) * unit; };
  };
  for (const Listener& listener : access_control.listeners()) {
    const host::Metrics::Labels labels{{"listener", listener.settings->name}};
    metrics.gauge("moldau_former_protocol_connections",
                  "Connections that would be rejected without moldau.former.protocol, or if nodes "
                  "required TLS.",
                  labels, value(listener.former_connections));
    metrics.counter("moldau_logins_total",
                    "Successful SASL authentications, including re-authentications.", labels,
                    value(listener.authentications));
    metrics.counter("moldau_logins_failed_total", "Failed authentications.", labels,
                    value(listener.failed_authentications));
    metrics.counter("moldau_denials_total",
                    "Times that the authorizer denied access to a resource.", labels,
                    value(listener.denials));
    metrics.counter("moldau_security_changes_total", "Changes of ACLs, passwords and quotas.",
                    labels, value(listener.changes));
    metrics.counter("moldau_quota_throttle_seconds_total",
                    "The time for which quotas throttled clients.", labels,
                    value(listener.throttled_ms, 0.001));
  }
  if (access_control.listeners().empty()) return;
  metrics.alias("moldau_authentications_total", "moldau_logins_total");
  metrics.alias("moldau_authentications_failed_total", "moldau_logins_failed_total");
}

}  // namespace broker::shell
