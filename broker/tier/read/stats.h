// What reads from the bucket count for /metrics. Any thread writes and reads it.
#pragma once

#include <atomic>
#include <cstdint>

#include "common/base/metric_row.h"

namespace broker::tier {

struct ReadStats {
  using Count = std::atomic<std::uint64_t>;

  Count read_bytes{0};
  Count errors{0};
  Count damaged{0};
  Count throttled{0};
  Count downloads{0};
  Count downloaded_bytes{0};
  Count hits{0};
  Count misses{0};
  Count unread_evictions{0};
  Count cache_bytes{0};  // is a gauge
};

inline constexpr base::MetricRow<ReadStats, ReadStats::Count> kReadMetrics[] = {
    {"moldau_tier_read_bytes_total", "Bytes of remote records that were read for clients.",
     &ReadStats::read_bytes},
    {"moldau_tier_read_errors_total", "Downloads of records or indexes that failed.",
     &ReadStats::errors},
    {"moldau_tier_read_damaged_total", "Downloads that had damaged records or a damaged index.",
     &ReadStats::damaged},
    {"moldau_tier_read_throttled_total",
     "Reads that had to wait for remote.log.manager.fetch.max.bytes.per.second.",
     &ReadStats::throttled},
    {"moldau_tier_downloads_total", "Downloads of records or indexes that were started.",
     &ReadStats::downloads},
    {"moldau_tier_downloaded_bytes_total", "Bytes of records and indexes that were requested.",
     &ReadStats::downloaded_bytes},
    {"moldau_tier_cache_hits_total", "Reads of remote records that found their chunk in the cache.",
     &ReadStats::hits},
    {"moldau_tier_cache_misses_total", "Reads of remote records that had to start a download.",
     &ReadStats::misses},
    {"moldau_tier_cache_unread_evictions_total",
     "Chunks that left the cache before anybody had read them.", &ReadStats::unread_evictions},
};

}  // namespace broker::tier
