// MirrorSet: how it goes on when the source has deleted records before they were copied. The mirror
// empties its log, because the skipped offsets may have had markers and tombstones for its records.
// The source has deleted those records too.
#include <algorithm>
#include <string>
#include <utility>

#include "broker/link/fetch/mirror_set.h"
#include "broker/link/fetch/missing_readers.h"
#include "broker/membership/loss_reports.h"
#include "common/base/mutant.h"

namespace broker {
namespace {

meta::Loss unmirrored_loss(const Partition& partition, OffsetRange range, std::string message) {
  return {.kind = meta::LossKind::kNotMirrored,
          .topic = std::string(partition.topic()),
          .topic_id = partition.topic_id(),
          .partition = partition.index(),
          .start = range.start,
          .end = range.end,
          .message = std::move(message)};
}

// The loss begins at the slowest group, so that further skips extend it instead of adding others.
std::optional<meta::Loss> loss_by_skip(const Partition& partition, OffsetRange skipped,
                                       const std::map<std::string, std::int64_t>& groups,
                                       bool knows_all_groups) {
  if ((groups.empty() && knows_all_groups) || MUTANT("link-skips-gaps")) return std::nullopt;
  std::string names;
  base::Offset start = knows_all_groups ? skipped.end : skipped.start;
  for (std::size_t count = 0; const auto& [name, offset] : groups) {
    start = std::min(start, base::Offset(offset));
    if (++count <= kSkipGroupsNamedMax)
      names += (count == 1 ? "" : ", ") + meta::reportable_text(name, kSkipGroupNameBytesMax);
    if (count == kSkipGroupsNamedMax + 1) names += " and others";
  }
  std::string message =
      "The link's source has deleted these records while the mirror was behind, and the mirror "
      "goes on without them.";
  if (!groups.empty()) message += " These groups had not read them: " + names + ".";
  if (!knows_all_groups) message += " The offsets of some groups could not be read.";
  return unmirrored_loss(partition, {start, skipped.end}, std::move(message));
}

// A group below this offset had lost its place before the copy began, or in an acknowledged loss.
std::int64_t known_loss_end(const meta::Mirror& mirror, std::int32_t partition,
                            const std::vector<meta::Loss>& losses) {
  const auto index = static_cast<std::size_t>(partition);
  std::int64_t end = index < mirror.first_offsets.size() ? mirror.first_offsets[index] : 0;
  for (const meta::Loss& each : losses) {
    if (each.kind == meta::LossKind::kNotMirrored && each.is_acknowledged &&
        each.end != meta::Loss::kUnknownEnd)
      end = std::max(end, each.end.value());
  }
  return end;
}

}  // namespace

// After a failover, the source's own report may be gone.
bool MirrorSet::record_source_loss(LossReports& reports,
                                   const std::shared_ptr<Partition>& partition, meta::LossKind kind,
                                   OffsetRange lost) {
  meta::Loss loss = unmirrored_loss(
      *partition, lost,
      kind == meta::LossKind::kAborted
          ? "The link's source has aborted a transaction among these records, because its outcome "
            "is unknown. The mirror may have its real marker, so produce again only what "
            "read_committed consumers skip here."
          : "The link's source has lost these records before they were copied, so consumers skip "
            "them here too. Transactions that were open before them may count as aborted.");
  loss.kind = kind;
  return reports.record_as_leader(loss, partition->bounds().leader_epoch) && reports.record(loss);
}

void MirrorSet::on_source_loss(Items::iterator at, FeedStop::Kind kind) {
  Item& item = at->second;
  if (kind == FeedStop::Kind::kPassesLoss) {
    retry(at, proto::MirrorPartitionStatus::UNAVAILABLE,
          "The source has lost records or a transaction's outcome, and the mirror waits until that "
          "loss is stored. If `moldau loss list` is full, acknowledge some.");
  } else if (kind == FeedStop::Kind::kLostOpen && item.is_in(meta::MirrorState::kResyncing) &&
             item.emptied_attempt == item.mirror().attempt) {
    halt(at, proto::MirrorPartitionStatus::INVALID_BATCH,
         "The source's gap at offset " + std::to_string(item.partition->bounds().end.value()) +
             " has no room for the markers that may be missing there, so a copy could give a "
             "transaction another outcome. Save the earlier records with `moldau topic copy`, "
             "delete them at the source, and resync again.");
  } else if (kind == FeedStop::Kind::kLostOpen) {
    item.has_lost_transaction = true;
    on_reused_epoch(at);
  } else if (!item.is_in(meta::MirrorState::kResyncing)) {
    halt_as_truncated(
        at,
        "The source has lost records, and the mirror has the only copy of some. `moldau loss list "
        "--all` at the source names them, and transactions that were open before them may count as "
        "aborted there. Read them here, and then run `moldau link resync` to drop all records here "
        "and copy the source's again. `moldau link failover` keeps them.");
  } else if (kind == FeedStop::Kind::kLostLast) {
    // The source has filled the gap, and aborted its transactions, in the lost records' epochs.
    on_reused_epoch(at);
  } else {
    enter(at, Phase::kRanging);
    item.needs_range = true;
  }
}

// Later leaders recognize the loss by its offsets. Its message keeps an earlier one from covering
// it.
void MirrorSet::halt_as_truncated(Items::iterator at, const std::string& message) {
  Partition& partition = *at->second.partition;
  const base::Offset end = partition.bounds().end;
  node_.loss_reports->record(unmirrored_loss(
      partition, {end, meta::Loss::kUnknownEnd},
      "The mirror has stopped at offset " + std::to_string(end.value()) +
          ", because the link's source has lost records below it. `moldau link resync` drops them "
          "here too, and `moldau link failover` keeps them."));
  halt(at, proto::MirrorPartitionStatus::TRUNCATED, message);
}

bool MirrorSet::has_stored_truncation(Items::iterator at) const {
  const base::Offset end = at->second.partition->bounds().end;
  return std::ranges::any_of(
      node_.loss_reports->of(at->first.topic_id, at->first.partition),
      [&](const meta::Loss& loss) { return loss.stops_mirror() && loss.start == end; });
}

// Once the source starts at the mirror's end or later, it no longer shows that the logs diverge.
// Returns true, and halts, if that was seen before: the mirror then has the only copy of records.
bool MirrorSet::keeps_lost_records(Items::iterator at) {
  using Status = proto::MirrorPartitionStatus;
  const Item& item = at->second;
  const Partition::Bounds bounds = item.partition->bounds();
  if (item.is_in(meta::MirrorState::kResyncing) || bounds.start == bounds.end) {
    return false;
  }
  if (!has_stored_truncation(at) && item.problem != Status::TRUNCATED &&
      item.problem != Status::RECREATED)
    return false;
  halt_as_truncated(
      at,
      "The source has lost records that the mirror has, and has since deleted their offsets. Run "
      "`moldau link resync` to drop all records here too, or `moldau link failover` to keep them.");
  return true;
}

void MirrorSet::on_gap(Items::iterator at, OffsetRange gap) {
  if (keeps_lost_records(at)) return;
  Item& item = at->second;
  item.source_start.on_told(gap.end, home().now());
  if (item.skips_in_a_row < kConfirmedSkipsMax && !MUTANT("link-skips-to-any-start")) {
    if (item.source_start.confirmed() <= gap.start && awaits_start(at, gap.end)) return;
    gap.end = std::min(gap.end, item.source_start.confirmed());
  }
  enter(at, Phase::kCutting);
  skips_[at->first] = {question_for(at), gap};
}

// One reading of the groups serves all partitions that wait.
io::Task<void> MirrorSet::skip_gaps() {
  const auto skips = std::exchange(skips_, {});
  client::Positions starts;
  for (const auto& [key, skip] : skips)
    starts[skip.asked.question.partition] = skip.offsets.end.value();
  is_finding_readers_ = true;
  MissingReaders readers = co_await find_missing_readers(
      parts_.clients->source(), parts_.clients->local(), link_, std::move(starts));
  is_finding_readers_ = false;
  step_soon();
  const client::Try<void> read = readers.errors.result();
  for (const auto& [key, skip] : skips) {
    const auto at = find(key, skip.asked.turn);
    if (at == items_.end()) continue;
    Item& item = at->second;
    if (!read && !item.groups_unread_since) item.groups_unread_since = home().now();
    if (!read && home().now() - *item.groups_unread_since < kSkipGroupsWaitMax) {
      retry(at, proto::MirrorPartitionStatus::UNAVAILABLE,
            "The source has deleted records before they were copied, and the mirror waits for the "
            "offsets of the groups that may miss them: " +
                read.error().what + ".");
      continue;
    }
    auto& groups = readers.offsets[skip.asked.question.partition];
    const std::int64_t known_end = known_loss_end(
        item.mirror(), key.partition, node_.loss_reports->of(key.topic_id, key.partition));
    std::erase_if(groups, [&](const auto& each) { return each.second < known_end; });
    scope_.spawn(record_and_skip(
        skip, loss_by_skip(*item.partition, skip.offsets, groups, read.has_value())));
  }
}

io::Task<void> MirrorSet::record_and_skip(Skip skip, std::optional<meta::Loss> loss) {
  const auto is_recorded = [&](const Item& item) {
    LossReports& reports = *node_.loss_reports;
    return !loss || (reports.record_as_leader(*loss, item.partition->bounds().leader_epoch) &&
                     reports.record(*loss));
  };
  base::Backoff backoff(kMirrorPauseMin, kMirrorPauseMax);
  auto at = find(skip.asked.key, skip.asked.turn);
  for (; at != items_.end() && !is_recorded(at->second);
       at = find(skip.asked.key, skip.asked.turn)) {
    if (backoff.failures() >= kMirrorFailuresUntilProblem) {
      set_problem(at->second, proto::MirrorPartitionStatus::UNAVAILABLE,
                  "The source has deleted records before they were copied, and the mirror waits "
                  "until that loss is stored. If `moldau loss list` is full, acknowledge some.");
    }
    co_await io::pause_for(home(), backoff.next());
  }
  if (at == items_.end()) co_return;
  cut(at, StartsOver{skip.offsets.end}, skip.offsets);
}

void MirrorSet::on_skipped(Item& item, OffsetRange skipped) {
  ++item.skips_in_a_row;
  item.skipped_count += skipped.end - skipped.start;
  node_.diag.warn("link", "a mirror goes on without records that its source has deleted",
                  {{"link", link_.name},
                   {"partition", item.partition->name().to_string()},
                   {"first_offset", std::to_string(skipped.start.value())},
                   {"last_offset", std::to_string(skipped.end.value() - 1)}});
}

}  // namespace broker
