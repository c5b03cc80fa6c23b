#include "gateway/queue/receive.h"

#include <algorithm>
#include <bit>
#include <chrono>
#include <optional>
#include <set>
#include <tuple>
#include <utility>
#include <vector>

#include "gateway/queue/caller_queues.h"
#include "gateway/queue/receipt.h"
#include "gateway/records/fetch.h"

namespace gateway {
namespace {

using client::Acknowledgement;

// Before it responds, a leader stores at least this much of a lock.
constexpr std::chrono::milliseconds kStoredLock{30'000};
static_assert(kStoredLock > kQueueOutageTimeout);

// The records that one leader has acquired for the request.
struct Delivery {
  base::Uuid holder;
  std::int32_t lock_ms = 0;
  Chunk chunk;
  std::vector<std::int16_t> delivery_counts;  // There is one for each record of the chunk.
  std::vector<client::HeldRange> shown;
  std::vector<client::HeldRange> leftovers;  // The gateway acknowledges these itself.
};

// The outcome of asking each leader once.
struct Round {
  std::optional<http::Response> response;  // It has records.
  std::vector<client::HeldRange> shown;    // The response has these.
  client::FirstError errors;
  std::set<std::int32_t> unavailable;
  bool has_leftovers = false;
};

base::Uuid holder_from(std::string_view entropy) {
  base::Uuid holder;
  for (std::size_t at = 0; at < entropy.size(); ++at) {
    std::uint64_t& half = at % 2 == 0 ? holder.high : holder.low;
    half = std::rotl(half, 8) ^ static_cast<unsigned char>(entropy[at]);
  }
  if (holder.is_zero()) holder.low = 1;
  return holder;
}

// If this fails, the locks expire. It holds the caller, because it can outlive the request.
io::Task<void> acknowledge_leftovers(std::shared_ptr<Caller> caller, client::Queue queue,
                                     std::vector<client::HeldRange> leftovers) {
  const auto kafka = caller->state<CallerQueues>().borrow_client();
  std::ignore = co_await client::acknowledge(*kafka, std::move(queue), std::move(leftovers), {},
                                             kafka->now() + kPartitionTimeout);
}

class Receiver {
 public:
  Receiver(Receiving& receiving, Call& call, const ReceiveQuery& query)
      : receiving_(receiving),
        call_(call),
        query_(query),
        kafka_(call.caller->client()),
        queues_(call.caller->state<CallerQueues>()),
        known_(queues_.find(receiving.services.executor, receiving.watches, call.path("group"),
                            call.path("topic"))),
        queue_{.group = call.path("group")} {}

  io::Task<Answer> run() {
    Answer answer = co_await poll();
    known_->watch->note_progress();
    co_return answer;
  }

 private:
  io::Task<Answer> poll() {
    const base::Instant until = kafka_.now() + query_.wait;
    TopicCache& topics = call_.caller->state<TopicCache>();
    for (base::Instant healthy_at = kafka_.now(), served_at = healthy_at;;) {
      const auto topic =
          co_await topics.find(call_.path("topic"), false, kafka_.now() + kTopicLookupTimeout);
      if (!topic) co_return fail(topic.error());
      queue_.topic = *topic;
      Round round;
      co_await ask_leaders(round);
      if (round.response) co_return co_await send(std::move(round));
      std::ignore = co_await call_.exchange.reserve(0);
      if (call_.exchange.is_closed()) co_return empty_response(round);
      const client::Try<void>& good = round.errors.result();
      const bool is_served = round.unavailable.size() < queue_.topic->partitions.size();
      const base::Instant now = kafka_.now();
      if (good) healthy_at = now;
      if (is_served) served_at = now;
      if (!good && (!may_pass(good.error()) || now >= served_at + kQueueOutageTimeout))
        co_return std::unexpected(queue_failure_of(good.error()));
      if (is_served && now >= until && (good || now >= healthy_at + kPartitionTimeout) &&
          (!round.has_leftovers || now >= until + kPartitionTimeout)) {
        co_return empty_response(round);
      }
      if (!good && good.error().code != wire::ErrorCode::kThrottlingQuotaExceeded)
        std::ignore = co_await topics.reload(call_.path("topic"), false);
      if (is_served && now < until) {
        const auto leader = co_await known_->watch->wait(call_, queue_, until);
        if (!leader) co_return std::unexpected(leader.error());
        if (!*leader) co_return empty_response(round);
        first_leader_ = *leader;
        served_at = kafka_.now();
      } else if (!good && !co_await kafka_.pause(kPartitionRetryPause)) {
        co_return fail(client::cancelled());
      }
    }
  }

  // The records of a response that is cut off go back to the queue at once.
  io::Task<Answer> send(Round round) {
    known_->watch->note_progress();
    round.response->content_type = "application/json";
    if (!co_await call_.exchange.send(std::move(*round.response)))
      io::spawn(acknowledge_leftovers(call_.caller, queue_, std::move(round.shown)));
    co_return http::Response();
  }

  io::Task<void> ask_leaders(Round& round) {
    co_await subscribe(round);
    for (const std::int32_t partition : partitions_led_by(*queue_.topic, -1)) {
      round.unavailable.insert(partition);
      round.errors.add(client::refusal(name_of(partition), wire::ErrorCode::kLeaderNotAvailable));
    }
    const std::set<std::int32_t> all = leaders_of(*queue_.topic);
    std::vector<std::int32_t> leaders(all.begin(), all.end());
    const std::size_t turn = known_->turn++;
    auto first = std::ranges::find(leaders, std::exchange(first_leader_, std::nullopt));
    if (first == leaders.end()) first = at_turn(leaders, turn);
    std::ranges::rotate(leaders, first);
    for (const std::int32_t leader : leaders) {
      const client::Try<void>& good = round.errors.result();
      if (round.response || call_.exchange.is_closed() || (!good && !may_pass(good.error()))) break;
      std::vector<std::int32_t> partitions = partitions_led_by(*queue_.topic, leader);
      std::ranges::rotate(partitions, at_turn(partitions, turn / leaders.size()));
      co_await ask_leader(leader, std::move(partitions), round);
    }
  }

  // The leaders are asked even if this fails for now, because the group may exist already.
  io::Task<void> subscribe(Round& round) {
    const std::pair wanted(queue_.topic->id, queue_.topic->partitions.size());
    if (known_->subscribed == wanted) co_return;
    const auto kafka = queues_.borrow_client();
    const auto subscribed = co_await client::try_subscribe(
        *kafka, queue_, kafka->now() + kBrokerSilenceMax, query_.reads_existing);
    if (subscribed) {
      known_->subscribed = wanted;
    } else {
      round.errors.add(subscribed.error());
    }
  }

  io::Task<void> ask_leader(std::int32_t leader, std::vector<std::int32_t> partitions,
                            Round& round) {
    auto leftovers = co_await deliver_from(leader, std::move(partitions), round);
    if (leftovers.empty()) co_return;
    round.has_leftovers = true;
    io::Task<void> task = acknowledge_leftovers(call_.caller, queue_, std::move(leftovers));
    // A response does not wait, because its locks are running. Another round needs the outcome.
    if (round.response) {
      io::spawn(std::move(task));
    } else {
      co_await std::move(task);
    }
  }

  // Returns the leftovers. The passes end with this task, as do the fetched records.
  io::Task<std::vector<client::HeldRange>> deliver_from(std::int32_t leader,
                                                        std::vector<std::int32_t> partitions,
                                                        Round& round) {
    Delivery delivery{.holder = holder_from(receiving_.entropy())};
    const base::Instant until = kafka_.now() + kQueueOutageTimeout;
    const Gate::Pass queue_pass = co_await known_->fetches.enter(kafka_, until);
    Gate::Pass pass;
    const GateShare share{.user = call_.caller->name()};
    if (queue_pass && co_await call_.exchange.reserve(static_cast<std::size_t>(query_.size_max)))
      pass = co_await receiving_.fetches.enter(kafka_, until, share);
    client::Try<void> fetched =
        std::unexpected(client::Error{.what = "the gateway is busy with other receives"});
    if (pass) fetched = co_await fetch_from(leader, partitions, delivery, round);
    if (!fetched) {
      round.errors.add(fetched.error());
      round.unavailable.insert(partitions.begin(), partitions.end());
    }
    if (!delivery.shown.empty() && !call_.exchange.is_closed()) {
      if (query_.lock > kStoredLock) co_await confirm_locks(delivery);
      round.response = co_await response_with(delivery);
    }
    if (call_.exchange.is_closed()) {
      round.response.reset();
      delivery.leftovers.insert(delivery.leftovers.end(), delivery.shown.begin(),
                                delivery.shown.end());
    }
    if (round.response) receiving_.services.records.consumed += delivery.chunk.records.size();
    round.shown = std::move(delivery.shown);
    co_return std::move(delivery.leftovers);
  }

  // A renewal succeeds only once the whole lock is stored, and it follows a change of the leader.
  io::Task<void> confirm_locks(Delivery& delivery) {
    std::vector<client::HeldRange> ranges = delivery.shown;
    for (client::HeldRange& range : ranges) range.type = Acknowledgement::kRenew;
    const client::AcknowledgeDetails details{.lock = query_.lock};
    const auto kafka = queues_.borrow_client();
    const client::Acknowledged done = co_await client::acknowledge(
        *kafka, queue_, std::move(ranges), details, kafka->now() + kQueueOutageTimeout);
    // The worker gets the records in any case, because they may be locked for hours.
    const auto is_in_doubt = [](const client::Try<void>& each) {
      return !each && each.error().retriable;
    };
    if (std::ranges::any_of(done.results, is_in_doubt))
      delivery.lock_ms = static_cast<std::int32_t>((kStoredLock - kQueueOutageTimeout).count());
  }

  io::Task<client::Try<void>> fetch_from(std::int32_t leader, std::vector<std::int32_t> partitions,
                                         Delivery& delivery, Round& round) {
    if (const base::Duration span = queues_.throttled_for(leader); span > base::Duration())
      co_return std::unexpected(throttled_error(span));
    const auto kafka = queues_.borrow_client();
    client::QueueReceive asked{.leader = leader,
                               .partitions = std::move(partitions),
                               .holder = delivery.holder,
                               .records_max = query_.count_max,
                               .bytes_max = query_.size_max,
                               .lock = query_.lock};
    const auto reply = co_await client::try_receive(*kafka, queue_, std::move(asked));
    if (!reply) co_return std::unexpected(reply.error());
    queues_.note_throttle(leader, kafka, std::chrono::milliseconds(reply->body.throttle_time_ms));
    delivery.lock_ms = reply->body.acquisition_lock_timeout_ms;
    for (const auto& topic : reply->body.responses) {
      for (const auto& data : topic.partitions) read_partition(data, delivery, round);
    }
    co_return client::Try<void>();
  }

  void read_partition(const wire::MoldauShareReceiveResponse::PartitionData& data,
                      Delivery& delivery, Round& round) {
    using enum client::OffsetRun::Kind;
    const std::int32_t partition = data.partition_index;
    skipped_count_ += data.skipped_count;
    if (data.error_code != wire::ErrorCode::kNone) {
      client::Error error =
          client::refusal(name_of(partition), data.error_code, data.error_message);
      // The group has no state for the partition, for example because it has been deleted.
      if (error.code == wire::ErrorCode::kUnknownTopicOrPartition) {
        known_->subscribed = {};
        error.retriable = true;
      }
      round.unavailable.insert(partition);
      round.errors.add(std::move(error));
    }
    const Settings& settings = receiving_.services.settings;
    const client::WalkLimits limits = read_limits_of(settings);
    const std::size_t size_max = std::min(kReceivedRecordsSizeMax, limits.record_size_max / 4);
    const auto has_room = [&] { return delivery.chunk.size < size_max; };
    const auto keep = [&](const client::FetchedRecord& record, std::int16_t delivery_count) {
      store_record(record, delivery.chunk);
      delivery.delivery_counts.push_back(delivery_count);
      return has_room();
    };
    const client::AcquiredWalk walk =
        client::walk_acquired(has_room() ? data.records.bytes : base::BytesView(),
                              client::acquired_ranges_of(data.acquired_records),
                              {.topic = queue_.topic->name, .partition = partition}, keep, limits);
    if (walk.error) {
      // A response with other records does not report the error.
      receiving_.services.diag.warn("queue", "Records of a queue cannot be read",
                                    {{"group", queue_.group}, {"why", walk.error->what}});
      round.errors.add(*walk.error);
    }
    // A record that only this gateway's memory cannot hold stays in the queue for other workers.
    const bool lacks_memory = walk.error &&
                              walk.error->kind == client::Error::Kind::kBatchTooLarge &&
                              settings.memory_size < Settings::kAmpleMemorySize;
    for (const client::OffsetRun& run : walk.runs) {
      client::HeldRange range{delivery.holder, partition, run.first, run.last,
                              Acknowledgement::kUnsent};
      if (run.kind == kGap) range.type = Acknowledgement::kGap;
      // A batch that cannot be read, or that the leader has left out, uses up its deliveries, so
      // that it does not block the queue. The records behind a failed batch keep theirs.
      if ((run.kind == kFailed && !lacks_memory) ||
          (run.kind == kUnread && !walk.error && has_room()))
        range.type = Acknowledgement::kRelease;
      (run.kind == kShown ? delivery.shown : delivery.leftovers).push_back(range);
    }
  }

  io::Task<http::Response> response_with(const Delivery& delivery) {
    const io::Clock& clock = receiving_.services.clock;
    const RecordFilter everything;
    RecordPrinter printer(receiving_.schemas, *call_.caller, query_.style, everything);
    std::string out = "{\"records\":[";
    base::Instant turn_end = clock.now() + kTimePerTurn;
    for (std::size_t i = 0; i < delivery.chunk.records.size(); ++i) {
      const client::FetchedRecord& record = delivery.chunk.records[i].record;
      if (i > 0) out += ',';
      co_await printer.print(record, out);
      out.pop_back();  // Two more members follow before the closing brace.
      out.append(",\"delivery_count\":").append(std::to_string(delivery.delivery_counts[i]));
      out.append(",\"receipt\":\"")
          .append(format_receipt({delivery.holder, record.partition, record.offset}, queue_.group,
                                 queue_.topic->id))
          .append("\"}");
      if (clock.now() < turn_end) continue;
      std::ignore = co_await kafka_.pause({});
      turn_end = clock.now() + kTimePerTurn;
    }
    out.append("],\"lock_ms\":").append(std::to_string(delivery.lock_ms));
    co_return finish_response(std::move(out));
  }

  http::Response empty_response(const Round& round) const {
    std::string out = "{\"records\":[]";
    const char* before = ",\"unavailable\":[";
    for (const std::int32_t partition : round.unavailable)
      out.append(std::exchange(before, ",")).append(std::to_string(partition));
    if (!round.unavailable.empty()) out += ']';
    return finish_response(std::move(out));
  }

  http::Response finish_response(std::string out) const {
    if (skipped_count_ > 0) {
      out.append(",\"skipped\":").append(std::to_string(skipped_count_));
      out +=
          ",\"warning\":\"The group is new to this topic, and has skipped records that existed "
          "already. `moldau group seek` moves it back. A new group gets them with from=earliest.\"";
    }
    out += "}\n";
    return {.body = std::move(out)};
  }

  static std::vector<std::int32_t>::iterator at_turn(std::vector<std::int32_t>& items,
                                                     std::size_t turn) {
    return items.begin() + static_cast<std::ptrdiff_t>(items.empty() ? 0 : turn % items.size());
  }

  std::string name_of(std::int32_t partition) const {
    return client::partition_name(queue_.topic->name, partition);
  }

  Receiving& receiving_;
  Call& call_;
  const ReceiveQuery& query_;
  client::Client& kafka_;  // It only serves for waiting.
  CallerQueues& queues_;
  const std::shared_ptr<KnownQueue> known_;
  client::Queue queue_;
  std::optional<std::int32_t> first_leader_;  // The watch has seen a record there.
  std::int64_t skipped_count_ = 0;
};

}  // namespace

io::Task<Answer> receive(Receiving& receiving, Call& call, ReceiveQuery query) {
  Receiver receiver(receiving, call, query);
  co_return co_await receiver.run();
}

Failure queue_failure_of(client::Error error) {
  const bool is_other_type = error.code == wire::ErrorCode::kGroupIdNotFound;
  if (is_other_type) error.hint = "a queue needs a group ID that no other type of group uses";
  Failure failure = failure_of(error);
  if (is_other_type || error.code == wire::ErrorCode::kInvalidRecordState) failure.code = 409;
  return failure;
}

}  // namespace gateway
