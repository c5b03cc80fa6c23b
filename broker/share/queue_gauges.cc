#include "broker/share/queue_gauges.h"

#include <algorithm>

#include "broker/share/core/limits.h"

namespace broker::share {

void QueueGauges::add(const QueueGauges& other) {
  oldest_age_ms = std::max(oldest_age_ms, other.oldest_age_ms);
  for (const auto field :
       {&QueueGauges::partitions, &QueueGauges::full_windows, &QueueGauges::acquired,
        &QueueGauges::delayed, &QueueGauges::archiving, &QueueGauges::blocked,
        &QueueGauges::unknown_ages, &QueueGauges::exhausted, &QueueGauges::rejected,
        &QueueGauges::removed}) {
    this->*field += other.*field;
  }
}

void QueueSums::publish(std::size_t reactor, std::vector<QueueGauges> latest, base::Instant now) {
  const base::Lock lock(mutex_);
  std::erase_if(counters_, [now](const auto& entry) { return entry.second.kept_until <= now; });
  for (QueueGauges& queue : latest) {
    const Key key(queue.group, queue.topic);
    if (queue.exhausted + queue.rejected + queue.removed == 0 && !counters_.contains(key)) continue;
    Counters& counters = counters_[key];
    counters.kept_until = now + limits::kDroppedKeptFor;
    counters.sums.add({.exhausted = std::exchange(queue.exhausted, 0),
                       .rejected = std::exchange(queue.rejected, 0),
                       .removed = std::exchange(queue.removed, 0)});
  }
  std::erase_if(latest, [](const QueueGauges& queue) { return queue.partitions == 0; });
  by_reactor_[reactor] = std::move(latest);
}

std::vector<QueueGauges> QueueSums::all(base::Instant now) const {
  std::map<Key, QueueGauges> sums;
  {
    const base::Lock lock(mutex_);
    for (const auto& [key, counters] : counters_) {
      if (counters.kept_until > now) sums.emplace(key, counters.sums);
    }
    for (const auto& [reactor, queues] : by_reactor_) {
      for (const QueueGauges& queue : queues) sums[{queue.group, queue.topic}].add(queue);
    }
  }
  std::vector<QueueGauges> all;
  for (auto& [key, queue] : sums) {
    std::tie(queue.group, queue.topic) = key;
    all.push_back(std::move(queue));
  }
  return all;
}

}  // namespace broker::share
