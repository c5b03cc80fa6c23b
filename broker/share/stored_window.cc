#include "broker/share/stored_window.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <string>
#include <utility>

#include "broker/coordination/share_state_client.h"
#include "broker/link/links.h"
#include "broker/log/offset_lookup.h"
#include "broker/share/request.h"
#include "broker/share_state/state_batches.h"
#include "broker/tier/read/offset_search.h"

namespace broker::share {
namespace {

using wire::ErrorCode;

wire::Error state_was_replaced() {
  return {ErrorCode::kNotLeaderOrFollower,
          "The group's offsets for this partition were reset or deleted."};
}

wire::Error coordinator_failure(const wire::Error& cause) {
  return {ErrorCode::kCoordinatorNotAvailable, std::string(cause.text())};
}
// Requests wait for the first search, so it must end even while the bucket is down.
constexpr std::chrono::seconds kRemoteSearchTimeout{5};

}  // namespace

StoredWindow::StoredWindow(Node& node, io::Executor& home, Stats& stats, Dropped& dropped,
                           share_state::Key key, std::shared_ptr<LogSource> log, ConfigPtr config,
                           std::function<void(bool)> wake)
    : node_(node),
      home_(home),
      stats_(stats),
      dropped_(dropped),
      key_(std::move(key)),
      log_(std::move(log)),
      config_(std::move(config)),
      wake_(std::move(wake)) {}

void StoredWindow::configure(ConfigPtr config) {
  config_ = std::move(config);
  if (window_) window_->configure(config_, now());
}

bool StoredWindow::is_busy() const {
  if (problem_.code != ErrorCode::kNone) return false;
  return !is_loaded() || call_ == Call::kCheck || is_start_unstored_ || (wants_start_ && !window_);
}

bool StoredWindow::may_acquire() const {
  return window_ && problem_.code == ErrorCode::kNone && call_ != Call::kCheck;
}

bool StoredWindow::has_unstored_changes() const {
  return window_ && (call_ == Call::kWrite || window_->has_changes());
}

void StoredWindow::run() {
  const auto ended = std::ranges::find_if(write_waiters_, [](auto& each) { return !each.result; });
  std::vector<WriteWaiter> told(std::make_move_iterator(write_waiters_.begin()),
                                std::make_move_iterator(ended));
  write_waiters_.erase(write_waiters_.begin(), ended);
  for (WriteWaiter& each : told) each.written(*each.result);

  if (is_closed() || call_ != Call::kNone) return;
  if (retry_at_ != base::Instant::max() && home_.now() < retry_at_) return;
  retry_at_ = base::Instant::max();
  if (!is_loaded()) return load();
  if (!window_ && wants_start_) return choose_start();
  if (!window_) return;
  // Changes can cancel each other out, and then those who wait for them need no write.
  if (!window_->has_changes()) return end_waits(UINT64_MAX, {});
  if (!follow_log()) {
    retry_at_ = home_.now() + backoff_.next();
    return;
  }
  if (wire::Error broken = window_->check_invariants(); broken.code != ErrorCode::kNone) {
    broken.message.insert(
        0, "A bug has damaged the state, so it is loaded again instead of written. ");
    stats_.write_failures.add();
    drop(coordinator_failure(broken));
    return fail(coordinator_failure(broken));
  }
  ++write_count_;
  call(Call::kWrite, window_->begin_write(), &StoredWindow::on_written);
}

void StoredWindow::call(Call kind, share_state::Request request, Handler handler) {
  call_ = kind;
  request.key = key_;
  request.state.leader_epoch = log_->leader_epoch();
  if (kind == Call::kWrite) {
    request.state.state_epoch = *state_epoch_;
    request.state.last_record_epoch = last_record_epoch_;
  }
  node_.share_state->call(home_, std::move(request),
                          scope_.guard([this, handler](share_state::Result result) {
                            call_ = Call::kNone;
                            (this->*handler)(result);
                          }));
}

// The read replaces the stored leader epoch, even if its response is lost, so a summary comes
// first.
void StoredWindow::load() {
  if (previous_leader_epoch_) {
    return call(Call::kLoad, {.operation = share_state::Operation::kRead},
                &StoredWindow::on_loaded);
  }
  call(Call::kLoad, {.operation = share_state::Operation::kSummarize}, &StoredWindow::on_summary);
}

void StoredWindow::on_summary(share_state::Result& result) {
  if (result.error.code != ErrorCode::kNone) return on_loaded(result);
  previous_leader_epoch_ = result.state.start ? result.state.leader_epoch : base::LeaderEpoch(-1);
  // A start that a link has copied says nothing about records that were written here.
  const meta::ImagePtr image = node_.image();
  const meta::Topic* topic = image->topic(key_.topic_id);
  if (result.state.is_followed && topic != nullptr && topic->mirror) {
    const auto own = topic->is_mirror() ? log_->leader_epoch() : topic->mirror->promoted_epoch;
    previous_leader_epoch_ = base::LeaderEpoch(own.value() - 1);
  }
  load();
}

void StoredWindow::on_loaded(share_state::Result& result) {
  if (result.error.code == ErrorCode::kInvalidRequest) {
    previous_leader_epoch_ = base::LeaderEpoch(-1);
    return fail({kNotInitialized, "The share group has not subscribed to this partition."});
  }
  if (is_fenced_by(result.error)) return;
  if (result.error.code != ErrorCode::kNone) return fail(coordinator_failure(result.error));
  state_epoch_ = result.state.state_epoch;
  if (result.state.last_record_epoch == share_state::kAtLogStart) {
    start_at(log_->bounds().start);
  } else if (result.state.start && !restore(result.state, *previous_leader_epoch_)) {
    return close({ErrorCode::kNotLeaderOrFollower, {}});
  }
  previous_leader_epoch_ = base::LeaderEpoch(-1);
  succeed();
  wake_(true);
}

bool StoredWindow::restore(const share_state::State& stored, base::LeaderEpoch previous_leader) {
  window_.emplace(stored, config_, stats_, dropped_, now());
  followed_end_ = window_->end();
  last_record_epoch_ = stored.last_record_epoch;
  if (stored.last_record_epoch != share_state::kUnknownRecordEpoch) return follow_log();
  // The state comes from a reset or from Kafka. An empty window beyond the end of the log was put
  // there on purpose, unless it is a mirror's and has been in use.
  cut_to_log(previous_leader);
  const bool is_empty = window_->start() == window_->end();
  if (is_empty && (previous_leader.value() < 0 || !log_->partition()->is_mirror())) {
    last_record_epoch_ = share_state::kBeyondLogEnd;
  }
  if (!follow_log()) return false;
  // The next leader then knows the epoch even if no record is acquired until then.
  if (is_empty && last_record_epoch_ != share_state::kUnknownRecordEpoch) window_->store_start();
  return true;
}

// An unclean election or the resync of a mirror may have removed records that the window describes.
// Others have or will get their offsets, in a later epoch.
bool StoredWindow::follow_log() {
  while (const auto log = log_->look_up_epochs(last_record_epoch_, window_->end())) {
    const bool is_known = last_record_epoch_.value() >= 0;
    const bool has_moved = window_->end() != followed_end_;
    const bool waits = last_record_epoch_ == share_state::kBeyondLogEnd && !has_moved;
    const base::Offset kept =
        is_known && log->epoch_end < followed_end_ ? log->epoch_end : log->log_end;
    if (!waits && kept < window_->end()) {
      truncate(kept);
      continue;
    }
    if (has_moved || !is_known) last_record_epoch_ = log->last_record_epoch;
    followed_end_ = window_->end();
    return true;
  }
  return false;
}

// Without the epoch of the last record, that of the previous leader is an upper bound for it.
void StoredWindow::cut_to_log(base::LeaderEpoch previous) {
  if (previous.value() < 0 || previous >= log_->leader_epoch()) return;
  const auto epoch_end = log_->partition()->end_of_epoch(previous);
  const base::Offset end = epoch_end ? epoch_end->start : log_->partition()->bounds().end;
  if (end < window_->end()) truncate(end);
}

void StoredWindow::truncate(base::Offset end) {
  node_.diag.warn("share", "a share group continues at an earlier offset, where the log was cut",
                  {{"group", key_.group},
                   {"topic", log_->partition()->topic()},
                   {"partition", std::to_string(key_.partition)},
                   {"from", std::to_string(window_->end().value())},
                   {"to", std::to_string(end.value())}});
  // Responses under way would name records that are gone.
  for (const Range& range :
       std::vector(window_->ranges().all().begin(), window_->ranges().all().end())) {
    if (range.holder != nullptr) window_->withdraw(*range.holder, {{Acquired{range.span}}});
  }
  ++generation_;
  window_->truncate(end);
  followed_end_ = end;
  last_record_epoch_ = share_state::kUnknownRecordEpoch;
  wake_(true);
}

void StoredWindow::check() {
  if (is_closed()) return;
  if (problem_.code == kNotInitialized) {
    // The caller may have subscribed just now.
    problem_ = {};
    retry_at_ = base::Instant::max();
  }
  if (!is_loaded() || call_ != Call::kNone || has_unstored_changes()) return;
  checked_start_ = window_ ? std::optional(window_->start()) : std::nullopt;
  call(Call::kCheck, {.operation = share_state::Operation::kSummarize}, &StoredWindow::on_checked);
}

// If the coordinator does not answer, the window stays: every write is checked anyway.
void StoredWindow::on_checked(share_state::Result& result) {
  confirmed_at_ = home_.now();
  wake_(true);
  if (is_fenced_by(result.error) || result.error.code != ErrorCode::kNone) return;
  if (result.state.state_epoch != state_epoch_ || result.state.start != checked_start_ ||
      result.state.leader_epoch != log_->leader_epoch()) {
    drop(state_was_replaced());
  }
}

void StoredWindow::on_written(share_state::Result& result) {
  if (is_fenced_by(result.error)) return;
  const bool is_stored = result.error.code == ErrorCode::kNone;
  window_->end_write(is_stored);
  if (!is_stored) {
    stats_.write_failures.add();
    end_waits(UINT64_MAX, coordinator_failure(result.error));
    return fail(coordinator_failure(result.error));
  }
  end_waits(write_count_, {});
  wake_(std::exchange(is_start_unstored_, false) || problem_.code != ErrorCode::kNone);
  succeed();
}

bool StoredWindow::is_fenced_by(const wire::Error& error) {
  if (error.code == ErrorCode::kFencedLeaderEpoch) {
    close({ErrorCode::kNotLeaderOrFollower, "Another broker has taken over the partition."});
  } else if (error.code == ErrorCode::kUnknownTopicOrPartition) {
    close(error);
  } else if (error.code == ErrorCode::kFencedStateEpoch ||
             error.code == ErrorCode::kInvalidRequest) {
    drop(state_was_replaced());
  } else {
    return false;
  }
  return true;
}

// A link cannot set the start in a topic that members read, so they do not wait for it.
void StoredWindow::choose_start() {
  FirstOffsetQuery query{.image = node_.image(), .group = key_.group, .is_share = true};
  const meta::Topic* topic = query.image->topic(key_.topic_id);
  if (topic != nullptr && topic->mirror && query.image->link(topic->mirror->link) != nullptr) {
    query.link = topic->mirror->link;
    query.add({topic->name, key_.partition});
  }
  if (query.is_empty()) return start_by_config();
  call_ = Call::kSearch;
  node_.links->look_up_first_offset(
      std::move(query), home_, scope_.guard([this](FirstOffset first) {
        call_ = Call::kNone;
        first != FirstOffset::kAbsent ? start_at(log_->bounds().start) : start_by_config();
      }));
}

void StoredWindow::start_by_config() {
  using Kind = config::ShareOffsetReset::Kind;
  const config::ShareOffsetReset reset = config_->offset_reset;
  const Partition::Bounds bounds = log_->bounds();
  if (reset.kind == Kind::kEarliest) return start_at(bounds.start);
  // Records that were acknowledged with acks=1 may lie above the high watermark.
  if (reset.kind == Kind::kLatest) return start_at(bounds.end);
  const base::WallMs since = std::max<base::WallMs>(0, now().wall_ms - reset.duration_ms);
  call_ = Call::kSearch;
  tier::OffsetSearch::start(
      node_.remote_reader, home_, log_->partition(),
      {.timestamp = since, .end = bounds.end, .deadline = home_.now() + kRemoteSearchTimeout},
      scope_.guard([this, end = bounds.end](const tier::OffsetSearch::Result& found) {
        call_ = Call::kNone;
        if (found) return start_at(*found ? (*found)->offset : end);
        if (found.error().code == ErrorCode::kNotLeaderOrFollower) return close(found.error());
        fail({ErrorCode::kKafkaStorageError,
              "The search for share.auto.offset.reset has failed: " + found.error().message});
      }));
}

void StoredWindow::start_at(base::Offset start) {
  skipped_count_ = std::max<std::int64_t>(start - log_->bounds().start, 0);
  if (skipped_count_ > 0) {
    node_.diag.warn("share", "a new share group skips the records that exist already",
                    {{"group", key_.group},
                     {"topic", log_->partition()->topic()},
                     {"partition", std::to_string(key_.partition)},
                     {"count", std::to_string(skipped_count_)}});
  }
  window_.emplace(share_state::State{.start = start}, config_, stats_, dropped_, now());
  followed_end_ = start;
  last_record_epoch_ = share_state::kUnknownRecordEpoch;
  window_->store_start();
  is_start_unstored_ = true;
  problem_ = {};
  wake_(true);
}

void StoredWindow::await_write(Written written) {
  const bool needs_next = window_->has_changes();
  write_waiters_.push_back({write_count_ + (needs_next ? 1 : 0), std::move(written)});
}

void StoredWindow::end_waits(std::uint64_t last_write, const wire::Error& result) {
  for (WriteWaiter& each : write_waiters_) {
    if (each.result || each.write > last_write) continue;
    each.result = result;
    wake_(false);
  }
}

void StoredWindow::close(wire::Error why) {
  if (is_closed()) return;
  scope_.cancel();
  drop(why);
  problem_ = std::move(why);
  retry_at_ = base::Instant::max();
  log_->stop_listening();
}

void StoredWindow::drop(const wire::Error& for_waiters) {
  end_waits(UINT64_MAX, for_waiters);
  window_.reset();
  state_epoch_.reset();
  ++generation_;
  skipped_count_ = 0;
  is_start_unstored_ = wants_start_ = false;
  problem_ = {};
  wake_(true);
}

void StoredWindow::fail(wire::Error problem) {
  if (problem.code != kNotInitialized && problem != problem_) {
    node_.diag.warn("share", "a share partition delivers nothing until its state is available",
                    {{"group", key_.group},
                     {"topic", log_->partition()->topic()},
                     {"partition", std::to_string(key_.partition)},
                     {"why", problem.message}});
  }
  problem_ = std::move(problem);
  retry_at_ = home_.now() + backoff_.next();
  wake_(true);
}

void StoredWindow::succeed() {
  problem_ = {};
  backoff_.reset();
  confirmed_at_ = home_.now();
}

}  // namespace broker::share
