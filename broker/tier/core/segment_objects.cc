#include "broker/tier/core/segment_objects.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "common/base/crc32c.h"
#include "common/record/batch_view.h"

namespace broker::tier {
namespace {

// Without transforms, chunks only say in which pieces the plugin reads. Aiven advises this size.
constexpr std::uint64_t kAivenChunkSize = 4 << 20;
constexpr std::size_t kOffsetEntrySize = 8;
constexpr std::size_t kTimeEntrySize = 12;
constexpr std::uint64_t kBuiltIndexInterval = 16 << 10;

std::string json_member(std::string_view name, const std::string& value) {
  return "\"" + std::string(name) + "\":" + value;
}

std::string json_text(const std::string& text) { return "\"" + text + "\""; }

std::string json_object(const std::vector<std::string>& members) {
  std::string out;
  for (const std::string& member : members) out += (out.empty() ? "" : ",") + member;
  return "{" + out + "}";
}

std::string json_range(const IndexRange& range) {
  return json_object({json_member("position", std::to_string(range.position)),
                      json_member("size", std::to_string(range.size))});
}

std::string json_chunks(std::uint64_t size) {
  const std::uint64_t last = size == 0 ? 0 : ((size - 1) % kAivenChunkSize) + 1;
  return json_object({json_member("type", json_text("fixed")),
                      json_member("originalChunkSize", std::to_string(kAivenChunkSize)),
                      json_member("originalFileSize", std::to_string(size)),
                      json_member("transformedChunkSize", std::to_string(kAivenChunkSize)),
                      json_member("finalTransformedChunkSize", std::to_string(last))});
}

std::string json_indexes(const IndexLayout& layout) {
  return json_object(
      {json_member("offset", json_range(layout.offsets)),
       json_member("timestamp", json_range(layout.times)),
       json_member("producerSnapshot", json_range(layout.producers)),
       json_member("leaderEpoch", json_range(layout.epochs)),
       json_member("transaction", layout.aborted.size == 0 ? "null" : json_range(layout.aborted))});
}

std::string json_epochs(const RemoteSegment& segment, const std::vector<RemoteEpoch>& epochs) {
  std::vector<std::string> members;
  for (std::size_t i = 0; i < epochs.size() && epochs[i].start < segment.end; ++i) {
    if (i + 1 < epochs.size() && epochs[i + 1].start <= segment.start) continue;
    members.push_back(
        json_member(std::to_string(epochs[i].leader_epoch.value()),
                    std::to_string(std::max(epochs[i].start, segment.start).value())));
  }
  return json_object(members);
}

std::string json_metadata(const RemoteSegment& segment, const SegmentOrigin& origin) {
  const std::string partition =
      json_object({json_member("topic", json_text(origin.topic)),
                   json_member("partition", std::to_string(origin.partition))});
  const std::string with_id =
      json_object({json_member("topicId", json_text(origin.topic_id.to_string())),
                   json_member("topicPartition", partition)});
  const std::string id = json_object({json_member("topicIdPartition", with_id),
                                      json_member("id", json_text(segment.id.to_string()))});
  // Kafka's end offset is that of the last record.
  return json_object({json_member("remoteLogSegmentId", id),
                      json_member("startOffset", std::to_string(segment.start.value())),
                      json_member("endOffset", std::to_string(segment.end.value() - 1)),
                      json_member("maxTimestampMs", std::to_string(segment.max_timestamp)),
                      json_member("brokerId", std::to_string(origin.broker.value())),
                      json_member("eventTimestampMs", std::to_string(segment.copied_ms)),
                      json_member("segmentLeaderEpochs", json_epochs(segment, origin.epochs))});
}

// Returns the leading entries whose relative offset, which is at `field`, is below `limit`.
base::BytesView entries_below(base::BytesView index, std::size_t entry_size, std::size_t field,
                              std::int64_t limit) {
  std::size_t size = 0;
  while (size + entry_size <= index.size() &&
         base::load_be<std::int32_t>(index.data() + size + field) < limit)
    size += entry_size;
  return index.first(size);
}

IndexRange index_range(std::size_t position, base::BytesView bytes) {
  return {.position = static_cast<std::uint32_t>(position),
          .size = static_cast<std::uint32_t>(bytes.size()),
          .checksum = bytes.empty() ? 0 : base::crc32c(bytes)};
}

template <class T>
void append_index_field(base::Bytes& to, T value) {
  to.resize(to.size() + sizeof value);
  base::store_be(to.data() + to.size() - sizeof value, value);
}

}  // namespace

std::string join_indexes(const SegmentIndexes& indexes, IndexLayout& layout) {
  std::string object;
  const auto add = [&](base::BytesView part) {
    const IndexRange range = index_range(object.size(), part);
    object += base::as_text(part);
    return range;
  };
  layout = {.offsets = add(indexes.offsets),
            .times = add(indexes.times),
            .producers = add(indexes.producers),
            .epochs = add(indexes.epochs),
            .aborted = add(indexes.aborted)};
  return object;
}

std::optional<base::BytesView> index_part(std::string_view object, const IndexRange& range) {
  if (std::uint64_t{range.position} + range.size > object.size()) return std::nullopt;
  const base::BytesView part = base::as_bytes(object.substr(range.position, range.size));
  if (index_range(range.position, part) != range) return std::nullopt;
  return part;
}

std::optional<SegmentIndexes> split_indexes(std::string_view object, const IndexLayout& layout) {
  bool is_intact = true;
  const auto part = [&](const IndexRange& range) {
    const auto bytes = index_part(object, range);
    is_intact = is_intact && bytes.has_value();
    return bytes.value_or(base::BytesView());
  };
  const SegmentIndexes parts{part(layout.offsets), part(layout.times), part(layout.producers),
                             part(layout.epochs), part(layout.aborted)};
  return is_intact ? std::optional(parts) : std::nullopt;
}

std::optional<base::Offset> end_of_batches(const RemoteSegment& segment, base::BytesView batches) {
  record::BatchReader reader(batches);
  base::Offset next = segment.start;
  while (const auto batch = reader.next()) {
    if (!batch->crc_ok() || batch->base_offset() < next || batch->base_offset() >= segment.end)
      return std::nullopt;
    next = batch->next_offset();
  }
  if (reader.position() != segment.size || next > segment.end) return std::nullopt;
  return next;
}

void BatchIndexer::add(base::BytesView batches) {
  record::BatchReader reader(batches);
  while (const auto batch = reader.next()) {
    const auto last = static_cast<std::int32_t>(batch->last_offset() - start_);
    if (batch->max_timestamp() > largest_) {
      largest_ = batch->max_timestamp();
      largest_at_ = last;
    }
    if (position_ - indexed_position_ > kBuiltIndexInterval) {
      append_index_field(offsets_, last);
      append_index_field(offsets_, static_cast<std::int32_t>(position_));
      indexed_position_ = position_;
      add_time_entry();
    }
    position_ += batch->total_size();
  }
}

void BatchIndexer::add_time_entry() {
  if (std::exchange(indexed_time_, largest_) == largest_) return;
  append_index_field(times_, largest_);
  append_index_field(times_, largest_at_);
}

std::string BatchIndexer::join(SegmentIndexes rest, IndexLayout& layout) {
  add_time_entry();
  rest.offsets = offsets_;
  rest.times = times_;
  return join_indexes(rest, layout);
}

std::string encode_segment_manifest(const RemoteSegment& segment, const SegmentOrigin& origin) {
  return json_object({json_member("version", json_text("1")),
                      json_member("chunkIndex", json_chunks(segment.size)),
                      json_member("segmentIndexes", json_indexes(segment.indexes)),
                      json_member("compression", "false"),
                      json_member("remoteLogSegmentMetadata", json_metadata(segment, origin))});
}

std::optional<SegmentCut> plan_segment_cut(const RemoteSegment& segment, base::Offset end,
                                           std::string_view indexes) {
  const auto offsets = index_part(indexes, segment.indexes.offsets);
  const auto times = index_part(indexes, segment.indexes.times);
  if (!offsets || !times) return std::nullopt;
  const base::BytesView kept = entries_below(*offsets, kOffsetEntrySize, 0, end - segment.start);
  const auto position_in = [&](std::size_t entry) -> std::uint64_t {
    return base::load_be<std::uint32_t>(offsets->data() + entry + 4);
  };
  SegmentCut cut{.part = segment, .search_end = segment.size};
  cut.part.end = end;
  cut.part.size = kept.empty() ? 0 : position_in(kept.size() - kOffsetEntrySize);
  if (kept.size() + kOffsetEntrySize <= offsets->size()) cut.search_end = position_in(kept.size());
  if (cut.part.size > cut.search_end || cut.search_end > segment.size) return std::nullopt;
  IndexLayout& layout = cut.part.indexes;
  layout.offsets = index_range(layout.offsets.position, kept);
  layout.times = index_range(layout.times.position,
                             entries_below(*times, kTimeEntrySize, 8, end - segment.start));
  layout.producers = index_range(layout.producers.position, {});
  return cut;
}

std::optional<std::uint64_t> size_below(base::BytesView batches, base::Offset end) {
  record::BatchReader reader(batches);
  std::uint64_t size = 0;
  while (const auto batch = reader.next()) {
    if (!batch->crc_ok()) return std::nullopt;
    if (batch->next_offset() > end) return size;
    size = reader.position();
  }
  if (reader.error()) return std::nullopt;
  return size;
}

}  // namespace broker::tier
