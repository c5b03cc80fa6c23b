// A stray is a replica that the metadata stopped assigning to this broker while the broker was
// down. A start renames its directory, so that it never comes back as current data. It is removed
// only after a retention time, because restored controllers make a topic that they have forgotten
// look deleted. The old log of a replica that has missed tombstones becomes a stray too. Every call
// blocks except count(), and may come from any thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string_view>

#include "broker/hosting/pending_replicas.h"
#include "broker/log/directories/log_directories.h"
#include "common/base/diag.h"
#include "common/base/time.h"
#include "common/io/disk.h"
#include "common/meta/image.h"

namespace broker {

// A stray's directory is named TOPIC-PARTITION.TOPICID-atMILLISECONDS-stray.
struct StrayName {
  ReplicaKey key;
  base::WallMs since = 0;

  // Returns nothing for any other name, also for directories that are set aside for good.
  static std::optional<StrayName> parse(std::string_view name);
};

class StrayReplicas {
 public:
  // The references outlive this object. A negative `retention_ms` keeps strays forever.
  StrayReplicas(io::Disk& disk, LogDirectories& directories, base::Diag& diag,
                std::int64_t retention_ms)
      : disk_(disk), directories_(directories), diag_(diag), retention_ms_(retention_ms) {}

  // Sets aside every replica for which `keeps` returns false. None of those may be open. A
  // directory without a topic ID is left alone, since it may be waiting for a takeover.
  void set_aside(const std::function<bool(const ReplicaKey&)>& keeps, base::WallMs now);
  // Removes the strays whose time is up, unless their partition is offline, and counts the rest.
  void expire(const meta::Image& image, base::WallMs now);
  // Logs the strays of each log directory that has become full, with their sizes, including those
  // that are set aside for good. One caller at a time.
  void report_on_full_disks();
  std::int32_t count() const { return count_; }

 private:
  bool is_due(const StrayName& stray, const meta::Image& image, base::WallMs now) const;
  void report(const LogDirectory& directory) const;

  io::Disk& disk_;
  LogDirectories& directories_;
  base::Diag& diag_;
  const std::int64_t retention_ms_;
  std::atomic<std::int32_t> count_{0};
  std::set<base::Uuid> reported_;  // directories, for as long as they stay full
};

}  // namespace broker
