// What the parts of one request have in common while they read on different reactors: the room in
// the response, and whether the request still waits. The owner provides the lock.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "broker/share/core/selection.h"

namespace broker::share {

class JointReading {
 public:
  enum class Phase : std::uint8_t {
    kWaiting,
    kDue,  // Each part still waits for those of its partitions that are loading.
    kOver  // Each part takes what it finds at once.
  };
  struct Amount {
    std::int64_t records = 0;
    std::int64_t bytes = 0;
  };

  JointReading(Allowance whole, std::size_t part_count)
      : whole_(whole), left_(whole), parts_(part_count) {}

  Phase phase() const { return phase_; }
  // Returns false if the request had already come so far.
  bool reach(Phase phase);

  const Allowance& whole() const { return whole_; }
  // It has no records once the response is full.
  const Allowance& left() const { return left_; }
  // Reserves room for records that were selected with `basis`. It returns false if another part has
  // changed left() since, and the caller must then select again.
  bool take(std::size_t part, const Allowance& basis, Amount amount, bool is_isolated);
  // The part's records were withdrawn. It returns whether the part may read again, which it may if
  // no other part has records.
  bool give_back(std::size_t part);
  // Notes what the part could acquire, and returns the sum for all parts.
  Amount report(std::size_t part, Amount available);

 private:
  struct Part {
    Amount available;
    bool has_records = false;
  };

  const Allowance whole_;
  Allowance left_;
  std::vector<Part> parts_;
  Phase phase_ = Phase::kWaiting;
};

}  // namespace broker::share
