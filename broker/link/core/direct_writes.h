// Finds out whether somebody writes to a partition of the source directly. Such a write shows as
// offsets below the source's end that no acknowledged forwarded write explains. This is a value
// that belongs to one leadership of the mirror's partition.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "common/base/ids.h"
#include "common/base/time.h"

namespace broker {

class DirectWriteDetector {
 public:
  struct Observation {
    base::Offset end;  // This was the source's high watermark at some moment between the instants.
    base::Instant asked_at;
    base::Instant answered_at;
    std::uint64_t sent_count = 0;  // So many batches had been forwarded by `answered_at`.
  };
  void observe(const Observation& observation);
  // The source has stored a forwarded batch at these offsets.
  void explain(base::Offset start, base::Offset end);
  // Judges the observations that only the first `answered_count` forwarded batches can precede.
  void judge(std::uint64_t answered_count);

  // Returns for how long the source certainly had no direct write, up to the last judged
  // observation.
  base::Duration quiet_for() const;
  // Returns whether the quiet time began with a direct write.
  bool saw_direct_write() const { return saw_direct_write_; }

 private:
  void judge_one(const Observation& observation);
  void restart(const Observation& observation, bool is_direct_write);

  std::vector<Observation> pending_;
  std::optional<Observation> highest_;  // This is the judged observation with the largest end.
  std::map<base::Offset, base::Offset> forwarded_;  // It maps the start of a range to its end.
  base::Instant quiet_since_{};
  base::Instant quiet_until_{};
  bool saw_direct_write_ = false;
};

}  // namespace broker
