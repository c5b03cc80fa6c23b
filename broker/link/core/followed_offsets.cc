#include "broker/link/core/followed_offsets.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "common/base/mutant.h"
#include "common/base/random.h"

namespace broker {

// A consumer asks the leader where its offset's leader epoch ends, and takes an earlier end for a
// truncation. It also waits for metadata that has reached that epoch. With -1 it does neither. So
// a lowered offset keeps an epoch that has ended earlier, and otherwise gets the last one here.
FollowedOffset clamped_offset(FollowedOffset source, const OffsetLimit& limit) {
  if (source.offset > limit.end && !MUTANT("link-does-not-clamp-groups")) {
    source.offset = limit.end;
    source.leader_epoch = std::min(source.leader_epoch, limit.last_epoch);
  }
  if (source.leader_epoch >= limit.own_epoch) source.leader_epoch = -1;
  return source;
}

std::uint64_t OffsetHistory::fingerprint(const FollowedOffset& offset) {
  const std::uint64_t position = base::Random(static_cast<std::uint64_t>(offset.offset)).next();
  base::Random both(position ^ static_cast<std::uint32_t>(offset.leader_epoch));
  return both.split(offset.metadata).next() | 1U;
}

std::int64_t OffsetHistory::within_epoch(const FollowedOffset& source, std::int64_t here,
                                         std::int64_t epoch_end) {
  // A consumer may commit its position in the lost records once more when it closes.
  constexpr std::int32_t kChangesMax = 1;
  if (source.offset <= epoch_end || here > epoch_end || MUTANT("link-ignores-offset-epochs"))
    return source.offset;
  const bool has_changed = std::exchange(beyond_offset_, source.offset) != source.offset;
  if (std::exchange(beyond_epoch_, source.leader_epoch) != source.leader_epoch) {
    beyond_changes_ = 0;
  } else if (has_changed && beyond_changes_ <= kChangesMax) {
    ++beyond_changes_;
  }
  if (beyond_changes_ > kChangesMax) return source.offset;
  return here >= 0 ? here : epoch_end;
}

void OffsetHistory::observe(const Sighting& sighting) {
  const std::uint64_t present = fingerprint(*sighting.here);
  if (present == seen_) return;
  // In a group that nobody has joined here, the source's very offset, epoch and metadata are the
  // work of another coordinator of the link.
  is_own_ = sighting.is_marked || present == attempted_ ||
            (!sighting.has_had_members && *sighting.here == *sighting.wanted);
  seen_ = present;
  seen_since_ = sighting.now;
  attempted_ = 0;
}

bool OffsetHistory::take_renewal(base::Instant now, base::Duration after) {
  if (now - seen_since_ < after) return false;
  seen_since_ = now;
  return true;
}

bool OffsetHistory::confirm_absence(base::Instant now) {
  constexpr base::Duration kAbsenceMin = std::chrono::seconds(3);
  if (!absent_since_) absent_since_ = now;
  return now - *absent_since_ >= kAbsenceMin;
}

OffsetHistory::Step OffsetHistory::decide(const Sighting& sighting) {
  absent_since_.reset();
  const bool is_first = !std::exchange(has_looked_, true);
  if (sighting.here == nullptr) {
    seen_ = 0;
    return Step::kCommit;
  }
  const bool is_new =
      fingerprint(*sighting.here) != seen_ && fingerprint(*sighting.here) != attempted_;
  observe(sighting);
  if (sighting.is_marked) is_own_ = true;  // Any commit of a member would have removed the mark.
  if (std::exchange(unclean_epoch_, sighting.unclean_epoch) != sighting.unclean_epoch &&
      !sighting.is_promoted)
    reached_ = -1;
  const FollowedOffset& here = *sighting.here;
  const FollowedOffset& wanted = *sighting.wanted;
  // A new coordinator cannot tell whether the lower offset of a group that has moved was reset
  // here. To raise it would skip the rest of a replay.
  const bool may_be_reset = is_first && sighting.is_promoted && sighting.has_had_members;
  if (here.offset >= wanted.offset || may_be_reset) reached_ = wanted.offset;
  // The link's own offset may go back further than the source's, until a replay's results are here.
  if (is_own_ && here.offset > wanted.offset) reached_ = -1;
  // Another coordinator of the link may have committed it after this one has read the source.
  if (is_new && is_own_ && wanted.offset < here.offset) return Step::kWait;
  if (here != wanted && (is_own_ || MUTANT("link-rewinds-groups"))) return Step::kCommit;
  // An offset that was reset here stays, until the group makes progress at the source again.
  if (wanted.offset > here.offset && wanted.offset > reached_) return Step::kCommit;
  // An earlier release has stored no mark, without which OffsetFetch does not check the offset.
  constexpr base::Duration kMarkAfter = std::chrono::seconds(5);
  const bool lacks_mark = is_own_ && !sighting.is_marked;
  if (take_renewal(sighting.now, lacks_mark ? kMarkAfter : sighting.renew_after))
    return Step::kRenew;
  return here.offset == wanted.offset ? Step::kNothing : Step::kLeave;
}

}  // namespace broker
