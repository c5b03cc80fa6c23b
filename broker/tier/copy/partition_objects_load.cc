// How the manifests of a partition are found and read, and compared with its other objects.
#include <algorithm>

#include "broker/tier/copy/limits.h"
#include "broker/tier/copy/partition_objects.h"
#include "broker/tier/core/manifest_edits.h"
#include "common/io/task_scope.h"

namespace broker::tier {
namespace {

// Fills in the pages that `known` has, and returns the others.
std::vector<Page*> share_pages(Manifest& manifest, const Manifest* known) {
  std::vector<Page*> missing;
  for (Page& page : manifest.pages) {
    if (known != nullptr) {
      const auto same = std::ranges::lower_bound(known->pages, page.start, {}, &Page::start);
      if (same != known->pages.end() && same->id == page.id) page.segments = same->segments;
    }
    if (page.segments == nullptr) missing.push_back(&page);
  }
  return missing;
}

}  // namespace

io::Task<CopyResult<PartitionObjects::Loaded>> PartitionObjects::load(
    std::vector<meta::BucketAncestor> generations, std::shared_ptr<const Manifest> known) {
  Loaded loaded;
  std::vector<ManifestName> found;  // They have one generation, and the newest comes first.
  base::WallMs until_ms = 0;
  for (std::optional<std::string> next = ""; next && (found.empty() || until_ms != 0);) {
    auto listed = co_await list_names(
        *next, next->empty() ? kManifestNamesListed : io::ListObjects::kLimitMax);
    if (!listed) co_return std::unexpected(listed.error());
    next = std::move(listed->next);
    for (const ManifestName& name : listed->names) {
      if (!found.empty() && name.generation != found.front().generation) {
        next.reset();
        break;
      }
      const auto counted =
          std::ranges::find(generations, name.generation, &meta::BucketAncestor::generation);
      if (name.is_claim() || counted == generations.end()) continue;
      found.push_back(name);
      until_ms = counted->until_ms;
    }
    if (loaded.names.empty()) loaded.names = std::move(listed->names);
    if (generations.empty()) break;
  }
  if (!found.empty() && until_ms == 0 && known != nullptr && known->name == found.front()) {
    loaded.manifest = std::move(known);
    co_return loaded;
  }
  CopyResult<Manifest> manifest =
      Manifest{.topic_id = origin_.topic_id, .partition = origin_.partition};
  if (until_ms != 0) {
    manifest = co_await read_manifest_at(found, until_ms);
  } else if (!found.empty()) {
    manifest = co_await read_manifest(found.front());
  }
  if (!manifest) co_return std::unexpected(manifest.error());
  const auto read = co_await read_pages(share_pages(*manifest, known.get()));
  if (!read) co_return std::unexpected(read.error());
  if (until_ms != 0) {
    loaded.is_newest = manifest->name == found.front() && manifest->written_ms <= until_ms;
    if (manifest->written_ms > until_ms) cut_at_time(*manifest, until_ms);
  }
  loaded.manifest = std::make_shared<const Manifest>(std::move(*manifest));
  co_return loaded;
}

// A copy of the bucket has new times of modification, so the search reads the manifests' own.
io::Task<CopyResult<Manifest>> PartitionObjects::read_manifest_at(std::vector<ManifestName> names,
                                                                  base::WallMs time) {
  const CopyResult<Manifest> newest = co_await read_manifest(names.front());
  if (newest ? newest->written_ms <= time : !newest.error().is_lost_object()) co_return newest;
  CopyResult<Manifest> after = newest;
  std::optional<Manifest> before;
  for (std::size_t low = 1, high = names.size(); low < high;) {
    const std::size_t middle = low + ((high - low) / 2);
    auto read = co_await read_manifest(names[middle]);
    // Damage may have happened on the way, and must not lead to another manifest then.
    for (int attempt = 1; attempt < kLossConfirmations && !read && read.error().is_damaged_object;
         ++attempt)
      read = co_await read_manifest(names[middle]);
    if (!read) {
      if (!read.error().is_lost_object()) co_return read;
      names.erase(names.begin() + static_cast<std::ptrdiff_t>(middle));
      --high;
    } else if (read->written_ms > time) {
      after = std::move(read);
      low = middle + 1;
    } else {
      before = std::move(*read);
      high = middle;
    }
  }
  if (!after) co_return after;
  Manifest chosen = before && was_current_at(*before, *after, time) ? *before : *after;
  // A failover has kept the records that a resync was about to discard.
  const auto has_kept = [&](const CopyResult<Manifest>& later) {
    return later && !later->discarded_from && later->cut_ms == chosen.cut_ms &&
           later->end >= chosen.end && later->start < chosen.end;
  };
  if (has_kept(after) || has_kept(newest)) chosen.discarded_from.reset();
  // The segments that were deleted later may have been kept for a shorter time than the manifest.
  base::Offset kept_from = std::min(chosen.end, newest ? newest->start : after->start);
  if (kept_from <= chosen.start) co_return chosen;
  const auto listed = co_await list_segments(base::Offset(0), [&](const ParsedKey& key, auto) {
    if (key.kind != KeyKind::kLog) return true;
    kept_from = std::min(kept_from, key.start);
    return false;
  });
  if (!listed) co_return std::unexpected(listed.error());
  trim(chosen, kept_from);
  co_return chosen;
}

io::Task<CopyResult<bool>> PartitionObjects::lacks_later_manifest(
    std::shared_ptr<const Manifest> manifest, std::vector<meta::BucketAncestor> generations) {
  bool lacks = false;
  const auto listed = co_await list_segments(manifest->end, [&](const ParsedKey& key, auto) {
    const auto stamp = stamp_of(key.id);
    lacks =
        stamp && proves_later_manifest(*stamp, manifest->name) &&
        std::ranges::count(generations, stamp->generation, &meta::BucketAncestor::generation) > 0;
    return !lacks;
  });
  if (!listed) co_return std::unexpected(listed.error());
  co_return lacks;
}

io::Task<CopyResult<SegmentCensus>> PartitionObjects::take_census(
    std::shared_ptr<const Manifest> manifest) {
  SegmentCensus census(*manifest);
  if (const RemoteSegment* first = manifest->find(manifest->start)) {
    const auto listed = co_await list_segments(first->start, [&](const ParsedKey& key, auto size) {
      census.add(key, size);
      return key.start < manifest->end;
    });
    if (!listed) co_return std::unexpected(listed.error());
  }
  co_return census;
}

io::Task<CopyResult<>> PartitionObjects::list_segments(
    base::Offset from, std::function<bool(const ParsedKey& key, std::uint64_t size)> visit) {
  // Every offset has a leading zero, so the manifests are not listed.
  for (std::optional<std::string> next = keys_.before(from); next;) {
    io::ListObjects request{
        .prefix = keys_.folder() + "0", .start_after = *next, .is_urgent = is_urgent_};
    auto listed = co_await io::list_objects(services_.store, services_.home, std::move(request));
    if (!listed) co_return from_store(listed.error());
    for (const io::ObjectInfo& object : listed->objects) {
      const auto key = parse_key(prefix_, object.key);
      if (key && !visit(*key, object.size)) co_return CopyResult<>();
    }
    next = std::move(listed->next);
  }
  co_return CopyResult<>();
}

io::Task<CopyResult<PartitionObjects::Names>> PartitionObjects::list_names(std::string start_after,
                                                                           std::size_t limit) {
  io::ListObjects request{.prefix = keys_.manifests_folder(),
                          .start_after = std::move(start_after),
                          .limit = limit,
                          .is_urgent = is_urgent_};
  auto listed = co_await io::list_objects(services_.store, services_.home, std::move(request));
  if (!listed) co_return from_store(listed.error());
  Names names{.next = std::move(listed->next)};
  for (const io::ObjectInfo& object : listed->objects) {
    if (const auto key = parse_key(prefix_, object.key)) names.names.push_back(key->name);
  }
  co_return names;
}

io::Task<CopyResult<std::optional<ManifestName>>> PartitionObjects::newest_name() {
  // Only keys that someone else has put into the folder make this go on.
  for (std::optional<std::string> next = ""; next;) {
    auto listed = co_await list_names(*next, next->empty() ? 1 : io::ListObjects::kLimitMax);
    if (!listed) co_return std::unexpected(listed.error());
    if (!listed->names.empty()) co_return listed->names.front();
    next = std::move(listed->next);
  }
  co_return std::nullopt;
}

io::Task<CopyResult<Manifest>> PartitionObjects::read_manifest(ManifestName name) {
  const std::string key = keys_.manifest(name);
  const auto bytes = co_await get({.key = key, .bytes_max = kManifestBytesMax});
  if (!bytes) co_return std::unexpected(bytes.error());
  auto manifest = decode_manifest(*bytes);
  if (!manifest) co_return unreadable_object(key, manifest.error());
  if (manifest->name != name || manifest->topic_id != origin_.topic_id ||
      manifest->partition != origin_.partition)
    co_return unreadable_object(key, "it was written under another key");
  co_return std::move(*manifest);
}

io::Task<CopyResult<>> PartitionObjects::read_pages(std::vector<Page*> pages) {
  for (std::size_t first = 0; first < pages.size(); first += kPageReadsMax) {
    std::vector<CopyResult<>> results(std::min(kPageReadsMax, pages.size() - first));
    io::TaskScope reads;
    for (std::size_t i = 0; i < results.size(); ++i)
      reads.spawn(read_page(*pages[first + i], results[i]));
    co_await reads.join();
    for (const CopyResult<>& result : results) {
      if (!result) co_return result;
    }
  }
  co_return CopyResult<>();
}

io::Task<void> PartitionObjects::read_page(Page& page, CopyResult<>& result) {
  const std::string key = keys_.object(KeyKind::kPage, page.start, page.id);
  const auto bytes = co_await get({.key = key, .bytes_max = kManifestBytesMax});
  if (!bytes) {
    result = std::unexpected(bytes.error());
  } else if (auto segments = decode_page(*bytes, page)) {
    page.segments = std::make_shared<const std::vector<RemoteSegment>>(std::move(*segments));
  } else {
    result = unreadable_object(key, segments.error());
  }
}

}  // namespace broker::tier
