// Downloads decides whether a read of the bucket may start, for the cache of chunks and that of
// indexes together. It applies the fetch quota, keeps read-ahead from taking every thread, and
// reports failures. Any thread may use it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "broker/replica/rate_quota.h"
#include "broker/tier/read/remote_wait.h"
#include "broker/tier/read/stats.h"
#include "common/base/diag.h"
#include "common/base/mutex.h"
#include "common/config/tier_config.h"
#include "common/io/object_store.h"

namespace broker::tier {

class Downloads {
 public:
  Downloads(io::ObjectStore& store, base::Diag& diag) : store_(store), diag_(diag) {}

  io::ObjectStore& store() { return store_; }
  ReadStats& stats() { return stats_; }
  void configure(const config::TierLimits& limits);
  config::TierLimits limits();

  // Returns nothing if the download may start, and then end() must follow. Otherwise it returns
  // when to ask again. Somebody waits for a download that is urgent, and nobody for read-ahead.
  std::optional<base::Instant> begin(std::uint64_t bytes, bool is_urgent, base::Instant now);
  void end();

  // These count and log a failure, and return what readers are told.
  Missing report(const io::ObjectError& error, base::Instant now);
  Missing report_damage(const std::string& key, const std::string& what, base::Instant now);
  Missing report_cache_failure(const std::string& what, base::Instant now);

 private:
  void warn(const std::string& why, base::Instant now);

  io::ObjectStore& store_;
  base::Diag& diag_;
  ReadStats stats_;
  base::Mutex mutex_;
  config::TierLimits limits_ MOLDAU_GUARDED_BY(mutex_);
  RateQuota quota_ MOLDAU_GUARDED_BY(mutex_);
  base::Instant latest_ MOLDAU_GUARDED_BY(mutex_){};  // The reactors' times differ slightly.
  std::size_t count_ MOLDAU_GUARDED_BY(mutex_) = 0;
  base::Instant next_warning_ MOLDAU_GUARDED_BY(mutex_){};
};

}  // namespace broker::tier
