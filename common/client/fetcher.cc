#include "common/client/fetcher.h"

#include <algorithm>

#include "common/client/batch_walk.h"
#include "common/client/limits.h"
#include "common/client/offsets.h"

namespace client {
namespace {

// After an error, the cluster gets this much time to elect a leader before it is asked again.
constexpr std::chrono::milliseconds kRefreshPause{100};

Error truncated_below(const std::string& topic, std::int32_t partition, std::int64_t offset) {
  return {.what = partition_name(topic, partition) + ": the log was truncated below offset " +
                  std::to_string(offset),
          .retriable = false};
}

// A leader passes lost records at the start of its log without an error, even if none follow them.
bool is_out_of_range(const wire::FetchResponse::PartitionData& data, std::int64_t offset) {
  return data.error_code == wire::ErrorCode::kOffsetOutOfRange ||
         (data.error_code == wire::ErrorCode::kNone && data.records.bytes.empty() &&
          offset < data.log_start_offset);
}

}  // namespace

void Fetcher::assign(const TopicInfo& topic, std::int32_t partition, Range range) {
  Topic& entry = topics_[topic.name];
  entry.info = topic;
  // A start with a leader epoch may turn out to lie behind a truncation.
  const bool is_done = range.end && range.next >= *range.end && range.leader_epoch < 0;
  entry.partitions.push_back({.index = partition, .range = range, .is_done = is_done});
}

void Fetcher::clear() {
  topics_.clear();
  ++assignment_;
}

bool Fetcher::finished() const {
  return std::ranges::all_of(topics_, [](const auto& topic) {
    return std::ranges::all_of(topic.second.partitions, &Partition::is_done);
  });
}

std::int64_t Fetcher::offsets_left() const {
  std::int64_t left = 0;
  for (const auto& [name, topic] : topics_) {
    for (const Partition& each : topic.partitions) {
      if (!each.is_done)
        left += std::max<std::int64_t>(each.range.end.value_or(0) - each.range.next, 0);
    }
  }
  return left;
}

Positions Fetcher::positions() const {
  Positions positions;
  for (const auto& [name, topic] : topics_) {
    for (const Partition& partition : topic.partitions)
      positions[{name, partition.index}] = partition.range.next;
  }
  return positions;
}

CommittedOffsets Fetcher::offsets() const {
  CommittedOffsets offsets;
  for (const auto& [name, topic] : topics_) {
    for (const Partition& each : topic.partitions)
      offsets[{name, each.index}] = {each.range.next, each.range.leader_epoch};
  }
  return offsets;
}

Try<void> Fetcher::tolerate(Error error) {
  if (!client_.retries() || error.kind == Error::Kind::kCancelled)
    return std::unexpected(cancelled());
  if (!give_up_at_) give_up_at_ = client_.deadline();
  is_stale_ = true;
  const base::Instant now = client_.now();
  const std::optional<base::Instant> previous = std::exchange(last_error_at_, now);
  if (!previous || now > *previous + kConnectTimeout + kNoticeAfter) {
    notice_at_ = now + kNoticeAfter;
  } else if (notice_at_ && now >= *notice_at_) {
    notice_at_.reset();
    client_.notify(Notice::Kind::kRetrying, error.what);
  }
  if (error.retriable && client_.now() < *give_up_at_) return {};
  return std::unexpected(std::move(error));
}

// --- asking

io::Task<Try<void>> Fetcher::wait(base::Duration span) {
  const base::Instant until = client_.now() + span;
  const bool was_finished = finished();
  Try<void> good = co_await reset_positions();
  if (finished() && !was_finished) co_return good;
  if (good && is_stale_) good = co_await refresh(until);
  if (good) good = co_await send_all(until);
  const bool has_response = std::ranges::any_of(
      pending_, [](const auto& each) { return each.second.exchange->is_finished(); });
  if (!good || has_response) co_return good;
  co_return co_await client_.wait(signal_, until);
}

io::Task<Try<void>> Fetcher::read_end_epochs(Topic* topic) {
  std::vector<Partition*> asked;
  std::vector<OffsetQuery> queries;
  for (Partition& partition : topic->partitions) {
    if (!partition.range.end || partition.is_done || partition.end_epoch) continue;
    asked.push_back(&partition);
    queries.push_back({.partition = partition.index});
  }
  if (asked.empty()) co_return Try<void>();
  const auto epochs = co_await list_leader_epochs(client_, topic->info, std::move(queries));
  if (!epochs) co_return std::unexpected(epochs.error());
  for (std::size_t i = 0; i < asked.size(); ++i) asked[i]->end_epoch = (*epochs)[i];
  co_return Try<void>();
}

io::Task<Try<void>> Fetcher::reset_positions() {
  for (auto& [name, topic] : topics_) {
    if (auto read = co_await read_end_epochs(&topic); !read) co_return read;
    for (Partition& partition : topic.partitions) {
      if (!std::exchange(partition.needs_bounds, false)) continue;
      if (auto reset = co_await reset_position(&topic, &partition); !reset) co_return reset;
    }
  }
  co_return Try<void>();
}

// If retention has deleted the next record, reading continues at the log start offset. An offset
// beyond the end is an error, and so is a range whose end the log has lost.
io::Task<Try<void>> Fetcher::reset_position(Topic* topic, Partition* partition) {
  // A broker refuses two queries about one partition in one request.
  std::vector<OffsetQuery> query(1, {.partition = partition->index, .timestamp = kEarliest});
  const auto starts = co_await list_offsets(client_, topic->info, query, false);
  if (!starts) co_return std::unexpected(starts.error());
  query.front().timestamp = kLatest;
  const auto ends = co_await list_offsets(client_, topic->info, query, false);
  if (!ends) co_return std::unexpected(ends.error());
  const std::int64_t start = starts->front().value_or(0);
  const std::int64_t end = ends->front().value_or(0);
  Range& range = partition->range;
  const std::string subject =
      partition_name(topic->info.name, partition->index) + ": offset " + std::to_string(range.next);
  if (range.next > end) {
    co_return std::unexpected(Error{.what = subject + " is beyond the end of the log",
                                    .hint = "the log start offset is " + std::to_string(start) +
                                            " and the high watermark is " + std::to_string(end),
                                    .retriable = false});
  }
  if (range.end && *range.end > end)
    co_return std::unexpected(truncated_below(topic->info.name, partition->index, *range.end));
  if (range.next < start) {
    warn_(subject + " has been deleted; continuing at offset " + std::to_string(start));
    range.next = start;
    partition->is_done = range.end && start >= *range.end;
  }
  co_return Try<void>();
}

io::Task<Try<void>> Fetcher::refresh(base::Instant until) {
  const auto pause = std::min<base::Duration>(kRefreshPause, until - client_.now());
  if (auto paused = co_await client_.pause(pause); !paused) co_return paused;
  for (auto& [name, topic] : topics_) {
    auto fresh = co_await client_.try_topic(name, false, client_.deadline());
    if (!fresh) co_return tolerate(std::move(fresh.error()));
    if (options_.fails_on_new_topic_id && !topic.info.id.is_zero() && fresh->id != topic.info.id) {
      co_return std::unexpected(
          Error{.what = "topic " + name + " has been deleted and created again",
                .hint = "its offsets have begun again, so it must be read from its beginning",
                .retriable = false});
    }
    topic.info = std::move(*fresh);
  }
  is_stale_ = false;
  co_return Try<void>();
}

// --- reading

Try<bool> Fetcher::read(const Sink& sink) {
  Reading reading{.sink = sink};
  for (auto at = pending_.begin(); at != pending_.end() && !reading.is_stopped;) {
    if (!at->second.exchange->is_finished()) {
      ++at;
      continue;
    }
    const auto taken = pending_.extract(at++);
    if (auto good = read_response(taken.key(), taken.mapped(), reading); !good)
      return std::unexpected(std::move(good.error()));
  }
  return reading.has_advanced;
}

Try<void> Fetcher::read_response(std::int32_t broker, const Pending& pending, Reading& reading) {
  const auto reply = pending.exchange->take<wire::FetchResponse>();
  if (!reply) return tolerate_at(broker, reply.error());
  if (pending.assignment != assignment_) return {};
  if (reply->body.error_code != wire::ErrorCode::kNone)
    return tolerate_at(broker, refusal("broker " + std::to_string(broker), reply->body.error_code));
  bool is_healthy = true;
  for (const auto& answered : reply->body.responses) {
    Topic* topic = find_topic(answered);
    if (topic == nullptr) continue;
    for (const auto& data : answered.partitions) {
      const auto partition =
          std::ranges::find(topic->partitions, data.partition_index, &Partition::index);
      if (partition == topic->partitions.end() || partition->is_done) continue;
      if (!accept(broker, pending, *topic, *partition, data, reply->body)) continue;
      is_healthy = is_healthy && data.error_code == wire::ErrorCode::kNone;
      Try<void> good;
      if (is_out_of_range(data, partition->range.next)) {
        partition->needs_bounds = true;
        partition->range.leader_epoch = -1;
      } else if (data.error_code == wire::ErrorCode::kNone) {
        good = read_records(*topic, *partition, data, reading);
      } else {
        good =
            tolerate(refusal(partition_name(topic->info.name, partition->index), data.error_code));
      }
      if (!good || reading.is_stopped) return good;
    }
  }
  if (is_healthy) give_up_at_.reset();
  return {};
}

Fetcher::Topic* Fetcher::find_topic(const wire::FetchResponse::FetchableTopicResponse& answered) {
  for (auto& [name, topic] : topics_) {
    const bool is_same =
        answered.topic_id.is_zero() ? answered.topic == name : answered.topic_id == topic.info.id;
    if (is_same) return &topic;
  }
  return nullptr;
}

Try<void> Fetcher::read_records(const Topic& topic, Partition& partition,
                                const wire::FetchResponse::PartitionData& data,
                                Reading& reading) const {
  std::vector<AbortedRange> aborted;
  if (options_.read_committed) aborted = aborted_in(data);
  Range& range = partition.range;
  if (const std::int64_t end = data.diverging_epoch.end_offset; end >= 0) {
    // The same question must not be asked again.
    const std::int32_t kept = data.diverging_epoch.epoch;
    range.leader_epoch = end < range.next || kept < range.leader_epoch ? kept : -1;
    if (end < range.next) {
      Error error = truncated_below(topic.info.name, partition.index, range.next);
      // The rest of a range with an end is gone.
      if (range.end && partition.is_confirmed) return std::unexpected(std::move(error));
      warn_(error.what + "; continuing at offset " + std::to_string(end));
      range.next = end;
      reading.has_advanced = true;
    }
    return {};
  }
  partition.is_confirmed = true;
  bool is_replaced = false;
  const auto on_record = [&](const FetchedRecord& record) {
    is_replaced = partition.end_epoch >= 0 && record.leader_epoch > partition.end_epoch &&
                  record.offset < range.end;
    if (is_replaced) return false;
    partition.is_done = (range.end && record.offset >= *range.end) ||
                        (range.end_time && record.timestamp >= *range.end_time);
    if (partition.is_done) return false;
    reading.has_advanced = true;
    reading.is_stopped = !reading.sink(record);
    // The position follows record by record, because the sink may ask for it.
    range.next = record.offset + 1;
    range.leader_epoch = record.leader_epoch;
    return !reading.is_stopped;
  };
  auto walked = walk_batches(data.records.bytes, range.next, std::move(aborted),
                             {.topic = topic.info.name, .partition = partition.index}, on_record,
                             options_.limits);
  if (!walked) {
    walked.error().what.insert(0, partition_name(topic.info.name, partition.index) + ": ");
    return std::unexpected(std::move(walked.error()));
  }
  if (is_replaced)
    return std::unexpected(truncated_below(topic.info.name, partition.index, *range.end));
  if (walked->leader_epoch >= 0) range.leader_epoch = walked->leader_epoch;
  if (!walked->stopped && walked->next > range.next) {
    reading.has_advanced = true;
    range.next = walked->next;
  }
  if (range.end && range.next >= *range.end) partition.is_done = true;
  // The high watermark of a follower or a new leader may only lag. ListOffsets goes to the leader,
  // which does not answer until it has caught up.
  if (range.end && !partition.is_done && data.high_watermark < *range.end)
    partition.needs_bounds = true;
  return {};
}

}  // namespace client
