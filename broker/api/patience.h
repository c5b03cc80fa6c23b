// How long a request that changes a log waits for its disk and its followers.
#pragma once

#include <chrono>
#include <cstdint>

namespace broker::api {

// Some clients send 0 when none was set. To time out at once would make them send again what is
// stored.
inline std::chrono::milliseconds patience_of(std::int32_t timeout_ms) {
  return std::chrono::milliseconds(timeout_ms > 0 ? timeout_ms : 30'000);
}

}  // namespace broker::api
