#include "broker/share/core/window.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <string_view>
#include <utility>

#include "broker/share/core/limits.h"
#include "common/base/check.h"
#include "common/base/mutant.h"

namespace broker::share {
namespace {

using Progress = Range::Progress;
using wire::ErrorCode;

constexpr std::string_view kIsFinished = "has already been accepted, rejected or given up";

// Makes the range win over what is stored with the same count and state.
void revise(Range& range) {
  if (range.revision < INT32_MAX) ++range.revision;
  range.progress = Progress::kChanged;
}

void delay(Range& range, Now now, std::int32_t delay_ms) {
  range.until = now.instant + std::chrono::milliseconds(delay_ms);
  range.not_before_ms = now.wall_ms + delay_ms;
  range.progress = Progress::kChanged;
}

void unlock(Range& range, DeliveryState state) {
  if (range.has_stored_lock()) revise(range);
  range.state = state;
  range.holder = nullptr;
  range.until = base::Instant::max();
  range.not_before_ms = 0;
  range.duration_ms = 0;
  // An acquisition is already stored as Available.
  if (state == DeliveryState::kAvailable) return;
  range.revision = 0;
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

AcknowledgeType plain_type_of(AcknowledgeType type) {
  if (type == AcknowledgeType::kReleaseWithDelay) return AcknowledgeType::kRelease;
  return type == AcknowledgeType::kRejectWithReason ? AcknowledgeType::kReject : type;
}

// Returns whether the range already is as the acknowledgement would leave it.
bool is_redundant(const Range& range, const Holder& holder, AcknowledgeType type) {
  if (range.is_finished() && range.delivery_count == kForgottenCount) {
    return type == AcknowledgeType::kGap ||
           (holder.session == 0 && type != AcknowledgeType::kRenew);
  }
  if (type == AcknowledgeType::kGap && range.state == DeliveryState::kArchived) {
    return holder.session == 0 || range.delivery_count == 0;
  }
  if (holder.session != 0) return false;
  if (type == AcknowledgeType::kAccept) return range.state == DeliveryState::kAcknowledged;
  return type == AcknowledgeType::kReject && range.state >= DeliveryState::kArchiving;
}

}  // namespace

wire::Error Window::about_offset(ErrorCode code, base::Offset offset, std::string_view what) {
  return {code,
          "The record at offset " + std::to_string(offset.value()) + " " + std::string(what) + "."};
}

Window::Window(const share_state::State& stored, ConfigPtr config, Stats& stats, Dropped& dropped,
               Now now)
    : ranges_(*stored.start),
      config_(std::move(config)),
      stats_(stats),
      dropped_(dropped),
      removed_count_(stored.removed_count),
      written_start_(stored.start) {
  for (const auto& batch : stored.batches) restore(batch, now);
  limit_first_delays();
  give_up_exhausted();
  advance(now);
}

std::int64_t Window::used() const {
  return MUTANT("share-window-counts-finished") ? end() - start() : ranges_.totals().unfinished();
}

base::Offset Window::oldest_offset() const {
  for (const Range& range : ranges_.all()) {
    if (!range.is_finished() && (range.delivery_count > 0 || !range.is_delayed()))
      return range.span.start;
  }
  return end();
}

std::optional<base::Offset> Window::next_offset() const {
  if (ranges_.first_ready() || is_full()) return ranges_.first_ready();
  return end();
}

std::optional<base::Offset> Window::next_offset_from(base::Offset from) const {
  for (const Range& range : ranges_.from(from)) {
    if (range.is_ready()) return std::max(from, range.span.start);
  }
  return is_full() || end() < from ? std::nullopt : std::optional(end());
}

std::optional<base::Instant> Window::last_lock_end(const Holder& holder) const {
  std::optional<base::Instant> last;
  for (const Range& range : ranges_.all()) {
    if (is_held_by(range, holder) && !range.is_unsent && last < range.until) last = range.until;
  }
  return last;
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
      release(range, now, std::nullopt);
    } else {
      unlock(range, DeliveryState::kAvailable);
    }
  }
  ranges_.settle();
}

void Window::acquire(const HolderPtr& holder, std::span<const Acquired> records,
                     const Terms& terms) {
  // If this leader ends before the response leaves, nobody has the records. So only a usual lock is
  // stored now, unless the holder cannot confirm a longer one by renewing it.
  const base::Duration usual =
      std::max(limits::kStoredLockMin, std::chrono::milliseconds(config_->record_lock_duration_ms));
  const bool is_whole = !config_->renew_enabled;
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
          .revision = range.is_unsent ? range.revision : 0,
          .holder = holder};
      store_lock(range, terms.now, is_whole ? terms.lock : std::min(terms.lock, usual));
    }
  }
  ranges_.settle();
}

// Kafka's clients forget what they hold when the leader changes, so their locks are not stored.
void Window::store_lock(Range& range, Now now, base::Duration duration) const {
  const bool is_allowed = config_->stores_locks || range.has_stored_lock();
  if (!is_allowed || range.holder->session != 0 || MUTANT("share-lock-not-stored")) return;
  range.duration_ms = static_cast<std::int32_t>(duration / std::chrono::milliseconds(1));
  range.not_before_ms = now.wall_ms + range.duration_ms;
  revise(range);
}

