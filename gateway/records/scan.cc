#include "gateway/records/scan.h"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <tuple>
#include <utility>

#include "common/base/return_if_error.h"

namespace gateway {
namespace {

// A backward reader's first window has so many offsets. Windows, and the bytes asked of a partition
// that got none, grow by the same factor.
constexpr std::int64_t kGrowth = 8;

// The progress in one partition. Records can only be fetched forwards, so a backward reader works
// through windows of offsets that move towards the start. A forward reader has one window.
struct PartitionScan {
  ReadRange range;  // It is what is left, and a backward reader's window is at its end.
  std::int64_t window_start = 0;
  std::int64_t next = 0;
  bool has_window = false;
  std::int64_t span = kGrowth;
  std::size_t window_size = 0;
  std::int64_t fetch_size = kScanPartitionSizeMin;
  std::optional<base::WallMs> window_timestamp;  // It is that of the window's first record.
  std::optional<base::WallMs> frontier;          // It is that of the furthest record so far.
  int progress_count = 0;
  std::optional<base::Instant> failing_since;
};

// It is a state of its Caller.
struct QuotaState {
  explicit QuotaState(Caller& /*caller*/) {}
  // Until then the caller's scans take turns. A fetch that waits behind a throttled one is given
  // up, but would still count against the quota.
  base::Instant serial_until;
};

class Scan {
 public:
  // It reserves `room_size` bytes for the response.
  Scan(Reading& reading, Call& call, const ReadQuery& query, const ReadPlan& plan,
       std::size_t room_size)
      : reading_(reading),
        call_(call),
        kafka_(call.caller->client()),
        clock_(reading.services.clock),
        query_(query),
        plan_(plan),
        room_size_(room_size),
        topic_(plan.topic),
        printer_(reading.schemas, *call.caller, query.style, query.filter),
        page_(query.is_backward, query.count_max, query.size_max) {
    for (const ReadRange& range : plan.ranges) partitions_.push_back({.range = range});
  }

  io::Task<Try<Scanned>> run() {
    const auto has_offsets = [](const ReadRange& range) { return range.start < range.end; };
    if (std::ranges::any_of(plan_.ranges, has_offsets)) CO_RETURN_IF_ERROR(co_await enter());
    started_ = kafka_.now();
    while (!must_end()) {
      std::map<std::int32_t, std::vector<PartitionScan*>> by_leader;
      for (PartitionScan& partition : partitions_) {
        if (open_window(partition))
          by_leader[topic_->leader_of(partition.range.partition)].push_back(&partition);
      }
      if (by_leader.empty()) co_return finish();
      const int progress_before = progress_count_;
      for (auto& [leader, partitions] : by_leader) {
        if (const auto read = co_await read_from(leader, std::move(partitions)); !read)
          co_return end_at(read.error());
      }
      if (const auto until = std::exchange(throttled_until_, std::nullopt)) {
        if (has_advanced_ && !query_.wants_last) co_return finish(*until - kafka_.now());
        CO_RETURN_IF_ERROR(co_await wait_for_quota(*until));
      }
      if (!std::exchange(is_stale_, false)) continue;
      if (const auto fresh = co_await refresh(progress_count_ == progress_before); !fresh)
        co_return std::unexpected(fresh.error());
    }
    is_cut_short_ = true;
    co_return finish();
  }

 private:
  io::Task<Try<void>> enter() {
    if (const auto room = co_await call_.exchange.reserve(query_.is_stream ? 0 : room_size_); !room)
      co_return fail(room.error().status, room.error().message);
    GateShare share{.user = call_.caller->name()};
    if (kafka_.now() < call_.caller->state<QuotaState>().serial_until) share.places_max = 1;
    pass_ = co_await reading_.scans.enter(kafka_, kafka_.now() + kTopicLookupTimeout, share);
    if (pass_ == nullptr)
      co_return fail(503, "Too many requests are reading records. Try again later.");
    co_return Try<void>();
  }

