#include "broker/tier/read/downloads.h"

#include <algorithm>

#include "broker/tier/read/limits.h"

namespace broker::tier {

void Downloads::configure(const config::TierLimits& limits) {
  const base::Lock lock(mutex_);
  limits_ = limits;
  quota_.set_bound(limits.fetch_bytes_per_second == INT64_MAX
                       ? std::nullopt
                       : std::optional(limits.fetch_bytes_per_second));
}

config::TierLimits Downloads::limits() {
  const base::Lock lock(mutex_);
  return limits_;
}

std::optional<base::Instant> Downloads::begin(std::uint64_t bytes, bool is_urgent,
                                              base::Instant now) {
  const base::Lock lock(mutex_);
  latest_ = std::max(latest_, now);
  const auto threads = static_cast<std::size_t>(std::max(1, limits_.reader_threads));
  const std::size_t count_max =
      is_urgent ? threads + read_limits::kPendingDownloadsMax
                : threads - std::min(threads / 2, read_limits::kThreadsReserved);
  if (count_ >= count_max) return now + read_limits::kBusyPause;
  if (quota_.bound()) {
    // An urgent download may overdraw the quota, because a batch can be larger than all of it.
    if (quota_.left(latest_) < static_cast<std::int64_t>(is_urgent ? 1 : bytes)) {
      if (is_urgent) ++stats_.throttled;
      return now + quota_.wait(latest_) + read_limits::kBusyPause;
    }
    quota_.record(static_cast<std::int64_t>(bytes), latest_);
  }
  ++count_;
  ++stats_.downloads;
  stats_.downloaded_bytes += bytes;
  return std::nullopt;
}

void Downloads::end() {
  const base::Lock lock(mutex_);
  --count_;
}

Missing Downloads::report(const io::ObjectError& error, base::Instant now) {
  warn(error.message, now);
  if (error.kind == io::ObjectError::Kind::kUnavailable) return {};
  return {error.message};
}

Missing Downloads::report_damage(const std::string& key, const std::string& what,
                                 base::Instant now) {
  ++stats_.damaged;
  Missing missing{"The object " + key + " in the bucket " + store_.bucket() +
                  " is damaged: " + what + "."};
  warn(missing.failure, now);
  return missing;
}

Missing Downloads::report_cache_failure(const std::string& what, base::Instant now) {
  Missing missing{"The cache in moldau.s3.cache.dir cannot be used: " + what + "."};
  warn(missing.failure, now);
  return missing;
}

void Downloads::warn(const std::string& why, base::Instant now) {
  ++stats_.errors;
  {
    const base::Lock lock(mutex_);
    if (now < next_warning_) return;
    next_warning_ = now + read_limits::kWarningInterval;
  }
  diag_.warn("tier", "Remote records cannot be read. The broker tries again while clients ask.",
             {{"why", why}});
}

}  // namespace broker::tier
