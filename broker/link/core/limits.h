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

// Each call holds a few rounds of batches, so further calls get a retriable error.
inline constexpr std::size_t kLinkChecksAtOnceMax = 4;
// The largest cursor fits, beside a link's patterns. A larger request is refused.
inline constexpr std::size_t kLinkCheckRequestBytesMax = 8 << 20;

}  // namespace broker
