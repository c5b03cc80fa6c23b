#include "broker/link/core/direct_writes.h"

#include <algorithm>
#include <iterator>

#include "broker/link/core/limits.h"
#include "common/base/mutant.h"

namespace broker {

void DirectWriteDetector::observe(const Observation& observation) {
  if (pending_.size() == kSourceObservationsMax) pending_.pop_back();
  pending_.push_back(observation);
}

void DirectWriteDetector::explain(base::Offset start, base::Offset end) {
  auto next = forwarded_.upper_bound(start);
  if (next != forwarded_.begin() && std::prev(next)->second >= start) {
    --next;
    start = next->first;
  }
  while (next != forwarded_.end() && next->first <= end) {
    end = std::max(end, next->second);
    next = forwarded_.erase(next);
  }
  forwarded_.emplace(start, end);
  if (forwarded_.size() > kForwardedRangesMax) forwarded_.erase(forwarded_.begin());
}

void DirectWriteDetector::judge(std::uint64_t answered_count) {
  while (!pending_.empty() && pending_.front().sent_count <= answered_count) {
    judge_one(pending_.front());
    pending_.erase(pending_.begin());
    while (!forwarded_.empty() && forwarded_.begin()->second <= highest_->end)
      forwarded_.erase(forwarded_.begin());
  }
}

void DirectWriteDetector::judge_one(const Observation& observation) {
  if (!highest_) return restart(observation, false);
  if (observation.end < highest_->end && observation.asked_at >= highest_->answered_at) {
    // The source has lost records, so other records may get the offsets that we have noted.
    forwarded_.clear();
    return restart(observation, false);
  }
  if (observation.end > highest_->end) {
    const auto above = forwarded_.upper_bound(highest_->end);
    const bool is_explained =
        above != forwarded_.begin() && std::prev(above)->second >= observation.end;
    if (!is_explained && !MUTANT("link-ignores-direct-writes")) return restart(observation, true);
    highest_ = observation;
  }
  quiet_until_ = std::max(quiet_until_, observation.asked_at);
}

void DirectWriteDetector::restart(const Observation& observation, bool is_direct_write) {
  highest_ = observation;
  quiet_since_ = quiet_until_ = observation.answered_at;
  saw_direct_write_ = is_direct_write;
}

base::Duration DirectWriteDetector::quiet_for() const { return quiet_until_ - quiet_since_; }

}  // namespace broker