void Window::deliver(const Holder& holder, std::span<const Acquired> records, const Terms& terms) {
  for (const Acquired& each : records) {
    for (Range& range : ranges_.isolate({each.span.start, std::min(each.span.end, end())})) {
      if (!is_held_by(range, holder) || !range.is_unsent) continue;
      range.is_unsent = false;
      range.until =
          MUTANT("share-lock-ends-at-once") ? base::Instant() : terms.now.instant + terms.lock;
      if (terms.lock > std::chrono::milliseconds(range.duration_ms))
        store_lock(range, terms.now, terms.lock);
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
                                std::span<const Acknowledgement> acknowledgements,
                                const Terms& terms) {
  advance(terms.now);
  wire::Error error;
  base::Offset checked_end = start();
  for_each_run(acknowledgements, [&](Span span, AcknowledgeType type) {
    // Kafka ignores offsets below the start, but the caller would believe that it has a lock.
    if (span.start < start() && type == AcknowledgeType::kRenew && holder.session == 0 &&
        !MUTANT("share-renews-finished")) {
      error = about_offset(ErrorCode::kInvalidRecordState, span.start, kIsFinished);
      return false;
    }
    span.start = std::max(span.start, start());
    if (span.end <= span.start) return true;
    error = span.start < checked_end
                ? about_offset(ErrorCode::kInvalidRecordState, span.start, "is acknowledged twice")
                : check(holder, span, plain_type_of(type));
    checked_end = span.end;
    return error.code == ErrorCode::kNone;
  });
  if (error.code != ErrorCode::kNone) return error;
  for_each_run(acknowledgements, [&](Span span, AcknowledgeType type) {
    for (Range& range : ranges_.isolate(span)) {
      if (range.state == DeliveryState::kAcquired) apply(range, type, terms);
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
                            : kIsFinished);
  }
  if (type == AcknowledgeType::kRenew && !config_->renew_enabled) {
    return {ErrorCode::kInvalidRecordState,
            "The group does not allow renewing locks (share.renew.acknowledge.enable)."};
  }
  return {};
}

void Window::apply(Range& range, AcknowledgeType type, const Terms& terms) {
  stats_.acknowledged[static_cast<std::size_t>(plain_type_of(type))].add(count_of(range.span));
  switch (type) {
    case AcknowledgeType::kGap:
      return unlock(range, DeliveryState::kArchived);
    case AcknowledgeType::kAccept:
      return unlock(range, DeliveryState::kAcknowledged);
    case AcknowledgeType::kRelease:
      return release(range, terms.now, std::nullopt);
    case AcknowledgeType::kReleaseWithDelay:
      return release(range, terms.now, terms.delay_ms);
    case AcknowledgeType::kReject:
      return give_up(range, true);
    case AcknowledgeType::kRejectWithReason:
      give_up(range, true);
      if (range.is_rejected) range.reason = terms.reason;
      return;
    case AcknowledgeType::kRenew:
      range.until = terms.now.instant + terms.lock;
      return store_lock(range, terms.now, terms.lock);
    case AcknowledgeType::kUnsent:
      range.is_unsent = true;
      return unlock(range, DeliveryState::kAvailable);
  }
}

void Window::release_all(const Holder& holder) {
  for (Range& range : ranges_.all()) {
    if (is_held_by(range, holder) && !range.is_unsent) release(range, {}, 0);
  }
  ranges_.settle();
}

void Window::release(Range& range, Now now, std::optional<std::int32_t> delay_ms) {
  if (range.delivery_count >= config_->delivery_count_limit) return give_up(range, false);
  unlock(range, DeliveryState::kAvailable);
  range.duration_ms = delay_ms.value_or(0);
  if (!delay_ms) delay_ms = config_->redelivery_delay_after(range.delivery_count);
  if (*delay_ms > 0) delay(range, now, *delay_ms);
}

void Window::give_up(Range& range, bool is_rejected) {
  if (!is_rejected) stats_.given_up.add(count_of(range.span));
  (is_rejected ? dropped_.rejected : dropped_.exhausted) += range.span.size();
  const bool needs_copy =
      !config_->dead_letter_topic.empty() && !MUTANT("share-archives-without-copy");
  unlock(range, needs_copy ? DeliveryState::kArchiving : DeliveryState::kArchived);
  range.is_rejected = needs_copy && is_rejected;
}

std::int64_t Window::archive_available(Span span) {
  std::int64_t count = 0;
  for (Range& range : ranges_.isolate(span)) {
    if (range.state != DeliveryState::kAvailable) continue;
    unlock(range, DeliveryState::kArchived);
    count += range.span.size();
  }
  return count;
}

void Window::skip(std::span<const Span> spans) {
  for (const Span& span : spans) archive_available(span);
  ranges_.settle();
}

void Window::remove_below(base::Offset log_start) {
  const std::int64_t count = archive_available({start(), log_start});
  ranges_.settle();
  if (MUTANT("share-removal-not-counted")) return;
  removed_count_ += count;
  dropped_.removed += count;
}

void Window::defer(std::span<const Deferred> records, Now now) {
  for (const Deferred& each : records) {
    for (Range& range : ranges_.isolate(each.span)) {
      range.duration_ms = each.passed_ms + each.delay_ms;
      delay(range, now, each.delay_ms);
    }
  }
  ranges_.settle();
}

void Window::truncate(base::Offset end) {
  ranges_.truncate(end);
  ranges_.settle();
  must_replace_ = true;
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
    range.reason = nullptr;
    unlock(range, DeliveryState::kArchived);
  }
  ranges_.settle();
}

}  // namespace broker::share
