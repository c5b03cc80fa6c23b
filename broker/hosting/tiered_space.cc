#include "broker/hosting/tiered_space.h"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <memory>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "broker/log/directories/log_directory.h"
#include "broker/log/full_disk.h"
#include "broker/log/retention/remote_time.h"
#include "broker/log/retention/retention.h"
#include "broker/log/segments/local_start.h"
#include "broker/partition/partition.h"
#include "broker/partition/tier_state.h"
#include "common/base/mutant.h"

namespace broker {
namespace {

// A full broker looks for space at least every 10 seconds, and then has to tell the controller.
constexpr std::int64_t kDropSettlesMs = 15'000;
// Drops for a follower that is full again within this time go on growing.
constexpr std::int64_t kDropMemoryMs = 300'000;
// Less than this share of the leader's disk is not worth any record, unless it ends the shortage.
constexpr std::uint64_t kNegligibleShare = 100;
// A full disk may lack only a part of what it must have free, but hardly less than this share.
constexpr std::uint64_t kLeastShare = 16;
constexpr const char* kDropMessage =
    "A disk was full while the bucket was down, so these records were dropped, as "
    "moldau.remote.when.full=drop-oldest allows. Consumers skip those that had not been copied.";

struct SpareSegment {
  base::WallMs newest = 0;  // It never falls within a log, so that a log's segments go in order.
  base::Offset end{0};
  std::uint64_t size = 0;
  TieredSpace::Replica* replica = nullptr;
};

// Adds the closed segments that end in (from, until] and were closed by `closed_by`.
void add_spare_segments(Log& log, TieredSpace::Replica& replica, base::Offset from,
                        base::Offset until, base::WallMs closed_by, std::vector<SpareSegment>& to) {
  base::WallMs newest = 0;
  for (std::size_t i = 0; i + 1 < log.segment_count(); ++i) {
    const SegmentFacts facts = log.segment_facts(i);
    if (facts.end <= from) continue;
    if (facts.end > until || log.closed_at(i) > closed_by) return;
    newest = std::max(newest, log.largest_timestamp(i).value_or(newest));
    to.push_back({.newest = newest, .end = facts.end, .size = facts.size, .replica = &replica});
  }
}

// Keeps the oldest segments that make up `wanted` bytes, and returns their size.
std::uint64_t keep_oldest(std::vector<SpareSegment>& segments, std::uint64_t wanted) {
  std::ranges::sort(segments, {}, [](const SpareSegment& it) {
    return std::tuple(it.newest, it.replica, it.end);
  });
  std::uint64_t size = 0;
  std::size_t count = 0;
  while (count < segments.size() && size < wanted) size += segments[count++].size;
  segments.resize(count);
  return size;
}

// A segment can be freed only once its indexes and the next snapshot are written, which a full disk
// otherwise puts off until it has space.
void seal_with_reserve(LogDirectory& directory, Partition& partition, io::Disk& disk) {
  const auto sealed = directory.health().with_reserve([&]() -> io::IoResult<void> {
    std::shared_ptr<Upkeep> upkeep;
    partition.with_open_log([&](Log& log) { upkeep = log.take_checkpoint(UINT64_MAX); });
    if (upkeep == nullptr) return {};
    const auto ran = upkeep->run(disk);
    if (!ran || upkeep->state != Upkeep::State::kSkipped) return ran;
    return full_disk_failure(directory.path());
  });
  if (!sealed && !is_full_disk(sealed.error())) directory.health().fail(sealed.error());
}

base::Offset first_uncopied(const TierState& state) {
  return std::max(state.local_start, state.copied.value_or(state.start));
}

struct FullFollowers {
  base::Offset end{0};                      // None of them has records from here on.
  std::optional<base::Instant> fetched_at;  // This is the latest fetch of any of them.
};

FullFollowers look_at_full_followers(const TieredSpace::Replica& replica) {
  FullFollowers result;
  for (const auto& [id, progress] : replica.partition->isr.followers()) {
    if (std::ranges::count(replica.full_followers, id) == 0 || !progress.offset) continue;
    result.end = std::max(result.end, *progress.offset);
    result.fetched_at = std::max(result.fetched_at, progress.fetched_at);
  }
  return result;
}

// Returns what a full disk must have free to accept records again.
std::uint64_t least_useful_bytes(LogDirectory& directory) {
  return std::clamp<std::uint64_t>(directory.sync_scope().file_system().headroom_bytes, 1, 1 << 20);
}

// A disk counts as full until it is probed, although the last drop may have been enough.
bool has_space_again(LogDirectory& directory) {
  return directory.health().full() && directory.sync_scope().file_system().headroom_bytes > 0 &&
         directory.try_space() && !directory.is_short_of_space();
}

std::uint64_t capacity_of(const LogDirectory& directory, io::Disk& disk) {
  return disk.space(directory.path()).value_or(io::Space{}).total_bytes;
}

// Returns the write that frees the fewest segments below `until`.
std::shared_ptr<LocalStartWrite> prepare_least(Log& log, base::Offset until) {
  for (std::size_t i = 0; i + 1 < log.segment_count(); ++i) {
    const base::Offset end = log.segment_facts(i).end;
    if (end > until) break;
    if (auto write = log.prepare_local_start(end)) return write;
  }
  return nullptr;
}

// The oldest segment goes first and each goes durably, so that a crash leaves no gap.
io::IoResult<void> remove_in_order(const Removal& removal, io::Disk& disk) {
  for (const auto& [path, unused_name] : removal.renames) {
    if (auto removed = disk.remove(path); !removed && removed.error().code != ENOENT) {
      return removed;
    }
    if (!path.ends_with(".log")) continue;
    if (auto synced = disk.sync_directory(removal.directory); !synced) return synced;
  }
  return {};
}

// The last resort of a full disk whose reserve is gone: copied segments are removed before the
// local start offset is written. Recovery keeps the start of a tiered log that lacks its first
// segments, so a crash in between loses nothing.
io::IoResult<void> free_without_reserve(Partition& partition, base::Offset until, io::Disk& disk) {
  io::IoResult<void> done = full_disk_failure(partition.directory()->path());
  while (!done && is_full_disk(done.error())) {
    Removal removal;
    base::Offset local_start{0};
    partition.with_open_log([&](Log& log) {
      const auto write = prepare_least(log, until);
      if (write == nullptr) return;
      write->skip();
      removal = log.take_removals();
      local_start = log.local_start_offset();
    });
    if (removal.empty()) break;
    if (auto removed = remove_in_order(removal, disk); !removed) return removed;
    done = {};
    // The lock keeps a truncation from writing the file at the same time.
    partition.with_open_log([&](Log& log) {
      if (log.local_start_offset() != local_start) return;
      done = write_local_start(disk, removal.directory, {log.durable_start(), local_start});
    });
  }
  return done;
}

}  // namespace

// A disk needs space, which the records of these replicas below these offsets would give it.
struct TieredSpace::Need {
  std::uint64_t bytes = 0;
  std::uint64_t bytes_min = 0;  // A smaller gain is negligible.
  std::vector<std::pair<Replica*, base::Offset>> ends;
};

TieredSpace::TieredSpace(io::Disk& disk, base::Diag& diag, base::Duration copy_interval,
                         std::function<bool(meta::Loss)> record_loss)
    : disk_(disk),
      diag_(diag),
      patience_ms_(2 *
                   std::chrono::duration_cast<std::chrono::milliseconds>(copy_interval).count()),
      record_loss_(std::move(record_loss)) {}

void TieredSpace::free(LogDirectory& directory, std::span<Replica> replicas, base::WallMs now) {
  if (directory.bytes_wanted() > 0) directory.measure_space();
  const std::uint64_t wanted = directory.bytes_wanted();
  std::uint64_t freed = 0;
  for (Replica& replica : replicas) freed += plan_retention(replica, now);
  if (freed < wanted) freed += plan_early(replicas, wanted - freed);
  for (const Replica& replica : replicas) move_local_start(directory, replica);

  Shortage& shortage = shortages_[directory.id()];
  shortage.since = wanted > 0 ? std::optional(shortage.since.value_or(now)) : std::nullopt;
  // Half of what is wanted is enough to leave the nearly full state, and no more is dropped.
  const std::uint64_t needed = (wanted + 1) / 2;
  if (shortage.pending.empty() && freed < needed && directory.is_short_of_space() &&
      now - shortage.since.value_or(now) >= patience_ms_) {
    const std::uint64_t share = std::min(needed, capacity_of(directory, disk_) / kNegligibleShare);
    Need need{.bytes = needed - freed,
              .bytes_min = std::max(share, least_useful_bytes(directory) / kLeastShare)};
    for (Replica& replica : replicas) need.ends.emplace_back(&replica, base::Offset(INT64_MAX));
    if (plan_drops(need, shortage, now) > 0 && has_space_again(directory)) shortage.pending.clear();
  }
  // What a leader drops for itself also frees its followers.
  if (shortage.pending.empty()) {
    const Need need = need_of_followers(directory, replicas, now);
    shortage.follower_bytes += plan_drops(need, shortage, now);
  }
  drop_recorded(directory, replicas, now);
}

// Returns the size of the segments that are to go.
std::uint64_t TieredSpace::plan_retention(Replica& replica, base::WallMs now) {
  std::uint64_t size = 0;
  replica.partition->with_open_log([&](Log& log) {
    replica.free_below = local_retention_start(log, now);
    for (std::size_t i = 0; i + 1 < log.segment_count(); ++i) {
      const SegmentFacts facts = log.segment_facts(i);
      if (facts.end > replica.free_below) break;
      size += facts.size;
    }
  });
  return size;
}

std::uint64_t TieredSpace::plan_early(std::span<Replica> replicas, std::uint64_t wanted) {
  std::vector<SpareSegment> segments;
  for (Replica& replica : replicas) {
    replica.partition->with_open_log([&](Log& log) {
      const base::Offset copied = log.copied_offset().value_or(base::Offset(0));
      add_spare_segments(log, replica, replica.free_below, copied, INT64_MAX, segments);
    });
  }
  const std::uint64_t size = keep_oldest(segments, wanted);
  for (const SpareSegment& segment : segments) segment.replica->free_below = segment.end;
  stats_.freed_early_bytes.add(size);
  return size;
}

// The leader does not know how much a follower needs. It begins with the least that is useful. Then
// it doubles what it has dropped, by at most the twentieth of the disk that it would free for
// itself.
TieredSpace::Need TieredSpace::need_of_followers(LogDirectory& directory,
                                                 std::span<Replica> replicas, base::WallMs now) {
  Shortage& shortage = shortages_[directory.id()];
  std::erase_if(shortage.for_followers,
                [&](const auto& it) { return now - it.second.settles_at > kDropMemoryMs; });
  if (shortage.for_followers.empty()) shortage.follower_bytes = 0;
  const std::uint64_t least = least_useful_bytes(directory);
  Need need{.bytes_min = least / kLeastShare};
  bool is_settling = false;
  for (Replica& replica : replicas) {
    Partition& partition = *replica.partition;
    if (replica.full_followers.empty() || partition.isr.can_commit()) continue;
    const FullFollowers followers = look_at_full_followers(replica);
    if (!followers.fetched_at) continue;
    need.ends.emplace_back(&replica, followers.end);
    const auto last = shortage.for_followers.find({partition.topic_id(), partition.index()});
    // If records were committed, the last drop has helped and the follower is full again.
    if (last == shortage.for_followers.end() || last->second.visible != partition.bounds().visible)
      continue;
    if (last->second.fetched_at == followers.fetched_at)
      last->second.settles_at = now + kDropSettlesMs;
    is_settling = is_settling || now < last->second.settles_at;
  }
  if (is_settling || need.ends.empty()) return {};
  need.bytes =
      std::max(least, std::min(shortage.follower_bytes, capacity_of(directory, disk_) / 20));
  return need;
}

bool TieredSpace::may_drop(Partition& partition, base::WallMs now) const {
  const auto config = partition.config();
  const bool is_allowed = config->remote_when_full == config::WhenFull::kDropOldest ||
                          MUTANT("tier-drops-although-it-must-refuse");
  if (!is_allowed || config->remote_copy_disable || !partition.bounds().is_leader) return false;
  const auto since = partition.tiers.state().bucket_failing_since;
  return (since && now - *since >= patience_ms_) || MUTANT("tier-drops-while-the-bucket-works");
}

// Every drop is decided here, whoever needs the space. Only segments that a working bucket would
// have by now count, so no record of an open transaction does. Returns the size of the drops.
std::uint64_t TieredSpace::plan_drops(const Need& need, Shortage& shortage, base::WallMs now) {
  std::vector<SpareSegment> segments;
  std::map<Replica*, TierState> states;
  for (const auto& [replica, end] : need.ends) {
    if (!may_drop(*replica->partition, now)) continue;
    const TierState& state = states[replica] = replica->partition->tiers.state();
    replica->partition->with_open_log([&](Log& log) {
      add_spare_segments(log, *replica, first_uncopied(state), std::min(end, state.copyable_end),
                         now - patience_ms_, segments);
    });
  }
  if (keep_oldest(segments, UINT64_MAX) < need.bytes_min) return 0;
  const std::uint64_t size = keep_oldest(segments, need.bytes);
  for (const SpareSegment& segment : segments) {
    const Partition& partition = *segment.replica->partition;
    const TierState& state = states[segment.replica];
    shortage.pending[{partition.topic_id(), partition.index()}] = {
        .leader_epoch = state.leader_epoch,
        .loss = {.kind = meta::LossKind::kDropped,
                 .topic = partition.topic(),
                 .topic_id = partition.topic_id(),
                 .partition = partition.index(),
                 .start = first_uncopied(state),
                 .end = segment.end,
                 .message = kDropMessage}};
  }
  return size;
}

// A drop is abandoned if the bucket returns first. Its loss then names records that still exist.
void TieredSpace::drop_recorded(LogDirectory& directory, std::span<Replica> replicas,
                                base::WallMs now) {
  Shortage& shortage = shortages_[directory.id()];
  auto planned = std::exchange(shortage.pending, {});
  for (Replica& replica : replicas) {
    Partition& partition = *replica.partition;
    const auto found = planned.find({partition.topic_id(), partition.index()});
    if (found == planned.end() || !may_drop(partition, now)) continue;
    const auto& [epoch, loss] = found->second;
    const TierState state = partition.tiers.state();
    if (first_uncopied(state) != loss.start || state.copyable_end < loss.end) continue;
    if (!MUTANT("tier-drops-without-a-loss") && !record_loss_(loss)) {
      shortage.pending.insert(*found);
      continue;
    }
    if (!partition.tiers.set_copied(epoch, loss.end)) continue;
    stats_.dropped_records.add(static_cast<std::uint64_t>(loss.end - loss.start));
    replica.free_below = loss.end;
    move_local_start(directory, replica);
    if (replica.full_followers.empty()) continue;
    shortage.for_followers[found->first] = {
        .visible = partition.bounds().visible,
        .fetched_at = look_at_full_followers(replica).fetched_at,
        .settles_at = now + kDropSettlesMs};
  }
  if (!shortage.pending.empty()) has_pending_drops_ = true;
}

void TieredSpace::move_local_start(LogDirectory& directory, const Replica& replica) {
  if (directory.health().full() && replica.free_below > replica.partition->bounds().local_start) {
    seal_with_reserve(directory, *replica.partition, disk_);
  }
  std::shared_ptr<LocalStartWrite> write;
  const std::int64_t ahead_ms_max = replica.partition->config()->timestamp_after_max_ms;
  replica.partition->with_open_log([&](Log& log) {
    write = log.prepare_local_start(replica.free_below);
    if (write != nullptr && !directory.health().full())
      note_remote_time(log, replica.free_below, ahead_ms_max);
  });
  if (write == nullptr) return;
  auto wrote = directory.health().with_reserve([&] { return write->run(disk_); });
  const bool uses_reserve = directory.sync_scope().file_system().headroom_bytes > 0;
  if (!wrote && is_full_disk(wrote.error()) && uses_reserve) {
    wrote = free_without_reserve(*replica.partition, replica.free_below, disk_);
  }
  if (wrote || wrote.error().code == ENOENT) return;
  diag_.error(
      "log", "the local start offset could not be written, so no more segments are removed",
      {{"partition", replica.partition->name().to_string()}, {"error", wrote.error().what}});
  if (!is_full_disk(wrote.error())) directory.health().fail(wrote.error());
}

}  // namespace broker
