#include "broker/telemetry/subscriptions.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string_view>

#include "common/base/bytes.h"
#include "common/base/crc32c.h"
#include "common/base/text.h"

namespace broker::telemetry {
namespace {

// A client without a subscription asks again after this time, as it does with Kafka.
constexpr std::int32_t kUnsubscribedIntervalMs = 300'000;

}  // namespace

Requested requested_of(const std::vector<config::ClientSubscription>& subscriptions,
                       const config::ClientAttributes& client) {
  std::set<std::string_view> prefixes;
  std::optional<std::int32_t> interval_ms;
  for (const config::ClientSubscription& each : subscriptions) {
    if (!each.match.matches(client)) continue;
    prefixes.insert(each.metric_prefixes.begin(), each.metric_prefixes.end());
    interval_ms = std::min(each.interval_ms, interval_ms.value_or(each.interval_ms));
  }
  // Clients take * for all metrics only if it is the sole prefix.
  if (prefixes.contains("*")) prefixes = {"*"};
  Requested out;
  for (const std::string_view each : prefixes) out.metric_prefixes.emplace_back(each);
  out.interval_ms = interval_ms.value_or(kUnsubscribedIntervalMs);
  const std::string text =
      base::join(out.metric_prefixes, ",") + "," + std::to_string(out.interval_ms);
  out.id = static_cast<std::int32_t>(base::crc32c(base::as_bytes(text)));
  return out;
}

}  // namespace broker::telemetry
