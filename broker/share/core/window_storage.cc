// Converts a Window from and to the state batches of the share coordinator.
#include <algorithm>
#include <chrono>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/share/core/window.h"
#include "broker/share_state/state_batches.h"

namespace broker::share {
namespace {

share_state::StateBatch state_batch_of(const Range& range) {
  return {
      .first = range.span.start,
      .last = range.span.end - 1,
      .state = range.state == DeliveryState::kAcquired ? DeliveryState::kAvailable : range.state,
      .delivery_count = range.delivery_count,
      .not_before_ms = range.not_before_ms,
      .duration_ms = range.duration_ms,
      .revision = range.revision,
      .holder_id = range.has_stored_lock() ? range.holder->id : base::Uuid(),
      .reason = range.reason ? *range.reason : std::string()};
}

}  // namespace

void Window::restore(const share_state::StateBatch& batch, Now now) {
  if (batch.last.value() == INT64_MAX) return;
  const bool is_known =
      batch.state >= DeliveryState::kAcknowledged && batch.state <= DeliveryState::kArchived;
  for (Range& range : ranges_.isolate({batch.first, batch.last + 1})) {
    range = {.span = range.span,
             .state = is_known ? batch.state : DeliveryState::kAvailable,
             .delivery_count = std::max<std::int16_t>(batch.delivery_count, 0)};
    if (range.state == DeliveryState::kArchiving) {
      if (!batch.reason.empty()) range.reason = std::make_shared<std::string>(batch.reason);
      // The cause is not stored. A record below the limit can only have been rejected.
      range.is_rejected =
          range.reason != nullptr || range.delivery_count < config_->delivery_count_limit;
    }
    if (range.state != DeliveryState::kAvailable) continue;
    range.revision = batch.revision;
    if (!batch.holder_id.is_zero() && batch.duration_ms > 0 && batch.delivery_count > 0) {
      const auto holder = std::make_shared<Holder>();
      holder->id = batch.holder_id;
      range.holder = holder;
      range.state = DeliveryState::kAcquired;
    } else if (batch.not_before_ms <= now.wall_ms) {
      continue;
    }
    // The bound keeps a wrong clock from holding records back for longer than was asked.
    const std::int32_t left_ms_max =
        batch.duration_ms > 0 ? batch.duration_ms : config_->redelivery_delay_max_ms;
    range.duration_ms = batch.duration_ms;
    range.not_before_ms = std::clamp(batch.not_before_ms, now.wall_ms, now.wall_ms + left_ms_max);
    range.until = now.instant + std::chrono::milliseconds(range.not_before_ms - now.wall_ms);
  }
}

void Window::configure(ConfigPtr config, Now now) {
  config_ = std::move(config);
  // The feature version may have risen since these locks were taken.
  for (Range& range : ranges_.all()) {
    if (range.holder && !range.is_unsent && !range.has_stored_lock() && range.until > now.instant)
      store_lock(range, now,
                 std::chrono::ceil<std::chrono::milliseconds>(range.until - now.instant));
  }
  limit_first_delays();
  give_up_exhausted();
}

void Window::limit_first_delays() {
  for (Range& range : ranges_.all()) {
    if (!range.is_delayed() || range.delivery_count > 0 ||
        range.duration_ms <= config_->delivery_delay_max_ms)
      continue;
    const std::int32_t excess_ms = range.duration_ms - config_->delivery_delay_max_ms;
    range.duration_ms -= excess_ms;
    range.not_before_ms -= excess_ms;
    range.until -= std::chrono::milliseconds(excess_ms);
    // Otherwise the later time would win at the share coordinator.
    if (range.revision < INT32_MAX) ++range.revision;
    range.progress = Range::Progress::kChanged;
  }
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
    return about_offset(wire::ErrorCode::kUnknownServerError, next, what);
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
  // The count needs the same feature version as the locks.
  if (config_->stores_locks) write.state.removed_count = removed_count_;
  write.state.complete_count = static_cast<std::int32_t>(
      std::min<std::int64_t>(ranges_.totals().acknowledged + ranges_.totals().archived, INT32_MAX));
  ranges_.forget_outcomes();
  std::vector<share_state::StateBatch> batches;
  for (Range& range : ranges_.all()) {
    if (range.progress != Range::Progress::kChanged && !is_replacing_) continue;
    range.progress = Range::Progress::kWriting;
    batches.push_back(state_batch_of(range));
  }
  write.state.batches = share_state::merge({}, batches, start());
  ranges_.settle();
  return write;
}

void Window::end_write(bool is_stored) {
  for (Range& range : ranges_.all()) {
    if (!is_stored) range.progress = Range::Progress::kChanged;
    if (range.progress == Range::Progress::kWriting) range.progress = Range::Progress::kStored;
  }
  if (!is_stored) {
    written_start_.reset();
    must_replace_ = must_replace_ || is_replacing_;
  }
  ranges_.settle();
}

}  // namespace broker::share
