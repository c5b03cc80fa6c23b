// Which partitions this broker holds, by topic id or name and by index. Readers on any thread see
// an immutable snapshot; only the broker's metadata flow replaces it.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "broker/membership/published.h"
#include "common/base/uuid.h"
#include "common/meta/persistent_map.h"

namespace broker {

class Partition;

// The partitions of one topic; index -> partition, null where this broker holds no replica.
struct TopicPartitions {
  std::string name;
  base::Uuid id;
  std::vector<std::shared_ptr<Partition>> partitions;
};

class PartitionTable {
 public:
  // One state of the table. A copy shares what it does not change.
  struct Snapshot {
    meta::PersistentMap<std::string, std::shared_ptr<const TopicPartitions>> by_name;
    meta::PersistentMap<base::Uuid, std::shared_ptr<const TopicPartitions>> by_id;

    void put(const std::shared_ptr<const TopicPartitions>& topic);
    // Leaves the name to a later topic that has taken it.
    void erase(const base::Uuid& id);

    const TopicPartitions* find(std::string_view topic) const;
    const TopicPartitions* find(const base::Uuid& id) const;
    // Null when this broker holds no such partition.
    std::shared_ptr<Partition> find(std::string_view topic, std::int32_t partition) const;
    std::shared_ptr<Partition> find(const base::Uuid& id, std::int32_t partition) const;
  };

  // Any thread. Hold on to the result for one request, not longer.
  std::shared_ptr<const Snapshot> snapshot() const { return current_.load(); }
  // Any thread, conveniences over snapshot().
  std::shared_ptr<Partition> find(std::string_view topic, std::int32_t partition) const {
    return snapshot()->find(topic, partition);
  }

  void replace(std::shared_ptr<const Snapshot> next) { current_.store(std::move(next)); }

 private:
  Published<Snapshot> current_{std::make_shared<const Snapshot>()};
};

}  // namespace broker
