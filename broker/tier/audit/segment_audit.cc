#include "broker/tier/audit/segment_audit.h"

#include <algorithm>
#include <string>
#include <utility>

#include "broker/tier/audit/limits.h"
#include "broker/tier/audit/segment_chain.h"
#include "broker/tier/read/batch_check.h"
#include "common/base/return_if_error.h"

namespace broker::tier::audit {
namespace {

Finding damaged_object(const std::string& key, const RemoteSegment& entry, const std::string& why) {
  return {.kind = "damaged-object",
          .message = "The object " + key + " cannot be used because " + why + ".",
          .offsets = OffsetRange{entry.start, entry.end}};
}

Finding unread_object(const io::ObjectError& error, const RemoteSegment& entry) {
  return {
      .kind = error.kind == io::ObjectError::Kind::kNoSuchKey ? "missing-object" : "damaged-object",
      .message = error.message,
      .offsets = OffsetRange{entry.start, entry.end}};
}

// Reads from the range's start up to the first damage or the segment's end.
io::Task<io::ObjectResult<BatchCheck>> read_batches(PartitionView& view, RemoteSegment entry,
                                                    BatchCheck::Range range) {
  range.end = entry.size;
  range.offset_min = entry.start;
  range.first_offset_max = range.end_offset_max;
  BatchCheck check(range);
  for (auto at = range.start; at < range.end && check.damage().empty(); at += kReadBytes) {
    const auto piece = co_await view.get({.key = view.keys().log(entry),
                                          .start = at,
                                          .length = std::min(kReadBytes, range.end - at),
                                          .lane = io::ObjectLane::kRead});
    CO_RETURN_IF_ERROR(piece);
    check.add(base::as_bytes(piece->bytes));
  }
  if (check.damage().empty()) check.finish();
  co_return check;
}

io::Task<std::optional<Finding>> check_contents(PartitionView& view, RemoteSegment entry,
                                                base::LeaderEpoch leader_epoch_max) {
  const auto indexes = co_await view.get({.key = view.keys().indexes(entry)});
  if (!indexes) co_return unread_object(indexes.error(), entry);
  if (const auto valid = check_indexes(entry, indexes->bytes); !valid)
    co_return damaged_object(view.keys().indexes(entry), entry, valid.error());
  const auto check = co_await read_batches(
      view, entry, {.end_offset_max = entry.end, .leader_epoch_max = leader_epoch_max});
  if (!check) co_return unread_object(check.error(), entry);
  if (check->damage().empty()) co_return std::nullopt;
  co_return damaged_object(view.keys().log(entry), entry, check->damage());
}

}  // namespace

io::Task<std::optional<Finding>> check_segment(PartitionView& view, RemoteSegment entry,
                                               base::LeaderEpoch leader_epoch_max) {
  if (is_hole(entry)) {
    co_return Finding{.kind = "hole",
                      .message =
                          "A rebuild has found no segment with these records. Put their objects "
                          "back and rebuild again, or give up the gap that a cluster reports.",
                      .offsets = OffsetRange{entry.start, entry.end}};
  }
  if (auto finding = co_await check_presence(view, entry)) co_return finding;
  const std::string key = view.keys().object(KeyKind::kSegmentManifest, entry.start, entry.id);
  bool is_described = co_await view.folder.size_of(key) > 0U;
  if (view.options.reads_all) {
    if (auto finding = co_await check_contents(view, entry, leader_epoch_max)) co_return finding;
    const auto described = co_await read_description(view, entry.start, entry.id);
    is_described = described && described->entry.size >= entry.size;
    if (is_described && described->entry.end < entry.end) {
      co_return Finding{.severity = Finding::Severity::kNote,
                        .kind = "skipped-offsets",
                        .message = "No segment has these offsets, and consumers skip them.",
                        .offsets = OffsetRange{described->entry.end, entry.end}};
    }
  }
  if (is_described) co_return std::nullopt;
  co_return Finding{.severity = Finding::Severity::kNote,
                    .kind = "no-description",
                    .message = "The object " + key +
                               " is missing or damaged. Only the rebuild of a manifest needs it.",
                    .offsets = OffsetRange{entry.start, entry.end}};
}

io::Task<std::optional<Finding>> check_presence(PartitionView& view, RemoteSegment entry) {
  const IndexRange& last = entry.indexes.aborted;
  for (const KeyKind kind : {KeyKind::kLog, KeyKind::kIndexes}) {
    const std::string key = view.keys().object(kind, entry.start, entry.id);
    const auto needed =
        kind == KeyKind::kLog ? entry.size : std::uint64_t{last.position} + last.size;
    const auto size = co_await view.folder.size_of(key);
    if (size >= needed) continue;
    const std::string what =
        size ? "has only " + std::to_string(*size) + " of " + std::to_string(needed) + " bytes"
             : "is missing";
    co_return Finding{.kind = "missing-object",
                      .message = "The object " + key + " " + what + ".",
                      .offsets = OffsetRange{entry.start, entry.end}};
  }
  co_return std::nullopt;
}

io::Task<std::optional<SegmentDescription>> read_description(PartitionView& view,
                                                             base::Offset start, base::Uuid id) {
  const auto object =
      co_await view.get({.key = view.keys().object(KeyKind::kSegmentManifest, start, id),
                         .bytes_max = kDescriptionBytesMax});
  if (!object) co_return std::nullopt;
  auto parsed = parse_description(object->bytes);
  if (!parsed || parsed->entry.id != id || parsed->entry.start != start) co_return std::nullopt;
  co_return std::move(*parsed);
}

io::Task<void> correct_end(PartitionView& view, SegmentDescription& description) {
  RemoteSegment& entry = description.entry;
  const auto check = co_await read_batches(
      view, entry,
      {.start = description.last_indexed_position, .end_offset_max = entry.start + INT32_MAX});
  if (!check || !check->damage().empty() || check->run().size() == 0) co_return;
  // A log that was once compacted has offsets without records before the next segment.
  const std::string next = view.keys().before(entry.end);
  const std::vector<io::ObjectInfo>& objects = view.folder.objects();
  const auto found = std::ranges::lower_bound(objects, next, {}, &io::ObjectInfo::key);
  const bool is_followed = found != objects.end() && found->key.starts_with(next);
  entry.end = std::max(check->run().end_offset, is_followed ? entry.end : entry.start);
}

}  // namespace broker::tier::audit
