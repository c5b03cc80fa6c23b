// Chooses which of a leader's fetchers copies a partition. The Replicator owns it.
//
// The fetchers take turns. A hash of the index would leave some of them idle, because the
// partitions of one leader are evenly spaced. A partition that returns to a leader returns to the
// same fetcher, so two fetchers never append the same leader's records to one replica.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <tuple>

#include "common/base/ids.h"
#include "common/base/uuid.h"

namespace broker {

class FetcherChoice {
 public:
  // The result is below `fetcher_count`, unless it was chosen when the count was higher.
  std::size_t of(base::Uuid topic_id, std::int32_t partition, base::BrokerId leader,
                 std::size_t fetcher_count) {
    const auto [at, is_new] = chosen_.try_emplace({topic_id, partition, leader});
    if (is_new) at->second = turns_[leader]++ % fetcher_count;
    return at->second;
  }

  // Call it once this broker has no replica of the partitions from `start` up to `end`.
  void forget(base::Uuid topic_id, std::int32_t start, std::int32_t end) {
    const base::BrokerId lowest(INT32_MIN);
    chosen_.erase(chosen_.lower_bound({topic_id, start, lowest}),
                  chosen_.lower_bound({topic_id, end, lowest}));
  }

 private:
  std::map<std::tuple<base::Uuid, std::int32_t, base::BrokerId>, std::size_t> chosen_;
  std::map<base::BrokerId, std::size_t> turns_;
};

}  // namespace broker
