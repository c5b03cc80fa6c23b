// The log.cleaner.* configs in force on a broker: how it compacts logs. A value.
#pragma once

#include <cstdint>

#include "common/config/broker_config.h"

namespace config {

struct CleanerConfig {
  bool enable = false;
  std::int32_t threads = 0;
  std::int64_t dedupe_buffer_bytes = 0;  // of all threads together
  double buffer_load_factor = 0;
  double io_bytes_per_second_max = 0;  // read and written, all threads together
  std::int64_t backoff_ms = 0;
  bool waits_for_offline_replicas = true;

  static CleanerConfig resolve(const BrokerLayers& layers);
};

}  // namespace config
