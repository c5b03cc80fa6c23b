// Decides how a group's committed offset in one partition of a mirror follows the source's. It is
// pure.
//
// An offset may be lowered only while it is the link's own. The link marks its commits, and its
// coordinator also remembers them, because brokers of earlier releases store no mark. What it does
// not know it takes for a consumer's.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "common/base/time.h"

namespace broker {

struct FollowedOffset {
  std::int64_t offset = -1;
  std::int32_t leader_epoch = -1;
  std::string metadata;
  friend bool operator==(const FollowedOffset&, const FollowedOffset&) = default;
};

// How far the records of a partition here are those of the source.
struct OffsetLimit {
  std::int64_t end = 0;  // This is the high watermark, or the offset of the promotion.
  // This is the partition's leader epoch, or that of the promotion. The source's are below it.
  std::int32_t own_epoch = 0;
  bool is_final = false;         // The topic is promoted, so `end` does not grow.
  std::int32_t last_epoch = -1;  // No record below `end` has a later leader epoch.
};

// Returns the offset that the group should have here.
FollowedOffset clamped_offset(FollowedOffset source, const OffsetLimit& limit);

// What the link's coordinator knows about a group's offset in one partition here.
class OffsetHistory {
 public:
  struct Sighting {
    const FollowedOffset* here = nullptr;  // It is null if the group has no offset here.
    const FollowedOffset* wanted = nullptr;
    bool has_had_members = false;  // A consumer has joined the group here at some time.
    bool is_promoted = false;
    bool is_marked = false;  // The group's coordinator says that a link has committed `here`.
    std::int32_t unclean_epoch = 0;  // A resync raises it, and may lower the offset here.
    base::Instant now;
    base::Duration renew_after{};
  };
  enum class Step : std::uint8_t {
    kNothing,
    kLeave,   // A consumer or an administrator has set another offset here, and that stays.
    kWait,    // `here` may be newer than `wanted`, so the source must be read again.
    kCommit,  // `wanted` is to be committed.
    kRenew,   // `here` is to be committed again, so that it does not expire.
  };
  Step decide(const Sighting& sighting);

  // Returns the offset to follow, given that the leader epoch of the source's offset ends at
  // `epoch_end`. An offset beyond that points into lost records, and raises nothing. Sarama commits
  // the epoch with which it started for ever, so this does not hold for an offset that keeps
  // changing, or that is beyond that end here too. `here` is -1 if the group has no offset.
  std::int64_t within_epoch(const FollowedOffset& source, std::int64_t here,
                            std::int64_t epoch_end);

  // Returns whether the offset here is to be committed again now, so that it does not expire.
  bool take_renewal(base::Instant now, base::Duration after);
  // The source has no offset any more. Returns whether that has lasted long enough to show that
  // its topic is not being deleted, which must leave the mirror's offsets alone.
  bool confirm_absence(base::Instant now);

  // The offset is about to be committed. Whether that succeeded shows at the next sighting.
  void on_commit(const FollowedOffset& offset) { attempted_ = fingerprint(offset); }
  bool is_own() const { return is_own_; }
  // Members have been in the group here, and may have committed the offset that it had.
  void disown() {
    is_own_ = false;
    attempted_ = 0;
  }

 private:
  // It is never 0. The metadata may have 4 KB, which is too much to keep for every offset.
  static std::uint64_t fingerprint(const FollowedOffset& offset);
  void observe(const Sighting& sighting);

  std::uint64_t seen_ = 0;
  std::uint64_t attempted_ = 0;
  base::Instant seen_since_;
  std::optional<base::Instant> absent_since_;
  // The group has been here at the source's offset, or beyond it, when that was this one.
  std::int64_t reached_ = -1;
  std::int32_t unclean_epoch_ = 0;
  // The source's offset was last this one, and has changed so often beyond the end of this epoch.
  std::int64_t beyond_offset_ = -1;
  std::int32_t beyond_epoch_ = -1;
  std::int32_t beyond_changes_ = 0;
  bool is_own_ = false;
  bool has_looked_ = false;
};

}  // namespace broker
