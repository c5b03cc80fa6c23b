#include "broker/tier/audit/segment_description.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <utility>

#include "broker/log/segments/epoch_cache.h"
#include "broker/tier/core/segment_objects.h"
#include "broker/tier/read/segment_index.h"
#include "common/base/crc32c.h"
#include "common/base/return_if_error.h"

namespace broker::tier::audit {
namespace {

// They are in the order of the .indexes object.
constexpr std::array<std::pair<const char*, IndexRange IndexLayout::*>, 5> kNamedIndexes = {
    {{"offset", &IndexLayout::offsets},
     {"timestamp", &IndexLayout::times},
     {"producerSnapshot", &IndexLayout::producers},
     {"leaderEpoch", &IndexLayout::epochs},
     {"transaction", &IndexLayout::aborted}}};

const nlohmann::json& member_of(const nlohmann::json& object, const char* name) {
  static const nlohmann::json absent;
  const auto found = object.find(name);
  return found == object.end() ? absent : *found;
}

}  // namespace

std::expected<SegmentDescription, std::string> parse_description(std::string_view json) {
  const auto all = nlohmann::json::parse(json, nullptr, false);
  if (!all.is_object()) return std::unexpected("it is not a JSON object");
  std::string invalid;
  const auto number = [&](const nlohmann::json& object, const char* name, std::int64_t least,
                          std::int64_t most) {
    const nlohmann::json& member = member_of(object, name);
    const auto value = member.is_number_integer() ? member.get<std::int64_t>() : least - 1;
    if (value >= least && value <= most) return value;
    invalid = name;
    return least;
  };
  const nlohmann::json& metadata = member_of(all, "remoteLogSegmentMetadata");
  SegmentDescription description{.is_merged = number(metadata, "brokerId", -1, INT32_MAX) < 0};
  RemoteSegment& entry = description.entry;
  constexpr std::int64_t kLastOffsetMax = (INT64_MAX / 2) - 1;
  entry.start = base::Offset(number(metadata, "startOffset", 0, kLastOffsetMax));
  entry.end = base::Offset(number(metadata, "endOffset", entry.start.value(), kLastOffsetMax) + 1);
  entry.max_timestamp = number(metadata, "maxTimestampMs", -1, INT64_MAX);
  entry.copied_ms = number(metadata, "eventTimestampMs", 0, INT64_MAX);
  entry.size = static_cast<std::uint64_t>(
      number(member_of(all, "chunkIndex"), "originalFileSize", 0, INT32_MAX));
  std::int64_t position = 0;
  for (const auto& [name, part] : kNamedIndexes) {
    const nlohmann::json& range = member_of(member_of(all, "segmentIndexes"), name);
    const std::int64_t size = range.is_null() ? 0 : number(range, "size", 0, INT32_MAX - position);
    if (!range.is_null()) number(range, "position", position, position);
    entry.indexes.*part = {.position = static_cast<std::uint32_t>(position),
                           .size = static_cast<std::uint32_t>(size)};
    position += size;
  }
  const nlohmann::json& id_text = member_of(member_of(metadata, "remoteLogSegmentId"), "id");
  const auto id = base::Uuid::parse(id_text.is_string() ? id_text.get<std::string>() : "");
  if (!id) invalid = "id";
  if (!invalid.empty()) return std::unexpected("its field " + invalid + " is missing or invalid");
  entry.id = *id;
  return description;
}

std::expected<void, std::string> add_indexes(SegmentDescription& description,
                                             std::string_view object) {
  IndexLayout& layout = description.entry.indexes;
  if (object.size() != std::uint64_t{layout.aborted.position} + layout.aborted.size)
    return std::unexpected("its size is not the one in the segment's description");
  for (const auto& [name, part] : kNamedIndexes) {
    IndexRange& range = layout.*part;
    if (range.size > 0)
      range.checksum = base::crc32c(base::as_bytes(object.substr(range.position, range.size)));
  }
  const auto epochs = EpochCache::parse(object.substr(layout.epochs.position, layout.epochs.size));
  if (!epochs) return std::unexpected("its leader epochs are malformed");
  for (const EpochStart& each : epochs->entries())
    description.epochs.push_back({each.leader_epoch, each.start});
  const auto last_entry = [&](const IndexRange& index, std::size_t size) {
    return index.size < size ? nullptr
                             : base::as_bytes(object).data() + index.position + index.size - size;
  };
  if (const std::byte* last = last_entry(layout.offsets, OffsetEntry::kSize))
    description.last_indexed_position =
        static_cast<std::uint32_t>(OffsetEntry::decode(last).position);
  // Retention goes by this timestamp, so it needs a second source.
  if (const std::byte* last = last_entry(layout.times, TimeEntry::kSize)) {
    base::WallMs& largest = description.entry.max_timestamp;
    largest = std::max(largest, TimeEntry::decode(last).timestamp);
  }
  return check_indexes(description.entry, object);
}

std::expected<void, std::string> check_indexes(const RemoteSegment& entry,
                                               std::string_view object) {
  for (const auto& [name, part] : kNamedIndexes) {
    if (!index_part(object, entry.indexes.*part))
      return std::unexpected("its part " + std::string(name) + " has a wrong checksum");
  }
  for (const IndexPart part : {IndexPart::kOffsets, IndexPart::kTimes, IndexPart::kTransactions}) {
    const IndexRange range = range_of(part, entry);
    const base::BytesView bytes = base::as_bytes(object.substr(range.position, range.size));
    RETURN_IF_ERROR(SegmentIndex::parse(part, entry, bytes, entry.size));
  }
  return {};
}

}  // namespace broker::tier::audit
