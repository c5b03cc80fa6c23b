// Remembers which clients consume for a group, so that the repeats of other groups leave them
// alone. It is not stored, because a client that is forgotten skips no records. It is pure.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <vector>

#include "broker/group/offsets/repeat.h"
#include "common/base/time.h"

namespace broker::group {

class RecentReaders {
 public:
  // Each consumer needs a partition, so the number of the group's offsets limits the list.
  void add(ReaderId reader, base::Instant now, std::size_t offset_count) {
    constexpr std::size_t kSpare = 8;
    constexpr std::size_t kCountMax = 1024;
    std::erase_if(seen_, [&](const Seen& each) { return each.reader == reader; });
    if (seen_.size() >= std::min(offset_count + kSpare, kCountMax)) seen_.erase(seen_.begin());
    seen_.push_back({reader, now});
  }

  bool contains(ReaderId reader, base::Instant now) const {
    constexpr std::chrono::minutes kIdleMax{10};
    const auto found = std::ranges::find(seen_, reader, &Seen::reader);
    return found != seen_.end() && now - found->at <= kIdleMax;
  }

 private:
  struct Seen {
    ReaderId reader = 0;
    base::Instant at;
  };

  std::vector<Seen> seen_;  // The oldest comes first.
};

}  // namespace broker::group
