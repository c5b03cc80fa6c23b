#include "broker/share/share_partition.h"

#include <algorithm>
#include <utility>

#include "broker/hosting/partition_table.h"
#include "broker/share/core/limits.h"

namespace broker::share {
namespace {

// Offsets can be reset or deleted while a group has no members, and nobody tells the leader. So it
// checks a state that is older than this before it serves a caller without a session.
constexpr std::chrono::seconds kStateTrustedFor{1};
// Without requests, this is how soon the age of a backlog follows a reset or a deletion.
constexpr std::chrono::seconds kBacklogTrustedFor{30};

}  // namespace

SharePartition::SharePartition(Node& node, io::Executor& home, Stats& stats, BatchCache& cache,
                               std::shared_ptr<Dropped> dropped, const std::string& group,
                               std::shared_ptr<Partition> partition, ConfigPtr config)
    : node_(node),
      home_(home),
      stats_(stats),
      dropped_(std::move(dropped)),
      age_(node.remote_reader, home, cache),
      timer_([this] { schedule(); }) {
  share_state::Key key{group, partition->topic_id(), partition->index()};
  log_ = std::make_shared<LogSource>(std::move(partition), node.remote_reader, home, cache,
                                     scope_.guard([this] { schedule(); }));
  const auto wake = [this](bool has_news) {
    has_news_ = has_news_ || has_news;
    schedule();
  };
  state_ = std::make_unique<StoredWindow>(node, home, stats, *dropped_, std::move(key), log_,
                                          std::move(config), wake);
}

void SharePartition::schedule() {
  if (std::exchange(is_scheduled_, true)) return;
  // A request that ends in run() may hold the last reference.
  home_.post(scope_.guard([this] { shared_from_this()->run(); }));
}

void SharePartition::refresh() {
  if (!log_->refresh(state_->config()->read_committed)) {
    return close();
  }
  Window* window = state_->window();
  if (window == nullptr) return;
  const Partition::Bounds& bounds = log_->bounds();
  // The log of a mirror can be cut without a change of its leader.
  if (partition()->is_mirror()) state_->follow_log();
  if (window->ranges().next_deadline() <= home_.now()) window->advance(now());
  if (window->start() < bounds.start) window->remove_below(bounds.start);
}

void SharePartition::on_request(const Request& request) {
  const base::Instant arrival = used_at_ = home_.now();
  if (request.reading == Request::Reading::kNone) return;
  const bool is_description = request.reading == Request::Reading::kDescribe;
  const bool is_sessionless = !is_description && request.holder->session == 0;
  if (is_sessionless) sessionless_until_ = std::max(sessionless_until_, arrival + request.wait_max);
  // An acquisition is written, and the write is refused if the state has been replaced.
  const bool is_doubtful = !may_offer() || arrival - state_->confirmed_at() > kStateTrustedFor;
  if (request.opens_session || is_description || (is_sessionless && is_doubtful)) state_->check();
  if (!state_->is_loaded()) schedule();
}

void SharePartition::run() {
  is_scheduled_ = false;
  refresh();
  if (Window* window = state_->window()) run_dead_letters(*window);
  // A look at the log that had to pause may now end without records, which waiters must learn.
  const bool was_paused = !log_->is_warming() && std::exchange(is_paused_, false);
  offer();
  if (std::exchange(has_news_, false) || (was_paused && !is_paused_)) {
    for (auto next = waiters_.begin(); next != waiters_.end();) (*next++)->on_share_event();
  }
  state_->run();
  base::Instant wake_at = state_->retry_at();
  if (const Window* window = state_->window()) {
    if (!waiters_.empty() && window->next_offset()) log_->listen();
    wake_at = std::min(wake_at, window->ranges().next_deadline());
    if (dead_letters_) wake_at = std::min(wake_at, dead_letters_->retry_at());
  } else if (waiters_.empty()) {
    wake_at = base::Instant::max();
  }
  if (wake_at == base::Instant::max()) return timer_.cancel();
  if (!timer_.is_set() || timer_.deadline() != wake_at) home_.timers().set(timer_, wake_at);
}

void SharePartition::run_dead_letters(Window& window) {
  if (std::exchange(dead_letters_generation_, state_->generation()) != state_->generation()) {
    dead_letters_ = nullptr;
  }
  if (dead_letters_ == nullptr) {
    if (window.ranges().totals().archiving == 0) return;
    dead_letters_ = std::make_unique<DeadLetterFeed>(node_, home_, stats_, [this] { schedule(); });
  }
  dead_letters_->run(window, state_->key().group, partition());
}

void SharePartition::offer() {
  for (auto next = waiters_.begin(); next != waiters_.end() && may_offer();) {
    (*next++)->on_share_event();
  }
}

bool SharePartition::is_busy() const {
  return state_->is_busy() || (is_paused_ && state_->may_acquire());
}

bool SharePartition::may_offer() const {
  if (is_paused_ || !state_->may_acquire()) return false;
  return log_->may_have(*state_->window());
}

wire::Error SharePartition::download_problem() {
  const Window* window = state_->window();
  if (window == nullptr || !log_->is_overdue(*window)) return {};
  // The download may have ended since the last look.
  if (may_offer()) {
    const auto found = find({.records = 1, .is_strict = true});
    if (!found) return found.error();
  }
  return log_->download_problem(*window);
}

std::expected<LogSource::Found, wire::Error> SharePartition::find(const Allowance& allowance) {
  auto found = log_->find(*state_->window(), allowance, now());
  const bool has_moved = found && found->has_moved;
  if (has_moved) schedule();
  // The next look waits for another turn, so that a long aborted transaction blocks nobody.
  is_paused_ = log_->is_warming() || (has_moved && found->records.empty());
  return found;
}

bool SharePartition::is_blocked_by_dead_letters() const {
  return state_->window() != nullptr && dead_letters_ != nullptr && !dead_letters_->error().empty();
}

Description SharePartition::describe(bool omits_ranges) {
  Description out{.high_watermark = log_->bounds().visible, .now = home_.now()};
  const Window* window = state_->window();
  if (window == nullptr) return out;
  out.window = Span{window->start(), window->end()};
  out.totals = window->ranges().totals();
  out.is_full = window->is_full();
  age_.update(*window, *log_, node_.clock.wall_ms());
  out.oldest_age_ms = age_.age_ms(node_.clock.wall_ms());
  out.removed_count = window->removed_count();
  if (is_blocked_by_dead_letters()) out.dead_letter_error = dead_letters_->error();
  for (const Range& range : window->ranges().all()) {
    if (omits_ranges || out.unfinished.size() == limits::kDescribedRangesMax) break;
    if (!range.is_finished()) out.unfinished.push_back(range);
  }
  return out;
}

// Without requests, markers and aborted records would stay in the lag and later count as removed,
// and a delayed record would hide the age of those behind it. A link sets the position in a mirror.
void SharePartition::pass_undeliverable() {
  if (age_.has_backlog() && !age_.is_uncommitted() && state_->config()->delivery_delay_max_ms == 0)
    return;
  if (!may_offer() || partition()->is_mirror() || state_->window()->next_offset() == passed_to_)
    return;
  const auto found = find({.records = 1, .is_strict = true});
  if (!found || !found->records.empty()) passed_to_ = state_->window()->next_offset();
}

bool SharePartition::sweep(bool is_in_use) {
  if (node_.partitions->snapshot()->find(partition()->topic_id(), partition()->index()) !=
      partition()) {
    close();
  }
  refresh();
  if (state_->is_closed()) return false;
  const base::Instant swept_at = home_.now();
  const bool needs_check =
      (swept_at < sessionless_until_ && !waiters_.empty()) || is_blocked_by_dead_letters();
  const base::Duration trusted_for = needs_check ? kStateTrustedFor : kBacklogTrustedFor;
  Window* window = state_->window();
  if ((needs_check || age_.has_backlog()) && state_->is_loaded() &&
      swept_at - state_->confirmed_at() > trusted_for) {
    state_->check();
  }
  if (window != nullptr) age_.update(*window, *log_, node_.clock.wall_ms());
  if (!is_in_use) pass_undeliverable();
  const base::Duration idle_max =
      age_.has_backlog() ? limits::kIdleWithBacklogMax : limits::kIdleMax;
  const bool is_idle = !is_in_use && swept_at - used_at_ >= idle_max;
  if (window != nullptr && is_idle) window->store_sent_counts();
  if (window != nullptr && (window->has_changes() || (may_offer() && !waiters_.empty())))
    schedule();
  if (is_in_use) return true;
  log_->stop_listening();
  if (window == nullptr) return false;
  const Totals& totals = window->ranges().totals();
  return totals.acquired + totals.archiving > 0 || state_->has_unstored_changes() || !is_idle;
}

}  // namespace broker::share
