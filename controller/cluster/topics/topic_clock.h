// This clock gives the times in topic IDs (common/base/timed_uuid.h). Its time minus that of an ID
// never exceeds the topic's age, however the controllers' wall clocks differ or jump.
//
// A controller that becomes active continues from the newest ID with its monotonic clock. The time
// between that ID and the election is lost, so this clock falls behind the wall clock.
#pragma once

#include <algorithm>
#include <chrono>
#include <optional>

#include "common/base/timed_uuid.h"
#include "common/meta/image.h"
#include "common/meta/tier/bucket.h"

namespace controller::cluster {

class TopicClock {
 public:
  TopicClock() = default;
  // It starts from `wall` only if no ID has a time.
  TopicClock(const meta::Image& image, base::Instant now, base::WallMs wall) : started_(now) {
    std::optional<base::WallMs> newest;
    for (const auto& [name, topic] : image.topics())
      newest = std::max(newest, base::time_of(topic->id));
    if (image.bucket() != nullptr) {
      for (const auto& each : image.bucket()->topic_restores)
        newest = std::max(newest, base::time_of(each.topic_id));
    }
    first_ = newest.value_or(wall);
  }

  base::WallMs at(base::Instant now) const {
    return first_ + std::chrono::floor<std::chrono::milliseconds>(now - started_).count();
  }

 private:
  base::Instant started_;
  base::WallMs first_ = 0;
};

}  // namespace controller::cluster
