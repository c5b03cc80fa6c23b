#include "gateway/records/fetch.h"

#include <algorithm>
#include <expected>
#include <iterator>
#include <set>
#include <utility>

#include "common/client/record_calls.h"

namespace gateway {
namespace {

using Response = std::shared_ptr<const client::Reply<wire::FetchResponse>>;
using Answers = client::PartitionAnswers<client::FetchAnswer>;

Fetched fetched_from(const FetchAsk& ask, const Answers& answers, Response response) {
  const client::FetchAnswer* data = answers.find(ask.topic->name, ask.topic->id, ask.partition);
  const auto name = [&] { return client::partition_name(ask.topic->name, ask.partition); };
  if (data == nullptr)
    return {.error = client::Error{.what = name() + " is missing from the broker's response"}};
  if (data->error_code != wire::ErrorCode::kNone)
    return {.error = client::refusal(name(), data->error_code)};
  return {.high_watermark = data->high_watermark,
          .last_stable_offset = data->last_stable_offset,
          .batches = data->records.bytes,
          .aborted = client::aborted_in(*data),
          .response = std::move(response)};
}

// Returns nothing if the connection is throttled before the response, or instead of its records.
io::Task<std::optional<client::Try<client::Reply<wire::FetchResponse>>>> ask_broker(
    client::Client& kafka, std::shared_ptr<client::Connection> connection,
    const client::FetchCall& call, base::Instant until) {
  const auto is_throttled = [&] { return connection->throttled_for() > kPartitionRetryPause; };
  if (is_throttled()) co_return std::nullopt;
  const auto exchange =
      client::Exchange::start(connection, call.request, call.versions, {.deadline = until});
  // The response to another reader's fetch can begin the throttling.
  while (!exchange->is_finished()) {
    if (is_throttled()) co_return std::nullopt;
    const auto waited = co_await kafka.wait(exchange->signal(), kafka.now() + kPartitionRetryPause);
    if (!waited) co_return std::unexpected(waited.error());
  }
  auto reply = exchange->take<wire::FetchResponse>();
  if (reply && reply->body.throttle_time_ms > 0 && reply->body.responses.empty())
    co_return std::nullopt;
  co_return reply;
}

// The error is the result of every partition.
io::Task<std::expected<Response, Fetched>> ask_for(client::Client& kafka, std::int32_t broker,
                                                   const std::vector<FetchAsk>& asks,
                                                   FetchOptions options, std::string rack) {
  client::FetchCall call{.request = {.max_wait_ms = static_cast<std::int32_t>(options.wait.count()),
                                     .min_bytes = 1,
                                     .max_bytes = options.size_max}};
  call.request.isolation_level = options.read_committed ? 1 : 0;
  call.request.moldau_omits_records = options.omits_records;
  call.request.rack_id = std::move(rack);
  for (const FetchAsk& ask : asks) {
    call.add(ask.topic->name, ask.topic->id,
             {.partition = ask.partition,
              .fetch_offset = ask.offset,
              .partition_max_bytes = ask.size_max});
  }
  const base::Instant until = kafka.now() + options.wait + kBrokerSilenceMax;
  const auto connection =
      co_await kafka.connect(client::Target::broker_id(broker), until, options.lane);
  if (!connection) co_return std::unexpected(Fetched{.error = connection.error()});
  auto answered = co_await ask_broker(kafka, *connection, call, until);
  if (!answered) {
    const base::Duration span = (*connection)->throttled_for();
    co_return std::unexpected(
        Fetched{.error = throttled_error(span), .throttled_until = kafka.now() + span});
  }
  auto& reply = *answered;
  if (reply && reply->body.error_code != wire::ErrorCode::kNone) {
    reply = std::unexpected(
        client::refusal("broker " + std::to_string(broker), reply->body.error_code));
  }
  if (!reply) co_return std::unexpected(Fetched{.error = reply.error()});
  co_return std::make_shared<const client::Reply<wire::FetchResponse>>(std::move(*reply));
}

// Asks one replica after the other, beginning with that of the first partition. A partition that is
// not reached gets no records, as in a full response.
class NearbyFetch {
 public:
  NearbyFetch(client::Client& kafka, std::int32_t leader, const std::vector<FetchAsk>& asks,
              FetchOptions options)
      : kafka_(kafka),
        replicas_(kafka.read_replicas()),
        leader_(leader),
        asks_(asks),
        options_(options),
        results_(asks.size()) {
    for (std::size_t i = 0; i < asks.size(); ++i) open_.insert(i);
  }

  io::Task<std::vector<Fetched>> run() {
    while (!open_.empty() && (open_.contains(0) || options_.size_max > 0)) {
      const base::Instant now = kafka_.now();
      const auto source_of = [&](std::size_t index) {
        return replicas_.source_of(asks_[index].topic->name, asks_[index].partition, leader_, now);
      };
      const std::int32_t broker = source_of(*open_.begin());
      std::vector<std::size_t> indexes;
      std::ranges::copy_if(open_, std::back_inserter(indexes),
                           [&](std::size_t index) { return source_of(index) == broker; });
      co_await read_from(broker, std::move(indexes));
    }
    co_return std::move(results_);
  }

