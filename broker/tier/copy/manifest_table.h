// The manifests of the tiered partitions that this broker leads, and how far each is copied. The
// copier writes it on the home executor, and any thread may read it.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/base/metric_row.h"
#include "common/base/mutex.h"
#include "common/base/time.h"
#include "common/base/uuid.h"

namespace broker::tier {

struct Manifest;

using PartitionId = std::pair<base::Uuid, std::int32_t>;  // topic ID and partition

struct CopyStatus {
  std::string topic;
  base::Uuid topic_id;
  std::int32_t partition = 0;
  bool is_loaded = false;
  bool is_unreadable = false;  // The last load has failed, and not because of an outage.
  std::uint64_t remote_bytes = 0;
  std::uint64_t remote_segments = 0;
  std::uint64_t lag_bytes = 0;  // are in the local segments that are not copied yet
  std::int64_t lag_ms = 0;      // The oldest closed one has been due for this long.
  std::string error;            // is empty after a success
  base::WallMs failing_since_ms = 0;
};

struct CopyStats {
  using Counter = std::atomic<std::uint64_t>;
  Counter copied_bytes{0};
  Counter copied_segments{0};
  Counter errors{0};
  Counter deleted_objects{0};
  Counter merges{0};
};
inline constexpr base::MetricRow<CopyStats, CopyStats::Counter> kCopyMetrics[] = {
    {"moldau_tier_copied_bytes_total", "Bytes of records that were copied to the bucket.",
     &CopyStats::copied_bytes},
    {"moldau_tier_copied_segments_total", "Segments that were copied to the bucket.",
     &CopyStats::copied_segments},
    {"moldau_tier_copy_errors_total",
     "Failed attempts to load a manifest, copy a segment or delete expired objects.",
     &CopyStats::errors},
    {"moldau_tier_deleted_objects_total", "Objects that were deleted after they left a manifest.",
     &CopyStats::deleted_objects},
    {"moldau_tier_merges_total", "Segments that were written in the place of several small ones.",
     &CopyStats::merges},
};

class ManifestTable {
 public:
  struct Found {
    std::shared_ptr<const Manifest> manifest;  // is null until it is loaded
    std::string error;                         // says why it could not be loaded so far
    bool is_unreadable = false;                // The error is likely to last.
  };
  // A manifest that is missing is then loaded before those that nobody has asked for.
  Found find(const base::Uuid& topic_id, std::int32_t partition);
  std::optional<CopyStatus> status(const base::Uuid& topic_id, std::int32_t partition) const;
  std::vector<CopyStatus> failing() const;
  // Returns the sums of each topic's partitions, with the longest `lag_ms`.
  std::vector<CopyStatus> by_topic() const;

  // Notes that a consumer could not read a partition's objects, and not because of an outage.
  void note_failed_read(const PartitionId& id, const std::string& why, base::WallMs now);
  // Returns the partitions that have had such a read since that time, with its cause as `error`.
  std::vector<CopyStatus> failed_reads(base::WallMs since_ms) const;

  // The copier calls the rest. `wanted` is set first, and runs on the thread that calls find().
  void on_wanted(std::function<void(const PartitionId&)> wanted) { wanted_ = std::move(wanted); }
  void put(const CopyStatus& status, std::shared_ptr<const Manifest> manifest);
  void erase(const PartitionId& id);

 private:
  struct Entry {
    CopyStatus status;
    std::shared_ptr<const Manifest> manifest;
    bool is_wanted = false;
    std::string read_error;
    base::WallMs read_failed_ms = 0;
  };

  std::function<void(const PartitionId&)> wanted_;
  mutable base::Mutex mutex_;
  std::map<PartitionId, Entry> entries_ MOLDAU_GUARDED_BY(mutex_);
};

}  // namespace broker::tier
