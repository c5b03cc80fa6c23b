// The bounds and intervals of cluster links.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

namespace broker {

// ---- fetching

// A response may hold one batch beyond what was asked for, and Kafka accepts requests of 100 MiB by
// default. A larger response ends the connection, and the partition is reported as unavailable.
inline constexpr std::int32_t kSourceResponseBytesMax = 128 << 20;

// ---- forwarding

// ---- following topics, groups and ACLs

// ---- previews and verification

}  // namespace broker
