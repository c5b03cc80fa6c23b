#include "broker/share/core/joint_reading.h"

#include <algorithm>

namespace broker::share {

bool JointReading::reach(Phase phase) {
  if (phase <= phase_) return false;
  phase_ = phase;
  return true;
}

bool JointReading::take(std::size_t part, const Allowance& basis, Amount amount, bool is_isolated) {
  if (basis != left_) return false;
  parts_[part].has_records = true;
  left_.is_first = false;
  left_.records -= amount.records;
  left_.bytes -= amount.bytes;
  if (left_.records < 0 || left_.bytes <= 0 || is_isolated) left_.records = 0;
  return true;
}

bool JointReading::give_back(std::size_t part) {
  parts_[part].has_records = false;
  if (std::ranges::any_of(parts_, &Part::has_records)) return false;
  left_ = whole_;
  // The other parts have stopped reading, so a further wait would hide their records.
  phase_ = parts_.size() > 1 ? Phase::kDue : Phase::kWaiting;
  return true;
}

JointReading::Amount JointReading::report(std::size_t part, Amount available) {
  parts_[part].available = available;
  Amount sum;
  for (const Part& each : parts_) {
    sum.records += each.available.records;
    sum.bytes += each.available.bytes;
  }
  return sum;
}

}  // namespace broker::share
