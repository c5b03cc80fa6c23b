#include "common/client/share/share_consumer.h"

#include <algorithm>

namespace client {
namespace {

// Even the fastest reader asks each leader for no more than this.
constexpr std::int64_t kShareFetchRecordsMax = 500;
// A round is quick if so many of them fit into a lock. The next one can take twice as long, and its
// records can have waited for a whole round of another leader's.
constexpr int kQuickRoundsPerLock = 8;
constexpr int kRenewalsPerLock = 4;
constexpr std::chrono::milliseconds kShareLongPoll{500};
// Leaders take turns with this wait if the reader wants too few records to ask all of them at once.
constexpr std::chrono::milliseconds kShareShortPoll{100};
// A leader can answer without records while it loads a group's state, so one answer proves little.
constexpr std::chrono::milliseconds kDrainedAfter{1000};
// After an error, the cluster gets this much time to elect a leader before it is asked again.
constexpr std::chrono::milliseconds kShareRefreshPause{100};
// A series of errors has ended once the consumer has worked for this long without another.
constexpr std::chrono::milliseconds kErrorSeriesGap{2000};

std::string text_of_unacknowledged(const ShareSession::Unacknowledged& failed) {
  return std::to_string(failed.count) + (failed.count == 1 ? " record" : " records") +
         " may be delivered again, because the acknowledgement failed: " + failed.cause.what;
}

}  // namespace

io::Task<Try<void>> ShareConsumer::wait(base::Duration span, std::int64_t wanted_count) {
  // The executor's time can stand still between read() and accept(), which run outside of it.
  adapt_records_max();
  const base::Instant until = client_.now() + span;
  if (!is_stale_ && client_.now() > last_error_at_ + kErrorSeriesGap) give_up_at_.reset();
  const Try<bool> has_changed = co_await member_.heartbeat();
  if (!has_changed) co_return std::unexpected(has_changed.error());
  Try<void> good;
  if (is_stale_) good = co_await client_.pause(kShareRefreshPause);
  if (good && (is_stale_ || *has_changed)) good = co_await refresh();
  if (good) good = co_await send_all(wanted_count);
  const bool has_response = std::ranges::any_of(
      leaders_, [](const auto& each) { return each.second.session.has_response(); });
  if (!good || has_response || is_stale_) co_return good;
  co_return co_await client_.wait(signal_, std::min(until, member_.next_heartbeat()));
}

io::Task<Try<void>> ShareConsumer::refresh() {
  is_stale_ = false;
  std::map<base::Uuid, TopicInfo> topics;
  for (const std::string& name : member_.topics()) {
    auto found = co_await client_.try_topic(name, false, client_.deadline());
    if (found) {
      const base::Uuid id = found->id;
      topics[id] = std::move(*found);
    } else if (auto tolerated = tolerate(std::move(found.error())); !tolerated) {
      co_return tolerated;
    }
  }
  topics.merge(topics_);  // A response that is under way can name a topic that is gone.
  topics_ = std::move(topics);
  co_return find_leaders();
}

Try<void> ShareConsumer::find_leaders() {
  for (auto& [id, leader] : leaders_) {
    leader.partitions.clear();
    leader.empty_for = {};
  }
  for (const auto& [topic_id, partitions] : member_.assignment()) {
    const auto topic = topics_.find(topic_id);
    for (const std::int32_t partition : partitions) {
      const std::int32_t id = topic == topics_.end() ? -1 : topic->second.leader_of(partition);
      if (id >= 0) {
        leaders_.try_emplace(id, Leader{.session = {client_, member_}})
            .first->second.partitions.emplace(topic_id, partition);
        continue;
      }
      const std::string name = topic == topics_.end() ? topic_id.to_string() : topic->second.name;
      auto tolerated =
          tolerate(refusal(partition_name(name, partition), wire::ErrorCode::kLeaderNotAvailable));
      if (!tolerated) return tolerated;
    }
  }
  return {};
}

io::Task<Try<void>> ShareConsumer::send_all(std::int64_t wanted_count) {
  const bool takes_turns =
      leaders_.size() > 1 && wanted_count < records_max_ * std::ssize(leaders_);
  std::vector<std::int32_t> idle;
  for (const auto& [id, leader] : leaders_) {
    if (const ShareSession::Fetch* pending = leader.session.pending()) {
      wanted_count -= pending->records_max;
    } else if (!leader.partitions.empty() || leader.session.has_acknowledgements()) {
      idle.push_back(id);
    }
  }
  std::ranges::rotate(idle, std::ranges::upper_bound(idle, last_asked_));
  for (const std::int32_t id : idle) {
    if (wanted_count <= 0) break;
    last_asked_ = id;
    auto connection =
        co_await client_.connect(Target::broker_id(id), client_.deadline(), Lane::kFetch);
    Leader& leader = leaders_.at(id);
    if (!connection) {
      leader.session.end(connection.error());
      if (auto tolerated = tolerate(connection.error()); !tolerated) co_return tolerated;
      continue;
    }
    const std::int64_t count = std::min(wanted_count, records_max_);
    wanted_count -= count;
    leader.session.send(std::move(*connection),
                        {.partitions = leader.partitions,
                         .records_max = static_cast<std::int32_t>(count),
                         .wait = takes_turns ? kShareShortPoll : kShareLongPoll},
                        signal_);
  }
  co_return Try<void>();
}

Try<void> ShareConsumer::read(const AcquiredSink& sink) {
  if (round_record_count_ == 0) round_began_at_ = client_.now();
  if (unaccepted_.empty()) renewed_at_ = client_.now();
  bool is_stopped = false;
  for (auto& [id, leader] : leaders_) {
    Try<void> good;
    if (!is_stopped && leader.session.has_response()) {
      const std::int64_t before = round_record_count_;
      good = read_response(leader, sink, is_stopped);
      unaccepted_.emplace_back(id, round_record_count_ - before);
    }
    if (const auto failed = leader.session.take_unacknowledged())
      warn_(text_of_unacknowledged(*failed));
    if (!good) return good;
  }
  return {};
}

Try<void> ShareConsumer::read_response(Leader& leader, const AcquiredSink& sink, bool& is_stopped) {
  const ShareSession::Fetch& asked = *leader.session.pending();
  if (asked.partitions == leader.partitions) leader.empty_for += asked.wait;
  const auto reply = leader.session.take();
  if (!reply) return tolerate(reply.error());
  if (reply->body.throttle_time_ms > 0) leader.empty_for = {};  // A quota may have emptied it.
  if (const std::int32_t lock_ms = reply->body.acquisition_lock_timeout_ms; lock_ms > 0)
    lock_ = std::chrono::milliseconds(lock_ms);
  FirstError errors;
  for (const auto& answered : reply->body.responses) {
    const auto topic = topics_.find(answered.topic_id);
    if (topic == topics_.end()) continue;
    const std::string& name = topic->second.name;
    for (const auto& data : answered.partitions) {
      if (data.error_code != wire::ErrorCode::kNone) {
        Error error = refusal(partition_name(name, data.partition_index), data.error_code,
                              data.error_message);
        // The metadata tells whether the topic is gone, or the leader is only behind.
        if (error.code == wire::ErrorCode::kUnknownTopicOrPartition) error.retriable = true;
        errors.add(std::move(error));
      }
      if (data.acquired_records.empty() || is_stopped) continue;
      leader.empty_for = {};
      AcquiredWalk walk =
          walk_acquired(data.records.bytes, acquired_ranges_of(data.acquired_records),
                        {.topic = name, .partition = data.partition_index}, sink);
      leader.session.note({answered.topic_id, data.partition_index}, walk.runs);
      for (const OffsetRun& run : walk.runs) {
        if (run.kind == OffsetRun::Kind::kShown) round_record_count_ += run.last - run.first + 1;
      }
      is_stopped = walk.is_stopped;
      if (walk.error) errors.add(std::move(*walk.error));
    }
  }
  return errors.result() ? Try<void>() : tolerate(errors.result().error());
}

void ShareConsumer::accept(std::int64_t count) {
  for (; !unaccepted_.empty(); unaccepted_.pop_front()) {
    auto& [id, left] = unaccepted_.front();
    const std::int64_t taken = std::min(count, left);
    leaders_.at(id).session.accept_shown(taken);
    count -= taken;
    left -= taken;
    if (left > 0) return;
  }
}

io::Task<Try<void>> ShareConsumer::keep_locks() {
  const Try<bool> has_changed = co_await member_.heartbeat();
  if (!has_changed) co_return std::unexpected(has_changed.error());
  is_stale_ = is_stale_ || *has_changed;
  if (client_.now() < renewed_at_ + lock_ / kRenewalsPerLock) co_return Try<void>();
  renewed_at_ = client_.now();
  for (auto& [id, leader] : leaders_) co_await leader.session.renew();
  co_return Try<void>();
}

void ShareConsumer::adapt_records_max() {
  const std::int64_t count = std::exchange(round_record_count_, 0);
  if (count == 0) return;
  const base::Duration quick = lock_ / kQuickRoundsPerLock;
  base::Duration took = client_.now() - round_began_at_;
  // A quick round with fewer records does not show that the reader can take more.
  if (took < quick && count >= records_max_)
    records_max_ = std::min(2 * records_max_, kShareFetchRecordsMax);
  for (; took >= quick && records_max_ > 1; took /= 2) records_max_ /= 2;
}

bool ShareConsumer::is_drained() const {
  return !is_stale_ && !member_.assignment().empty() &&
         std::ranges::all_of(leaders_, [](const auto& each) {
           return each.second.partitions.empty() || each.second.empty_for >= kDrainedAfter;
         });
}

void ShareConsumer::expect_records() {
  for (auto& [id, leader] : leaders_) leader.empty_for = {};
}

bool ShareConsumer::reads(const std::string& topic, std::int32_t partition) const {
  return std::ranges::any_of(member_.assignment(), [&](const auto& each) {
    const auto found = topics_.find(each.first);
    return found != topics_.end() && found->second.name == topic &&
           std::ranges::count(each.second, partition) > 0;
  });
}

io::Task<Try<void>> ShareConsumer::close() {
  std::optional<ShareSession::Unacknowledged> all;
  for (auto& [id, leader] : leaders_) {
    co_await leader.session.close();
    auto failed = leader.session.take_unacknowledged();
    if (failed && all) failed->count += all->count;
    if (failed) all = std::move(failed);
  }
  leaders_.clear();
  unaccepted_.clear();
  co_await member_.leave();
  if (!all) co_return Try<void>();
  co_return std::unexpected(
      Error{.what = text_of_unacknowledged(*all), .retriable = false, .code = all->cause.code});
}

Try<void> ShareConsumer::tolerate(Error error) {
  if (!client_.retries() || error.kind == Error::Kind::kCancelled)
    return std::unexpected(cancelled());
  if (!give_up_at_) give_up_at_ = client_.deadline();
  last_error_at_ = client_.now();
  is_stale_ = true;
  if (error.retriable && client_.now() < *give_up_at_) return {};
  return std::unexpected(std::move(error));
}

}  // namespace client
