#include "gateway/records/event_stream.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "gateway/records/scan.h"
#include "gateway/records/watch.h"

namespace gateway {
namespace {

// A client waits so many milliseconds before it connects again.
constexpr std::string_view kReconnectField = "retry: 1000\n";

http::Response stream_head() {
  return {.content_type = "text/event-stream",
          .headers = {{"Cache-Control", "no-cache, no-transform"}, {"X-Accel-Buffering", "no"}}};
}

std::string failure_event(const Failure& failure, bool is_final) {
  return "event: failure\ndata: {\"error_code\":" + std::to_string(failure.code) +
         ",\"message\":" + to_text(failure.message) +
         ",\"is_final\":" + (is_final ? "true" : "false") + "}\n\n";
}

Failure records_were_missed(std::int64_t count) {
  return {.code = 410,
          .message = std::to_string(count) + " offsets were deleted before they could be read."};
}

// After these failures, a client that connects again with its last ID can go on.
bool can_resume_after(const Failure& failure) {
  return failure.code == 410 || failure.code == 416 || failure.code == 503;
}

class EventStream {
 public:
  EventStream(Reading& reading, Call& call, const ReadQuery& query, const SharedTopic& topic,
              Cursor cursor)
      : reading_(reading),
        call_(call),
        kafka_(call.caller->client()),
        query_(query),
        reader_(reading.services.executor, call, topic),
        topic_(reader_.topic()),
        printer_(reading.schemas, *call.caller, query.style, query.filter),
        cursor_(std::move(cursor)) {
    if (topic_.cache_source == 0) topic_.cache_source = ++reading.last_source;
    source_ = 2 * topic_.cache_source + (query.read_committed ? 1 : 0);
  }

  // `notices` are events that come before any record.
  io::Task<void> run(std::string notices) {
    call_.exchange.begin_stream(stream_head());
    out_ = std::string(kReconnectField) + notices;
    add_position();
    for (bool is_open = co_await flush(); is_open;) {
      const bool has_advanced = co_await step();
      if (const auto& failure = failure_ ? failure_ : topic_.failure) {
        add_failure(*failure, !can_resume_after(*failure));
        co_await flush();
        break;
      }
      add_idle_events();
      if (!co_await flush()) break;
      if (topic_.failure || topic_.is_ahead_of(cursor_, query_.read_committed)) {
        const auto pause = has_advanced ? base::Duration() : kPartitionRetryPause;
        is_open = co_await kafka_.pause(pause) && !call_.exchange.is_closed();
      } else {
        is_open = co_await reader_.wait(kafka_.now() + kPositionInterval);
      }
    }
  }

 private:
  bool is_behind(std::size_t partition) const {
    return topic_.is_ahead_of(partition, cursor_.offsets[partition], query_.read_committed);
  }
  std::shared_ptr<const Chunk> cached(std::size_t partition) const {
    return reading_.chunks.find(source_, static_cast<std::int32_t>(partition),
                                cursor_.offsets[partition]);
  }
  bool is_turn_over() const {
    return out_.size() >= kEventWriteSize || large_ != nullptr || work_ >= kWorkPerTurn;
  }

  // Prints about one write of events. The partitions take turns, and at most one fetch is made.
  io::Task<bool> step() {
    if (cursor_.offsets.size() < topic_.ends.size())
      cursor_.offsets.resize(topic_.ends.size(), cursor_.follows_new_partitions ? 0 : kNotRead);
    work_ = 0;
    bool has_advanced = false;
    bool has_fetched = false;
    const std::size_t count = cursor_.offsets.size();
    for (std::size_t i = 0; i < count && !is_turn_over(); ++i, turn_ = (turn_ + 1) % count) {
      if (!is_behind(turn_)) continue;
      const std::int64_t before = cursor_.offsets[turn_];
      std::shared_ptr<const Chunk> chunk = cached(turn_);
      if (chunk == nullptr) {
        // What is printed already does not wait for a broker.
        if (std::exchange(has_fetched, true) || !out_.empty()) co_return true;
        chunk = co_await load(turn_);
      }
      if (chunk != nullptr) co_await print(turn_, *chunk);
      has_advanced = has_advanced || cursor_.offsets[turn_] != before;
    }
    co_return has_advanced;
  }

  // Returns what to ask of the partition's leader, with this partition first.
  std::vector<FetchAsk> asks_from(std::size_t first) const {
    const client::TopicInfo& info = *topic_.info;
    std::vector<FetchAsk> asks;
    for (std::size_t i = 0; i < cursor_.offsets.size() && asks.size() < kStreamFetchPartitionsMax;
         ++i) {
      const std::size_t index = (first + i) % cursor_.offsets.size();
      const auto partition = static_cast<std::int32_t>(index);
      if (i > 0 && (info.leader_of(partition) != info.leader_of(asks.front().partition) ||
                    !is_behind(index) || cached(index) != nullptr)) {
        continue;
      }
      asks.push_back({.topic = topic_.info,
                      .partition = partition,
                      .offset = cursor_.offsets[index],
                      .size_max = kStreamFetchSizeMax});
    }
    return asks;
  }