  // A scan that holds no records leaves its place to others meanwhile.
  io::Task<Try<void>> wait_for_quota(base::Instant until) {
    const base::Instant began = kafka_.now();
    if (until > quota_deadline_) co_return fail(throttled_error(until - began));
    if (page_.empty()) {
      pass_ = nullptr;
      std::ignore = co_await call_.exchange.reserve(0);
    }
    const auto signal = std::make_shared<client::Signal>();
    call_.exchange.on_close([signal] { signal->notify(); });
    const bool has_waited = !call_.exchange.is_closed() && co_await kafka_.wait(signal, until);
    call_.exchange.on_close(nullptr);
    if (!has_waited || call_.exchange.is_closed()) co_return fail(client::cancelled());
    if (pass_ == nullptr) CO_RETURN_IF_ERROR(co_await enter());
    started_ += kafka_.now() - began;
    co_return Try<void>();
  }

  // The records before one that is too large are returned. A later page then gets the error.
  Try<Scanned> end_at(const client::Error& error) {
    if (error.kind != client::Error::Kind::kBatchTooLarge || query_.is_backward || page_.empty())
      return fail(error);
    is_cut_short_ = true;
    return finish();
  }

  bool must_end() const {
    return call_.exchange.is_closed() || kafka_.now() >= started_ + kTopicLookupTimeout;
  }

  // Returns whether the partition needs another fetch.
  bool open_window(PartitionScan& partition) {
    ReadRange& range = partition.range;
    if (range.trouble || range.start >= range.end) return false;
    if (query_.is_backward && partition.has_window) return true;
    if (page_.first_dropped(range.partition) ||
        (partition.frontier && !page_.has_room_for(range.partition, *partition.frontier))) {
      return false;
    }
    if (has_advanced_ && kafka_.now() >= started_ + kSearchTime) {
      is_cut_short_ = true;
      return false;
    }
    partition.window_start =
        query_.is_backward ? std::max(range.start, range.end - partition.span) : range.start;
    partition.next = partition.window_start;
    partition.has_window = true;
    return true;
  }

  io::Task<client::Try<void>> read_from(std::int32_t leader,
                                        std::vector<PartitionScan*> partitions) {
    // The broker fills its response from the front.
    std::ranges::sort(partitions, {}, [](const PartitionScan* each) {
      return std::pair(each->progress_count, each->range.partition);
    });
    std::vector<FetchAsk> asks;
    asks.reserve(partitions.size());
    for (const PartitionScan* each : partitions) {
      asks.push_back({.topic = topic_,
                      .partition = each->range.partition,
                      .offset = each->next,
                      .size_max = static_cast<std::int32_t>(each->fetch_size)});
    }
    const auto results = co_await fetch_nearby(
        kafka_, leader, asks,
        {.size_max = kScanFetchSizeMax, .read_committed = query_.read_committed});
    if (const auto until = results.front().throttled_until) {
      throttled_until_ = std::min(*until, throttled_until_.value_or(*until));
      call_.caller->state<QuotaState>().serial_until = *until + kQuotaWaitMax;
      co_return client::Try<void>();
    }
    const int progress_before = progress_count_;
    for (std::size_t i = 0; i < asks.size(); ++i) {
      const auto taken = co_await take(*partitions[i], asks[i], results[i]);
      if (!taken && !may_pass(taken.error())) co_return taken;
      if (!taken) note_trouble(*partitions[i], taken.error());
      if (progress_count_ != progress_before && must_end()) break;
    }
    if (progress_count_ == progress_before && !results.front().error) {
      note_trouble(*partitions.front(),
                   {.what = client::partition_name(topic_->name, asks.front().partition) +
                            " sent no records at offset " + std::to_string(asks.front().offset)});
    }
    co_return client::Try<void>();
  }

