#include "broker/link/fetch/mirror_feed.h"

#include <algorithm>
#include <utility>

#include "broker/link/core/mirror_progress.h"
#include "common/base/mutant.h"
#include "common/record/batch_view.h"

namespace broker {
namespace {

std::optional<FeedStop> stop_after(const Followed& followed) {
  using Kind = FeedStop::Kind;
  switch (followed.kind) {
    case Followed::Kind::kAppended:
    case Followed::Kind::kNothing:
      break;
    case Followed::Kind::kStale:
    case Followed::Kind::kTruncated:
      return FeedStop{.kind = Kind::kStale};
    case Followed::Kind::kNeedsTruncation:
      return FeedStop{.kind = Kind::kInsideBatch, .batch_start = followed.end};
    case Followed::Kind::kFailed:
      return FeedStop{.kind = Kind::kStorage, .why = followed.why};
    case Followed::Kind::kInvalid:
      return FeedStop{.kind = Kind::kInvalid, .why = followed.why};
  }
  return std::nullopt;
}

bool has_any_of(const std::vector<Gap>& lost, const Partition::Bounds& bounds) {
  return std::ranges::any_of(lost, [&](const Gap& each) {
    return std::max(each.from, bounds.start) < std::min(each.until, bounds.end);
  });
}

// The source fills a gap with an empty batch, which cannot be appended from its middle. It lists
// the loss only until that is acknowledged.
bool ends_within_gap(Partition& partition, const LeaderAnswer& answer) {
  const auto first = record::BatchView::parse(answer.records);
  if (!first || first->count() > 0) return false;
  const Partition::Bounds bounds = partition.bounds();
  return std::max(bounds.start, first->base_offset()) < bounds.end &&
         bounds.end < first->next_offset();
}

}  // namespace

Followed MirrorFeed::stop_for(FeedStop reason) {
  if (!is_stopped_.exchange(true)) options_.stopped(std::move(reason));
  return {.kind = Followed::Kind::kStale};
}

FollowState MirrorFeed::follow_state() {
  if (is_stopped_) return {};
  FollowState state = options_.partition->mirror.state();
  if (!state.following || state.leader_epoch != options_.leader_epoch) {
    stop_for({.kind = FeedStop::Kind::kStale});
    return {};
  }
  state.leader = options_.source_leader;
  state.leader_epoch = options_.source_leader_epoch;
  state.throttled = options_.is_throttled;
  state.wants_one_batch = awaits_comparison() && !has_agreed();
  if (looks_back_) state.fetch_offset = state.end = state.end - 1;
  if (MUTANT("link-ignores-divergence")) state.last_fetched_epoch.reset();
  return state;
}

void MirrorFeed::on_fetch_failed(wire::ErrorCode error, const std::string& why) {
  // Kafka does not tell the log start offset with this error, so the loop cannot handle it.
  const bool is_out_of_range = error == wire::ErrorCode::kOffsetOutOfRange;
  stop_for({.kind = is_out_of_range ? FeedStop::Kind::kOutOfRange : FeedStop::Kind::kFetchFailed,
            .error = error,
            .why = why});
}

// The source finds a divergence only among the records that it still has.
std::optional<Followed> MirrorFeed::check_branch(const LeaderAnswer& answer) {
  if (has_agreed()) return std::nullopt;
  const FollowState ours = options_.partition->mirror.state();
  const auto first = record::BatchReader(answer.records).next();
  const base::LeaderEpoch theirs = first ? first->leader_epoch() : options_.source_leader_epoch;
  const Followed fetch_again{.kind = Followed::Kind::kNothing};
  if (looks_back_) {
    if (!first) return fetch_again;
    if (ours.last_fetched_epoch != theirs) return stop_for({.kind = FeedStop::Kind::kLacksLast});
    looks_back_ = false;
    // In a fetch session, no further answer comes until the source has news.
    has_agreed_.store(true, std::memory_order_release);
    return fetch_again;
  }
  if (!ours.last_fetched_epoch || ours.last_fetched_epoch == theirs) return std::nullopt;
  if (answer.log_start == ours.end) return stop_for({.kind = FeedStop::Kind::kAllDeleted});
  looks_back_ = options_.needs_last_batch;
  return looks_back_ ? std::optional(fetch_again) : std::nullopt;
}

// A compacted log keeps the marker of every transaction of which it has a batch.
std::expected<base::Bytes, FeedStop> MirrorFeed::pass_gap(const LeaderAnswer& answer) const {
  auto gap = SourceGap::before(answer.records, answer.fetch_offset);
  if (!gap || options_.partition->config()->compacts) return {};
  if (options_.gap && options_.gap->start == gap->start && options_.gap->end == gap->end &&
      options_.gap->filled_end == gap->filled_end) {
    auto completed = options_.gap->with_markers(answer.records);
    if (!completed) return std::unexpected(FeedStop{.kind = FeedStop::Kind::kLostOpen});
    return gap->start < gap->end ? std::move(*completed) : base::Bytes();
  }
  gap->source_start = answer.log_start;
  const auto is_read = options_.partition->try_log([&](const Log& log) {
    for (const ProducerEntry* each : log.producers().with_open_transactions()) {
      gap->open.push_back({each->producer_id, each->producer_epoch,
                           std::max(*each->current_txn_first_offset, each->last_data_offset())});
    }
    return true;
  });
  if (!is_read) return std::unexpected(FeedStop{.kind = FeedStop::Kind::kStale});
  if (gap->open.empty() || MUTANT("link-passes-gap-without-markers")) return {};
  return std::unexpected(FeedStop{.kind = FeedStop::Kind::kOpenAtGap, .gap = std::move(*gap)});
}

bool MirrorFeed::has_stored_losses(const LeaderAnswer& answer) const {
  for (const Gap& lost : answer.lost) {
    const auto passed = passed_loss({lost.from, lost.until}, answer.fetch_offset, answer.records);
    if (passed && !options_.record_loss(meta::LossKind::kSkipped, *passed)) return false;
  }
  return std::ranges::all_of(answer.aborted, [&](const Gap& each) {
    const bool is_reached = each.from < answer.fetch_offset ||
                            batches_below(answer.records, each.from).size() < answer.records.size();
    // Below the last stable offset, the mirror has the original markers, or has stored this.
    return !is_reached || each.until <= options_.partition->bounds().last_stable ||
           options_.record_loss(meta::LossKind::kAborted, {each.from, each.until});
  });
}

Followed MirrorFeed::take_from_leader(const LeaderAnswer& answer) {
  using Kind = FeedStop::Kind;
  if (is_stopped_) return {.kind = Followed::Kind::kStale};
  // Moldau passes records that it has given up at the start of its log without an error.
  const bool is_below_start = !answer.diverging && answer.log_start > answer.fetch_offset &&
                              !MUTANT("link-passes-a-leading-gap");
  if (is_below_start && has_any_of(answer.lost, options_.partition->bounds()))
    return stop_for({.kind = Kind::kHasLastCopy});
  if (answer.out_of_range || is_below_start) return stop_for({.kind = Kind::kOutOfRange});
  if (answer.diverging) return stop_for({.kind = Kind::kDiverged, .diverging = *answer.diverging});
  if (ends_within_gap(*options_.partition, answer)) return stop_for({.kind = Kind::kLostLast});
  // No checksum covers a batch's base offset and epoch. Kafka reads its high watermark before the
  // batches, so later ones are left for the next fetch, and are wrong only if they come again.
  LeaderAnswer own = answer;
  own.records = batches_below(answer.records, answer.high_watermark);
  const BatchSurvey survey = survey_batches(own.records, answer.fetch_offset);
  const bool is_premature = own.records.empty() && !answer.records.empty();
  if (survey.largest_epoch > options_.source_leader_epoch ||
      (is_premature && std::exchange(premature_at_, answer.fetch_offset) == answer.fetch_offset)) {
    return stop_for({.kind = Kind::kImpossible});
  }
  if (awaits_comparison() && (options_.comparison == Comparison::kBeforeAgreeing ||
                              answer.high_watermark > answer.fetch_offset))
    return stop_for({.kind = Kind::kUncompared});
  const auto& tail = options_.checked_tail;
  if (survey.was_compacted && refuses_compacted_ && !looks_back_) {
    own.records = tail ? tail->safe_prefix(own.records, answer.fetch_offset) : base::BytesView();
    if (own.records.empty()) return stop_for({.kind = Kind::kCompacted});
  }
  if (auto instead = check_branch(own)) return std::move(*instead);
  if (survey.largest_epoch >= options_.leader_epoch &&
      !MUTANT("link-keeps-source-epochs-too-high")) {
    return stop_for({.kind = Kind::kNeedsEpoch, .epoch = survey.largest_epoch});
  }
  if (!has_stored_losses(own)) return stop_for({.kind = Kind::kPassesLoss});
  auto completed = pass_gap(own);
  if (!completed) return stop_for(completed.error());
  if (completed->empty() && tail)
    *completed = tail->with_markers(own.records, answer.fetch_offset).value_or(base::Bytes());
  if (!completed->empty()) own.records = *completed;
  source_start_.store(answer.log_start.value());
  own.log_start = std::min(answer.log_start, options_.start_max);
  own.leader_epoch = options_.leader_epoch;
  Followed followed = options_.partition->mirror.take_from_source(own);
  if (auto stop = stop_after(followed)) return stop_for(std::move(*stop));
  options_.mirrored_bytes->fetch_add(followed.bytes, std::memory_order_relaxed);
  source_start_.store(answer.log_start.value());
  has_agreed_.store(true, std::memory_order_release);
  return followed;
}

bool MirrorFeed::await_flushed(base::Offset end, io::Executor& home,
                               std::shared_ptr<PartitionListener> listener, std::uint64_t tag) {
  return options_.partition->await_flushed(end, home, std::move(listener), tag);
}

// Below min.insync.replicas nothing commits, but a failover can still use what the leader copies.
bool MirrorFeed::is_committed(base::Offset end) {
  Partition& partition = *options_.partition;
  return is_stopped_ || !partition.isr.can_commit() ||
         partition.mirror.state().high_watermark >= end;
}

bool MirrorFeed::await_committed(base::Offset end, io::Executor& home,
                                 const std::shared_ptr<PartitionListener>& listener,
                                 std::uint64_t tag) {
  return is_committed(end) || options_.partition->mirror.await_mirrored(end, home, listener, tag);
}

void MirrorFeed::stop_waiting(const PartitionListener* listener) {
  options_.partition->stop_waiting(listener);
}

void MirrorFeed::truncate(TruncationRequest /*request*/, io::Executor& home,
                          std::move_only_function<void(Followed)> done) {
  home.post([done = std::move(done)]() mutable { done({.kind = Followed::Kind::kStale}); });
}

}  // namespace broker
