// How a consumer instance finds its positions, fetches records and delivers them.
#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "common/base/return_if_error.h"
#include "common/base/timer_wheel.h"
#include "common/client/offsets.h"
#include "gateway/proxy/consumer_instance.h"
#include "gateway/proxy/topic_metadata.h"
#include "gateway/records/fetch.h"
#include "gateway/records/limits.h"

namespace gateway::proxy {
namespace {

// A poll notices a change of its instance after this time at the latest.
constexpr std::chrono::milliseconds kLongPoll{500};
constexpr std::chrono::milliseconds kPauseAfterError{100};

}  // namespace

io::Task<Try<bool>> ConsumerInstance::poll(Poll options, SchemaDecoder& decoder) {
  if (!options.timeout) options.timeout = config_.poll_timeout;
  // Polls of one instance take turns.
  const base::Instant until =
      now() + std::min(options.timeout.value_or(kPollTimeoutDefault), kPollTimeoutMax);
  co_await wait_until([&] { return !is_polling_ || is_closing_ || options.is_abandoned(); }, until);
  if (is_closing_) co_return deleted();
  if (is_polling_ || options.is_abandoned()) co_return false;
  if (!subscription_ && positions_.empty()) {
    co_return fail(40903,
                   "The instance has neither a subscription nor assigned partitions, so it has "
                   "nothing to read.");
  }
  is_polling_ = true;
  acknowledge();
  set_kept_bytes(0);
  auto has_sent = co_await wait_for_records(options, decoder, until);
  is_polling_ = false;
  announce();
  co_return has_sent;
}

io::Task<Try<bool>> ConsumerInstance::wait_for_records(Poll options, SchemaDecoder& decoder,
                                                       base::Instant until) {
  const auto can_read = [this] {
    return !join_by_ && !is_joining_ && !must_release_ && !positions_.empty();
  };
  const auto must_end = [&] { return is_closing_ || failure_ || options.is_abandoned(); };
  if (!options.timeout) {
    co_await wait_until([&] { return must_end() || (!join_by_ && !is_joining_); },
                        now() + kPollJoinWaitMax);
    until = now() + kPollTimeoutDefault;
  }
  do {
    if (!can_read()) std::ignore = co_await options.exchange.reserve(0);
    co_await wait_until([&] { return must_end() || can_read(); }, until);
    if (must_end() || !can_read()) break;
    Try<void> good;
    if (reading_ && reading_->records.empty() && reading_->renew_at && now() >= *reading_->renew_at)
      drop_reading();
    if (!reading_) good = co_await begin_reading();
    if (good && reading_ && reading_->records.empty()) good = co_await fetch(until);
    if (!good && !is_closing_) co_return std::unexpected(good.error());
    if (!reading_ || reading_->records.empty()) {
      std::ignore = co_await options.exchange.reserve(0);
      continue;
    }
    CO_RETURN_IF_ERROR(co_await reserve(options));
    if (!reading_ || reading_->records.empty()) continue;
    auto has_sent = co_await deliver(options, decoder);
    if (!has_sent) keep_reading();
    if (!has_sent || *has_sent) co_return has_sent;
  } while (now() < until);
  if (is_closing_) co_return deleted();
  if (failure_) co_return std::unexpected(*std::exchange(failure_, std::nullopt));
  keep_reading();
  co_return false;
}

// --- positions

// Finds the start of each partition that has a leader, and returns the topics that exist.
io::Task<Try<ConsumerInstance::Topics>> ConsumerInstance::locate(Link link) {
  const std::uint64_t epoch = epoch_;
  std::vector<std::string> names;
  std::map<std::string, std::vector<std::int32_t>> without_start;
  for (const auto& [where, position] : positions_) {
    if (names.empty() || names.back() != where.first) names.push_back(where.first);
    if (!position.next) without_start[where.first].push_back(where.second);
  }
  auto topics = co_await find_topics(*link, std::move(names));
  if (!topics || without_start.empty() || epoch != epoch_) co_return topics;
  const auto committed =
      co_await client::fetch_start_offsets(*link, group_, std::move(without_start));
  if (!committed) co_return fail_as_v2(committed.error());
  if (epoch != epoch_) co_return topics;
  for (auto& [where, position] : positions_) {
    const auto found = committed->find(where);
    if (position.next || position.ignores_commit || found == committed->end()) continue;
    const std::int64_t offset = found->second.offset;
    position = {.next = offset,
                .leader_epoch = found->second.leader_epoch,
                .acknowledged = offset,
                .saved = offset};
  }
  for (const auto& [name, topic] : *topics) {
    if (epoch != epoch_) break;
    if (auto good = co_await locate_in(link, topic, epoch); !good)
      co_return std::unexpected(good.error());
  }
  co_return topics;
}

// Applies auto.offset.reset to the topic's partitions that still have no start.
io::Task<Try<void>> ConsumerInstance::locate_in(Link link, client::TopicInfo topic,
                                                std::uint64_t epoch) {
  const bool is_earliest = config_.reset == OffsetReset::kEarliest;
  std::vector<client::OffsetQuery> queries;
  for (auto at = positions_.lower_bound({topic.name, 0});
       at != positions_.end() && at->first.first == topic.name; ++at) {
    const std::int32_t partition = at->first.second;
    if (at->second.next || topic.leader_of(partition) < 0) continue;
    if (config_.reset == OffsetReset::kNone) {
      co_return fail(40903, "The group " + group_ + " has no valid offset for " +
                                client::partition_name(topic.name, partition) +
                                ", and auto.offset.reset is none. Set a position first.");
    }
    if (at->second.is_added) {
      at->second = {.next = 0, .acknowledged = 0};
      continue;
    }
    queries.push_back(
        {.partition = partition, .timestamp = is_earliest ? client::kEarliest : client::kLatest});
  }
  if (queries.empty()) co_return Try<void>();
  const auto offsets =
      co_await client::list_offsets(*link, topic, queries, config_.reads_committed);
  if (!offsets) co_return fail_as_v2(offsets.error());
  std::vector<std::int32_t> leader_epochs(queries.size(), -1);
  if (!is_earliest) {
    auto listed = co_await client::list_leader_epochs(*link, topic, queries);
    if (!listed) co_return fail_as_v2(listed.error());
    leader_epochs = std::move(*listed);
  }
  for (std::size_t i = 0; i < queries.size() && epoch == epoch_; ++i) {
    const auto found = positions_.find({topic.name, queries[i].partition});
    if (found != positions_.end() && !found->second.next)
      found->second = {
          .next = (*offsets)[i], .leader_epoch = leader_epochs[i], .acknowledged = (*offsets)[i]};
  }
  co_return Try<void>();
}

// --- fetching

// It leaves `reading_` null if the instance changes in the meantime.
io::Task<Try<void>> ConsumerInstance::begin_reading() {
  const Link link = link_;
  const std::uint64_t epoch = epoch_;
  const auto topics = co_await locate(link);
  if (epoch != epoch_) co_return Try<void>();
  if (!topics) co_return std::unexpected(topics.error());

  const client::Fetcher::Options how{.read_committed = config_.reads_committed,
                                     .long_poll = kLongPoll,
                                     .response_timeout = kSessionTimeout,
                                     .bytes_max = kInstanceFetchBytes,
                                     .limits = read_limits_of(services_.settings)};
  const auto reading = std::make_shared<Reading>(
      link, client::Fetcher(*link, how, [this](const std::string& gap) { gap_ = gap; }));
  std::vector<client::TopicPartition> readable;
  for (const auto& [where, position] : positions_) {
    const Try<void> exists = check_exists(*topics, where);
    if (!exists && !subscription_) co_return exists;
    if (exists && position.next && topics->at(where.first).leader_of(where.second) >= 0) {
      readable.push_back(where);
    } else {
      reading->renew_at = now() + kHeartbeatInterval;
    }
  }
  // A broker fills its response from the first partition on, which must not always be the same.
  std::set<std::int32_t> leaders;
  const std::size_t first = services_.random.below(readable.size() + 1);
  for (std::size_t i = 0; i < readable.size(); ++i) {
    const client::TopicPartition& where = readable[(first + i) % readable.size()];
    const client::TopicInfo& topic = topics->at(where.first);
    const Position& from = positions_.at(where);
    reading->fetcher.assign(topic, where.second,
                            {.next = *from.next, .leader_epoch = from.leader_epoch});
    leaders.insert(topic.leader_of(where.second));
  }
  reading->leader_count = leaders.size();
  reading_ = reading;
  co_return Try<void>();
}

io::Task<Try<void>> ConsumerInstance::fetch(base::Instant until) {
  const std::shared_ptr<Reading> reading = reading_;
  client::Try<void> good =
      co_await reading->fetcher.wait(std::min<base::Duration>(until - now(), kLongPoll));
  if (reading != reading_) {
    gap_.clear();
    co_return Try<void>();
  }
  if (good) {
    const auto read = reading->fetcher.read([&](const client::FetchedRecord& record) {
      reading->size += reading->records.emplace_back(record).memory_size();
      return reading->size < kInstanceBufferBytesMax;
    });
    if (!read) good = std::unexpected(read.error());
    CO_RETURN_IF_ERROR(report_gap());
    if (read && *read) follow_fetcher();
  }
  if (good) co_return Try<void>();
  if (!reading->records.empty()) {
    reading->renew_at = now();  // The error returns once the records before it are delivered.
    co_return Try<void>();
  }
  drop_reading();
  co_return co_await recover(reading->link, good.error());
}

// With auto.offset.reset=none, the position stays before the gap until the client sets another.
Try<void> ConsumerInstance::report_gap() {
  const std::string gap = std::exchange(gap_, {});
  if (gap.empty()) return {};
  if (config_.reset == OffsetReset::kNone) {
    drop_reading();
    return fail(40903, "The " + gap.substr(0, gap.rfind(';')) +
                           ", and auto.offset.reset is none. Set a position first.");
  }
  services_.diag.warn("proxy", "A consumer instance has missed records",
                      {{"group", group_}, {"instance", config_.name}, {"why", gap}});
  return {};
}

// Succeeds if the poll can go on after the fetcher's error.
io::Task<Try<void>> ConsumerInstance::recover(Link link, client::Error error) {
  if (error.code == wire::ErrorCode::kUnknownTopicOrPartition ||
      error.kind == client::Error::Kind::kCancelled) {
    check_topics_at_ = now();
    co_await wait_until([this] { return is_closing_; }, now() + kPauseAfterError);
    co_return Try<void>();
  }
  // The fetcher has no code for a position beyond the end of the log.
  if (error.retriable || error.kind != client::Error::Kind::kOther) co_return fail_as_v2(error);
  const std::uint64_t epoch = epoch_;
  client::Positions latest;
  for (const auto& [where, position] : positions_) latest[where] = client::kLatest;
  const auto ends = co_await find_times(link, std::move(latest), false);
  if (epoch != epoch_) co_return Try<void>();
  if (!ends) co_return std::unexpected(ends.error());
  bool has_reset = false;
  for (const auto& [where, end] : *ends) {
    const auto found = positions_.find(where);
    if (found == positions_.end() || found->second.next <= end) continue;
    found->second = {.ignores_commit = true};
    has_reset = true;
  }
  if (!has_reset) co_return fail_as_v2(error);
  co_return Try<void>();
}

// --- delivering

// A poll that has to wait for room keeps its records only within the limit of all instances.
io::Task<Try<void>> ConsumerInstance::reserve(Poll options) {
  base::Timer waiting([this] { keep_reading(); });
  services_.executor.timers().set(waiting, now() + kPauseAfterError);
  const auto room = co_await options.exchange.reserve(std::min(options.bytes_max, reading_->size));
  if (room) co_return Try<void>();
  keep_reading();
  co_return fail(room.error().status, room.error().message);
}

// Returns false if the records may no longer be delivered.
io::Task<Try<bool>> ConsumerInstance::deliver(Poll options, SchemaDecoder& decoder) {
  const std::shared_ptr<Reading> reading = reading_;
  std::string json = "[";
  std::size_t count = 0;
  std::size_t size = 0;
  const base::Instant until = now() + kPollDecodingTimeMax;
  base::Instant resumed = services_.clock.now();
  for (const ConsumedRecord& record : reading->records) {
    size += record.data_size();
    if (count > 0 && (size > options.bytes_max || json.size() > kPollResponseBytesMax)) break;
    const auto text =
        co_await print_record(record, config_.format, options.includes_headers, decoder);
    if (!text && count == 0) co_return std::unexpected(text.error());
    if (!text) break;
    json.append(count++ == 0 ? "" : ",").append(*text);
    if (services_.clock.now() - resumed < kTimePerTurn) continue;
    std::ignore = co_await reading->link->pause({});
    if (reading != reading_ || options.is_abandoned() || now() >= until) break;
    resumed = services_.clock.now();
  }
  if (reading != reading_ || options.is_abandoned()) co_return false;
  json += ']';
  co_await send(options.exchange, std::move(json), count);
  co_return true;
}

// The positions move first, because the client may commit as soon as it has the response.
io::Task<void> ConsumerInstance::send(http::Exchange& exchange, std::string json,
                                      std::size_t count) {
  for (std::size_t i = 0; i < count; ++i) {
    const ConsumedRecord& record = reading_->records.front();
    Position& position = positions_.at(record.where);
    position.go_back_to(record.offset);
    position.next = std::min(position.next.value_or(record.offset), record.offset);
    before_unsent_.try_emplace(record.where, position);
    position.next = position.delivered_end = record.offset + 1;
    position.leader_epoch = record.leader_epoch;
    position.is_being_processed = true;
    reading_->size -= record.memory_size();
    reading_->records.pop_front();
  }
  follow_fetcher();
  keep_reading();
  http::Response response{.content_type = media_type_of(config_.format), .body = std::move(json)};
  if (co_await exchange.send(std::move(response))) {
    services_.records.consumed += count;
    before_unsent_.clear();
  }
  take_back_unsent();
}

void ConsumerInstance::take_back_unsent() {
  if (before_unsent_.empty()) return;
  for (const auto& [where, position] : std::exchange(before_unsent_, {})) {
    const auto found = positions_.find(where);
    if (found != positions_.end() && found->second.is_being_processed) found->second = position;
  }
  drop_reading();
  announce();
}

// Once all records are delivered, the positions also pass transaction markers and aborted records.
void ConsumerInstance::follow_fetcher() {
  if (!reading_->records.empty()) return;
  for (const auto& [where, next] : reading_->fetcher.offsets()) {
    positions_.at(where).go_back_to(next.offset);
    positions_.at(where).next = next.offset;
    positions_.at(where).leader_epoch = next.leader_epoch;
  }
}

// The responses of the other leaders can arrive between two polls.
void ConsumerInstance::keep_reading() {
  if (!reading_) return;
  const bool has_backlog = !reading_->records.empty() || is_processing();
  const std::size_t others = has_backlog ? std::max<std::size_t>(reading_->leader_count, 1) - 1 : 0;
  set_kept_bytes(reading_->size + others * kInstanceFetchBytes);
  if (all_kept_bytes_ > services_.settings.scaled_to_memory(kKeptBytesMax)) drop_reading();
}

void ConsumerInstance::set_kept_bytes(std::size_t size) {
  all_kept_bytes_ = all_kept_bytes_ - std::exchange(kept_bytes_, size) + size;
}

void ConsumerInstance::drop_reading() {
  reading_ = nullptr;
  ++epoch_;
  set_kept_bytes(0);
}

}  // namespace gateway::proxy
