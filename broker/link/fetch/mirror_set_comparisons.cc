// MirrorSet: how it finds that the source has other records in a leader epoch of the mirror's, as
// it does after a restore of its disks. The epochs cannot show that, so it compares one batch.
#include <algorithm>
#include <utility>

#include "broker/link/core/kept_gaps.h"
#include "broker/link/fetch/mirror_set.h"
#include "broker/membership/loss_reports.h"
#include "common/base/level.h"
#include "common/base/mutant.h"

namespace broker {
namespace {

meta::Loss unverified_loss(const Partition& partition, base::Offset end) {
  return {.kind = meta::LossKind::kUnverified,
          .topic = std::string(partition.topic()),
          .topic_id = partition.topic_id(),
          .partition = partition.index(),
          .start = end,
          .message = "The mirror has continued at offset " + std::to_string(end.value()) +
                     " without comparing the batch before it with the source's, because that "
                     "cannot be read. No record is missing unless the source's disks were "
                     "restored. Check the buckets of both clusters, and the source's quotas. The "
                     "mirror withdraws this loss "
                     "once the batches agree. If the loss stays, run `moldau link verify`."};
}

// The source answers, but a bucket or a quota keeps the batch from being read.
bool is_batch_withheld(const client::Error& error) {
  return error.code == wire::ErrorCode::kKafkaStorageError ||
         error.code == wire::ErrorCode::kThrottlingQuotaExceeded;
}

}  // namespace

MirrorFeed::Comparison MirrorSet::comparison_for(Items::iterator at) {
  using enum MirrorFeed::Comparison;
  Item& item = at->second;
  const Partition::Bounds bounds = item.partition->bounds();
  if (bounds.start == bounds.end || MUTANT("link-trusts-reused-epochs")) {
    item.is_epoch_reused = item.has_lost_transaction = false;
    return kNever;
  }
  if (item.is_epoch_reused) return kBeforeAgreeing;
  if (item.compared_end == bounds.end) return kNever;
  // Idle partitions are compared one after another, because their batches may come from a bucket.
  return has_stored_truncation(at) ? kBeforeAgreeing : kBeforeAppending;
}

io::Task<void> MirrorSet::compare_batch(Items::iterator at, base::Offset end) {
  enter(at, Phase::kAsking);
  const Asked asked = question_for(at);
  // An earlier leader has seen a loss that the epochs no longer show.
  const bool had_stopped = end == at->second.partition->bounds().end && has_stored_truncation(at);
  const bool is_suspect = had_stopped || at->second.is_epoch_reused;
  // The pause lets the step end that has started this.
  co_await io::pause_for(home(), base::Duration{});
  Difference differs = co_await differs_before(asked, end);
  // The last batch is the source's if the mirror had continued before it found the difference.
  for (const meta::Loss& loss : node_.loss_reports->of(asked.key.topic_id, asked.key.partition)) {
    if (is_suspect && differs && *differs == false && loss.kind == meta::LossKind::kUnverified &&
        loss.start < end)
      differs = co_await differs_before(asked, loss.start);
  }
  at = find(asked.key, asked.turn);
  if (at == items_.end()) co_return;
  step_soon();
  Item& item = at->second;
  const bool has_answered = differs || is_batch_withheld(differs.error());
  if (item.has_lost_transaction ||
      (has_answered && differs.value_or(std::nullopt).value_or(is_suspect)))
    co_return on_reused_epoch(at);
  if (!differs && !(has_answered && may_continue_unverified(at, end))) {
    std::string message =
        "The mirror cannot compare its last batch with the source's: " + differs.error().what + ".";
    if (has_answered) {
      message +=
          node_.image()->level() < base::kLossLevel
              ? " Check the buckets and quotas. After `moldau cluster upgrade finalize`, it would "
                "go on meanwhile."
              : " Check the buckets and quotas. It goes on once it has stored an unverified loss.";
      set_problem(item, proto::MirrorPartitionStatus::UNAVAILABLE, message);
    }
    co_return retry(at, proto::MirrorPartitionStatus::UNAVAILABLE, message);
  }
  item.failed_comparisons_in_a_row = 0;
  item.is_epoch_reused = false;
  item.compared_end = end;
  enter(at, Phase::kWaiting);
}

// An outage of a bucket must not stop the copying for long. The stored loss has every later leader
// repeat the comparison.
bool MirrorSet::may_continue_unverified(Items::iterator at, base::Offset end) {
  Item& item = at->second;
  if (node_.image()->level() < base::kLossLevel) return false;  // A restart would forget the loss.
  const meta::Loss loss = unverified_loss(*item.partition, end);
  return MUTANT("link-forgets-failed-comparisons") ||
         meta::find_loss(*node_.image(), loss) != nullptr ||
         (++item.failed_comparisons_in_a_row >= kComparisonAttempts &&
          node_.loss_reports->record(loss));
}

io::Task<void> MirrorSet::compare_idle() {
  is_comparing_idle_ = true;
  std::vector<Asked> idle;
  for (auto at = items_.begin(); at != items_.end(); ++at) {
    const auto& feed = at->second.feed;
    if (feed != nullptr && feed->has_agreed() && feed->awaits_comparison())
      idle.push_back(question_for(at));
  }
  for (const Asked& asked : idle) {
    auto at = find(asked.key, asked.turn);
    if (at == items_.end()) continue;
    const base::Offset end = at->second.partition->bounds().end;
    // The attempts follow each other, so that an outage gives its first loss soon.
    for (int attempt = 0; attempt < kComparisonAttempts; ++attempt) {
      const Difference differs = co_await differs_before(asked, end);
      at = find(asked.key, asked.turn);
      if (at == items_.end() || (!differs && !is_batch_withheld(differs.error()))) break;
      if (!differs && !may_continue_unverified(at, end)) continue;
      if (differs && *differs == true) {
        on_reused_epoch(at);
      } else {
        at->second.failed_comparisons_in_a_row = 0;
        at->second.feed->note_compared();
      }
      break;
    }
  }
  is_comparing_idle_ = false;
}

io::Task<void> MirrorSet::compare_unverified() {
  is_comparing_unverified_ = true;
  std::vector<meta::Loss> losses;
  for (const meta::ImagePtr image = node_.image(); const auto& [id, loss] : image->losses()) {
    if (loss->kind == meta::LossKind::kUnverified) losses.push_back(*loss);
  }
  if (!losses.empty()) co_await io::pause_for(home(), kMirrorProblemPause);
  for (const meta::Loss& loss : losses) {
    auto at = items_.find({loss.topic_id, loss.partition});
    if (at == items_.end() || at->second.feed == nullptr || !at->second.feed->has_agreed())
      continue;
    const Asked asked = question_for(at);
    const Difference differs = co_await differs_before(asked, loss.start);
    at = find(asked.key, asked.turn);
    if (at == items_.end() || !differs) continue;
    if (*differs == true) {
      on_reused_epoch(at);
    } else if ((*differs == false || loss.is_acknowledged) &&
               !at->second.is_in(meta::MirrorState::kResyncing)) {
      // Until a resync has finished, a follower with the earlier records may still be elected.
      node_.loss_reports->withdraw(loss);
    }
  }
  is_comparing_unverified_ = false;
}

bool MirrorSet::has_reported_kept_gaps(Items::iterator at) {
  if (!link_.reverse) return true;
  const Item& item = at->second;
  const base::Offset end = std::min(item.kept_end, item.partition->bounds().end);
  const auto losses = node_.loss_reports->of(at->first.topic_id, at->first.partition);
  bool are_recorded = true;
  for (meta::Loss& loss : losses_for_kept_gaps(losses, item.feed->source_start(), end, link_.name,
                                               item.mirror().promoted_epoch))
    are_recorded = node_.loss_reports->record(std::move(loss)) && are_recorded;
  return are_recorded;
}

void MirrorSet::resolve_losses(Items::iterator at) {
  const auto& [key, item] = *at;
  node_.loss_reports->note_resync(key.topic_id, key.partition);
  if (item.emptied_attempt != item.mirror().attempt) return;
  for (const meta::Loss& loss : node_.loss_reports->of(key.topic_id, key.partition)) {
    if (loss.kind == meta::LossKind::kUnverified) node_.loss_reports->withdraw(loss);
  }
}

// A follower that misses a truncation could not find it by the epochs either, so the log is
// emptied.
void MirrorSet::on_reused_epoch(Items::iterator at) {
  Item& item = at->second;
  std::string message =
      item.has_lost_transaction
          ? "The source has lost records, and a transaction that is open here cannot get its "
            "marker."
          : "The source has lost records that the mirror has, and its leader epochs do not show "
            "which, as after a restore of its disks or the loss of a segment.";
  message +=
      " The mirror may have the only copy. Run `moldau link resync` to drop all records here and "
      "copy the source's again, or `moldau link failover` to keep them.";
  item.is_epoch_reused = true;
  enter(at, Phase::kWaiting);  // The stored loss must name the log's final end.
  step_soon();
  if (!item.is_in(meta::MirrorState::kResyncing)) return halt_as_truncated(at, message);
  set_problem(item, proto::MirrorPartitionStatus::TRUNCATED, message);
  const base::Offset start = item.partition->bounds().start;
  drop(at, start, StartsOver{start});
}

}  // namespace broker
