// The bounds of restoring one topic.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

namespace broker::tier::undo_limits {

// A segment is read in pieces of this size. One that has several passes through a file.
inline constexpr std::uint64_t kPieceBytes = std::uint64_t{4} << 20U;
// A piece grows until it holds a whole batch. A larger batch counts as damaged.
inline constexpr std::uint64_t kBatchBytesMax = std::uint64_t{256} << 20U;
// So many segments of one piece are copied at once. A larger one is copied alone.
inline constexpr std::size_t kCopiesMax = 8;
// The file leaves this much of its file system free, or the copy waits. At 5%, drop-oldest would
// give up records.
inline constexpr std::uint64_t kFreePercentMin = 6;

// Bytes may be damaged on their way, so an error counts only when it has come this often.
inline constexpr std::uint32_t kAttempts = 4;
inline constexpr std::chrono::milliseconds kRetryFirst{50};
inline constexpr std::chrono::seconds kRetryMax{5};
inline constexpr std::chrono::seconds kControllerTimeout{10};
// Each report is an entry of the metadata log.
inline constexpr std::chrono::seconds kReportEvery{5};
// A restore waits for an upload until it is overdue by this much.
inline constexpr std::int64_t kUploadPatienceMs = 60'000;

// At the default interval, about 400 backups are kept.
inline constexpr std::size_t kBackupsMax = 100'000;
// A folder with a higher number is not a partition's.
inline constexpr std::int32_t kPartitionsMax = 1'000'000;
// Further missing ranges are logged, and one more loss counts them.
inline constexpr std::size_t kLossesMax = 200;
// A retention is lifted if it would delete restored records within this time.
inline constexpr std::int64_t kRetentionMarginMs = 24LL * 3'600'000;

}  // namespace broker::tier::undo_limits
