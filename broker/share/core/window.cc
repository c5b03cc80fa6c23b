#include "broker/share/core/window.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <string_view>
#include <utility>

#include "common/base/check.h"
#include "common/base/mutant.h"

namespace broker::share {
namespace {

using Progress = Range::Progress;
using wire::ErrorCode;

void unlock(Range& range, DeliveryState state) {
  range.state = state;
  range.holder = nullptr;
  range.until = base::Instant::max();
  range.not_before_ms = 0;
  // An acquisition is already stored as Available.
  if (state == DeliveryState::kAvailable) return;
  range.is_unsent = false;
  range.progress = Progress::kChanged;
}

bool is_held_by(const Range& range, const Holder& holder) {
  return range.state == DeliveryState::kAcquired && range.holder->is(holder);
}

std::uint64_t count_of(Span span) { return static_cast<std::uint64_t>(span.size()); }

// Calls `use` with each run of offsets that have the same type, until it returns false.
void for_each_run(std::span<const Acknowledgement> acknowledgements, const auto& use) {
  for (const Acknowledgement& each : acknowledgements) {
    base::Offset start = each.first;
    for (auto type = each.types.begin(); type != each.types.end();) {
      const auto next = std::find_if(type, each.types.end(),
                                     [type](std::int8_t other) { return other != *type; });
      const base::Offset end = next == each.types.end() ? each.last + 1 : start + (next - type);
      if (!use(Span{start, end}, static_cast<AcknowledgeType>(*type))) return;
      start = end;
      type = next;
    }
  }
}

// Returns whether the range already is as the acknowledgement would leave it.
bool is_redundant(const Range& range, const Holder& holder, AcknowledgeType type) {
  if (type == AcknowledgeType::kGap && range.state == DeliveryState::kArchived) {
    return holder.session == 0 || range.delivery_count == 0;
  }
  if (holder.session != 0) return false;
  if (type == AcknowledgeType::kAccept) return range.state == DeliveryState::kAcknowledged;
  return type == AcknowledgeType::kReject && range.state >= DeliveryState::kArchiving;
}

wire::Error about_offset(ErrorCode code, base::Offset offset, std::string_view what) {
  return {code,
          "The record at offset " + std::to_string(offset.value()) + " " + std::string(what) + "."};
}

}  // namespace

Window::Window(const share_state::State& stored, ConfigPtr config, Stats& stats, Now now)
    : ranges_(*stored.start),
      config_(std::move(config)),
      stats_(stats),
      written_start_(stored.start) {
  for (const auto& batch : stored.batches) restore(batch, now);
  give_up_exhausted();
}

void Window::restore(const share_state::StateBatch& batch, Now now) {
  if (batch.last.value() == INT64_MAX) return;
  const bool is_known =
      batch.state >= DeliveryState::kAcknowledged && batch.state <= DeliveryState::kArchived;
  for (Range& range : ranges_.isolate({batch.first, batch.last + 1})) {
    range = {.span = range.span,
             .state = is_known ? batch.state : DeliveryState::kAvailable,
             .delivery_count = std::max<std::int16_t>(batch.delivery_count, 0)};
    // The cause is not stored. A record below the limit can only have been rejected.
    range.is_rejected = range.state == DeliveryState::kArchiving &&
                        range.delivery_count < config_->delivery_count_limit;
    if (range.state != DeliveryState::kAvailable || batch.not_before_ms <= now.wall_ms) continue;
    // The bound keeps a wrong clock from delaying records for longer than the group allows.
    range.not_before_ms =
        std::min(batch.not_before_ms, now.wall_ms + config_->redelivery_delay_max_ms);
    range.until = now.instant + std::chrono::milliseconds(range.not_before_ms - now.wall_ms);
  }
}

std::optional<base::Offset> Window::next_offset() const {
  if (ranges_.first_ready() || is_full()) return ranges_.first_ready();
  return end();
}

std::optional<base::Instant> Window::last_lock_end(const Holder& holder) const {
  std::optional<base::Instant> last;
  for (const Range& range : ranges_.all()) {
    if (is_held_by(range, holder) && !range.is_unsent && last < range.until) last = range.until;
  }
  return last;
}

void Window::configure(ConfigPtr config) {
  config_ = std::move(config);
  give_up_exhausted();
}

// The last delivery of such records was under an earlier leader, or the limit was lowered.
void Window::give_up_exhausted() {
  for (Range& range : ranges_.all()) {
    if (range.state == DeliveryState::kAvailable &&
        range.sent_count() >= config_->delivery_count_limit &&
        !MUTANT("share-new-leader-ignores-limit")) {
      give_up(range, false);
    }
  }
  ranges_.settle();
}

void Window::advance(Now now) {
  if (now.instant < ranges_.next_deadline()) return;
  for (Range& range : ranges_.all()) {
    if (range.until > now.instant) continue;
    if (range.state == DeliveryState::kAcquired) {
      stats_.locks_expired.add(count_of(range.span));
      release(range, now);
    } else {
      unlock(range, DeliveryState::kAvailable);
    }
  }
  ranges_.settle();
}

void Window::acquire(const HolderPtr& holder, std::span<const Acquired> records) {
  for (const Acquired& each : records) {
    CHECK(each.span.start >= start());
    for (Range& range : ranges_.isolate(each.span)) {
      CHECK(range.is_ready());
      range = {
          .span = range.span,
          .state = DeliveryState::kAcquired,
          .progress = MUTANT("share-acquisition-not-written") ? range.progress : Progress::kChanged,
          .is_unsent = true,
          .delivery_count = each.delivery_count,
          .holder = holder};
    }
  }
  ranges_.settle();
}

void Window::deliver(const Holder& holder, std::span<const Acquired> records,
                     base::Instant lock_end) {
  for (const Acquired& each : records) {
    for (Range& range : ranges_.isolate({each.span.start, std::min(each.span.end, end())})) {
      if (!is_held_by(range, holder) || !range.is_unsent) continue;
      range.is_unsent = false;
      range.until = MUTANT("share-lock-ends-at-once") ? base::Instant() : lock_end;
      stats_.acquired.add(count_of(range.span));
      if (range.delivery_count > 1) stats_.redelivered.add(count_of(range.span));
    }
  }
  ranges_.settle();
}

void Window::withdraw(const Holder& holder, std::span<const Acquired> records) {
  for (const Acquired& each : records) {
    for (Range& range : ranges_.isolate({each.span.start, std::min(each.span.end, end())})) {
      if (is_held_by(range, holder) && range.is_unsent) unlock(range, DeliveryState::kAvailable);
    }
  }
  ranges_.settle();
}

wire::Error Window::acknowledge(const Holder& holder,
                                std::span<const Acknowledgement> acknowledgements, Now now,
                                base::Instant renewed_lock_end) {
  advance(now);
  wire::Error error;
  base::Offset checked_end = start();
  for_each_run(acknowledgements, [&](Span span, AcknowledgeType type) {
    span.start = std::max(span.start, start());
    if (span.end <= span.start) return true;
    error = span.start < checked_end
                ? about_offset(ErrorCode::kInvalidRecordState, span.start, "is acknowledged twice")
                : check(holder, span, type);
    checked_end = span.end;
    return error.code == ErrorCode::kNone;
  });
  if (error.code != ErrorCode::kNone) return error;
  for_each_run(acknowledgements, [&](Span span, AcknowledgeType type) {
    for (Range& range : ranges_.isolate(span)) {
      if (range.state == DeliveryState::kAcquired) apply(range, type, now, renewed_lock_end);
    }
    return true;
  });
  ranges_.settle();
  return {};
}

wire::Error Window::check(const Holder& holder, Span span, AcknowledgeType type) const {
  if (span.end > end()) {
    // Kafka's code depends on whether the window is empty.
    const bool is_stale = start() == end() || holder.session == 0;
    return about_offset(is_stale ? ErrorCode::kInvalidRecordState : ErrorCode::kInvalidRequest,
                        std::max(span.start, end()), "has never been acquired");
  }
  for (const Range& range : ranges_.from(span.start)) {
    if (range.span.start >= span.end) break;
    if ((is_held_by(range, holder) && !range.is_unsent) || is_redundant(range, holder, type)) {
      continue;
    }
    return about_offset(ErrorCode::kInvalidRecordState, std::max(span.start, range.span.start),
                        range.state == DeliveryState::kAcquired ? "is held by another consumer"
                        : range.state == DeliveryState::kAvailable
                            ? "is no longer held, because its lock has ended"
                            : "has already been accepted, rejected or given up");
  }
  if (type == AcknowledgeType::kRenew && !config_->renew_enabled) {
    return {ErrorCode::kInvalidRecordState,
            "The group does not allow renewing locks (share.renew.acknowledge.enable)."};
  }
  return {};
}

void Window::apply(Range& range, AcknowledgeType type, Now now, base::Instant renewed_lock_end) {
  stats_.acknowledged[static_cast<std::size_t>(type)].add(count_of(range.span));
  switch (type) {
    case AcknowledgeType::kGap:
      return unlock(range, DeliveryState::kArchived);
    case AcknowledgeType::kAccept:
      return unlock(range, DeliveryState::kAcknowledged);
    case AcknowledgeType::kRelease:
      return release(range, now);
    case AcknowledgeType::kReject:
      return give_up(range, true);
    case AcknowledgeType::kRenew:
      range.until = renewed_lock_end;
      return;
    case AcknowledgeType::kUnsent:
      range.is_unsent = true;
      return unlock(range, DeliveryState::kAvailable);
  }
}

void Window::release_all(const Holder& holder) {
  for (Range& range : ranges_.all()) {
    if (is_held_by(range, holder) && !range.is_unsent) release(range, std::nullopt);
  }
  ranges_.settle();
}

void Window::release(Range& range, std::optional<Now> delayed_from) {
  if (range.delivery_count >= config_->delivery_count_limit) return give_up(range, false);
  unlock(range, DeliveryState::kAvailable);
  const std::int32_t delay_ms = config_->redelivery_delay_after(range.delivery_count);
  if (!delayed_from || delay_ms <= 0) return;
  range.until = delayed_from->instant + std::chrono::milliseconds(delay_ms);
  range.not_before_ms = delayed_from->wall_ms + delay_ms;
  range.progress = Progress::kChanged;
}

void Window::give_up(Range& range, bool is_rejected) {
  if (!is_rejected) stats_.given_up.add(count_of(range.span));
  const bool needs_copy =
      !config_->dead_letter_topic.empty() && !MUTANT("share-archives-without-copy");
  unlock(range, needs_copy ? DeliveryState::kArchiving : DeliveryState::kArchived);
  range.is_rejected = needs_copy && is_rejected;
}

void Window::skip(std::span<const Span> spans) {
  for (const Span& span : spans) {
    for (Range& range : ranges_.isolate(span)) {
      if (range.state == DeliveryState::kAvailable) unlock(range, DeliveryState::kArchived);
    }
  }
  ranges_.settle();
}

void Window::truncate(base::Offset end) {
  ranges_.truncate(end);
  ranges_.settle();
  must_replace_ = true;
}

void Window::store_sent_counts() {
  for (Range& range : ranges_.all()) {
    if (range.state != DeliveryState::kAvailable || !range.is_unsent) continue;
    range.delivery_count = range.sent_count();
    range.is_unsent = false;
    must_replace_ = true;
  }
  ranges_.settle();
}

bool Window::has_changes() const {
  return ranges_.has_changes() || written_start_ != start() || must_replace_;
}

wire::Error Window::check_invariants() const {
  base::Offset next = start();
  const auto broken = [&](std::string_view what) {
    return about_offset(ErrorCode::kUnknownServerError, next, what);
  };
  if (written_start_ > next && !must_replace_) return broken("is below the stored start offset");
  for (const Range& range : ranges_.all()) {
    const bool is_acquired = range.state == DeliveryState::kAcquired;
    if (range.span.start != next || range.span.size() <= 0)
      return broken("does not begin the next range");
    if (is_acquired != (range.holder != nullptr))
      return broken("has a state that contradicts its holder");
    if (range.delivery_count < (is_acquired || range.is_unsent ? 1 : 0))
      return broken("has an impossible delivery count");
    next = range.span.end;
  }
  return {};
}

share_state::Request Window::begin_write() {
  is_replacing_ = std::exchange(must_replace_, false);
  written_start_ = start();
  share_state::Request write{.operation = share_state::Operation::kWrite,
                             .replaces = is_replacing_};
  write.state.start = start();
  write.state.complete_count = static_cast<std::int32_t>(
      std::min<std::int64_t>(ranges_.totals().acknowledged + ranges_.totals().archived, INT32_MAX));
  auto& batches = write.state.batches;
  for (Range& range : ranges_.all()) {
    if (range.progress != Progress::kChanged && !is_replacing_) continue;
    range.progress = Progress::kWriting;
    const share_state::StateBatch batch{
        .first = range.span.start,
        .last = range.span.end - 1,
        .state = range.state == DeliveryState::kAcquired ? DeliveryState::kAvailable : range.state,
        .delivery_count = range.delivery_count,
        .not_before_ms = range.not_before_ms};
    if (!batches.empty() && batches.back().last + 1 == batch.first &&
        batches.back().state == batch.state &&
        batches.back().delivery_count == batch.delivery_count &&
        batches.back().not_before_ms == batch.not_before_ms) {
      batches.back().last = batch.last;
    } else {
      batches.push_back(batch);
    }
  }
  ranges_.settle();
  return write;
}

void Window::end_write(bool is_stored) {
  for (Range& range : ranges_.all()) {
    if (!is_stored) range.progress = Progress::kChanged;
    if (range.progress == Progress::kWriting) range.progress = Progress::kStored;
  }
  if (!is_stored) {
    written_start_.reset();
    must_replace_ = must_replace_ || is_replacing_;
  }
  ranges_.settle();
}

std::vector<Range> Window::due_dead_letters() const {
  std::vector<Range> due;
  if (ranges_.totals().archiving == 0) return due;
  for (const Range& range : ranges_.all()) {
    if (range.state == DeliveryState::kArchiving && range.progress == Progress::kStored) {
      due.push_back(range);
    }
  }
  return due;
}

void Window::archive_dead_letters(Span span) {
  for (Range& range : ranges_.isolate({span.start, std::min(span.end, end())})) {
    if (range.state != DeliveryState::kArchiving) continue;
    if (!config_->dead_letter_topic.empty()) stats_.dead_letters.add(count_of(range.span));
    range.is_rejected = false;
    unlock(range, DeliveryState::kArchived);
  }
  ranges_.settle();
}

}  // namespace broker::share
