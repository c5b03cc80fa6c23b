#include "gateway/records/stream_source.h"

#include <algorithm>
#include <utility>

namespace gateway {
namespace {

// It counts towards a total for as long as it exists.
struct CountedText {
  CountedText(std::string printed, std::size_t& all) : json(std::move(printed)), total(all) {
    json.shrink_to_fit();
    total += json.size();
  }
  CountedText(const CountedText&) = delete;
  CountedText& operator=(const CountedText&) = delete;
  ~CountedText() { total -= json.size(); }

  std::string json;
  std::size_t& total;
};

}  // namespace

StreamSource::StreamSource(Reading& reading, Call& call, const ReadQuery& query,
                           WatchedTopic& topic)
    : reading_(reading),
      call_(call),
      query_(query),
      topic_(topic),
      printer_(reading.schemas, *call.caller, query.style, query.filter) {
  if (topic.cache_source == 0) topic.cache_source = ++reading.last_source;
  source_ = 2 * topic.cache_source + (query.read_committed ? 1 : 0);
}

std::shared_ptr<const Chunk> StreamSource::cached(const Cursor& cursor,
                                                  std::size_t partition) const {
  return reading_.chunks.find(source_, static_cast<std::int32_t>(partition),
                              cursor.offsets[partition]);
}

std::vector<FetchAsk> StreamSource::asks_from(const Cursor& cursor, std::size_t first) const {
  const client::TopicInfo& info = *topic_.info;
  const std::size_t count = cursor.offsets.size();
  std::vector<FetchAsk> asks;
  for (std::size_t i = 0; i < count && asks.size() < kStreamFetchPartitionsMax; ++i) {
    const std::size_t index = (first + i) % count;
    const auto partition = static_cast<std::int32_t>(index);
    if (i > 0 && (info.leader_of(partition) != info.leader_of(asks.front().partition) ||
                  !topic_.is_ahead_of(index, cursor.offsets[index], query_.read_committed) ||
                  cached(cursor, index) != nullptr)) {
      continue;
    }
    asks.push_back({.topic = topic_.info,
                    .partition = partition,
                    .offset = cursor.offsets[index],
                    .size_max = kStreamFetchSizeMax});
  }
  return asks;
}

io::Task<client::Try<std::shared_ptr<const Chunk>>> StreamSource::load(const Cursor& cursor,
                                                                       std::size_t partition) {
  client::Client& kafka = call_.caller->client();
  const base::Instant until = kafka.now() + kBrokerSilenceMax;
  const Gate::Pass of_topic = co_await topic_.fetching.enter(kafka, until);
  if (of_topic == nullptr || call_.exchange.is_closed()) co_return nullptr;
  if (auto chunk = cached(cursor, partition)) co_return chunk;
  const GateShare share{.user = call_.caller->name()};
  const Gate::Pass of_gateway = co_await reading_.stream_fetches.enter(kafka, until, share);
  if (of_gateway == nullptr) co_return nullptr;
  const std::vector<FetchAsk> asks = asks_from(cursor, partition);
  const auto results = co_await fetch_nearby(
      kafka, topic_.info->leader_of(asks.front().partition), asks,
      {.size_max = kStreamFetchSizeMax, .read_committed = query_.read_committed});
  throttled_until_ = results.front().throttled_until;
  if (const auto& error = results.front().error) co_return std::unexpected(*error);
  std::shared_ptr<const Chunk> first;
  std::size_t size = 0;
  for (std::size_t i = 0; i < asks.size() && size < kChunkSizeMax; ++i) {
    const auto chunk =
        read_chunk(asks[i], results[i], kUnknownEnd, read_limits_of(reading_.services.settings));
    if (!chunk && i == 0) co_return chunk;
    if (!chunk || (*chunk)->next == (*chunk)->start) continue;
    if (i == 0) first = *chunk;
    size += (*chunk)->size;
    reading_.chunks.add(source_, asks[i].partition, *chunk);
  }
  co_return first;
}

io::Task<StreamSource::Printed> StreamSource::print(const StoredRecord& stored) {
  Printed printed;
  // Only a stream without a filter knows that it wants a text which another one has printed.
  if (query_.filter.empty() && stored.printed_style == query_.style) {
    printed = {.small = stored.printed, .large = stored.printed_large.lock()};
    if (!printed.small.empty() || printed.large != nullptr) co_return printed;
  }
  printed.has_to_wait = is_short_of_room() &&
                        std::min(stored.bytes.size(), query_.style.part_size_max) > kEventWriteSize;
  if (printed.has_to_wait || !co_await printer_.print(stored.record, printed.small))
    co_return printed;
  if (printed.small.size() > kEventWriteSize) {
    const auto counted =
        std::make_shared<CountedText>(std::exchange(printed.small, {}), reading_.large_events_size);
    printed.large = std::shared_ptr<const std::string>(counted, &counted->json);
  }
  const bool is_kept = printed.small.size() <= 2 * (stored.bytes.size() + kRecordOverhead);
  stored.printed = is_kept ? printed.small : "";
  stored.printed_large = printed.large;
  stored.printed_style = query_.style;
  co_return printed;
}

}  // namespace gateway
