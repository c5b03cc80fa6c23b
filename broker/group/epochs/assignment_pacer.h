// Decides when one group may compute its next target assignment, and when its members send their
// next heartbeats. Nothing of it is stored, so a new coordinator computes its first target at once.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "common/base/time.h"

namespace broker::group {

// A partition moves in two heartbeats: that of its old owner and that of its new one. Members
// therefore use a shorter interval while their group rebalances.
struct HeartbeatTiming {
  base::Duration normal_interval{};
  base::Duration fast_interval{};
  // In a group with more members, the fast interval grows in proportion.
  std::int64_t fast_members_max = 1;
  // The fast interval applies for this long after a change: to all members, and to those that lag.
  base::Duration fast_for_all{};
  base::Duration fast_for_lagging{};
  base::Duration default_assignment_interval{};
};

// How far a member is from its final assignment.
enum class MemberProgress : std::uint8_t {
  kLagging,       // It has partitions to give up or to receive, or an old epoch.
  kAwaitsTarget,  // It has all of the current target, but the group epoch is ahead of that.
  kDone,          // It is in the group epoch and waits for no other member.
};

class AssignmentPacer {
 public:
  // The group's own assignment interval replaces `default_interval` from now on.
  void set_interval(base::Duration interval) { interval_ = interval; }
  void on_epoch_raised(base::Instant now) { changed_at_ = now; }
  // `placed_count` is the number of partitions or tasks in the target, including standby tasks.
  void on_target_computed(base::Instant now, std::size_t placed_count = 0);

  // Returns whether it is too early for the next target.
  bool must_wait(std::size_t member_count, base::Duration default_interval,
                 base::Instant now) const;
  base::Duration heartbeat_interval(const HeartbeatTiming& timing, std::size_t member_count,
                                    MemberProgress progress, base::Instant now) const;

 private:
  std::optional<base::Instant> next_target_at(std::size_t member_count,
                                              base::Duration default_interval) const;

  std::optional<base::Duration> interval_;
  std::optional<base::Instant> changed_at_;
  std::optional<base::Instant> computed_at_;
  base::Duration pause_for_cost_{};
};

}  // namespace broker::group
