// The time for which a request that changes a log waits for the disk and the followers.
#pragma once

#include <chrono>
#include <cstdint>

namespace broker::api {

// Some clients send 0 if no timeout is configured. An immediate timeout would make them send
// records again that are already stored.
inline std::chrono::milliseconds timeout_or_default(std::int32_t timeout_ms) {
  return std::chrono::milliseconds(timeout_ms > 0 ? timeout_ms : 30'000);
}

}  // namespace broker::api
