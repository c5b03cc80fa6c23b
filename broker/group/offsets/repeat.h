// Describes the records of one partition that a group reads again. It is pure.
//
// A link or a restore may give a group an earlier offset than it had, even the log's start.
// Retention can then pass its consumer, and auto.offset.reset=latest would skip all that the group
// has never read. So the committed offset carries the range that is repeated, until the group
// commits its end. A Fetch within that range continues at the log's start (repeated_records.h).
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/crc32c.h"

namespace broker::group {

// A Fetch does not name its group, so its sender is recognized by its user and its client ID.
using ReaderId = std::int32_t;
inline ReaderId reader_id_of(std::string_view user, std::string_view client_id) {
  const std::uint32_t of_user = ~base::crc32c(base::as_bytes(user));
  return static_cast<ReaderId>(base::crc32c(base::as_bytes(client_id), of_user));
}

// Groups store the hosts of their members, but not their users.
inline ReaderId member_reader_id_of(std::string_view host, std::string_view client_id) {
  return reader_id_of(host.substr(host.starts_with('/') ? 1 : 0), client_id);
}

struct Fetcher {
  ReaderId reader = 0;
  ReaderId member = 0;
  std::string client_id;
};

struct Repeat {
  // The link sets the end when it has read the group's offset at the source.
  static constexpr std::int64_t kUnknownEnd = INT64_MAX;
  // A full list stands for every client.
  static constexpr std::size_t kReadersMax = 16;

  std::int64_t start = 0;
  std::int64_t end = 0;
  std::vector<ReaderId> readers;  // They have fetched or committed the group's offset.
  // While the end is unknown, this is the last known one. The source may have been reset since.
  std::int64_t earlier_end = 0;

  bool is_empty() const { return start >= end; }
  // No consumer can be within the repeat before a client has got the offset.
  bool is_used() const { return !readers.empty(); }
  bool has_reader(ReaderId reader) const {
    return readers.size() >= kReadersMax || std::ranges::count(readers, reader) > 0;
  }
  // Returns the repeat with another end, given that the reader is at `offset`.
  Repeat with(std::int64_t offset, std::int64_t new_end, std::optional<ReaderId> reader) const {
    Repeat next{is_used() ? std::min(start, offset) : offset, std::max(new_end, earlier_end),
                readers};
    if (new_end == kUnknownEnd) next.earlier_end = end == kUnknownEnd ? earlier_end : end;
    if (next.start < 0 || next.is_empty()) return {};
    if (reader && !has_reader(*reader)) next.readers.push_back(*reader);
    return next;
  }
  friend bool operator==(const Repeat&, const Repeat&) = default;
};

// Says how a range of offsets concerns the sender of a Fetch. The values are sent between brokers.
enum class RepeatMatch : std::int8_t {
  kOwnRepeat = 0,
  kOwnPosition = 1,  // The sender consumes for a group whose offset is at the range's start.
  kOtherRepeat = 2,  // An admin client may have passed this group's offset to the sender.
};

// An OffsetCommit with this member ID changes only the repeats of its partitions, also while the
// group has members. Earlier releases refuse it as a conditional commit.
inline constexpr std::string_view kRepeatCommitId = "moldau-expects-repeats";

}  // namespace broker::group
