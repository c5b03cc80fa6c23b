// The bounds of reading and writing the registry's topic, each with its reason.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

namespace gateway {

// A request fails with 50001 or 50002 after this time, before most clients give up.
inline constexpr std::chrono::seconds kSchemaRequestTimeout{25};
// A broker that does not answer for so long is replaced, because the leader may have changed.
inline constexpr std::chrono::seconds kSchemaAttemptTimeout{5};
// The pause after a failed attempt doubles from the first value up to the second.
inline constexpr std::chrono::milliseconds kSchemaPauseMin{10};
inline constexpr std::chrono::milliseconds kSchemaPauseMax{500};

// An idle gateway reads the topic this often, which bounds how long it serves a deleted ID.
inline constexpr std::chrono::seconds kSchemaPollInterval{1};
// The records of one fetch are applied in one turn of the reactor. A larger batch still arrives.
inline constexpr std::int32_t kSchemaFetchBytes = 256 << 10;
// Once the topic has been unreadable for so long, requests that succeed with what is in memory get
// that answer. An election takes less time.
inline constexpr std::chrono::seconds kStaleAnswersAfter{3};
// Metadata with an older leader epoch comes from a broker that lags. If nothing else works for so
// long, it comes from a cluster that was restored from a backup.
inline constexpr std::chrono::seconds kOlderEpochsAfter{10};

// A gateway writes one change at a time. Beyond so many waiting ones, a request fails with 50001.
inline constexpr std::size_t kSchemaWritesQueuedMax = 2000;
// A writer that lost waits so long in a fetch for the winner's batch to be committed.
inline constexpr std::chrono::milliseconds kWinnerWait{100};
// If the leader refuses a sequence number for so long although the log does not grow, the two
// disagree, and the writer begins a new epoch.
inline constexpr std::chrono::seconds kNewEpochAfter{3};
// A write checks the topic's configuration again if the last check is older than this.
inline constexpr std::chrono::seconds kTopicCheckInterval{10};
// A larger batch is compressed, so that it stays below the brokers' default limit of about 1 MiB.
inline constexpr std::size_t kUncompressedBatchBytesMax = 512 << 10;

}  // namespace gateway
