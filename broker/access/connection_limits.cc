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
  all_max_ = limit("max.connections");
  each_max_ = limit("max.connections.per.ip");
  rate_max_ = limit("max.connection.creation.rate");
  if (overrides) overrides_ = *overrides;
}

ConnectionLimits::Admission ConnectionLimits::admit(const std::string& address,
                                                    const Quota& of_address, base::Instant now) {
  const base::Lock lock(mutex_);
  if (all_ >= all_max_) return {"max.connections"};
  const auto own = overrides_.find(address);
  const auto open = open_.find(address);
  if ((open == open_.end() ? 0 : open->second) >=
      (own == overrides_.end() ? each_max_ : own->second))
    return {"max.connections.per.ip"};
  if (of_address) {
    const base::Duration wait = of_address.bucket->try_use(1, of_address.limit, now);
    if (wait > base::Duration())
      return {"connection_creation_rate", std::min<base::Duration>(wait, std::chrono::seconds(1))};
  }
  ++all_;
  ++open_[address];
  return {.wait = rate_max_ == INT32_MAX ? base::Duration() : made_.use(1, rate_max_, now)};
}

void ConnectionLimits::leave(const std::string& address) {
  const base::Lock lock(mutex_);
  --all_;
  if (--open_[address] == 0) open_.erase(address);
}

}  // namespace broker
