// Calculates exponential backoff: each consecutive failure doubles the delay before the next
// attempt, up to a limit. The owner resets it after a success.
#pragma once

#include <algorithm>
#include <cstdint>

#include "common/base/random.h"
#include "common/base/time.h"

namespace base {

// Doubles `first` that many times, but returns at most `most`.
constexpr Duration doubled(Duration first, std::uint64_t times, Duration most) {
  Duration pause = first;
  for (std::uint64_t i = 0; i < times && pause < most; ++i) pause *= 2;
  return std::min(pause, most);
}

// Adds jitter of up to a quarter of `pause`, so that callers that failed together do not retry
// together.
inline Duration spread(Duration pause, Random& random) {
  return pause + Duration(random.between(0, pause.count() / 4 + 1));
}

class Backoff {
 public:
  constexpr Backoff(Duration first, Duration most) : first_(first), most_(most) {}

  // Counts a failure, and returns the delay before the next attempt.
  Duration next() { return doubled(first_, failures_++, most_); }
  Duration next(Random& random) { return spread(next(), random); }
  // The owner calls this after a success.
  void reset() { failures_ = 0; }
  // Returns the number of consecutive failures.
  std::uint32_t failures() const { return failures_; }

 private:
  Duration first_;
  Duration most_;
  std::uint32_t failures_ = 0;
};

}  // namespace base
