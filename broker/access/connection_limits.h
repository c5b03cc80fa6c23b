// Limits how many connections clients may have and how fast they may open them. Any thread may use
// it.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "broker/access/quotas.h"
#include "common/config/broker_config.h"

namespace broker {

class ConnectionLimits {
 public:
  explicit ConnectionLimits(auth::QuotaWindow window) : creation_rate_(window) {}
  void set(const config::BrokerLayers& layers);

  struct Admission {
    // This names the limit for which the connection must be closed. Without one, the connection
    // counts until leave().
    std::optional<std::string_view> exceeded;
    // The connection waits for this long before it is closed or read from.
    base::Duration wait{};
  };
  // If `is_exempt` is true, only the limits of the address apply.
  Admission admit(const std::string& address, const Quota& of_address, base::Instant now,
                  bool is_exempt = false);
  void leave(const std::string& address);

 private:
  QuotaBucket creation_rate_;
  base::Mutex mutex_;  // It guards the members that follow.
  std::int32_t total_max_ = INT32_MAX;
  std::int32_t per_address_max_ = INT32_MAX;
  std::int32_t rate_max_ = INT32_MAX;
  std::map<std::string, std::int32_t> overrides_;
  std::int32_t total_ = 0;
  std::map<std::string, std::int32_t> open_;
};

}  // namespace broker
