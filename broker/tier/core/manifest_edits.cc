#include "broker/tier/core/manifest_edits.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <utility>

#include "common/base/mutant.h"

namespace broker::tier {
namespace {

void fit_epochs(Manifest& manifest) {
  std::vector<RemoteEpoch>& epochs = manifest.epochs;
  std::erase_if(epochs, [&](const RemoteEpoch& epoch) { return epoch.start >= manifest.end; });
  const auto above = std::ranges::upper_bound(epochs, manifest.start, {}, &RemoteEpoch::start);
  if (above == epochs.begin()) return;
  epochs.erase(epochs.begin(), std::prev(above));
  epochs.front().start = manifest.start;
}

const RemoteEpoch* epoch_before(const std::vector<RemoteEpoch>& epochs, base::Offset end) {
  const auto later = std::ranges::lower_bound(epochs, end, {}, &RemoteEpoch::start);
  return later == epochs.begin() ? nullptr : &*std::prev(later);
}

// Two logs that have the same leader epoch at an offset have the same records up to there. Below
// such an offset their epochs may still differ, where compaction has removed an epoch's first
// batch.
base::Offset first_different_offset(const Manifest& manifest, const LeaderLog& log) {
  const base::Offset shared_start = std::max(manifest.start, log.start);
  base::Offset first = manifest.end;
  for (base::Offset end = std::min(manifest.end, log.end); end > shared_start; end = first) {
    const RemoteEpoch* remote = epoch_before(manifest.epochs, end);
    const RemoteEpoch* local = epoch_before(log.epochs, end);
    if (remote == nullptr || local == nullptr || remote->leader_epoch == local->leader_epoch) break;
    first = std::max({shared_start, remote->start, local->start});
  }
  // This also finds the records of a later leader that lie below the manifest's start.
  const base::LeaderEpoch newest =
      manifest.epochs.empty() ? manifest.name.leader_epoch : manifest.epochs.back().leader_epoch;
  const auto later = std::ranges::upper_bound(log.epochs, newest, {}, &RemoteEpoch::leader_epoch);
  if (later != log.epochs.end() && later->start < log.end) first = std::min(first, later->start);
  if (log.reused_epoch_start && *log.reused_epoch_start < log.end)
    first = std::min(first, *log.reused_epoch_start);
  return log.was_truncated ? std::min(first, log.end) : first;
}

}  // namespace

void trim(Manifest& manifest, base::Offset start) {
  if (start <= manifest.start) return;
  if (start >= manifest.end) return clear(manifest, start);
  manifest.start = start;
  std::erase_if(manifest.pages, [&](const Page& page) { return page.end <= start; });
  std::erase_if(manifest.tail, [&](const RemoteSegment& segment) { return segment.end <= start; });
  fit_epochs(manifest);
}

void clear(Manifest& manifest, base::Offset start) {
  manifest.start = manifest.end = start;
  manifest.epochs.clear();
  manifest.pages.clear();
  manifest.tail.clear();
}

std::shared_ptr<const Manifest> extended_to(Manifest manifest, base::Offset end) {
  if (manifest.tail.empty()) {
    clear(manifest, end);
  } else {
    manifest.end = manifest.tail.back().end = end;
  }
  return std::make_shared<const Manifest>(std::move(manifest));
}

bool append(Manifest& manifest, const RemoteSegment& segment, std::vector<RemoteEpoch> epochs) {
  if (segment.end <= manifest.end) return false;
  if (manifest.start == manifest.end) {
    manifest.start = std::max(manifest.start, segment.start);
  } else if (segment.start != manifest.end) {
    if (segment.start < manifest.end || manifest.tail.empty()) return false;
    manifest.tail.back().end = segment.start;
  }
  manifest.tail.reserve(manifest.tail.size() + 1);  // A leader keeps it, so it has no spare room.
  manifest.tail.push_back(segment);
  manifest.end = segment.end;
  manifest.epochs = std::move(epochs);
  fit_epochs(manifest);
  return true;
}

// The last entry always stays in the tail, where append() and cut() can change it.
bool spill(Manifest& manifest, const base::Uuid& page_id, std::size_t page_entries) {
  std::vector<RemoteSegment>& tail = manifest.tail;
  if (tail.size() <= page_entries) return false;
  const auto end = tail.begin() + static_cast<std::ptrdiff_t>(page_entries);
  manifest.pages.push_back(
      {.start = tail.front().start,
       .end = end->start,
       .id = page_id,
       .segments = std::make_shared<const std::vector<RemoteSegment>>(tail.begin(), end)});
  tail.erase(tail.begin(), end);
  return true;
}

void cut(Manifest& manifest, base::Offset end, const std::optional<RemoteSegment>& part) {
  const RemoteSegment* first_cut = manifest.find(std::max(end, manifest.start));
  if (first_cut == nullptr) return;
  const base::Offset whole_end = first_cut->start;
  while (!manifest.pages.empty() && manifest.pages.back().end >= whole_end) {
    manifest.tail = *manifest.pages.back().segments;
    manifest.pages.pop_back();
  }
  // The straddling segment may have been in the tail or in a later page, and is gone either way.
  std::erase_if(manifest.tail, [&](const RemoteSegment& segment) {
    return segment.end > whole_end || segment.end <= manifest.start;
  });
  if (part) manifest.tail.push_back(*part);
  manifest.end = part ? part->end : whole_end;
  if (manifest.end <= manifest.start) return clear(manifest, manifest.start);
  fit_epochs(manifest);
}

void replace(Manifest& manifest, const std::vector<RemoteSegment>& segments,
             const std::function<base::Uuid()>& next_id, std::size_t page_entries) {
  const base::Offset from = segments.front().start;
  const base::Offset until = segments.back().end;
  std::vector<Page>& pages = manifest.pages;
  auto first = std::ranges::upper_bound(pages, from, {}, &Page::end);
  const auto end = std::ranges::lower_bound(pages, until, {}, &Page::start);
  // Pages shrink when their segments are merged, and are joined here so that they stay few.
  if (first != pages.begin() && std::prev(first)->segments->size() < page_entries) --first;
  const bool reaches_tail = pages.empty() || until > pages.back().end;
  Manifest part;
  const auto take = [&](const std::vector<RemoteSegment>& entries) {
    for (const RemoteSegment& each : entries) {
      if (each.start < until && until <= each.end)
        part.tail.insert(part.tail.end(), segments.begin(), segments.end());
      if (each.end > manifest.start && (each.end <= from || each.start >= until))
        part.tail.push_back(each);
    }
  };
  for (auto page = first; page != end; ++page) take(*page->segments);
  if (reaches_tail) take(manifest.tail);
  while (part.tail.size() > page_entries) spill(part, next_id(), page_entries);
  part.tail.shrink_to_fit();
  if (reaches_tail) {
    manifest.tail = std::move(part.tail);
  } else {
    part.pages.push_back(
        {.start = part.tail.front().start,
         .end = part.tail.back().end,
         .id = next_id(),
         .segments = std::make_shared<const std::vector<RemoteSegment>>(part.tail)});
  }
  pages.insert(pages.erase(first, end), part.pages.begin(), part.pages.end());
}

void cut_at_time(Manifest& manifest, base::WallMs time) {
  manifest.discarded_from.reset();
  base::Offset end = manifest.start;
  manifest.for_each(manifest.start, [&](const RemoteSegment& segment) {
    if (segment.copied_ms <= time) end = segment.end;
    return segment.copied_ms <= time;
  });
  cut(manifest, end);
}

std::vector<std::string> dropped_keys(const Manifest& before, const Manifest& after,
                                      const PartitionKeys& keys, std::int64_t generation_min) {
  std::vector<std::string> dropped;
  const auto may_go = [&](const base::Uuid& id) {
    const auto stamp = stamp_of(id);
    return stamp && stamp->generation >= generation_min;
  };
  const auto drop_unless_kept = [&](const RemoteSegment& segment) {
    const RemoteSegment* kept = after.find(std::max(segment.start, after.start));
    if (segment.end <= before.start || (kept != nullptr && kept->id == segment.id)) return;
    if (!may_go(segment.id)) return;
    // Aiven's manifest goes first, because for its plugin that says that the segment exists.
    for (const KeyKind kind : {KeyKind::kSegmentManifest, KeyKind::kIndexes, KeyKind::kLog})
      dropped.push_back(keys.object(kind, segment.start, segment.id));
  };
  for (const Page& page : before.pages) {
    const auto kept = std::ranges::lower_bound(after.pages, page.start, {}, &Page::start);
    const bool is_kept = kept != after.pages.end() && kept->id == page.id;
    if (!is_kept || page.start < after.start)
      std::ranges::for_each(*page.segments, drop_unless_kept);
    if (!is_kept && may_go(page.id))
      dropped.push_back(keys.object(KeyKind::kPage, page.start, page.id));
  }
  std::ranges::for_each(before.tail, drop_unless_kept);
  return dropped;
}

Lineage compare_lineage(const Manifest& manifest, const LeaderLog& log) {
  const base::Offset different = first_different_offset(manifest, log);
  if (different < manifest.end && !MUTANT("tier-keeps-dead-branch"))
    return {.kind = Lineage::Kind::kDiverged, .offset = different};
  if (log.end < manifest.end) return {.kind = Lineage::Kind::kBehind};
  if (std::max(log.start, manifest.end) < log.local_start) return {.kind = Lineage::Kind::kGap};
  return {};
}

// These are the rules of broker/log/retention/retention_rules.h, without a copy of all entries.
base::Offset first_retained_remote(const Manifest& manifest, base::Offset start,
                                   const TotalRetention& retention) {
  manifest.for_each(start, [&](const RemoteSegment& segment) {
    const base::WallMs newest =
        segment.max_timestamp >= 0 ? segment.max_timestamp : segment.copied_ms;
    if (retention.ms < 0 || newest >= retention.now - retention.ms) return false;
    start = segment.end;
    return true;
  });
  if (retention.bytes < 0) return start;
  std::uint64_t size = retention.uncopied_bytes;
  manifest.for_each(start, [&](const RemoteSegment& segment) {
    size += segment.size;
    return true;
  });
  manifest.for_each(start, [&](const RemoteSegment& segment) {
    size -= segment.size;
    if (size < static_cast<std::uint64_t>(retention.bytes)) return false;
    start = segment.end;
    return true;
  });
  return start;
}

}  // namespace broker::tier
