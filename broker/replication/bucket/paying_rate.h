// Tells whether enough bytes cross zones to pay for the requests to the bucket. It averages the
// rate over about ten seconds. Once reached, the minimum counts as held down to four fifths of it,
// so that a steady rate near it keeps one latency. The class is pure.
#pragma once

#include <chrono>
#include <cmath>
#include <cstdint>

#include "common/base/time.h"

namespace broker::transport {

class PayingRate {
 public:
  explicit PayingRate(std::int64_t bytes_per_second_min)
      : bytes_min_(static_cast<double>(bytes_per_second_min) * kWindow.count()) {}

  void add(std::uint64_t size, base::Instant now) {
    decay(now);
    bytes_ += static_cast<double>(size);
  }

  bool is_reached(base::Instant now) {
    decay(now);
    is_reached_ = bytes_ >= bytes_min_ * (is_reached_ ? kHeldShare : 1);
    return is_reached_;
  }

 private:
  static constexpr std::chrono::duration<double> kWindow{10};
  static constexpr double kHeldShare = 0.8;

  // The clocks of several reactors are slightly apart.
  void decay(base::Instant now) {
    if (now <= decayed_at_) return;
    bytes_ *= std::exp((decayed_at_ - now) / kWindow);
    decayed_at_ = now;
  }

  const double bytes_min_;
  double bytes_ = 0;
  base::Instant decayed_at_{};
  bool is_reached_ = false;
};

}  // namespace broker::transport
