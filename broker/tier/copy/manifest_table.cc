#include "broker/tier/copy/manifest_table.h"

#include <algorithm>

#include "broker/tier/core/manifest.h"

namespace broker::tier {

ManifestTable::Found ManifestTable::find(const base::Uuid& topic_id, std::int32_t partition) {
  const PartitionId id{topic_id, partition};
  Found found;
  {
    const base::Lock lock(mutex_);
    const auto at = entries_.find(id);
    if (at == entries_.end()) return found;
    Entry& entry = at->second;
    if (entry.manifest != nullptr) return {.manifest = entry.manifest};
    found.error = entry.status.error;
    found.is_unreadable = entry.status.is_unreadable && !found.error.empty();
    if (std::exchange(entry.is_wanted, true)) return found;
  }
  if (wanted_) wanted_(id);
  return found;
}

std::optional<CopyStatus> ManifestTable::status(const base::Uuid& topic_id,
                                                std::int32_t partition) const {
  const base::Lock lock(mutex_);
  const auto at = entries_.find({topic_id, partition});
  if (at == entries_.end()) return std::nullopt;
  return at->second.status;
}

std::vector<CopyStatus> ManifestTable::failing() const {
  std::vector<CopyStatus> found;
  const base::Lock lock(mutex_);
  for (const auto& [id, entry] : entries_) {
    if (!entry.status.error.empty()) found.push_back(entry.status);
  }
  return found;
}

std::vector<CopyStatus> ManifestTable::by_topic() const {
  std::vector<CopyStatus> sums;
  const base::Lock lock(mutex_);
  for (const auto& [id, entry] : entries_) {
    const CopyStatus& status = entry.status;
    if (sums.empty() || sums.back().topic_id != status.topic_id)
      sums.push_back({.topic = status.topic, .topic_id = status.topic_id, .is_loaded = true});
    CopyStatus& sum = sums.back();
    sum.is_loaded = sum.is_loaded && status.is_loaded;
    sum.remote_bytes += status.remote_bytes;
    sum.remote_segments += status.remote_segments;
    sum.lag_bytes += status.lag_bytes;
    sum.lag_ms = std::max(sum.lag_ms, status.lag_ms);
  }
  return sums;
}

void ManifestTable::note_failed_read(const PartitionId& id, const std::string& why,
                                     base::WallMs now) {
  const base::Lock lock(mutex_);
  const auto at = entries_.find(id);
  if (at == entries_.end()) return;
  at->second.read_error = why;
  at->second.read_failed_ms = now;
}

std::vector<CopyStatus> ManifestTable::failed_reads(base::WallMs since_ms) const {
  std::vector<CopyStatus> found;
  const base::Lock lock(mutex_);
  for (const auto& [id, entry] : entries_) {
    if (!entry.read_error.empty() && entry.read_failed_ms >= since_ms)
      found.emplace_back(entry.status).error = entry.read_error;
  }
  return found;
}

void ManifestTable::put(const CopyStatus& status, std::shared_ptr<const Manifest> manifest) {
  const base::Lock lock(mutex_);
  Entry& entry = entries_[{status.topic_id, status.partition}];
  // Other objects have the same records after a merge or a repair.
  if (manifest != nullptr && entry.manifest != nullptr && manifest->name != entry.manifest->name &&
      manifest->start == entry.manifest->start && manifest->end == entry.manifest->end)
    entry.read_error.clear();
  entry.status = status;
  entry.manifest.swap(manifest);  // The earlier one is freed after the lock is released.
}

void ManifestTable::erase(const PartitionId& id) {
  const base::Lock lock(mutex_);
  entries_.erase(id);
}

}  // namespace broker::tier
