#include "broker/tier/undo/past_partition.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "broker/tier/core/manifest_edits.h"
#include "broker/tier/undo/segment_scan.h"
#include "common/base/mutant.h"
#include "common/base/return_if_error.h"
#include "common/text/when.h"

namespace broker::tier {
namespace {

constexpr const char* kUnlistedRecords =
    "The bucket lacks these records, which may have existed at that time. They were deleted "
    "before their upload, or longer ago than moldau.s3.deleted.retention.ms.";

// A later manifest lacks the epochs below its own start.
std::vector<RemoteEpoch> continued_epochs(const Manifest& earlier, const Manifest& later) {
  std::vector<RemoteEpoch> epochs = earlier.epochs;
  for (const RemoteEpoch& each : later.epochs) {
    if (epochs.empty() ||
        (each.leader_epoch > epochs.back().leader_epoch && each.start > epochs.back().start))
      epochs.push_back(each);
  }
  return epochs;
}

class PastSearch {
 public:
  PastSearch(UndoContext& context, PastQuery query)
      : context_(context),
        query_(std::move(query)),
        objects_(context.services, context.prefix, query_.origin),
        time_ms_(query_.generations.front().until_ms) {}

  io::Task<CopyResult<PastPartition>> run() {
    const auto loaded = co_await context_.insist([this] { return load(); });
    CO_RETURN_IF_ERROR(loaded);
    auto names = co_await context_.insist([this] { return later_names(); });
    CO_RETURN_IF_ERROR(names);
    if (MUTANT("tier-undo-ignores-late-uploads")) past_.end = PastPartition::End::kExact;
    if (!names->empty()) {
      const auto newest =
          co_await context_.insist([&] { return objects_.read_manifest(names->front()); });
      if (!newest && !newest.error().is_lost_object()) co_return std::unexpected(newest.error());
      if (newest) newest_cut_ms_ = newest->cut_ms;
    }
    uncut_ms_ = std::min(time_ms_, past_.manifest.cut_ms);
    limit_end();
    const bool is_resynced = leave_out_discarded();
    for (; !names->empty() && past_.end == PastPartition::End::kOpen; names->pop_back()) {
      auto later = co_await context_.insist([&] { return read_later(names->back()); });
      // Its successor lists the same segments, or else shows the gap.
      if (!later && later.error().is_lost_object()) continue;
      CO_RETURN_IF_ERROR(later);
      const auto followed = co_await follow(std::move(*later));
      CO_RETURN_IF_ERROR(followed);
    }
    const auto is_cut = co_await cut_at_end();
    CO_RETURN_IF_ERROR(is_cut);
    if (is_resynced || end_ >= query_.replaced_from) past_.end = PastPartition::End::kDiverged;
    add_given_up();
    co_return std::move(past_);
  }

 private:
  io::Task<CopyResult<>> load() {
    const auto loaded = co_await objects_.load(query_.generations, nullptr);
    CO_RETURN_IF_ERROR(loaded);
    const Manifest& manifest = past_.manifest = *loaded->manifest;
    end_ = manifest.end;
    base::Offset start = query_.start_min;
    if (manifest.name.sequence > 0 && manifest.written_ms <= time_ms_) {
      // The loaded one lacks the first segments if they have been deleted since.
      const auto stored = co_await objects_.read_manifest(manifest.name);
      CO_RETURN_IF_ERROR(stored);
      start = std::max(start, stored->start);
    }
    if (start < manifest.start) past_.missing.push_back({start, manifest.start, kUnlistedRecords});
    co_return CopyResult<>();
  }

  void limit_end() {
    // After a cut, a later backup tells nothing about the records before it.
    if (newest_cut_ms_ <= std::max(time_ms_, uncut_ms_) &&
        query_.end_max >= std::max(query_.end_min, end_))
      end_max_ = query_.end_max;
    end_max_ = std::min(end_max_, std::max(query_.replaced_from, end_));
  }

  // Finds the new times of a cut that are those of a resync, and leave the listed records alone.
  void pass_resync(const Manifest& later) {
    const Manifest& manifest = past_.manifest;
    const auto announced = std::exchange(announced_, later.discarded_from);
    if (later.cut_ms <= uncut_ms_) return;
    if (later.discarded_from) {
      // Below feature version 11, the announcement itself has such a time.
      const bool has_same_end =
          later.end == manifest.end &&
          (later.tail.empty() || manifest.tail.empty() ? later.tail == manifest.tail
                                                       : later.tail.back() == manifest.tail.back());
      if (!has_same_end || later.cut_ms != later.written_ms) return;
      uncut_ms_ = later.cut_ms;
    } else if (announced && *announced >= manifest.end) {
      // It has replaced only records that were not uploaded yet.
      query_.replaced_from = std::min(query_.replaced_from, *announced);
      uncut_ms_ = later.cut_ms;
      newest_cut_ms_ = INT64_MAX;
    }
    limit_end();
  }

  // The log was truncated only after the manifest that announces it was written.
  bool leave_out_discarded() {
    Manifest& manifest = past_.manifest;
    const base::Offset from = std::max(manifest.start, manifest.discarded_from.value_or(end_));
    if (from >= end_ || manifest.written_ms >= time_ms_) return false;
    past_.missing.push_back({from, end_,
                             "A resync was discarding these records. A restore to " +
                                 text::format_when(manifest.written_ms) + " has them."});
    end_ = from;
    if (from == manifest.start || manifest.find(from)->start == from) cut(manifest, from);
    past_.end = PastPartition::End::kDiverged;
    return true;
  }