  // Returns null if the partition cannot be read now.
  io::Task<std::shared_ptr<const Chunk>> load(std::size_t partition) {
    const base::Instant until = kafka_.now() + kBrokerSilenceMax;
    const Gate::Pass of_topic = co_await topic_.fetching.enter(kafka_, until);
    if (of_topic == nullptr || call_.exchange.is_closed()) co_return nullptr;
    if (auto chunk = cached(partition)) co_return chunk;
    const Gate::Pass of_gateway = co_await reading_.stream_fetches.enter(kafka_, until);
    if (of_gateway == nullptr) co_return nullptr;
    const std::vector<FetchAsk> asks = asks_from(partition);
    const auto results =
        co_await fetch(kafka_, topic_.info->leader_of(asks.front().partition), asks,
                       {.size_max = kStreamFetchSizeMax, .read_committed = query_.read_committed});
    if (const auto& error = results.front().error) {
      co_await recover(asks.front(), *error);
      co_return nullptr;
    }
    std::shared_ptr<const Chunk> first;
    std::size_t size = 0;
    for (std::size_t i = 0; i < asks.size() && size < kChunkSizeMax; ++i) {
      const auto chunk = read_chunk(asks[i], results[i], kUnknownEnd);
      if (!chunk && i == 0) failure_ = failure_of(chunk.error());
      if (!chunk || (*chunk)->next == (*chunk)->start) continue;
      if (i == 0) first = *chunk;
      size += (*chunk)->size;
      reading_.chunks.add(source_, asks[i].partition, *chunk);
    }
    co_return first;
  }

  io::Task<void> recover(FetchAsk ask, client::Error error) {
    if (error.code != wire::ErrorCode::kOffsetOutOfRange) {
      if (!may_pass(error)) failure_ = failure_of(error);
      topic_.refresh_at = kafka_.now();
      co_return;
    }
    const auto first = co_await find_log_start(kafka_, ask.topic, ask.partition);
    if (!first || *first <= ask.offset) co_return;
    add_failure(records_were_missed(*first - ask.offset), false);
    move_to(static_cast<std::size_t>(ask.partition), *first);
  }

  io::Task<void> print(std::size_t partition, const Chunk& chunk) {
    auto next =
        std::ranges::lower_bound(chunk.records, cursor_.offsets[partition], {},
                                 [](const StoredRecord& each) { return each.record.offset; });
    for (; next != chunk.records.end(); ++next) {
      if (is_turn_over()) co_return;
      // Only a stream without a filter knows that it wants a text which another one has printed.
      const bool may_share = query_.filter.empty() && next->printed_style == query_.style;
      if (may_share) large_ = next->printed_large.lock();
      std::string json;
      if (large_ != nullptr || (may_share && !next->printed.empty())) {
        add_record(next->printed);
      } else if (reading_.large_events_size >= kLargeEventsSizeMax &&
                 std::min(next->bytes.size(), query_.style.part_size_max) > kEventWriteSize) {
        co_return;
      } else if (co_await printer_.print(next->record, json)) {
        share(*next, json);
        add_record(json);
      }
      ++scanned_count_;
      work_ += next->bytes.size() + kRecordOverhead;
      move_to(partition, next->record.offset + 1);
    }
    move_to(partition, chunk.next);
  }

  // A large text moves to `large_`.
  void share(const StoredRecord& stored, std::string& json) {
    struct Counted {
      Counted(std::string printed, std::size_t& all) : json(std::move(printed)), total(all) {
        total += json.capacity();
      }
      ~Counted() { total -= json.capacity(); }
      const std::string json;
      std::size_t& total;
    };
    const bool is_large = json.size() > kEventWriteSize;
    const bool is_kept = !is_large && json.size() <= 2 * (stored.bytes.size() + kRecordOverhead);
    stored.printed = is_kept ? json : "";
    stored.printed_large.reset();
    stored.printed_style = query_.style;
    if (!is_large) return;
    const auto counted =
        std::make_shared<Counted>(std::exchange(json, {}), reading_.large_events_size);
    large_ = std::shared_ptr<const std::string>(counted, &counted->json);
    stored.printed_large = large_;
  }

  // --- events

  void move_to(std::size_t partition, std::int64_t offset) {
    cursor_.offsets[partition] = offset;
    is_id_behind_ = true;
  }

  // An event stays open until the next one begins, because only the last of a write must have an
  // ID.
  void end_event(bool is_last) {
    if (!std::exchange(has_open_event_, false)) return;
    if (is_last || cursor_.offsets.size() <= kEventIdPartitionsMax) {
      out_.append("\nid: ").append(format_cursor(cursor_));
      is_id_behind_ = false;
      id_sent_at_ = kafka_.now();
    }
    out_ += "\n\n";
  }

  void add_record(std::string_view json) {
    end_event(false);
    out_.append("data: ").append(json);
    has_open_event_ = true;
    ++reading_.services.records.consumed;
  }

  // Another event waits while a large record is still to be written.
  void add_failure(const Failure& failure, bool is_final) {
    later_ += failure_event(failure, is_final);
  }

