// The two small objects that accompany a segment's .log object, as Aiven's plugin for Apache Kafka
// writes them without compression and encryption. Brokers never read the .rsm-manifest.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/tier/core/manifest.h"
#include "common/base/bytes.h"

namespace broker::tier {

struct SegmentIndexes {
  base::BytesView offsets;
  base::BytesView times;
  base::BytesView producers;
  base::BytesView epochs;
  base::BytesView aborted;
};
// Returns the .indexes object, and sets `layout`.
std::string join_indexes(const SegmentIndexes& indexes, IndexLayout& layout);
// Returns one part of an .indexes object, or nothing if it is missing or damaged.
std::optional<base::BytesView> index_part(std::string_view object, const IndexRange& range);
// Returns all parts, or nothing if one is missing or damaged.
std::optional<SegmentIndexes> split_indexes(std::string_view object, const IndexLayout& layout);
// Returns where the records of a whole .log object end, or nothing if a batch is damaged.
std::optional<base::Offset> end_of_batches(const RemoteSegment& segment, base::BytesView batches);

// Builds the offset index and the time index of a segment from its batches.
class BatchIndexer {
 public:
  explicit BatchIndexer(base::Offset start) : start_(start) {}

  // The batches are whole, and follow those of the last call.
  void add(base::BytesView batches);
  // Does what join_indexes() does, with its two indexes and the others of `rest`.
  std::string join(SegmentIndexes rest, IndexLayout& layout);

 private:
  void add_time_entry();

  base::Offset start_;
  base::Bytes offsets_;
  base::Bytes times_;
  std::uint64_t position_ = 0;
  std::uint64_t indexed_position_ = 0;
  base::WallMs largest_ = -1;  // The batch that ends with `largest_at_` has this timestamp.
  std::int32_t largest_at_ = 0;
  base::WallMs indexed_time_ = -1;
};

struct SegmentOrigin {
  std::string topic;  // It has only the characters that Kafka allows, which JSON does not escape.
  base::Uuid topic_id;
  std::int32_t partition = 0;
  base::BrokerId broker{0};
  std::vector<RemoteEpoch> epochs;  // of the log; they may begin before the segment
};
std::string encode_segment_manifest(const RemoteSegment& segment, const SegmentOrigin& origin);

// The rest shortens a segment to the records below an offset at which a batch starts.
struct SegmentCut {
  RemoteSegment part;  // Its size reaches to the last indexed batch below the offset.
  // Between there and this position of the .log object are the batches that may also be below it.
  std::uint64_t search_end = 0;
};
// Returns nothing if the .indexes object is damaged.
std::optional<SegmentCut> plan_segment_cut(const RemoteSegment& segment, base::Offset end,
                                           std::string_view indexes);
// Returns the size of the leading batches that are below `end`, or nothing if one is damaged.
std::optional<std::uint64_t> size_below(base::BytesView batches, base::Offset end);

}  // namespace broker::tier
