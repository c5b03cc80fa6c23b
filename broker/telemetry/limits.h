// The fixed bounds on client metrics. The configs moldau.telemetry.* and telemetry.max.bytes have
// the others.
#pragma once

#include <chrono>
#include <cstddef>

namespace broker::telemetry {

// Parsing takes many times the memory of its input, so a larger metric is dropped unparsed.
inline constexpr std::size_t kMetricBytesMax = 128 << 10;
// This bounds the CPU time and memory of a push. Its fields, points and labels count as entries, as
// does each kBytesPerEntry of its series' texts. A push with more entries is too large.
inline constexpr std::size_t kPushEntriesMax = 100'000;
inline constexpr std::size_t kBytesPerEntry = 64;
// A series whose name and labels are longer together is dropped.
inline constexpr std::size_t kSeriesBytesMax = 768;
// Prometheus can be set to refuse a whole page for one series with many labels. Such a series is
// dropped.
inline constexpr std::size_t kSeriesLabelsMax = 16;
// Client IDs, user names and software names are cut to this size in labels.
inline constexpr std::size_t kIdentityBytesMax = 128;
// A client's series stay for three push intervals, but at least this long, so that a scrape sees
// them.
inline constexpr std::chrono::seconds kRetentionMin{60};
// A limit that is reached affects every push, so the log has at most one warning in this time.
inline constexpr std::chrono::seconds kWarningInterval{60};

}  // namespace broker::telemetry
