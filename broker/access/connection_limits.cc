#include "broker/access/connection_limits.h"

#include <algorithm>

#include "common/config/number.h"
#include "common/config/security_config.h"

namespace broker {

void ConnectionLimits::set(const config::BrokerLayers& layers) {
  const auto limit = [&](std::string_view key) {
    return config::number<std::int32_t>(layers.value(key).value_or("0"));
  };
  const auto overrides =
      config::parse_ip_limits(layers.value("max.connections.per.ip.overrides").value_or(""));
  const base::Lock lock(mutex_);
  total_max_ = limit("max.connections");
  per_address_max_ = limit("max.connections.per.ip");
  rate_max_ = limit("max.connection.creation.rate");
  if (overrides) overrides_ = *overrides;
}

ConnectionLimits::Admission ConnectionLimits::admit(const std::string& address,
                                                    const Quota& of_address, base::Instant now,
                                                    bool is_exempt) {
  const base::Lock lock(mutex_);
  if (!is_exempt && total_ >= total_max_) return {.exceeded = "max.connections"};
  const auto own = overrides_.find(address);
  const auto open = open_.find(address);
  if ((open == open_.end() ? 0 : open->second) >=
      (own == overrides_.end() ? per_address_max_ : own->second))
    return {.exceeded = "max.connections.per.ip"};
  if (of_address) {
    const base::Duration wait = of_address.bucket->try_use(1, of_address.limit, now);
    if (wait > base::Duration())
      return {.exceeded = "connection_creation_rate",
              .wait = std::min<base::Duration>(wait, std::chrono::seconds(1))};
  }
  ++total_;
  ++open_[address];
  return {.wait = is_exempt || rate_max_ == INT32_MAX ? base::Duration()
                                                      : creation_rate_.use(1, rate_max_, now)};
}

void ConnectionLimits::leave(const std::string& address) {
  const base::Lock lock(mutex_);
  --total_;
  if (--open_[address] == 0) open_.erase(address);
}

}  // namespace broker