  io::Task<client::Try<void>> take(PartitionScan& partition, const FetchAsk& ask,
                                   const Fetched& fetched) {
    if (fetched.error && fetched.error->code == wire::ErrorCode::kOffsetOutOfRange)
      co_return co_await skip_deleted(partition, *fetched.error);
    if (fetched.error) co_return std::unexpected(*fetched.error);
    const auto chunk =
        read_chunk(ask, fetched, partition.range.end, read_limits_of(reading_.services.settings));
    if (!chunk) co_return std::unexpected(chunk.error());
    const bool is_stuck = (*chunk)->next == partition.next;
    partition.fetch_size = std::min<std::int64_t>(partition.fetch_size * (is_stuck ? kGrowth : 2),
                                                  client::kFetchPartitionBytesMax);
    if (is_stuck) co_return client::Try<void>();
    partition.window_size += (*chunk)->size;
    work_ += fetched.batches.size();
    std::int64_t next = (*chunk)->next;
    for (const StoredRecord& stored : (*chunk)->records) {
      const client::FetchedRecord& record = stored.record;
      if (!partition.window_timestamp) partition.window_timestamp = record.timestamp;
      if (!query_.is_backward) partition.frontier = record.timestamp;
      ++scanned_count_;
      Page::Entry entry{record.partition, record.offset, record.timestamp, {}};
      const base::Instant began = clock_.now();
      if (co_await printer_.print(record, entry.json)) page_.add(std::move(entry));
      work_ += work_of(stored, clock_.now() - began);
      if (work_ >= kWorkPerTurn) {
        work_ = 0;
        if (auto paused = co_await kafka_.pause({}); !paused) co_return paused;
      }
      if (!query_.is_backward && page_.first_dropped(record.partition)) break;
      if (must_end()) {
        next = record.offset + 1;
        break;
      }
    }
    advance(partition, next);
    co_return client::Try<void>();
  }

  io::Task<client::Try<void>> skip_deleted(PartitionScan& partition, client::Error error) {
    const auto first = co_await find_log_start(kafka_, topic_, partition.range.partition);
    if (!first) co_return std::unexpected(first.error());
    error.retriable = true;
    if (*first <= partition.next) co_return std::unexpected(std::move(error));
    const std::int64_t next = std::min(*first, partition.range.end);
    if (!query_.is_backward) missed_count_ += next - partition.next;
    partition.range.start = partition.window_start = next;
    advance(partition, next);
    co_return client::Try<void>();
  }

  void advance(PartitionScan& partition, std::int64_t next) {
    partition.next = next;
    partition.failing_since.reset();
    ++partition.progress_count;
    ++progress_count_;
    if (query_.is_backward && next < partition.range.end) return;
    has_advanced_ = true;
    if (!query_.is_backward) {
      partition.range.start = next;
      return;
    }
    // The next window is as large as fits into a chunk, if its records are like the last ones.
    const auto size = static_cast<std::int64_t>(std::exchange(partition.window_size, 0));
    const std::int64_t size_per_offset = size / partition.span;
    partition.span = std::min(partition.span, kUnknownEnd / kGrowth) * kGrowth;
    if (size_per_offset > 0) {
      partition.span = std::clamp<std::int64_t>(std::int64_t{kChunkSizeMax} / size_per_offset, 1,
                                                partition.span);
    }
    if (partition.window_timestamp)
      partition.frontier = std::exchange(partition.window_timestamp, {});
    partition.range.end = partition.window_start;
    partition.has_window = false;
  }

  void note_trouble(PartitionScan& partition, const client::Error& error) {
    is_stale_ = true;
    if (!partition.failing_since) partition.failing_since = kafka_.now();
    if (kafka_.now() - *partition.failing_since >= kPartitionTimeout ||
        error.kind == client::Error::Kind::kTimedOut) {
      partition.range.trouble = error;
    }
  }

