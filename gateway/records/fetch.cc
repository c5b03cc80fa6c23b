#include "gateway/records/fetch.h"

#include <algorithm>
#include <utility>

#include "common/client/record_calls.h"

namespace gateway {
namespace {

Fetched fetched_from(const FetchAsk& ask, const client::FetchAnswer* data) {
  const auto name = [&] { return client::partition_name(ask.topic->name, ask.partition); };
  if (data == nullptr)
    return {.error = client::Error{.what = name() + " is missing from the broker's response"}};
  if (data->error_code != wire::ErrorCode::kNone)
    return {.error = client::refusal(name(), data->error_code)};
  return {.high_watermark = data->high_watermark,
          .last_stable_offset = data->last_stable_offset,
          .batches = data->records.bytes,
          .aborted = client::aborted_in(*data)};
}

// Returns nothing if the connection is throttled before the response, or instead of its records.
io::Task<std::optional<client::Try<client::Reply<wire::FetchResponse>>>> ask_leader(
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
  client::FetchCall call{.request = {.max_wait_ms = static_cast<std::int32_t>(options.wait.count()),
                                     .min_bytes = 1,
                                     .max_bytes = options.size_max}};
  call.request.isolation_level = options.read_committed ? 1 : 0;
  for (const FetchAsk& ask : asks) {
    call.add(ask.topic->name, ask.topic->id,
             {.partition = ask.partition,
              .fetch_offset = ask.offset,
              .partition_max_bytes = ask.size_max});
  }
  const base::Instant until = kafka.now() + options.wait + kBrokerSilenceMax;
  const auto connection =
      co_await kafka.connect(client::Target::broker_id(leader), until, options.lane);
  if (!connection) co_return std::vector(asks.size(), Fetched{.error = connection.error()});
  auto answered = co_await ask_leader(kafka, *connection, call, until);
  if (!answered) {
    const base::Duration span = (*connection)->throttled_for();
    co_return std::vector(asks.size(), Fetched{.error = throttled_error(span),
                                               .throttled_until = kafka.now() + span});
  }
  auto& reply = *answered;
  if (reply && reply->body.error_code != wire::ErrorCode::kNone) {
    reply = std::unexpected(
        client::refusal("broker " + std::to_string(leader), reply->body.error_code));
  }
  if (!reply) co_return std::vector(asks.size(), Fetched{.error = reply.error()});

  const auto response = std::make_shared<client::Reply<wire::FetchResponse>>(std::move(*reply));
  const auto answers = client::answers_in(response->body);
  std::vector<Fetched> results;
  results.reserve(asks.size());
  for (const FetchAsk& ask : asks) {
    results.push_back(
        fetched_from(ask, answers.find(ask.topic->name, ask.topic->id, ask.partition)));
    results.back().response = response;
  }
  co_return results;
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
