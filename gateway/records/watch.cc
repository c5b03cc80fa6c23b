#include "gateway/records/watch.h"

#include <algorithm>
#include <utility>

#include "common/client/offsets.h"
#include "gateway/records/read_plan.h"

namespace gateway {
namespace {

// A reader resumes within the call, and can leave or join.
void notify_readers(const WatchedTopic& topic) {
  const std::vector readers(topic.readers.begin(), topic.readers.end());
  for (const auto& reader : readers) reader->notify();
}

void adopt_metadata(WatchedTopic& topic, const SharedTopic& info, base::Instant now) {
  topic.info = info;
  topic.ends.resize(std::max(topic.ends.size(), info->partitions.size()));
  for (std::size_t i = 0; i < info->partitions.size(); ++i) {
    if (info->partitions[i].leader < 0 && !topic.ends[i].failing_since)
      topic.ends[i].failing_since = now;
  }
}

std::vector<std::int32_t> partitions_led_by(const WatchedTopic& topic, std::int32_t leader) {
  std::vector<std::int32_t> partitions;
  for (std::int32_t i = 0; std::cmp_less(i, topic.info->partitions.size()); ++i) {
    if (topic.info->leader_of(i) == leader) partitions.push_back(i);
  }
  return partitions;
}

WatchedTopic::End& end_of(WatchedTopic& topic, std::int32_t partition) {
  return topic.ends[static_cast<std::size_t>(partition)];
}

}  // namespace

bool WatchedTopic::is_ahead_of(std::size_t partition, std::int64_t position,
                               bool read_committed) const {
  if (position == kNotRead || partition >= ends.size()) return false;
  const End& end = ends[partition];
  return !end.failing_since &&
         position < (read_committed ? end.last_stable_offset : end.high_watermark);
}

bool WatchedTopic::is_ahead_of(const Cursor& cursor, bool read_committed) const {
  const std::int64_t of_new = cursor.follows_new_partitions ? 0 : kNotRead;
  for (std::size_t i = 0; i < ends.size(); ++i) {
    if (is_ahead_of(i, i < cursor.offsets.size() ? cursor.offsets[i] : of_new, read_committed))
      return true;
  }
  return false;
}

// --- readers

Watch::Reader::Reader(io::Executor& executor, Call& call, const SharedTopic& topic)
    : call_(call), topic_(call.caller->state<Watch>().join(executor, topic)) {
  topic_->readers.insert(signal_);
  call.exchange.on_close([signal = signal_] { signal->notify(); });
}

Watch::Reader::~Reader() {
  call_.exchange.on_close(nullptr);
  topic_->readers.erase(signal_);
  topic_->last_read_at = call_.caller->client().now();
}

io::Task<bool> Watch::Reader::wait(base::Instant until) {
  if (call_.exchange.is_closed()) co_return false;
  co_return co_await call_.caller->client().wait(signal_, until) && !call_.exchange.is_closed();
}

Watch::Watched Watch::join(io::Executor& executor, const SharedTopic& info) {
  const base::Instant now = executor.now();
  if (const auto found = topics_.find(info->name);
      found != topics_.end() && found->second->info->id != info->id) {
    end(Watched(found->second), topic_was_replaced(info->name));
  }
  Watched& slot = topics_[info->name];
  if (slot == nullptr) {
    slot = std::make_shared<WatchedTopic>(
        WatchedTopic{.fetching = Gate(executor, 1), .refresh_at = now + kWatchRefreshInterval});
  }
  const Watched topic = slot;
  topic->last_read_at = now;
  adopt_metadata(*topic, info, now);
  start_polls();
  if (!std::exchange(is_supervised_, true)) io::spawn(supervise(caller_.shared_from_this()));
  return topic;
}

void Watch::end(const Watched& topic, Failure failure) {
  if (topic->failure) return;
  topic->failure = std::move(failure);
  if (const auto found = topics_.find(topic->info->name);
      found != topics_.end() && found->second == topic) {
    topics_.erase(found);
  }
  notify_readers(*topic);
}

// --- metadata

io::Task<void> Watch::supervise(std::shared_ptr<Caller> caller) {
  client::Client& kafka = caller->client();
  while (!topics_.empty() && co_await kafka.pause(kPartitionRetryPause)) {
    std::erase_if(topics_, [&](const auto& each) {
      return each.second->readers.empty() &&
             kafka.now() - each.second->last_read_at >= kWatchLinger;
    });
    std::vector<Watched> due;
    for (const auto& [name, topic] : topics_) {
      if (kafka.now() >= topic->refresh_at && !std::exchange(topic->is_refreshing, true))
        due.push_back(topic);
    }
    for (const Watched& topic : due) io::spawn(refresh(caller, topic));
    start_polls();
  }
  is_supervised_ = false;
}

io::Task<void> Watch::refresh(std::shared_ptr<Caller> caller, Watched topic) {
  topic->refresh_at = caller->client().now() + kWatchRefreshInterval;
  const auto fresh = co_await caller->state<TopicCache>().reload(topic->info->name, false);
  topic->is_refreshing = false;
  if (!fresh) {
    if (!fresh.error().retriable) end(topic, failure_of(fresh.error()));
  } else if ((*fresh)->id != topic->info->id) {
    end(topic, topic_was_replaced(topic->info->name));
  } else {
    adopt_metadata(*topic, *fresh, caller->client().now());
  }
}

void Watch::start_polls() {
  std::vector<std::int32_t> added;
  for (const auto& [name, topic] : topics_) {
    for (const client::PartitionInfo& partition : topic->info->partitions) {
      if (partition.leader >= 0 && polled_.insert(partition.leader).second)
        added.push_back(partition.leader);
    }
  }
  for (const std::int32_t leader : added) io::spawn(poll(caller_.shared_from_this(), leader));
}

// --- polling

io::Task<void> Watch::poll(std::shared_ptr<Caller> caller, std::int32_t leader) {
  for (base::Duration pause{}; co_await caller->client().pause(pause);) {
    std::vector<Watched> topics;
    for (const auto& [name, topic] : topics_) {
      if (!partitions_led_by(*topic, leader).empty()) topics.push_back(topic);
    }
    if (topics.empty()) break;
    for (const Watched& topic : topics) co_await find_ends(leader, topic);
    const bool has_polled = co_await poll_once(leader, std::move(topics));
    pause = has_polled ? kWatchPause : kPartitionRetryPause;
  }
  polled_.erase(leader);
}

io::Task<void> Watch::find_ends(std::int32_t leader, Watched topic) {
  std::vector<client::OffsetQuery> queries;
  for (const std::int32_t partition : partitions_led_by(*topic, leader)) {
    if (end_of(*topic, partition).is_unknown) queries.push_back({.partition = partition});
  }
  if (queries.empty()) co_return;
  client::Client& kafka = caller_.client();
  const base::Instant until = kafka.now() + kBrokerSilenceMax;
  const auto stable = co_await client::try_list_offsets(kafka, *topic->info, queries, true, until);
  const auto high = co_await client::try_list_offsets(kafka, *topic->info, queries, false,
                                                      kafka.now() + kBrokerSilenceMax);
  for (std::size_t i = 0; i < queries.size(); ++i) {
    const std::int32_t partition = queries[i].partition;
    if (!stable[i] || !high[i]) {
      note_error(topic, partition, stable[i] ? high[i].error() : stable[i].error());
    } else if (high[i]->value_or(0) < end_of(*topic, partition).high_watermark) {
      end(topic, {.code = 416,
                  .message = "The log of " + client::partition_name(topic->info->name, partition) +
                             " has been truncated to offset " +
                             std::to_string(high[i]->value_or(0)) + "."});
    } else {
      end_of(*topic, partition) = {.high_watermark = high[i]->value_or(0),
                                   .last_stable_offset = stable[i]->value_or(0),
                                   .is_unknown = false};
    }
  }
  notify_readers(*topic);
}

// Only the offsets in the response matter. Apache Kafka sends one batch all the same. It returns
// false if a partition has failed.
io::Task<bool> Watch::poll_once(std::int32_t leader, std::vector<Watched> topics) {
  std::vector<FetchAsk> asks;
  std::vector<const Watched*> owners;
  for (const Watched& topic : topics) {
    for (const std::int32_t partition : partitions_led_by(*topic, leader)) {
      const WatchedTopic::End& end = end_of(*topic, partition);
      if (end.is_unknown || topic->failure) continue;
      asks.push_back({.topic = topic->info, .partition = partition, .offset = end.high_watermark});
      owners.push_back(&topic);
    }
  }
  if (asks.empty()) co_return false;
  const auto results =
      co_await fetch(caller_.client(), leader, asks,
                     {.lane = client::Lane::kWatch, .wait = kWatchPoll, .omits_records = true});
  bool is_healthy = true;
  std::set<const Watched*> changed;
  for (std::size_t i = 0; i < asks.size(); ++i) {
    const Fetched& fetched = results[i];
    if (fetched.error) {
      is_healthy = false;
      // A throttled poll tells no offsets, but a quota of bytes does not apply to ListOffsets.
      if (fetched.throttled_until) {
        end_of(**owners[i], asks[i].partition).is_unknown = true;
      } else {
        note_error(*owners[i], asks[i].partition, *fetched.error);
      }
      continue;
    }
    WatchedTopic::End& end = end_of(**owners[i], asks[i].partition);
    if (end.failing_since || fetched.high_watermark > end.high_watermark ||
        fetched.last_stable_offset > end.last_stable_offset) {
      changed.insert(owners[i]);
    }
    // A new leader can report a lower high watermark for a moment.
    end.high_watermark = std::max(end.high_watermark, fetched.high_watermark);
    end.last_stable_offset = std::max(end.last_stable_offset, fetched.last_stable_offset);
    end.failing_since.reset();
  }
  for (const Watched* topic : changed) notify_readers(**topic);
  co_return is_healthy;
}

void Watch::note_error(const Watched& topic, std::int32_t partition, const client::Error& error) {
  WatchedTopic::End& known = end_of(*topic, partition);
  if (error.code == wire::ErrorCode::kOffsetOutOfRange) {
    known.is_unknown = true;
  } else if (!may_pass(error)) {
    return end(topic, failure_of(error));
  }
  const base::Instant now = caller_.client().now();
  if (!known.failing_since) known.failing_since = now;
  topic->refresh_at = now;
}

}  // namespace gateway
