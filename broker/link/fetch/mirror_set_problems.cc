// MirrorSet: what it does when a partition cannot simply be copied, and how it explains that.
#include <algorithm>
#include <utility>

#include "broker/link/fetch/mirror_set.h"
#include "broker/link/sync/dropped_offsets.h"

namespace broker {
namespace {

using Reported = proto::MirrorPartitionStatus;

std::string offsets_text(base::Offset first, base::Offset end) {
  return "the offsets " + std::to_string(first.value()) + " to " + std::to_string(end.value() - 1);
}

std::string truncation_message(base::Offset from, base::Offset end) {
  return "The source has lost " + offsets_text(from, end) +
         ", which the mirror has. Run `moldau link resync` to drop them here too, or `moldau link "
         "failover` to keep them.";
}

}  // namespace

void MirrorSet::on_feed_stopped(const FollowKey& key, std::uint64_t turn, const FeedStop& stop) {
  const auto at = find(key, turn);
  if (at == items_.end()) return;
  step_soon();
  Item& item = at->second;
  if (item.feed->has_agreed()) on_agreed(item);
  const Partition::Bounds bounds = item.partition->bounds();
  switch (stop.kind) {
    case FeedStop::Kind::kFetchFailed:
      return on_refusal(at, stop.error, stop.why);
    case FeedStop::Kind::kPassesLoss:
    case FeedStop::Kind::kLostLast:
    case FeedStop::Kind::kLostOpen:
    case FeedStop::Kind::kHasLastCopy:
      return on_source_loss(at, stop.kind);
    case FeedStop::Kind::kOutOfRange:
      item.needs_range = true;
      return enter(at, Phase::kRanging);
    case FeedStop::Kind::kDiverged:
      return on_divergence(at, stop.diverging);
    case FeedStop::Kind::kInsideBatch:
      if (bounds.start == bounds.end) return cut(at, BatchDiffers{stop.batch_start});
      return halt(at, Reported::INVALID_BATCH, "The source's batch overlaps those of the mirror.");
    case FeedStop::Kind::kAllDeleted:
      if (keeps_lost_records(at) || awaits_start(at, bounds.end)) return;
      // The records would be deleted here anyway, but their producers and transactions would stay.
      return cut(at, StartsOver{bounds.end});
    case FeedStop::Kind::kLacksLast:
      if (item.is_in(meta::MirrorState::kResyncing))
        return drop(at, bounds.start, StartsOver{bounds.start});
      return on_compacted(at);
    case FeedStop::Kind::kUncompared:
      return scope_.spawn(compare_batch(at, bounds.end));
    case FeedStop::Kind::kNeedsEpoch:
      item.needs_epoch = stop.epoch;
      has_news_ = true;
      return retry(at, Reported::UNAVAILABLE,
                   "The mirror waits for the controller to raise its leader epoch above " +
                       std::to_string(stop.epoch.value()) + ".");
    case FeedStop::Kind::kImpossible:
      // A fetch that waited through an election at the source can have this result once.
      return retry(
          at, Reported::INVALID_BATCH,
          "The source sends a batch with an offset or a leader epoch that it has not reached.");
    case FeedStop::Kind::kCompacted:
      return on_compacted(at);
    case FeedStop::Kind::kOpenAtGap:
      enter(at, Phase::kAsking);
      return scope_.spawn(ask_about_gap(question_for(at), stop.gap));
    case FeedStop::Kind::kInvalid:
      return halt(at, Reported::INVALID_BATCH,
                  "The source's records cannot be copied: " + stop.why + ".");
    case FeedStop::Kind::kStorage:
      follow_start(item);  // Only the source's deletions can free a full disk.
      return halt(at, Reported::STORAGE, "The records cannot be written: " + stop.why + ".");
    case FeedStop::Kind::kStale:
      return retry(at, Reported::UNAVAILABLE,
                   "This broker does not lead the partition at present.");
  }
}

void MirrorSet::on_refusal(Items::iterator at, wire::ErrorCode error, const std::string& why) {
  if (is_denied(error)) {
    return halt(at, Reported::DENIED,
                "The source denies access. The link's user needs Read and Describe on the topic.");
  }
  // A broker that has just started may not know the topic yet.
  if (error == wire::ErrorCode::kUnknownTopicOrPartition) {
    return retry(at, Reported::DELETED,
                 "The source does not have the partition any more. Run `moldau link failover` to "
                 "keep the mirror's records, or delete the mirror.");
  }
  retry(at, Reported::UNAVAILABLE,
        error == wire::ErrorCode::kNone
            ? "The source's leader cannot be reached: " + why
            : "The source's leader answers with " + std::string(wire::name(error)) + ".");
}

void MirrorSet::on_divergence(Items::iterator at, EpochEnd source) {
  Item& item = at->second;
  const Partition::Bounds bounds = item.partition->bounds();
  const auto ours = item.partition->end_of_epoch(source.leader_epoch);
  const base::Offset from = std::min(source.end, ours ? ours->start : bounds.end);
  if (source.leader_epoch.value() == item.source.leader_epoch) return on_reused_epoch(at);
  // If the mirror lacks the source's epoch, the logs may part earlier, as the next round will show.
  if (ours && ours->leader_epoch == source.leader_epoch && item.compared_end != from)
    return scope_.spawn(compare_batch(at, from));
  if (!item.is_in(meta::MirrorState::kResyncing))
    return halt_as_truncated(at, truncation_message(from, bounds.end));
  if (!item.partition->config()->compacts) return drop(at, from, EpochDiverges{source});
  // Compaction at the source can move the end of an epoch, so it does not show where the logs part.
  drop(at, bounds.start, StartsOver{bounds.start});
}

void MirrorSet::on_range(Items::iterator at, OffsetRange source) {
  Item& item = at->second;
  const Partition::Bounds bounds = item.partition->bounds();
  const auto& first_offsets = item.mirror().first_offsets;
  const auto index = static_cast<std::size_t>(at->first.partition);
  const base::Offset first(index < first_offsets.size() ? first_offsets[index] : 0);
  const bool may_discard = item.is_in(meta::MirrorState::kResyncing);
  const StartsOver start_over{source.start};
  if (may_discard &&
      std::exchange(item.ranged_attempt, item.mirror().attempt) != item.mirror().attempt &&
      bounds.start == bounds.end && bounds.start >= source.start) {
    return bounds.start == source.start ? cut(at, start_over) : drop(at, source.start, start_over);
  }
  switch (judge_range({bounds.start, bounds.end}, source, first)) {
    case RangeVerdict::kFetchAgain:
      return retry(at, Reported::UNAVAILABLE, "The source refuses an offset that it has.");
    case RangeVerdict::kStartAtSource:
      return cut(at, start_over);
    case RangeVerdict::kGap:
      return on_gap(
          at, {first < source.start ? std::max(bounds.end, first) : bounds.end, source.start});
    case RangeVerdict::kTruncated:
      if (!may_discard) return halt_as_truncated(at, truncation_message(source.end, bounds.end));
      // The resync drops everything below the source's start, so an election must not undo that.
      if (source.start > bounds.start && awaits_start(at, source.start)) return;
      return drop(at, source.start, start_over);
  }
}

// A leader of an earlier epoch would deny records that it never had. If the source stays in that
// epoch, it will use our records' epochs again for others, and no truncation can tell them apart.
bool MirrorSet::is_source_behind(Items::iterator at) {
  Item& item = at->second;
  const auto ours = item.partition->mirror.state().last_fetched_epoch;
  if (!ours || item.source.leader_epoch >= ours->value()) {
    item.source_behind_since.reset();
    return false;
  }
  if (!item.source_behind_since) item.source_behind_since = home().now();
  if (home().now() - *item.source_behind_since < kStaleSourceMetadataMax) {
    retry(at, Reported::UNAVAILABLE, "The source's metadata is older than the mirror's records.");
  } else {
    halt(
        at, Reported::RECREATED,
        "The source's leader epoch is below that of the mirror's records, so the topic was created "
        "again or restored there, or this cluster's controllers were restored from before its "
        "promotion. `moldau link failover` keeps the records. If you delete the mirror, they are "
        "lost, and the link copies the source's topic.");
  }
  return true;
}

// The offsets are lowered first, because after the cut no leader can tell where the logs parted.
void MirrorSet::drop(Items::iterator at, base::Offset kept_end, const TruncationReason& reason) {
  // The link's coordinator lowers the offsets for a takeover.
  if (link_.reverse && at->second.problem != Reported::TRUNCATED) return cut(at, reason);
  enter(at, Phase::kCutting);
  drops_[at->first] = {question_for(at), kept_end, reason};
}

// It takes one topic at a time, so that a busy group delays no other topic.
io::Task<void> MirrorSet::lower_and_cut() {
  std::vector<Drop> drops;
  client::Positions kept_ends;
  const base::Uuid topic = drops_.begin()->first.topic_id;
  while (!drops_.empty() && drops_.begin()->first.topic_id == topic) {
    Drop next = std::move(drops_.extract(drops_.begin()).mapped());
    if (find(next.asked.key, next.asked.turn) == items_.end()) continue;
    kept_ends[next.asked.question.partition] = std::max<std::int64_t>(next.kept_end.value(), 0);
    drops.push_back(std::move(next));
  }
  is_lowering_ = true;
  const auto lowered =
      co_await lower_dropped_offsets(parts_.clients->local(), std::move(kept_ends));
  is_lowering_ = false;
  step_soon();
  for (const Drop& each : drops) {
    const auto at = find(each.asked.key, each.asked.turn);
    if (at == items_.end()) continue;
    if (!at->second.is_in(meta::MirrorState::kResyncing)) {
      enter(at, Phase::kWaiting);
    } else if (lowered) {
      cut(at, each.reason);
    } else {
      at->second.ranged_attempt = 0;
      const auto problem = at->second.problem;
      const bool is_named = problem == Reported::MISSED_TOMBSTONES;
      retry(
          at, is_named ? problem : Reported::TRUNCATED,
          "The resync waits until it can lower the groups' offsets: " + lowered.error().what + ".");
    }
  }
}

void MirrorSet::cut(Items::iterator at, const TruncationReason& reason,
                    std::optional<OffsetRange> skipped) {
  enter(at, Phase::kCutting);
  Item& item = at->second;
  auto go_on = [this, key = at->first, turn = item.turn, skipped](const Followed& outcome) {
    const auto found = find(key, turn);
    if (found == items_.end()) return;
    step_soon();
    if (outcome.kind == Followed::Kind::kFailed) {
      return halt(found, Reported::STORAGE, "The log cannot be truncated: " + outcome.why + ".");
    }
    if (outcome.kind == Followed::Kind::kStale) found->second.ranged_attempt = 0;
    if (outcome.kind == Followed::Kind::kTruncated) {
      Item& shorter = found->second;
      shorter.backoff.reset();
      if (skipped) on_skipped(shorter, *skipped);
      shorter.missed.clear();
      shorter.checked_tail = nullptr;
      const Partition::Bounds bounds = shorter.partition->bounds();
      shorter.kept_end = std::min(shorter.kept_end, bounds.end);
      if (bounds.start == bounds.end) {
        shorter.emptied_attempt = shorter.mirror().attempt;
        set_problem(shorter, Reported::NONE, "");
      }
    }
    retry(found, Reported::UNAVAILABLE,
          found->second.partition->tiers.state().discard_from
              ? "The mirror waits for its bucket, which has the records that it must truncate."
              : "The mirror waits for a change of its ISR.");
  };
  item.partition->truncate({.leader_epoch = item.leader_epoch, .reason = reason}, home(),
                           scope_.guard(go_on));
}

void MirrorSet::on_agreed(Item& item) {
  item.skips_in_a_row = 0;
  item.groups_unread_since.reset();
  set_problem(item, Reported::NONE, "");
}

// The failure may pass, so it becomes a problem only when it has come several times.
void MirrorSet::retry(Items::iterator at, Problem problem, const std::string& message) {
  enter(at, Phase::kWaiting);
  Item& item = at->second;
  item.compared_end.reset();
  item.retry_at = home().now() + item.backoff.next();
  if (item.backoff.failures() >= kMirrorFailuresUntilProblem) set_problem(item, problem, message);
}

void MirrorSet::halt(Items::iterator at, Problem problem, const std::string& message) {
  enter(at, Phase::kWaiting);
  at->second.compared_end.reset();
  at->second.retry_at = home().now() + kMirrorProblemPause;
  set_problem(at->second, problem, message);
}

void MirrorSet::set_problem(Item& item, Problem problem, const std::string& message) {
  // An operator who fails over must still learn that the source lacks records.
  const bool is_about_records = item.problem == Reported::TRUNCATED ||
                                item.problem == Reported::MISSED_TOMBSTONES ||
                                item.problem == Reported::RECREATED;
  if (problem == Reported::UNAVAILABLE && is_about_records) return;
  item.message = meta::reportable_text(message);
  if (std::exchange(item.problem, problem) == problem) return;
  has_news_ = true;
  // When a source is down, thousands of partitions are unavailable at once.
  if (problem == Reported::NONE || problem == Reported::UNAVAILABLE) return;
  node_.diag.warn("link", "a partition cannot be mirrored",
                  {{"link", link_.name},
                   {"partition", item.partition->name().to_string()},
                   {"error", item.message}});
}

}  // namespace broker
