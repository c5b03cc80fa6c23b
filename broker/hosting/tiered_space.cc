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
#include "broker/log/retention/retention.h"
#include "broker/log/segments/local_start.h"
#include "broker/partition/partition.h"
#include "broker/partition/tier_state.h"
#include "common/base/mutant.h"

namespace broker {
namespace {

// A full broker looks for space at least every 10 seconds, and then has to tell the controller.
constexpr std::int64_t kDropSettlesMs = 15'000;
// Hosting looks at a stall every 5 seconds, so writes probably went on during a longer pause.
constexpr std::int64_t kStallStepMaxMs = 10'000;
// A follower that is full again within this time does not have to wait for the copier again.
constexpr std::int64_t kStallMemoryMs = 300'000;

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

// Moving the log start offset also deletes the records that are only in the bucket. That is no
// price to pay for segments that are kept on purpose, or that may turn out to be copied.
const char* why_not_to_drop(const config::TopicConfig& config, const Partition::Bounds& bounds) {
  if (config.remote_copy_disable) return "remote.log.copy.disable is true";
  if (!bounds.copied && bounds.local_start > bounds.start) {
    return "the leader does not know what is copied until the bucket answers";
  }
  return nullptr;
}

struct FullFollowers {
  base::Offset end{0};       // None of them has records from here on.
  bool is_deleting = false;  // One has not yet confirmed the leader's log start offset.
};

FullFollowers look_at_full_followers(const TieredSpace::Replica& replica, base::Offset start) {
  FullFollowers result;
  for (const auto& [id, progress] : replica.partition->isr.followers()) {
    if (std::ranges::find(replica.full_followers, id) == replica.full_followers.end()) continue;
    if (!progress.offset || *progress.offset <= start) continue;
    result.end = std::max(result.end, *progress.offset);
    result.is_deleting = result.is_deleting || progress.log_start < start;
  }
  return result;
}

// The leader does not know how much a follower needs. It begins with the least that a full disk
// must have free to accept records again. Then it doubles what it has dropped, by at most the
// twentieth of the disk that it would free for itself.
std::uint64_t next_drop_bytes(LogDirectory& directory, std::uint64_t dropped, io::Disk& disk) {
  const std::uint64_t least =
      std::clamp<std::uint64_t>(directory.sync_scope().file_system().headroom_bytes, 1, 1 << 20);
  const auto space = disk.space(directory.path());
  return std::max(least, std::min(dropped, space ? space->total_bytes / 20 : 0));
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

TieredSpace::TieredSpace(io::Disk& disk, base::Diag& diag, base::Duration copy_interval)
    : disk_(disk),
      diag_(diag),
      patience_ms_(2 *
                   std::chrono::duration_cast<std::chrono::milliseconds>(copy_interval).count()) {}

void TieredSpace::free(LogDirectory& directory, std::span<Replica> replicas, base::WallMs now) {
  if (directory.bytes_wanted() > 0) directory.measure_space();
  const std::uint64_t wanted = directory.bytes_wanted();
  std::uint64_t freed = 0;
  for (Replica& replica : replicas) freed += plan_retention(replica, now);
  if (freed < wanted) freed += plan_early(replicas, wanted - freed);
  for (const Replica& replica : replicas) move_local_start(directory, replica);
  if (wanted == 0) {
    shortages_.erase(directory.id());
    return plan_drops_for_followers(directory, replicas, now);
  }
  Shortage& shortage = shortages_.try_emplace(directory.id(), Shortage{.since = now}).first->second;
  // Half of what is wanted is enough to leave the nearly full state, and no more is dropped.
  const std::uint64_t needed = (wanted + 1) / 2;
  if (freed < needed && directory.is_short_of_space() && now - shortage.since >= patience_ms_) {
    plan_drops(replicas, needed - freed, now, shortage);
  }
  // What a leader drops for itself also frees its followers.
  const auto drops = [](const Replica& it) { return it.drop_below > base::Offset(0); };
  if (std::ranges::none_of(replicas, drops)) plan_drops_for_followers(directory, replicas, now);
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

// A follower never drops by itself. If it led later, its start would delete records that the bucket
// has received since.
void TieredSpace::plan_drops(std::span<Replica> replicas, std::uint64_t wanted, base::WallMs now,
                             Shortage& shortage) {
  std::vector<SpareSegment> segments;
  for (Replica& replica : replicas) {
    const auto config = replica.partition->config();
    const Partition::Bounds bounds = replica.partition->bounds();
    const bool may_drop = config->remote_when_full == config::WhenFull::kDropOldest ||
                          MUTANT("tier-drops-although-it-must-refuse");
    if (!may_drop || !bounds.is_leader) continue;
    if (const char* why = why_not_to_drop(*config, bounds)) {
      const std::string name = replica.partition->name().to_string();
      if (shortage.reported.insert(name).second) {
        diag_.warn("log", "the disk is filling, but drop-oldest does not apply to this partition",
                   {{"partition", name}, {"why", why}});
      }
      continue;
    }
    const base::Offset from = std::max(bounds.local_start, bounds.copied.value_or(bounds.start));
    replica.partition->with_open_log([&](Log& log) {
      add_spare_segments(log, replica, from, bounds.visible, now - patience_ms_, segments);
    });
  }
  keep_oldest(segments, wanted);
  for (const SpareSegment& segment : segments) segment.replica->drop_below = segment.end;
  report_drops(replicas,
               "the disk is filling with records that are not in the bucket, so the oldest "
               "records are dropped, as moldau.remote.when.full=drop-oldest asks");
}

// Only segments that could have been uploaded count, and a stalled leader ignores the copy lag. So
// nothing is dropped while the bucket works, whatever fills the follower.
void TieredSpace::plan_drops_for_followers(LogDirectory& directory, std::span<Replica> replicas,
                                           base::WallMs now) {
  FollowerShortage& shortage = follower_shortages_[directory.id()];
  std::erase_if(shortage.stalls,
                [&](const auto& it) { return now - it.second.seen_at > kStallMemoryMs; });
  if (shortage.stalls.empty()) shortage.dropped_bytes = 0;
  std::vector<SpareSegment> segments;
  std::vector<Stall*> stalled;
  for (Replica& replica : replicas) {
    Partition& partition = *replica.partition;
    if (replica.full_followers.empty() || partition.isr.can_commit()) continue;
    const auto config = partition.config();
    const Partition::Bounds bounds = partition.bounds();
    if (config->remote_when_full != config::WhenFull::kDropOldest || !bounds.is_leader) continue;
    if (why_not_to_drop(*config, bounds) != nullptr) continue;
    const base::Offset from = std::max(bounds.local_start, bounds.copied.value_or(bounds.start));
    const base::Offset copyable_end = partition.tiers.state().copyable_end;
    const Stall fresh{.copied = bounds.copied, .visible = bounds.visible, .seen_at = now};
    Stall& stall =
        shortage.stalls.try_emplace({partition.topic_id(), partition.index()}, fresh).first->second;
    if (stall.copied != bounds.copied) stall = fresh;
    const std::int64_t passed = now - std::exchange(stall.seen_at, now);
    if (copyable_end > from)
      stall.overdue_ms += std::clamp<std::int64_t>(passed, 0, kStallStepMaxMs);
    // Records were committed, so the last drop has helped and the follower is full again.
    if (std::exchange(stall.visible, bounds.visible) != bounds.visible) stall.settles_at = 0;
    if (stall.overdue_ms < patience_ms_) continue;
    const FullFollowers followers = look_at_full_followers(replica, bounds.start);
    if (followers.is_deleting) stall.settles_at = now + kDropSettlesMs;
    stalled.push_back(&stall);
    partition.with_open_log([&](Log& log) {
      add_spare_segments(log, replica, from, std::min(copyable_end, followers.end),
                         now - patience_ms_, segments);
    });
  }
  const auto settles = [&](const Stall* it) { return now < it->settles_at; };
  if (segments.empty() || std::ranges::any_of(stalled, settles)) return;
  shortage.dropped_bytes +=
      keep_oldest(segments, next_drop_bytes(directory, shortage.dropped_bytes, disk_));
  for (const SpareSegment& segment : segments) segment.replica->drop_below = segment.end;
  for (Stall* stall : stalled) stall->settles_at = now + kDropSettlesMs;
  report_drops(replicas,
               "a follower's disk is full and the uploads are overdue, so the oldest records are "
               "dropped, as moldau.remote.when.full=drop-oldest asks");
}

void TieredSpace::report_drops(std::span<const Replica> replicas, const char* message) {
  for (const Replica& replica : replicas) {
    if (replica.drop_below == base::Offset(0)) continue;
    const base::Offset start = replica.partition->bounds().start;
    if (replica.drop_below <= start) continue;
    stats_.dropped_records.add(static_cast<std::uint64_t>(replica.drop_below - start));
    diag_.error("log", message,
                {{"partition", replica.partition->name().to_string()},
                 {"first_offset", std::to_string(start.value())},
                 {"last_offset", std::to_string(replica.drop_below.value() - 1)}});
  }
}

void TieredSpace::move_local_start(LogDirectory& directory, const Replica& replica) {
  if (directory.health().full() && replica.free_below > replica.partition->bounds().local_start) {
    seal_with_reserve(directory, *replica.partition, disk_);
  }
  std::shared_ptr<LocalStartWrite> write;
  replica.partition->with_open_log(
      [&](Log& log) { write = log.prepare_local_start(replica.free_below); });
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
