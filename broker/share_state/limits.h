// The bounds of the share coordinator and of the calls to it.
#pragma once

#include <cstddef>
#include <cstdint>

namespace broker::share_state::limits {

// A window has at most 10,000 unfinished records, with finished ones after each. A write that would
// leave more batches fails with INVALID_REQUEST.
inline constexpr std::size_t kBatchesMax = 30'000;
// This is max.message.bytes of __share_group_state, and has room for the largest snapshot.
inline constexpr std::int32_t kRecordBatchBytesMax = 1 << 20;
// A state has so many bytes of reasons for rejections. Further ones are only in the leader's
// memory.
inline constexpr std::size_t kReasonBytesPerStateMax = 64 << 10;

// A shard writes new snapshots and prunes its log early after this many records, and ten for each
// share partition, so that the next coordinator loads quickly.
inline constexpr std::uint64_t kRecordsBetweenSweeps = 50'000;
inline constexpr std::uint64_t kRecordsBetweenSweepsPerState = 10;

// The coordinator keeps the group's ID once for each partition of a request. A request that would
// take more memory than this ends its connection.
inline constexpr std::size_t kRequestBytesMax = 16 << 20;
inline constexpr std::size_t kRequestBytesPerPartition = 1'000;

// Further calls go into the next request. The result of a read is far larger than the others.
inline constexpr std::size_t kCallsPerRequestMax = 200;
inline constexpr std::size_t kReadsPerRequestMax = 16;
inline constexpr std::size_t kBatchBytesPerRequestMax = 600'000;
// A broker handles one request of a connection at a time, and a request is for one group. So each
// reactor opens up to this many connections to another broker. Further calls wait.
inline constexpr std::size_t kConnectionsPerPeerMax = 8;
// The calls spread over all brokers, so a reactor divides this number among its peers, rounding up.
inline constexpr std::size_t kConnectionsPerReactor = 16;

// The leader epoch of a partition is raised by at most this much to reach a stored one, because
// each step is a record in the metadata log. Beyond it, the group's offsets have to be reset.
inline constexpr std::int64_t kLeaderEpochRaiseMax = 100'000;

}  // namespace broker::share_state::limits
