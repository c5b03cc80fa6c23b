// Bounds how long a group's consumers wait for their first offset in a mirror. Most clients read no
// other topic meanwhile. It is pure.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string_view>

#include "common/base/random.h"
#include "common/base/time.h"

namespace broker {

class FirstOffsetWaits {
 public:
  static constexpr std::chrono::seconds kWaitMax{10};
  static constexpr std::chrono::minutes kForgetAfter{5};
  static constexpr std::size_t kCountMax = 10'000;

  // The first call begins the wait. Beyond kCountMax waits, a further one is over at once.
  bool is_over(std::string_view group, std::string_view topic, base::Instant now) {
    if (now >= next_sweep_) {
      next_sweep_ = now + kWaitMax;
      std::erase_if(waits_,
                    [now](const auto& each) { return now - each.second.last > kForgetAfter; });
    }
    const std::uint64_t key = base::Random(1).split(group).split(topic).next();
    if (waits_.size() >= kCountMax && !waits_.contains(key)) return true;
    Wait& wait = waits_.try_emplace(key, Wait{now, now}).first->second;
    wait.last = now;
    return now - wait.first >= kWaitMax;
  }

 private:
  // The group has first and last asked at these times.
  struct Wait {
    base::Instant first;
    base::Instant last;
  };
  std::map<std::uint64_t, Wait> waits_;
  base::Instant next_sweep_{};
};

}  // namespace broker
