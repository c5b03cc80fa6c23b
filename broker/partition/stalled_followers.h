// Notices on a leader that a follower keeps fetching from the same offset, although it was sent
// records or a storage error. A damaged batch in the leader's log has that effect. The caller holds
// the partition's lock.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "common/base/ids.h"

namespace broker {

class StalledFollowers {
 public:
  // Notes an answer with records or a storage error. Returns true once for each stall.
  bool note_answer(base::BrokerId follower, base::Offset from) {
    auto known = std::ranges::find(followers_, follower, &Repetition::follower);
    if (known == followers_.end()) known = followers_.insert(known, {.follower = follower});
    if (known->from != from) *known = {.follower = follower, .from = from};
    ++known->count;
    return known->count == kAnswersUntilStall;
  }

  // Notes a storage error for a consumer. Returns true for some, because consumers retry at once.
  bool note_failure() { return failure_count_++ % kFailuresPerReport == 0; }

 private:
  static constexpr std::uint64_t kFailuresPerReport = 16;
  // Lost connections cause a few repetitions too.
  static constexpr std::uint64_t kAnswersUntilStall = 6;

  struct Repetition {
    base::BrokerId follower{-1};
    base::Offset from{-1};
    std::uint64_t count = 0;
  };
  std::vector<Repetition> followers_;
  std::uint64_t failure_count_ = 0;
};

}  // namespace broker
