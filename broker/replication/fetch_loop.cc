#include "broker/replication/fetch_loop.h"

#include <algorithm>
#include <utility>

#include "broker/replication/bucket/downloader.h"
#include "common/base/mutant.h"

namespace broker {
namespace {

using wire::ErrorCode;

// Beyond the time that the leader may let us wait.
constexpr base::Duration kPatience = std::chrono::seconds(5);

// These pass by themselves as the metadata reaches both sides: no line for operators.
bool is_passing(ErrorCode error) {
  return error == ErrorCode::kNotLeaderOrFollower || error == ErrorCode::kFencedLeaderEpoch ||
         error == ErrorCode::kUnknownLeaderEpoch || error == ErrorCode::kUnknownTopicId ||
         error == ErrorCode::kUnknownTopicOrPartition || error == ErrorCode::kReplicaNotAvailable;
}

}  // namespace

FetchLoop::FetchLoop(io::Executor& executor, io::Net& net, base::Diag& diag, base::Random random,
                     Options options)
    : executor_(executor),
      diag_(diag),
      random_(random),
      options_(std::move(options)),
      connection_(std::make_unique<PeerConnection>(
          executor, net, diag, random_.split("connection"),
          PeerConnection::Options{
              .client_id = "broker-" + std::to_string(options_.self.value()) + "-fetcher",
              .frame_bytes_max = options_.frame_bytes_max,
              .request_timeout =
                  options_.wait_max + (options_.source ? options_.source->timeout : kPatience),
              .level = options_.level,
              .foreign = options_.source ? std::optional(options_.source->peer) : std::nullopt})),
      commit_timer_([this] { on_commit_timeout(); }),
      rest_timer_([this] { end_rests(); }),
      interrupt_timer_([this] { interrupt(); }),
      pause_timer_([this] { step(); }) {
  if (options_.downloads)
    downloader_ = std::make_unique<transport::Downloader>(options_.downloads, executor, diag);
}

FetchLoop::~FetchLoop() = default;

void FetchLoop::stop() {
  stopped_ = true;
  for (auto& [key, item] : items_) drop_wait(item);
  items_.clear();
  in_session_ = 0;
  tags_.clear();
  commit_timer_.cancel();
  rest_timer_.cancel();
  interrupt_timer_.cancel();
  pause_timer_.cancel();
  connection_ = nullptr;
  downloader_ = nullptr;
}

// ---- what to follow

void FetchLoop::set_leader(std::optional<io::Address> address, bool is_new_process) {
  if (stopped_) return;
  const bool moved = address && (!has_address_ || *address != connection_->address());
  has_address_ = address.has_value();
  if (!moved && !is_new_process) return;
  connection_->abort();
  if (address) connection_->set_address(*address);
  connection_->forget_failures();
  drop_session();
  if (phase_ == Phase::kAsking) phase_ = Phase::kIdle;
  pause_timer_.cancel();
  go_on_soon();
}

void FetchLoop::assign(std::vector<Assignment> assignments) {
  if (stopped_) return;
  for (Assignment& each : assignments) {
    if (options_.source) {
      own_by_id_[each.source_topic.id] = own_by_name_[each.source_topic.name] = each.key.topic_id;
      source_topics_[each.key.topic_id] = std::move(each.source_topic);
    }
    Item& item = items_[each.key];
    drop_wait(item);
    if (item.state == Item::State::kResting) resting_.erase({item.rest_until, each.key});
    tags_.erase(item.tag);
    item.follower = std::move(each.follower);
    item.has_consumers = std::move(each.has_consumers);
    item.tag = next_tag_++;
    tags_.emplace(item.tag, each.key);
    item.state = Item::State::kReady;
    item.failures = 0;
    item.heard_high_watermark = -1;
    dirty_.insert(each.key);
  }
  go_on_soon();
}

void FetchLoop::remove(const std::vector<FollowKey>& keys) {
  if (stopped_) return;
  for (const FollowKey& key : keys) {
    const auto at = items_.find(key);
    if (at == items_.end()) continue;
    forget(at);
    drop_wait(at->second);
    if (at->second.state == Item::State::kResting) resting_.erase({at->second.rest_until, key});
    tags_.erase(at->second.tag);
    dirty_.erase(key);
    items_.erase(at);
  }
  if (items_.empty()) {
    connection_->abort();
    drop_session();
    phase_ = Phase::kIdle;
    interrupt_timer_.cancel();
    pause_timer_.cancel();
  } else {
    go_on_soon();
  }
}

// Behind what else was posted, so that many changes make one request.
void FetchLoop::go_on_soon() {
  if (step_posted_ || stopped_) return;
  step_posted_ = true;
  executor_.post([self = shared_from_this()] {
    self->step_posted_ = false;
    if (self->stopped_) return;
    if (self->phase_ != Phase::kAsking) return self->step();
    // A long poll is under way. Give it up, but not so often that asking is all we do.
    if (self->dirty_.empty() || self->interrupt_timer_.is_set()) return;
    const base::Duration gap =
        std::chrono::milliseconds(2) +
        std::chrono::microseconds(10) * static_cast<std::int64_t>(self->items_.size());
    const base::Instant earliest = self->asked_at_ + gap;
    if (earliest <= self->executor_.now()) return self->interrupt();
    self->executor_.timers().set(self->interrupt_timer_, earliest);
  });
}

void FetchLoop::interrupt() {
  if (phase_ != Phase::kAsking || dirty_.empty()) return;
  // A connection that is not open yet has nothing to lose: the request is only made anew.
  connection_->abort();
  drop_session();
  phase_ = Phase::kIdle;
  step();
}

// ---- asking

void FetchLoop::step() {
  interrupt_timer_.cancel();
  if (stopped_ || !has_address_ || phase_ == Phase::kAsking || pause_timer_.is_set()) return;
  if (downloader_ && downloader_->is_busy()) return;
  if (flushes_awaited_ > 0) {
    phase_ = Phase::kFlushing;
    return;
  }
  phase_ = Phase::kIdle;
  commit_timer_.cancel();
  wire::FetchRequest request = build();
  const bool has_any =
      std::ranges::any_of(items_, [](const auto& each) { return each.second.sent.has_value(); });
  if (!has_any) {
    // Everybody rests. What the session holds is old: the leader is asked in full next time.
    drop_session();
    return;
  }
  phase_ = Phase::kAsking;
  asked_at_ = executor_.now();
  connection_->call<wire::FetchResponse>(
      std::move(request),
      [self = shared_from_this()](wire::FetchResponse* response, const io::IoError& error) {
        self->on_answer(response, error);
      });
}

// ---- the answer

void FetchLoop::on_answer(wire::FetchResponse* response, const io::IoError& error) {
  if (stopped_ || phase_ != Phase::kAsking) return;
  phase_ = Phase::kIdle;
  interrupt_timer_.cancel();
  if (response == nullptr) {
    if (options_.losses != nullptr) {
      options_.losses->failed(options_.leader, error, executor_.now());
    }
    tell_all_failed(ErrorCode::kNone, error.what);
    // The connection knows when to try again; what was sent is unknown.
    drop_session();
    return step();
  }
  if (options_.losses != nullptr) options_.losses->heard(options_.leader);
  if (response->error_code != ErrorCode::kNone) return on_top_error(response->error_code);
  top_errors_ = 0;
  if (asked_in_full_) {
    session_id_ = response->session_id;
    session_epoch_ = 1;
  } else {
    session_epoch_ = session_epoch_ == INT32_MAX ? 1 : session_epoch_ + 1;
  }
  std::vector<Referenced> referenced;
  for (const auto& topic : response->responses) {
    const base::Uuid topic_id = own_topic_id(topic);
    for (const Data& data : topic.partitions) {
      const auto at = items_.find({topic_id, data.partition_index});
      // Given up meanwhile, or given anew: what it says was asked of another assignment.
      if (at == items_.end() || !at->second.sent) continue;
      if (downloader_ && !data.moldau_ranges.empty()) {
        referenced.push_back({at->second.tag, data});
      } else {
        take(at, data);
      }
    }
  }
  if (!referenced.empty()) download(std::move(referenced));
  if (options_.source) wait_for_commits();
  step();
}

void FetchLoop::on_top_error(ErrorCode error) {
  drop_session();
  // A session can be lost at any time; but a leader that refuses a new one too is in trouble.
  const std::uint32_t doublings = std::min<std::uint32_t>(top_errors_++, 16);
  if (top_errors_ == 1) return step();
  tell_all_failed(error, "");
  const base::Duration delay =
      std::min<base::Duration>(options_.rest_first * (1LL << doublings), options_.rest_most);
  diag_.debug("replicator", "the leader refused a fetch request",
              {{"leader", std::to_string(options_.leader.value())},
               {"error", std::to_string(static_cast<int>(error))}});
  executor_.timers().set(pause_timer_, executor_.now() + delay);
}

void FetchLoop::take(Items::iterator at, const Data& data) {
  at->second.heard_high_watermark = data.high_watermark;
  LeaderAnswer answer;
  answer.leader_epoch = base::LeaderEpoch(at->second.sent->leader_epoch);
  answer.fetch_offset = base::Offset(at->second.sent->fetch_offset);
  answer.high_watermark = base::Offset(data.high_watermark);
  answer.log_start = base::Offset(data.log_start_offset);
  if (!options_.source && data.moldau_copied_offset >= 0) {
    answer.copied = base::Offset(data.moldau_copied_offset);
  }
  if (!options_.source && data.error_code == ErrorCode::kOffsetMovedToTieredStorage) {
    answer.moved_to_tier = true;
    return take_good(at, answer);
  }
  if (data.error_code == ErrorCode::kOffsetOutOfRange && data.log_start_offset >= 0) {
    answer.out_of_range = true;
    if (const auto& terms = data.moldau_recopy; terms.removed_end >= 0) {
      answer.recopy = {base::Offset(terms.removed_end), terms.generation, terms.stamp};
    }
    return take_good(at, answer);
  }
  if (data.error_code != ErrorCode::kNone) {
    if (MUTANT("repl-ignores-errors")) return;
    at->second.follower->on_fetch_failed(data.error_code, "");
    return rest(at, options_.source || is_passing(data.error_code)
                        ? ""
                        : "the leader returned error code " +
                              std::to_string(static_cast<int>(data.error_code)));
  }
  answer.records = data.records.bytes;
  for (const auto& each : data.moldau_losses) {
    (each.is_aborted ? answer.aborted : answer.lost)
        .push_back({base::Offset(each.start_offset), base::Offset(each.end_offset)});
  }
  if (MUTANT("link-ignores-source-losses")) answer.lost.clear();
  if (data.diverging_epoch.epoch >= 0) {
    answer.diverging = EpochEnd{.leader_epoch = base::LeaderEpoch(data.diverging_epoch.epoch),
                                .end = base::Offset(data.diverging_epoch.end_offset)};
  }
  take_good(at, answer);
}

void FetchLoop::take_good(Items::iterator at, const LeaderAnswer& answer) {
  const Followed outcome = at->second.follower->take_from_leader(answer);
  if (at->second.throttled && options_.throttle && !answer.records.empty()) {
    options_.throttle->record(static_cast<std::int64_t>(answer.records.size()), executor_.now());
  }
  switch (outcome.kind) {
    case Followed::Kind::kAppended:
      at->second.failures = 0;
      dirty_.insert(at->first);
      if (options_.source) return note_uncommitted(at->second, outcome);
      return wait_for_flush(at, /*before_fetch=*/true);
    case Followed::Kind::kNothing:
      at->second.failures = 0;
      dirty_.insert(at->first);  // its start may have moved
      return;
    case Followed::Kind::kStale:
    case Followed::Kind::kTruncated:
      dirty_.insert(at->first);
      return;
    case Followed::Kind::kNeedsTruncation:
      return repair(at, outcome.truncation);
    case Followed::Kind::kFailed:
    case Followed::Kind::kInvalid:
      return rest(at, outcome.why);
  }
}

void FetchLoop::wait_for_flush(Items::iterator at, bool before_fetch) {
  Item& item = at->second;
  if (MUTANT("repl-fetches-before-flush")) return;
  const FollowState state = item.follower->follow_state();
  if (state.fetch_offset >= state.end) return;  // durable, or durability asks for no flush
  if (item.follower->await_flushed(state.end, executor_, shared_from_this(), item.tag)) return;
  item.state = Item::State::kFlushing;
  item.flushing = before_fetch;
  if (before_fetch) ++flushes_awaited_;
}

void FetchLoop::on_partition_event(std::uint64_t tag, ErrorCode error) {
  const auto at = by_tag(tag);
  if (stopped_ || at == items_.end() || at->second.state != Item::State::kFlushing) return;
  Item& item = at->second;
  item.state = Item::State::kReady;
  if (std::exchange(item.flushing, false)) --flushes_awaited_;
  // A mirror learns the cause of an error from its next state or append.
  if (error == ErrorCode::kNone || options_.source) {
    dirty_.insert(at->first);
  } else {
    rest(at, "the replicated records could not be synced to disk");
  }
  if (phase_ == Phase::kFlushing && flushes_awaited_ == 0) return step();
  if (phase_ != Phase::kFlushing) go_on_soon();
}

void FetchLoop::repair(Items::iterator at, const TruncationRequest& request) {
  at->second.state = Item::State::kRepairing;
  forget(at);
  if (!std::holds_alternative<SkipsRemote>(request.reason) &&
      !std::holds_alternative<CopiesAgain>(request.reason)) {
    diag_.info("replicator", "truncating records that the leader does not have",
               {{"partition", at->second.follower->name()},
                {"leader", std::to_string(options_.leader.value())}});
  }
  at->second.follower->truncate(
      request, executor_, [self = shared_from_this(), tag = at->second.tag](Followed outcome) {
        self->on_repaired(tag, outcome);
      });
}

void FetchLoop::on_repaired(std::uint64_t tag, const Followed& outcome) {
  const auto at = by_tag(tag);
  if (stopped_ || at == items_.end() || at->second.state != Item::State::kRepairing) return;
  at->second.state = Item::State::kReady;
  if (outcome.kind == Followed::Kind::kFailed) return rest(at, outcome.why);
  dirty_.insert(at->first);
  go_on_soon();
}

}  // namespace broker
