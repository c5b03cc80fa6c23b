// What the two sweeps of the cleanup share: the metadata, the configs, the counters and their
// requests to the bucket. Cleanup owns it, and it is used on one executor.
#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <expected>
#include <functional>
#include <string>
#include <vector>

#include "common/base/diag.h"
#include "common/base/ids.h"
#include "common/config/tier_config.h"
#include "common/io/clock.h"
#include "common/io/object_store.h"
#include "common/io/task.h"
#include "common/meta/image.h"
#include "common/meta/tier/loss.h"

namespace broker::tier {

// Any thread may read these.
struct CleanupStats {
  std::atomic<std::uint64_t> deleted_objects{0};
  std::atomic<std::uint64_t> aborted_uploads{0};
  std::atomic<std::uint64_t> errors{0};
  // These count the topics whose objects wait for deletion, and are 0 on all brokers but one.
  std::atomic<std::uint64_t> deleted_topics{0};
  std::atomic<std::uint64_t> unknown_topics{0};
};

// All of it outlives the cleanup.
struct CleanupSetup {
  io::ObjectStore& store;
  io::Executor& executor;
  const io::Clock& clock;
  base::Diag& diag;
  const config::TierConfig& config;
  base::BrokerId broker_id;
  std::function<meta::ImagePtr()> image;
  std::function<bool()> may_write;  // The cluster has recently confirmed that it owns the prefix.
  // Reports the loss, and returns whether somebody has acknowledged it.
  std::function<bool(const meta::Loss&)> is_acknowledged;
};

// Says why a step of a sweep was not completed. The cause has been logged and counted.
enum class SweepFailure : std::uint8_t {
  kSkipped,      // The failure concerns this topic or partition, so the sweep goes on.
  kInterrupted,  // The bucket is unavailable, or this broker may not clean up any more.
};
template <class T = void>
using Swept = std::expected<T, SweepFailure>;

inline bool is_interrupted(const Swept<>& result) {
  return !result && result.error() == SweepFailure::kInterrupted;
}

// Converts a config's milliseconds, of which the largest would overflow a Duration.
inline base::Duration span_of(std::int64_t ms) {
  return std::min<std::chrono::milliseconds>(std::chrono::milliseconds(ms),
                                             std::chrono::years(100));
}

class SweepContext : public CleanupSetup {
 public:
  SweepContext(CleanupSetup setup, CleanupStats& counters);

  // Returns whether this broker is the one that cleans up, and may do so now.
  bool is_in_charge() const;
  // Returns the bucket's time at the latest listing. If it tells none, this is the broker's time.
  base::WallMs bucket_time_ms() const { return bucket_time_ms_; }

  // Returns the lowest generation whose objects may be deleted. A restore to a wrong time can be
  // repeated for as long as the backups are kept, and needs the earlier generations.
  std::int64_t generation_min() const;

  // Returns whether objects may be deleted that the metadata does not know. Nobody has asked for
  // that, so they are reported as a loss first.
  bool may_delete_unknown(const std::string& topic, const base::Uuid& topic_id) const;

  // These fail without a request unless is_in_charge().
  io::Task<Swept<io::ObjectListing>> list(io::ListObjects request);
  io::Task<Swept<std::string>> get(std::string key, std::uint64_t bytes_max);
  io::Task<Swept<>> put_empty(std::string key);
  // The keys belong to at most one topic, and stay while a restore of that topic is under way.
  io::Task<Swept<>> remove(std::vector<std::string> keys);
  io::Task<Swept<>> abort_uploads(std::string folder, std::int64_t age_min_ms);

  // Logs and counts a failure that concerns one topic or partition.
  std::unexpected<SweepFailure> skip(const std::string& why);

  CleanupStats& stats;

 private:
  template <class T>
  io::Task<Swept<T>> send(io::Task<io::ObjectResult<T>> request);
  SweepFailure on_error(const io::ObjectError& error);

  base::WallMs bucket_time_ms_ = 0;
  bool is_unavailable_ = false;  // An outage is logged only once.
};

}  // namespace broker::tier
