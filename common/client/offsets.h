// Asks leaders where their partitions start, end, or reach a time.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "common/client/client.h"

namespace client {

// ListOffsets gives these two timestamps a special meaning.
inline constexpr std::int64_t kLatest = -1;
inline constexpr std::int64_t kEarliest = -2;

struct OffsetQuery {
  std::int32_t partition = 0;
  std::int64_t timestamp = kLatest;  // It is kLatest, kEarliest, or milliseconds since 1970.
};
using Offsets = std::vector<std::optional<std::int64_t>>;

// Returns the offset for each query in their order, or nothing where no record is that late. Each
// partition may have one query. With `read_committed`, kLatest is the last stable offset instead of
// the high watermark.
io::Task<Try<Offsets>> list_offsets(Client& client, TopicInfo topic,
                                    std::vector<OffsetQuery> queries, bool read_committed);

// Returns the epoch of the leader that answers each query for kLatest, or -1 if it tells none.
io::Task<Try<std::vector<std::int32_t>>> list_leader_epochs(Client& client, TopicInfo topic,
                                                            std::vector<OffsetQuery> queries);

// Asks each leader once, and returns an offset or an error for each query.
io::Task<std::vector<Try<std::optional<std::int64_t>>>> try_list_offsets(
    Client& client, TopicInfo topic, std::vector<OffsetQuery> queries, bool read_committed,
    base::Instant until);

// Asks for one timestamp in all partitions, but returns nothing for a partition whose
// leader is missing or does not answer. It suits descriptions, which must work on a sick cluster.
io::Task<Offsets> list_offsets_leniently(Client& client, TopicInfo topic, std::int64_t timestamp);

}  // namespace client