  void add_position() {
    out_.append("event: position\ndata: {\"scanned\":").append(std::to_string(scanned_count_)) +=
        '}';
    has_open_event_ = true;
  }

  void add_idle_events() {
    const base::Instant now = kafka_.now();
    if (now >= check_at_) {
      check_at_ = now + kPositionInterval;
      printer_.forget_failures();
      report_unavailable();
    }
    if (!out_.empty()) return;
    if (is_id_behind_ && now >= id_sent_at_ + kPositionInterval) {
      add_position();
    } else if (now >= written_at_ + kKeepAliveInterval) {
      out_ = ": keep-alive\n\n";
    }
  }

  void report_unavailable() {
    for (std::size_t i = 0; i < std::min(topic_.ends.size(), cursor_.offsets.size()); ++i) {
      const auto& since = topic_.ends[i].failing_since;
      if (cursor_.offsets[i] == kNotRead || !since || kafka_.now() < *since + kPartitionPatience)
        continue;
      if (std::exchange(has_reported_outage_, true)) return;
      const std::string name =
          client::partition_name(topic_.info->name, static_cast<std::int32_t>(i));
      return add_failure(
          failure_of({.what = name + " is unavailable", .hint = "the stream waits for it"}), false);
    }
    has_reported_outage_ = false;
  }

  io::Task<bool> flush() {
    if (const auto large = std::exchange(large_, nullptr)) {
      if (!co_await call_.exchange.write(std::exchange(out_, {}))) co_return false;
      for (std::size_t at = 0; at < large->size(); at += kEventWriteSize) {
        if (!co_await call_.exchange.write(std::string_view(*large).substr(at, kEventWriteSize)) ||
            !co_await kafka_.pause({})) {
          co_return false;
        }
      }
    }
    end_event(true);
    const std::string bytes = std::exchange(out_, {}) + std::exchange(later_, {});
    if (bytes.empty()) co_return true;
    written_at_ = kafka_.now();
    co_return co_await call_.exchange.write(bytes);
  }

  Reading& reading_;
  Call& call_;
  client::Client& kafka_;
  const ReadQuery& query_;
  Watch::Reader reader_;
  WatchedTopic& topic_;
  RecordPrinter printer_;
  Cursor cursor_;
  std::uint64_t source_ = 0;
  std::size_t turn_ = 0;
  std::size_t work_ = 0;
  std::int64_t scanned_count_ = 0;
  std::optional<Failure> failure_;

  // The next write has these three in this order.
  std::string out_;
  std::shared_ptr<const std::string> large_;
  std::string later_;
  bool has_open_event_ = false;
  bool is_id_behind_ = false;
  bool has_reported_outage_ = false;
  base::Instant id_sent_at_;
  base::Instant written_at_;
  base::Instant check_at_;
};

// Returns the position before the newest records that the query asks for.
io::Task<Try<Cursor>> before_last(Reading& reading, Call& call, ReadQuery query,
                                  const ReadPlan& plan) {
  query.style.part_size_max = 0;
  const auto scanned = co_await scan(reading, call, query, plan);
  if (!scanned) co_return std::unexpected(scanned.error());
  Cursor cursor = plan.cursor(true);
  for (const Page::Entry& entry : scanned->records)
    cursor.offsets[static_cast<std::size_t>(entry.partition)] = entry.offset;
  co_return cursor;
}

io::Task<Answer> run_stream(Reading& reading, Call& call, const ReadQuery& query) {
  auto plan = co_await plan_read(*call.caller, call.path("topic"), query);
  if (!plan) co_return std::unexpected(plan.error());
  Try<Cursor> cursor = plan->cursor(false);
  if (query.wants_last) cursor = co_await before_last(reading, call, query, *plan);
  if (!cursor) co_return std::unexpected(cursor.error());
  std::string notices = plan->notice ? failure_event(*plan->notice, false) : "";
  if (plan->missed_count > 0)
    notices += failure_event(records_were_missed(plan->missed_count), false);
  EventStream stream(reading, call, query, plan->topic, std::move(*cursor));
  *plan = ReadPlan();  // Its ranges would take memory for as long as the stream runs.
  co_await stream.run(std::move(notices));
  co_return http::Response();
}

}  // namespace

io::Task<Answer> stream_events(Reading& reading, Call& call, ReadQuery query) {
  if (reading.stream_count >= kEventStreamsMax) {
    co_return fail(503, "The gateway has " + std::to_string(kEventStreamsMax) +
                            " open streams, which is its limit.");
  }
  ++reading.stream_count;
  Answer answer = co_await run_stream(reading, call, query);
  if (--reading.stream_count == 0) reading.chunks = {};
  // A browser gives up for good at an error status, but connects again after a stream has ended.
  if (!answer && answer.error().code == 503 && call.request.header("last-event-id")) {
    http::Response response = stream_head();
    response.body = std::string(kReconnectField) + failure_event(answer.error(), false);
    co_return response;
  }
  co_return answer;
}

}  // namespace gateway
