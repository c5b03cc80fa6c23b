#include "gateway/records/fetch.h"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

#include "common/wire/msg/fetch_request.h"
#include "common/wire/msg/fetch_response.h"

namespace gateway {
namespace {

wire::FetchRequest fetch_request_for(const std::vector<FetchAsk>& asks,
                                     const FetchOptions& options) {
  wire::FetchRequest request;
  request.max_wait_ms = static_cast<std::int32_t>(options.wait.count());
  request.min_bytes = 1;
  request.max_bytes = options.size_max;
  request.isolation_level = options.read_committed ? 1 : 0;
  for (const FetchAsk& ask : asks) {
    if (request.topics.empty() || request.topics.back().topic != ask.topic->name)
      request.topics.push_back({.topic = ask.topic->name, .topic_id = ask.topic->id});
    request.topics.back().partitions.push_back({.partition = ask.partition,
                                                .fetch_offset = ask.offset,
                                                .partition_max_bytes = ask.size_max});
  }
  return request;
}

Fetched fetched_from(const FetchAsk& ask, const wire::FetchResponse::PartitionData* data) {
  const auto name = [&] { return client::partition_name(ask.topic->name, ask.partition); };
  if (data == nullptr)
    return {.error = client::Error{.what = name() + " is missing from the broker's response"}};
  if (data->error_code != wire::ErrorCode::kNone)
    return {.error = client::refusal(name(), data->error_code)};
  Fetched fetched{.high_watermark = data->high_watermark,
                  .last_stable_offset = data->last_stable_offset,
                  .batches = data->records.bytes};
  if (!data->aborted_transactions) return fetched;
  for (const auto& each : *data->aborted_transactions)
    fetched.aborted.push_back({.producer_id = each.producer_id, .first_offset = each.first_offset});
  return fetched;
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
  // Later versions name topics only by ID.
  const bool has_ids =
      std::ranges::none_of(asks, [](const FetchAsk& ask) { return ask.topic->id.is_zero(); });
  client::Versions versions;
  if (!has_ids) versions.max = 12;
  auto reply = co_await kafka.try_call<wire::FetchResponse>(
      client::Target::broker_id(leader), fetch_request_for(asks, options),
      kafka.now() + options.wait + kBrokerSilenceMax, versions, options.lane);
  if (reply && reply->body.error_code != wire::ErrorCode::kNone) {
    reply = std::unexpected(
        client::refusal("broker " + std::to_string(leader), reply->body.error_code));
  }
  if (!reply) co_return std::vector(asks.size(), Fetched{.error = reply.error()});

  const auto response = std::make_shared<client::Reply<wire::FetchResponse>>(std::move(*reply));
  const bool uses_ids = response->version > 12;
  using Place = std::tuple<base::Uuid, std::string_view, std::int32_t>;
  const auto place_of = [&](const base::Uuid& id, std::string_view name, std::int32_t partition) {
    return uses_ids ? Place(id, "", partition) : Place(base::Uuid(), name, partition);
  };
  std::map<Place, const wire::FetchResponse::PartitionData*> answers;
  for (const auto& topic : response->body.responses) {
    for (const auto& data : topic.partitions)
      answers[place_of(topic.topic_id, topic.topic, data.partition_index)] = &data;
  }
  std::vector<Fetched> results;
  results.reserve(asks.size());
  for (const FetchAsk& ask : asks) {
    results.push_back(
        fetched_from(ask, answers[place_of(ask.topic->id, ask.topic->name, ask.partition)]));
    results.back().response = response;
  }
  co_return results;
}

bool may_pass(const client::Error& error) {
  return error.kind != client::Error::Kind::kCancelled &&
         (error.retriable || error.code == wire::ErrorCode::kUnknownTopicOrPartition);
}

client::Try<std::shared_ptr<const Chunk>> read_chunk(const FetchAsk& ask, const Fetched& fetched,
                                                     std::int64_t end) {
  const auto chunk = std::make_shared<Chunk>(Chunk{.topic = ask.topic, .start = ask.offset});
  const auto walked =
      client::walk_batches(fetched.batches, ask.offset, fetched.aborted,
                           {.topic = chunk->topic->name, .partition = ask.partition},
                           [&](const client::FetchedRecord& record) {
                             if (record.offset >= end) return false;
                             store_record(record, *chunk);
                             return chunk->size < kChunkSizeMax;
                           });
  if (!walked && chunk->records.empty()) {
    client::Error error = walked.error();
    error.what.insert(0, client::partition_name(ask.topic->name, ask.partition) + ": ");
    return std::unexpected(std::move(error));
  }
  // The records before a damaged batch are still returned.
  chunk->next = walked ? std::min(walked->next, end) : chunk->records.back().record.offset + 1;
  return chunk;
}

}  // namespace gateway
