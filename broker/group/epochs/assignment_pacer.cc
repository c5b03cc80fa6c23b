#include "broker/group/epochs/assignment_pacer.h"

#include <algorithm>
#include <chrono>

#include "common/base/mutant.h"

namespace broker::group {

namespace {

// The time to compute a target grows with the number of members. A large group waits in proportion
// to its size, so that members that join together share one target.
constexpr std::int64_t kLargeGroup = 200;
constexpr base::Duration kPausePerMember = std::chrono::microseconds(100);
// It also grows with the partitions or tasks, by up to 2.5 microseconds for each. This pause leaves
// most of the reactor's time to its other work.
constexpr std::int64_t kLargeTarget = 1000;
constexpr base::Duration kPausePerPlacement = std::chrono::microseconds(50);
constexpr base::Duration kPauseForCostMax = std::chrono::seconds(5);

}  // namespace

void AssignmentPacer::on_target_computed(base::Instant now, std::size_t placed_count) {
  pause_for_cost_ =
      std::min(kPauseForCostMax,
               (static_cast<std::int64_t>(placed_count) - kLargeTarget) * kPausePerPlacement);
  computed_at_ = now;
  changed_at_ = now;
}

std::optional<base::Instant> AssignmentPacer::next_target_at(
    std::size_t member_count, base::Duration default_interval) const {
  if (!computed_at_) return std::nullopt;
  const base::Duration for_size =
      (static_cast<std::int64_t>(member_count) - kLargeGroup) * kPausePerMember;
  return *computed_at_ +
         std::max({for_size, pause_for_cost_, interval_.value_or(default_interval)});
}

bool AssignmentPacer::must_wait(std::size_t member_count, base::Duration default_interval,
                                base::Instant now) const {
  const auto due = next_target_at(member_count, default_interval);
  return due && (now < *due || MUTANT("consumer-target-never-due"));
}

base::Duration AssignmentPacer::heartbeat_interval(const HeartbeatTiming& timing,
                                                   std::size_t member_count,
                                                   MemberProgress progress,
                                                   base::Instant now) const {
  const base::Duration for_size =
      static_cast<std::int64_t>(member_count) * timing.fast_interval / timing.fast_members_max;
  const base::Duration fast =
      std::min(timing.normal_interval, std::max(timing.fast_interval, for_size));
  const auto due = next_target_at(member_count, timing.default_assignment_interval);
  // Nothing changes for this member before the next target.
  if (progress == MemberProgress::kAwaitsTarget && due && now < *due) {
    return std::clamp<base::Duration>(*due - now, fast, timing.normal_interval);
  }
  if (!changed_at_) return timing.normal_interval;
  const base::Duration fast_for =
      progress == MemberProgress::kDone ? timing.fast_for_all : timing.fast_for_lagging;
  return now - *changed_at_ >= fast_for ? timing.normal_interval : fast;
}

}  // namespace broker::group
