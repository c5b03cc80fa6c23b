// One Fetch request with a result for each partition, and copies of the records that it brought.
// Unlike client::Fetcher it keeps no positions, so the readers of a caller can share connections.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/client/batch_walk.h"
#include "gateway/api/settings.h"
#include "gateway/records/record_printer.h"
#include "gateway/records/topic_cache.h"

namespace gateway {

struct FetchAsk {
  SharedTopic topic;
  std::int32_t partition = 0;
  std::int64_t offset = 0;
  std::int32_t size_max = 1;
};

struct FetchOptions {
  client::Lane lane = client::Lane::kFetch;
  std::chrono::milliseconds wait{0};
  std::int32_t size_max = 1;
  bool read_committed = false;
  bool omits_records = false;  // Brokers that know this send only the offsets.
};

struct Fetched {
  std::optional<client::Error> error;
  // If this is set, the error is that a quota throttles the caller until then.
  std::optional<base::Instant> throttled_until;
  std::int64_t high_watermark = -1;
  std::int64_t last_stable_offset = -1;
  base::BytesView batches;
  std::vector<client::AbortedRange> aborted;
  std::shared_ptr<const void> response;  // It owns the batches.
};

// Asks one leader. Only the first partition that has records is sure to get a whole batch.
// Partitions of one topic are next to each other in `asks`, which outlives the task. It does not
// wait for the end of a quota's throttling.
io::Task<std::vector<Fetched>> fetch(client::Client& kafka, std::int32_t leader,
                                     const std::vector<FetchAsk>& asks, FetchOptions options);

// Does the same for offsets at which the leader is known to have records, and reads them from the
// replicas in the client's rack where it can. The ends in the results can lag behind the leader's.
io::Task<std::vector<Fetched>> fetch_nearby(client::Client& kafka, std::int32_t leader,
                                            const std::vector<FetchAsk>& asks,
                                            FetchOptions options);

// Says that a quota throttles the caller for so long. failure_of() turns it into 429.
client::Error throttled_error(base::Duration span);

// Returns whether fresh metadata may end the error.
bool may_pass(const client::Error& error);

struct StoredRecord {
  client::FetchedRecord record;  // Its views point into `bytes`.
  std::string bytes;
  // Streams share the record's text. A large one exists only while one of them is writing it.
  mutable std::string printed;
  mutable std::weak_ptr<const std::string> printed_large;
  mutable PrintStyle printed_style;
};

// All records that a reader sees from `start` up to `next`. It never moves.
struct Chunk {
  SharedTopic topic;
  std::int64_t start = 0;
  std::int64_t next = 0;
  std::deque<StoredRecord> records;
  std::size_t size = 0;
};

// Appends a copy of the record. Its topic still points to the same name.
void store_record(const client::FetchedRecord& record, Chunk& chunk);

// Returns the sizes of the batches and records that fit the gateway's memory.
client::WalkLimits read_limits_of(const Settings& settings);

// Copies the records from `ask.offset` up to `end`, and stops after kChunkSizeMax.
client::Try<std::shared_ptr<const Chunk>> read_chunk(const FetchAsk& ask, const Fetched& fetched,
                                                     std::int64_t end,
                                                     const client::WalkLimits& limits);

}  // namespace gateway