 private:
  io::Task<void> read_from(std::int32_t broker, std::vector<std::size_t> indexes) {
    std::vector<FetchAsk> asks;
    asks.reserve(indexes.size());
    for (const std::size_t index : indexes) asks.push_back(asks_[index]);
    FetchOptions options = options_;
    options.size_max = std::max(options.size_max, 1);
    if (broker != leader_) options.wait = kFollowerWait;
    const std::string rack = replicas_.sends_rack_to(broker, kafka_.now()) ? kafka_.rack() : "";
    const auto response = co_await ask_for(kafka_, broker, asks, options, rack);
    if (!response) co_return fail_at(broker, indexes, response.error());
    const Answers answers = client::answers_in((*response)->body);
    for (const std::size_t index : indexes) {
      const FetchAsk& ask = asks_[index];
      const auto* data = answers.find(ask.topic->name, ask.topic->id, ask.partition);
      const client::ReadReplicas::Ask asked{.topic = ask.topic->name,
                                            .partition = ask.partition,
                                            .leader = leader_,
                                            .broker = broker,
                                            .offset = ask.offset,
                                            .has_rack = !rack.empty(),
                                            .expects_records = true};
      if (data != nullptr && !replicas_.accept(asked, *data, (*response)->body, kafka_.now()))
        continue;
      results_[index] = fetched_from(ask, answers, *response);
      options_.size_max -= static_cast<std::int32_t>(results_[index].batches.size());
      open_.erase(index);
    }
  }

  void fail_at(std::int32_t broker, const std::vector<std::size_t>& indexes,
               const Fetched& failure) {
    if (failure.throttled_until) {
      // Callers look for throttling in the first result, and then ignore the others.
      if (open_.contains(0)) results_.assign(asks_.size(), failure);
      open_.clear();
    } else if (broker != leader_) {
      replicas_.leave(broker, kafka_.now());
    } else {
      for (const std::size_t index : indexes) {
        results_[index] = failure;
        open_.erase(index);
      }
    }
  }

  client::Client& kafka_;
  client::ReadReplicas& replicas_;
  const std::int32_t leader_;
  const std::vector<FetchAsk>& asks_;
  FetchOptions options_;  // Its size is what the records so far have left.
  std::vector<Fetched> results_;
  std::set<std::size_t> open_;  // These asks have no result yet.
};

}  // namespace

void store_record(const client::FetchedRecord& record, Chunk& chunk) {
  StoredRecord& stored = chunk.records.emplace_back();
  stored.record = record;
  std::size_t size = record.key.value_or("").size() + record.value.value_or("").size();
  for (const auto& [name, value] : record.headers) size += name.size() + value.value_or("").size();
  stored.bytes.reserve(size);
  const auto keep = [&](std::string_view& view) {
    stored.bytes.append(view);
    view = std::string_view(stored.bytes).substr(stored.bytes.size() - view.size());
  };
  if (record.key) keep(*stored.record.key);
  if (record.value) keep(*stored.record.value);
  for (auto& [name, value] : stored.record.headers) {
    keep(name);
    if (value) keep(*value);
  }
  chunk.size += size + kRecordOverhead + record.headers.size() * kRecordHeaderOverhead;
}

io::Task<std::vector<Fetched>> fetch(client::Client& kafka, std::int32_t leader,
                                     const std::vector<FetchAsk>& asks, FetchOptions options) {
  const auto response = co_await ask_for(kafka, leader, asks, options, "");
  if (!response) co_return std::vector(asks.size(), response.error());
  const auto answers = client::answers_in((*response)->body);
  std::vector<Fetched> results;
  results.reserve(asks.size());
  for (const FetchAsk& ask : asks) results.push_back(fetched_from(ask, answers, *response));
  co_return results;
}

io::Task<std::vector<Fetched>> fetch_nearby(client::Client& kafka, std::int32_t leader,
                                            const std::vector<FetchAsk>& asks,
                                            FetchOptions options) {
  if (kafka.rack().empty()) co_return co_await fetch(kafka, leader, asks, options);
  co_return co_await NearbyFetch(kafka, leader, asks, options).run();
}

client::Error throttled_error(base::Duration span) {
  const auto seconds = std::chrono::ceil<std::chrono::seconds>(span).count();
  return {
      .what = "a quota of the brokers throttles this user for " + std::to_string(seconds) + " s",
      .code = wire::ErrorCode::kThrottlingQuotaExceeded};
}

bool may_pass(const client::Error& error) {
  return error.kind != client::Error::Kind::kCancelled &&
         (error.retriable || error.code == wire::ErrorCode::kUnknownTopicOrPartition);
}

client::WalkLimits read_limits_of(const Settings& settings) {
  if (settings.memory_size >= Settings::kAmpleMemorySize) return {};
  // Only one batch is decompressed at a time. Several requests hold records at once, and the JSON
  // of a record can be six times as long. The floor fits what brokers accept by default.
  constexpr std::size_t kRecordSizeFloor = 2 << 20;
  const std::size_t record_size = std::max(settings.memory_size / 32, kRecordSizeFloor);
  return {.decompressed_size_max = 4 * record_size,
          .record_size_max = record_size,
          .hint = "raise the gateway's memory.bytes, or read the record with a Kafka client"};
}

client::Try<std::shared_ptr<const Chunk>> read_chunk(const FetchAsk& ask, const Fetched& fetched,
                                                     std::int64_t end,
                                                     const client::WalkLimits& limits) {
  const auto chunk = std::make_shared<Chunk>(Chunk{.topic = ask.topic, .start = ask.offset});
  const auto walked = client::walk_batches(
      fetched.batches, ask.offset, fetched.aborted,
      {.topic = chunk->topic->name, .partition = ask.partition},
      [&](const client::FetchedRecord& record) {
        if (record.offset >= end) return false;
        store_record(record, *chunk);
        return chunk->size < kChunkSizeMax;
      },
      limits);
  if (!walked && chunk->records.empty()) {
    client::Error error = walked.error();
    error.what.insert(0, client::partition_name(ask.topic->name, ask.partition) + ": ");
    return std::unexpected(std::move(error));
  }
  // The records before a damaged batch, or one that is too large, are still returned.
  chunk->next = walked ? std::min(walked->next, end) : chunk->records.back().record.offset + 1;
  return chunk;
}

}  // namespace gateway
