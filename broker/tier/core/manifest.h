// A manifest lists the segments of one partition that are in the bucket. It is a value, and its
// copies share their pages. docs/internals/tiered-storage.md describes the stored format.
//
// The segments follow each other without gaps. The last one ends at `end`, and the first one that
// counts contains `start`. There are none if the two are equal.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/tier/core/keys.h"
#include "common/base/ids.h"
#include "common/base/time.h"
#include "common/base/uuid.h"

namespace broker::tier {

// A larger manifest or page is not read. A million segments take less than 100 KiB.
inline constexpr std::uint64_t kManifestBytesMax = 16 << 20;

struct IndexRange {
  std::uint32_t position = 0;
  std::uint32_t size = 0;
  std::uint32_t checksum = 0;  // is the CRC32C of these bytes
  friend bool operator==(const IndexRange&, const IndexRange&) = default;
};

// Says where the parts of a segment's .indexes object are. They are in this order, and have the
// formats of the local files.
struct IndexLayout {
  IndexRange offsets;
  IndexRange times;
  IndexRange producers;  // is the snapshot at the segment's end, and empty if the segment was cut
  IndexRange epochs;
  IndexRange aborted;  // has the aborted transactions that overlap the segment
  friend bool operator==(const IndexLayout&, const IndexLayout&) = default;
};

// After an unclean election only the first part of a segment may count. Its objects are then longer
// than `size` and `indexes` say, and `max_timestamp` is only an upper bound.
struct RemoteSegment {
  base::Offset start{0};  // The offsets in the indexes are relative to it.
  base::Offset end{0};
  base::Uuid id;
  std::uint64_t size = 0;
  base::WallMs max_timestamp = -1;  // is -1 if no record has a timestamp
  base::WallMs copied_ms = 0;       // is when the upload finished, by the leader's clock
  IndexLayout indexes;
  friend bool operator==(const RemoteSegment&, const RemoteSegment&) = default;
};

// A page is an immutable object with older entries, which manifests only refer to.
struct Page {
  base::Offset start{0};
  base::Offset end{0};
  base::Uuid id;
  // This is null after decode_manifest(), until the caller has added the result of decode_page().
  std::shared_ptr<const std::vector<RemoteSegment>> segments;
};

struct RemoteEpoch {
  base::LeaderEpoch leader_epoch{0};
  base::Offset start{0};
  friend bool operator==(const RemoteEpoch&, const RemoteEpoch&) = default;
};

// The functions need all pages. Pointers stay valid as long as the manifest is unchanged.
struct Manifest {
  ManifestName name;
  base::Uuid topic_id;
  std::int32_t partition = 0;
  base::WallMs written_ms = 0;
  // A leader last dropped records that its log lacked at this time, or it is 0. They may be the
  // only copy, so their objects stay for the backup retention.
  base::WallMs cut_ms = 0;
  base::Offset start{0};            // is the log start offset
  base::Offset end{0};              // is the copied offset
  std::vector<RemoteEpoch> epochs;  // are those of the records in [start, end)
  std::vector<Page> pages;          // The first one may also have segments that end below `start`.
  std::vector<RemoteSegment> tail;  // follows the pages
  // A resync is about to truncate the log here, or has done so. A leader whose log lacks the
  // records from this offset on does not take them back. Release 7cd35a5 can read such a manifest
  // only if `cut_ms` equals `written_ms`.
  std::optional<base::Offset> discarded_from{};

  // Returns the segment that contains `offset`, or null if that is outside [start, end).
  const RemoteSegment* find(base::Offset offset) const;
  // Returns the first segment that ends above `from` and may have a record at or after `timestamp`.
  const RemoteSegment* find_by_time(base::WallMs timestamp, base::Offset from) const;
  // Returns the first segment with the largest timestamp among those that end above `from`.
  const RemoteSegment* largest_timestamp_segment(base::Offset from) const;
  // Visits the segments that end above `from` and above `start`, until `visit` returns false.
  void for_each(base::Offset from, const std::function<bool(const RemoteSegment&)>& visit) const;

  struct Totals {
    std::uint64_t bytes = 0;
    std::uint64_t segments = 0;
  };
  Totals totals() const;
};

// Succeeds if the next leader would read the manifest, and the pages that it is the first to list,
// just as they are here. The error has the form of the decoders' errors.
std::expected<void, std::string> check_manifest(const Manifest& manifest);

// The decoders accept any input, and their errors complete "The manifest cannot be read because".
std::string encode_manifest(const Manifest& manifest);
std::expected<Manifest, std::string> decode_manifest(std::string_view bytes);
std::string encode_page(const Page& page);
// Also checks that the bytes are those of `page`.
std::expected<std::vector<RemoteSegment>, std::string> decode_page(std::string_view bytes,
                                                                   const Page& page);

}  // namespace broker::tier
