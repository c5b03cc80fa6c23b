// The gauges of each share group and topic, which are summed over the reactors that have its share
// partitions. SharePartitions owns the sums, and any thread may use them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "common/base/mutex.h"
#include "common/base/time.h"

namespace broker::share {

// Sums up the share partitions of one group and topic that are in this broker's memory.
struct QueueGauges {
  std::string group;
  std::string topic;
  std::int64_t partitions = 0;
  std::int64_t full_windows = 0;
  std::int64_t acquired = 0;
  std::int64_t delayed = 0;
  std::int64_t archiving = 0;
  std::int64_t blocked = 0;  // They are Archiving, and the last attempt to copy them failed.
  std::int64_t oldest_age_ms = 0;
  std::int64_t unknown_ages = 0;  // So many partitions have a backlog whose age is unknown.
  // These are the counters of Dropped, which outlast the share partitions.
  std::int64_t exhausted = 0;
  std::int64_t rejected = 0;
  std::int64_t removed = 0;

  // Keeps the names and the higher age, and adds the rest.
  void add(const QueueGauges& other);
};

class QueueSums {
 public:
  // Replaces the reactor's gauges. Its counters of Dropped count from its previous call, and their
  // sums never fall while any reactor has a share partition of the queue.
  void publish(std::size_t reactor, std::vector<QueueGauges> latest, base::Instant now);
  std::vector<QueueGauges> all(base::Instant now) const;

 private:
  using Key = std::pair<std::string, std::string>;
  struct Counters {
    QueueGauges sums;
    base::Instant kept_until{};
  };

  mutable base::Mutex mutex_;
  std::map<std::size_t, std::vector<QueueGauges>> by_reactor_ MOLDAU_GUARDED_BY(mutex_);
  std::map<Key, Counters> counters_ MOLDAU_GUARDED_BY(mutex_);
};

}  // namespace broker::share
