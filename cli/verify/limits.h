// The bounds of `moldau cluster verify`, which compares one partition at a time.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

namespace cli {

// A round fetches so many bytes from each replica, or one larger batch. It compares at most so many
// of their records, and the next round fetches the rest again.
inline constexpr std::int32_t kVerifyFetchBytes = 1 << 20;
inline constexpr std::size_t kVerifyRoundRecordsMax = 256 << 10;
// Each suspect key takes 80 bytes. With more of them, the partition is read again for the rest.
inline constexpr std::size_t kSuspectKeysMax = 1 << 20;
// A partition with more replicas is reported as not compared.
inline constexpr std::size_t kVerifiedReplicasMax = 64;
// The report shows the first bytes of so many keys of a partition, and only counts the others.
inline constexpr std::size_t kShownKeysMax = 10;
inline constexpr std::size_t kShownKeyBytesMax = 100;
// A transaction counts as stuck once it has been open on only some replicas for this long.
inline constexpr std::chrono::seconds kStuckTransactionAfter{1};
inline constexpr std::chrono::milliseconds kVerifyReadPause{100};
// A partition's comparison begins with metadata that is at most this old.
inline constexpr std::chrono::seconds kVerifyMetadataAgeMax{1};

}  // namespace cli
