// How many connections clients may have, and how fast they may make them. Any thread.
#pragma once

#include <map>
#include <string>

#include "broker/access/quotas.h"
#include "common/config/broker_config.h"

namespace broker {

class ConnectionLimits {
 public:
  explicit ConnectionLimits(auth::QuotaWindow window) : made_(window) {}
  void set(const config::BrokerLayers& layers);

  struct Admission {
    std::string_view
        exceeded;           // the name of a limit: it is closed. Empty: it counts, until leave()
    base::Duration wait{};  // before that, or before it is read from
  };
  Admission admit(const std::string& address, const Quota& of_address, base::Instant now);
  void leave(const std::string& address);

 private:
  QuotaBucket made_;
  base::Mutex mutex_;  // guards what follows
  std::int32_t all_max_ = INT32_MAX;
  std::int32_t each_max_ = INT32_MAX;
  std::int32_t rate_max_ = INT32_MAX;
  std::map<std::string, std::int32_t> overrides_;
  std::int32_t all_ = 0;
  std::map<std::string, std::int32_t> open_;
};

}  // namespace broker
