// What the types of group share whose assignments the coordinator computes (KIP-848): members,
// three kinds of epoch and a target assignment.
//
// The group epoch rises when members, subscriptions or topics change. The target's epoch is the
// group epoch that it was computed for. A member's epoch is the target epoch that it has reached.
//
// `MemberType` has the fields `epoch` and `previous_epoch`, and those of GroupWithMembers.
// `Assignment` is one member's share of the target. The subclass has the records that store all
// this.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "broker/group/epochs/assignment_pacer.h"
#include "broker/group/membership.h"
#include "broker/group/topics.h"
#include "common/base/check.h"
#include "common/base/time.h"

namespace broker::group {

// A heartbeat with one of these member epochs joins or leaves.
inline constexpr std::int32_t kJoinEpoch = 0;
inline constexpr std::int32_t kLeaveEpoch = -1;
inline constexpr std::int32_t kStaticLeaveEpoch = -2;

// A member may send its previous epoch, because the response with the current one may be lost.
enum class EpochMatch : std::uint8_t { kCurrent, kPrevious, kFenced };

template <class MemberType>
EpochMatch match_epoch(const MemberType& member, std::int32_t epoch) {
  if (epoch == member.epoch) return EpochMatch::kCurrent;
  const bool is_previous = epoch < member.epoch && epoch == member.previous_epoch;
  return is_previous ? EpochMatch::kPrevious : EpochMatch::kFenced;
}

template <class MemberType, class Assignment>
class EpochGroup : public GroupWithMembers<MemberType> {
 public:
  bool is_empty() const override { return this->members.empty(); }

  // A member without a share has an empty one.
  const Assignment& target_for(std::string_view member_id) const {
    static const Assignment kNothing;
    const auto found = target.find(member_id);
    return found == target.end() ? kNothing : found->second;
  }

  // Decides whether the group epoch rises, and returns the metadata hash to store with it if so.
  // `compute_hash` is called only if the members or the version of the topics have changed.
  template <class ComputeHash>
  std::optional<std::int64_t> plan_next_epoch(bool members_changed, const Topics& topics,
                                              base::Instant now, const ComputeHash& compute_hash) {
    if (!members_changed && topics_version_ == topics.version()) return std::nullopt;
    topics_version_ = topics.version();
    const std::int64_t hash = compute_hash();
    if (!members_changed && hash == metadata_hash) return std::nullopt;
    pacer.on_epoch_raised(now);
    return hash;
  }

  // Returns the group epoch, or the target's epoch while the next target has to wait.
  std::int32_t reachable_epoch(base::Duration default_interval, base::Instant now) const {
    return pacer.must_wait(this->members.size(), default_interval, now) ? target_epoch : epoch;
  }

  std::int32_t epoch = 0;
  std::int64_t metadata_hash = 0;
  std::int32_t target_epoch = 0;
  base::WallMs target_ms = 0;
  std::map<std::string, Assignment, std::less<>> target;  // The key is a member ID.
  AssignmentPacer pacer;

 protected:
  using GroupWithMembers<MemberType>::GroupWithMembers;

  // Compares the fields that records determine.
  bool has_same_stored_state(const EpochGroup& other) const {
    return epoch == other.epoch && metadata_hash == other.metadata_hash &&
           target_epoch == other.target_epoch && target_ms == other.target_ms &&
           target == other.target && this->members == other.members &&
           this->static_members == other.static_members;
  }
  void check_epochs() const {
    this->check_membership();
    CHECK(target_epoch <= epoch);
  }

 private:
  std::uint64_t topics_version_ = 0;  // The hash was last computed from this version.
};

}  // namespace broker::group