  // Returns the generation's manifests back to the one that was loaded, newest first.
  io::Task<CopyResult<std::vector<ManifestName>>> later_names() {
    const std::int64_t generation = query_.generations.front().generation;
    std::vector<ManifestName> names;
    for (std::optional next = objects_.keys().generation_prefix(generation); next;) {
      auto listed = co_await objects_.list_names(*next, io::ListObjects::kLimitMax);
      CO_RETURN_IF_ERROR(listed);
      for (const ManifestName& name : listed->names) {
        if (name.generation != generation || name < past_.manifest.name) co_return names;
        if (!name.is_claim()) names.push_back(name);
      }
      next = std::move(listed->next);
    }
    co_return names;
  }

  // It reads only the pages that follow() needs.
  io::Task<CopyResult<Manifest>> read_later(ManifestName name) {
    auto later = co_await objects_.read_manifest(name);
    CO_RETURN_IF_ERROR(later);
    std::vector<Page*> pages;
    for (Page& page : later->pages) {
      if (page.end > past_.manifest.end) pages.push_back(&page);
    }
    const auto read = co_await objects_.read_pages(std::move(pages));
    CO_RETURN_IF_ERROR(read);
    co_return later;
  }

  io::Task<CopyResult<>> follow(Manifest later) {
    Manifest& manifest = past_.manifest;
    pass_resync(later);
    if (later.cut_ms > uncut_ms_) past_.end = PastPartition::End::kDiverged;
    while (past_.end == PastPartition::End::kOpen) {
      const base::Offset from = manifest.end;
      const RemoteSegment* next = later.find(std::max(from, later.start));
      if (next == nullptr) break;
      if (!manifest.tail.empty() && manifest.tail.back().id == next->id) {
        // The leader has bridged a gap by moving the end of the entry before it.
        later.start = next->end;
        continue;
      }
      const auto end = co_await end_at_time(*next);
      CO_RETURN_IF_ERROR(end);
      if (next->start > std::max(from, query_.start_min) && from < end_max_ &&
          (end_ == from || *end > next->start))
        past_.missing.push_back({from, next->start, kUnlistedRecords});
      if (*end <= std::max(from, next->start)) {
        past_.end = PastPartition::End::kExact;
      } else if (extend(*next, later)) {
        if (next->start > from) past_.unlisted.push_back({from, next->start});
        end_ = *end;
      } else {
        past_.end = PastPartition::End::kDiverged;
      }
    }
    co_return CopyResult<>();
  }

  // A segment that starts earlier, as a merged one does, replaces those that it contains.
  bool extend(const RemoteSegment& segment, const Manifest& later) {
    Manifest& manifest = past_.manifest;
    std::vector<RemoteEpoch> epochs = continued_epochs(manifest, later);
    const RemoteSegment* same = manifest.find(segment.start);
    if (same == nullptr || same->start == segment.start) cut(manifest, segment.start);
    return append(manifest, segment, std::move(epochs));
  }

  io::Task<CopyResult<base::Offset>> end_at_time(RemoteSegment segment) {
    if (segment.copied_ms <= time_ms_) co_return segment.end;
    const base::Offset most = std::clamp(end_max_, segment.start, segment.end);
    if (most <= std::max({query_.end_min, segment.start, end_})) co_return most;
    past_.ends_by_timestamps = true;
    if (segment.max_timestamp <= time_ms_) co_return most;
    SegmentScan scan(context_, objects_, segment, time_ms_);
    while (!scan.is_done()) {
      const auto read = co_await scan.next();
      // The copy will report it.
      if (!read && read.error().is_lost_object()) co_return most;
      CO_RETURN_IF_ERROR(read);
    }
    co_return std::min(std::max(query_.end_min, scan.seen().end_at_time), most);
  }

  io::Task<CopyResult<>> cut_at_end() {
    const RemoteSegment* last = past_.manifest.find(end_);
    if (last == nullptr) co_return CopyResult<>();
    past_.end = PastPartition::End::kExact;
    const auto part = co_await context_.insist([&] { return objects_.first_part(*last, end_); });
    if (!part && !part.error().is_lost_object()) co_return std::unexpected(part.error());
    if (!part) past_.missing.push_back({last->start, end_, part.error().message});
    cut(past_.manifest, end_, part ? std::optional(*part) : std::nullopt);
    co_return CopyResult<>();
  }

  // A manifest from after the time does not show where its entries bridge gaps.
  void add_given_up() {
    for (MissingRange range : query_.given_up) {
      range.start = std::max(range.start, past_.manifest.start);
      range.end = std::min(range.end, end_);
      const auto covers = [&](const MissingRange& known) {
        return known.start <= range.start && range.end <= known.end;
      };
      if (range.start < range.end && std::ranges::none_of(past_.missing, covers))
        past_.missing.push_back(std::move(range));
    }
  }

  UndoContext& context_;
  PastQuery query_;
  PartitionObjects objects_;
  const base::WallMs time_ms_;
  PastPartition past_;
  base::WallMs newest_cut_ms_ = INT64_MAX;
  base::WallMs uncut_ms_ = 0;  // A manifest with a later cut does not continue the past one.
  std::optional<base::Offset> announced_;  // The last manifest has this as `discarded_from`.
  base::Offset end_max_{INT64_MAX};
  base::Offset end_{0};  // The last known record from before the time ends here.
};

}  // namespace

io::Task<CopyResult<PastPartition>> find_past_partition(UndoContext* context, PastQuery query) {
  PastSearch search(*context, std::move(query));
  co_return co_await search.run();
}

}  // namespace broker::tier