  io::Task<Try<void>> refresh(bool pauses) {
    if (pauses && !co_await kafka_.pause(kPartitionRetryPause)) co_return fail(client::cancelled());
    const auto fresh = co_await call_.caller->state<TopicCache>().reload(topic_->name, false);
    if (!fresh) co_return fresh.error().retriable ? Try<void>() : fail(fresh.error());
    if ((*fresh)->id != topic_->id) co_return std::unexpected(topic_was_replaced(topic_->name));
    topic_ = *fresh;
    co_return Try<void>();
  }

  Try<Scanned> finish(base::Duration throttled_for = {}) {
    Scanned scanned{
        .cursor = plan_.cursor(query_.is_backward),
        .scanned_count = scanned_count_,
        .missed_count = plan_.missed_count + missed_count_,
        .may_lack_partitions = plan_.may_lack_partitions && plan_.follows_new_partitions,
        .is_cut_short = is_cut_short_,
        .throttled_for = throttled_for};
    scanned.cursor.is_backward = query_.is_backward;
    for (PartitionScan& partition : partitions_) {
      ReadRange& range = partition.range;
      const auto dropped = page_.first_dropped(range.partition);
      if (query_.is_backward) {
        page_.forget_below(range.partition, range.end);  // They are of an unfinished window.
        if (dropped) range.end = std::max(range.end, *dropped + 1);
      } else if (dropped) {
        range.start = *dropped;
      }
      scanned.cursor.offsets[static_cast<std::size_t>(range.partition)] =
          query_.is_backward ? range.end : range.start;
      if (range.trouble) scanned.unavailable.push_back(range.partition);
      scanned.remaining_count += range.end - range.start;
      scanned.unstable_count += range.unstable_count;
    }
    const bool is_held = scanned.unstable_count > 0 && scanned.remaining_count == 0;
    if (!scanned.is_at_end() && !query_.is_backward &&
        (is_held || (query_.cursor && !query_.cursor->goals.empty()))) {
      scanned.cursor.goals.resize(scanned.cursor.offsets.size());
      for (const ReadRange& range : plan_.ranges)
        scanned.cursor.goals[static_cast<std::size_t>(range.partition)] = range.goal;
    }
    scanned.records = page_.take();
    if (scanned.records.empty() && !partitions_.empty() &&
        scanned.unavailable.size() == partitions_.size()) {
      return fail(503, failure_of(*partitions_.front().range.trouble).message);
    }
    return scanned;
  }

  Reading& reading_;
  Call& call_;
  client::Client& kafka_;
  const io::Clock& clock_;
  const ReadQuery& query_;
  const ReadPlan& plan_;
  const std::size_t room_size_;
  base::Instant started_;  // The waits for a place and for a quota move it.
  const base::Instant quota_deadline_ = kafka_.now() + kQuotaWaitMax;
  std::optional<base::Instant> throttled_until_;
  Gate::Pass pass_;
  SharedTopic topic_;
  RecordPrinter printer_;
  Page page_;
  std::vector<PartitionScan> partitions_;
  bool is_stale_ = false;
  bool is_cut_short_ = false;
  bool has_advanced_ = false;
  int progress_count_ = 0;
  std::size_t work_ = 0;
  std::int64_t scanned_count_ = 0;
  std::int64_t missed_count_ = 0;
};

}  // namespace

io::Task<Try<Scanned>> scan(Reading& reading, Call& call, const ReadQuery& query,
                            const ReadPlan& plan) {
  std::optional<Scan> running(std::in_place, reading, call, query, plan, query.size_max);
  Try<Scanned> page = co_await running->run();
  if (!page || query.is_stream || page->records.empty()) co_return page;
  // A page's only record can exceed the reserved room. Responses beyond the budget are cut off, so
  // the page is dropped if there is no more room, and is read again once there is.
  const std::size_t size = page->records.front().json.size();
  if (size <= static_cast<std::size_t>(query.size_max)) co_return page;
  std::ignore = co_await call.exchange.reserve(0);
  if (call.exchange.has_room_for(size)) co_return page;
  page->records.clear();
  running.emplace(reading, call, query, plan, size);
  co_return co_await running->run();
}

}  // namespace gateway
