// Carries out a planned truncation (broker/replica/truncation.h) on a worker thread. While the
// state is Truncating, nobody else touches the log, so the disk is used without the lock.
#include <algorithm>
#include <utility>

#include "broker/log/directories/log_directory.h"
#include "broker/log/segments/log_base.h"
#include "broker/partition/locked_partition.h"
#include "broker/producer/inherited.h"
#include "common/base/diag.h"
#include "common/base/mutant.h"

namespace broker {

namespace {

std::string to_text(base::Offset offset) { return std::to_string(offset.value()); }

struct LogTruncator {
  io::IoResult<void> run(const TruncationRequest& request, const Truncation& cut) const;
  io::IoResult<void> copy_again(const CopyTerms& terms, const Truncation& cut) const;
  io::IoResult<void> carry_out(const Truncation& cut, const std::string& keep_in = {}) const;
  io::IoResult<void> start_at(LogBase from) const;

  Log& log;
  LogDirectory& directory;
  const ReplicaServices& services;
  PartitionName name;
  base::Uuid topic_id;
  base::Offset high_watermark;
  bool leads = false;
  bool leads_mirror = false;
};

io::IoResult<void> LogTruncator::run(const TruncationRequest& request,
                                     const Truncation& cut) const {
  if (const auto* skip = std::get_if<SkipsRemote>(&request.reason))
    return start_at(*skip->log_base);
  if (const auto* again = std::get_if<CopiesAgain>(&request.reason))
    return copy_again(again->terms, cut);
  // The next copy may lack tombstones for records that the followers have from this one, and
  // the markers for their open transactions.
  if (leads_mirror && cut.empties && (log.size_bytes() > 0 || log.producers().size() > 0)) {
    log.finish_swap();
    CompactionMarks marks = log.compaction().marks;
    marks.generation = next_generation(marks.generation, request.leader_epoch);
    if (auto stored = log.store_compaction_marks(marks); !stored) return stored;
  }
  return carry_out(cut);
}

// The terms are stored last, because they hold only for a log that was empty.
io::IoResult<void> LogTruncator::copy_again(const CopyTerms& terms, const Truncation& cut) const {
  log.finish_swap();
  const CompactionMarks own = log.compaction().marks;
  // The leader's log may be damaged. So this one is kept, unless it is an unfinished copy or the
  // user has given up its generation.
  io::IoResult<std::string> stray;
  if (log.size_bytes() > 0 && terms.generation == own.generation &&
      (own.stamp == 0 || log.end_offset() >= own.removed_end)) {
    stray = directory.make_stray(name, topic_id, services.clock->wall_ms());
    if (!stray) return std::unexpected(stray.error());
  }
  if (log.size_bytes() > 0) {
    services.diag->warn(
        "replica",
        terms.generation == own.generation
            ? "the replica is copied again, because it may have missed tombstones or transaction "
              "markers that the leader has removed"
            : "the replica is copied again, because it is older than an unclean election or "
              "than its leader's copy of a link's source",
        {{"partition", name.to_string()},
         {"bytes", std::to_string(log.size_bytes())},
         {"stray", stray->empty() ? "none" : *stray}});
  }
  if (auto emptied = carry_out(cut, *stray); !emptied) return emptied;
  return log.store_compaction_marks(
      {.removed_end = MUTANT("copy-forgets-removals") ? base::Offset(0) : terms.removed_end,
       .generation = terms.generation,
       .stamp = terms.stamp});
}

// Recovery must not look for what will be gone: its point falls first.
io::IoResult<void> LogTruncator::carry_out(const Truncation& cut,
                                           const std::string& keep_in) const {
  const base::WallMs now = services.clock->wall_ms();
  services.diag->info("replica",
                      cut.empties ? "the log is emptied and starts at the leader's log start offset"
                                  : "the log is truncated where it diverges from the leader's",
                      {{"partition", name.to_string()},
                       {"end", to_text(log.end_offset())},
                       {"to", to_text(cut.to)},
                       {"high_watermark", to_text(high_watermark)}});
  const base::Offset point = cut.empties ? base::Offset(0) : std::min(log.recovery_point(), cut.to);
  directory.note_recovery_point(name, point);
  if (auto wrote = directory.write_recovery_points(); !wrote) return wrote;
  // After a crash, records that take the place of these must not count as committed.
  if (directory.high_watermark_of(name) > cut.to) {
    directory.note_high_watermark(name, cut.to);
    if (auto wrote = directory.write_high_watermarks(); !wrote) return wrote;
  }
  auto done = cut.empties ? log.truncate_fully_and_start_at(cut.to, now, keep_in)
                          : log.truncate_to(cut.to, now);
  if (!done || !cut.empties) return done;
  directory.note_start(name, cut.to);
  if (auto wrote = directory.write_starts(); !wrote) return wrote;
  log.mark_start_durable(cut.to);
  return {};
}

// The log is emptied at an offset that recovery would also choose, so a crash leaves it empty there
// or at the new local start offset.
io::IoResult<void> LogTruncator::start_at(LogBase from) const {
  if (leads) mark_inherited(from.producers);
  const base::Offset start = std::min(log.durable_start(), from.start);
  if (log.end_offset() > base::Offset(0)) {
    if (auto emptied = carry_out({.to = start, .empties = true}); !emptied) return emptied;
  }
  if (auto started = log.start_at(from, services.clock->wall_ms()); !started) return started;
  directory.note_start(name, from.start);
  log.set_copied(from.local_start);
  services.diag->info("replica", "the log continues behind the records that are in the bucket",
                      {{"partition", name.to_string()},
                       {"log_start_offset", std::to_string(from.start.value())},
                       {"local_start_offset", std::to_string(from.local_start.value())}});
  return {};
}

std::expected<Truncation, std::string> plan_checked(const TruncationReason& reason,
                                                    const LockedPartition& locked) {
  auto planned = plan_truncation(reason, locked.state, locked.facts());
  const auto* skip = std::get_if<SkipsRemote>(&reason);
  if (!planned || skip == nullptr || skip->log_base->producers.empty()) return planned;
  const auto loaded =
      ProducerStates({}).load_snapshot(skip->log_base->producers, skip->local_start, 0);
  if (!loaded) return std::unexpected(loaded.error());
  return planned;
}

}  // namespace

void Partition::truncate(TruncationRequest request, io::Executor& home,
                         std::move_only_function<void(Followed)> done) {
  auto result = std::make_shared<Followed>();
  home.blocking([self = shared_from_this(), request = std::move(request),
                 result] { *result = self->run_truncation(request); },
                [result, done = std::move(done)]() mutable { done(std::move(*result)); });
}

Followed Partition::run_truncation(const TruncationRequest& request) {
  const auto failure = [](std::string why) {
    return Followed{.kind = Followed::Kind::kFailed, .why = std::move(why)};
  };
  Truncation cut;
  std::optional<LogTruncator> truncator;
  {
    LockedPartition locked(*this);
    if (exchanging_) return failure(name().to_string() + " is moving to another log directory");
    if (!state_.may_truncate(request) ||
        (request.log_end && request.log_end != log_->end_offset())) {
      return {.kind = Followed::Kind::kStale};
    }
    if (log_->failed()) return failure(log_->failed()->what);
    const auto planned = plan_checked(request.reason, locked);
    if (!planned) return failure(name().to_string() + ": " + planned.error());
    cut = *planned;
    const bool is_of_copier = std::holds_alternative<SkipsRemote>(request.reason);
    if (!is_of_copier && tiers.defers_truncation(locked, cut))
      return {.kind = Followed::Kind::kStale};
    bounds_before_cut_ = locked.bounds();
    truncator.emplace(LogTruncator{*log_, *directory_, services_, name(), topic_id(),
                                   state_.high_watermark(),
                                   state_.is_named_leader(request.leader_epoch),
                                   state_.as<ReplicaState::LeadingMirror>() != nullptr});
    if (state_.leadership()) {
      waiters_.take(locked.later.woken, wire::ErrorCode::kNotLeaderOrFollower,
                    [](const Waiter& waiter) { return waiter.wanted != Wanted::kDurable; });
    }
    state_.begin_truncation();
    ++works_under_way_;
  }
  const auto result = truncator->run(request, cut);
  LockedPartition locked(*this);
  work_ended_locked();
  // A fetch below the other log's start would be out of range, and would undo this truncation.
  const bool is_inside_batch = cut.empties && std::holds_alternative<BatchDiffers>(request.reason);
  state_.copying().other_start =
      is_inside_batch ? std::optional(bounds_before_cut_.start) : std::nullopt;
  if (config_after_cut_) log_->set_config(*std::exchange(config_after_cut_, std::nullopt));
  locked.apply(state_.end_truncation(request.reason, result ? std::optional(cut) : std::nullopt,
                                     locked.facts(), services_.clock->now()));
  cut_ended_.notify_all();
  if (!result) return failure(result.error().what);
  return {.kind = Followed::Kind::kTruncated, .end = cut.to};
}

}  // namespace broker
