#include "broker/tier/audit/manifest_rebuild.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "broker/tier/audit/limits.h"
#include "broker/tier/audit/segment_audit.h"
#include "broker/tier/core/manifest_edits.h"
#include "broker/tier/core/orphans.h"
#include "common/base/return_if_error.h"
#include "common/record/batch_view.h"

namespace broker::tier::audit {

io::Task<CopyResult<ManifestRebuild::Plan>> ManifestRebuild::write() {
  const Services& services = view_.services;
  Ownership command(services.clock);
  command.grant(base::Instant::max());
  PartitionObjects writer({services.store, services.home, command}, view_.options.prefix,
                          view_.origin);
  const std::int64_t generation = expected_.generations.front().generation;
  const Inventory before = take_inventory();
  const auto name = rebuilt_name(before.newest_used, generation, services.random.next());
  if (!name) co_return copy_error("No name is left for another manifest in this leader epoch.");
  const ManifestName claim{.generation = generation, .leader_epoch = name->leader_epoch + 1};
  if (before.newest_claim < claim) CO_RETURN_IF_ERROR(co_await writer.write_claim(claim));

  co_await view_.folder.read(view_.keys().folder());
  auto planned = co_await plan();
  CO_RETURN_IF_ERROR(planned);
  if (take_inventory().newest_used >= *name ||
      (!planned->holes.empty() && !view_.options.accepts_holes))
    co_return copy_error("The partition's objects have changed during the rebuild.");
  const auto manifest = std::make_shared<const Manifest>(manifest_of(*planned, *name));
  CO_RETURN_IF_ERROR(co_await writer.write_manifest(manifest));
  co_return planned;
}

io::Task<CopyResult<ManifestRebuild::Plan>> ManifestRebuild::plan() {
  Inventory inventory = take_inventory();
  const Manifest earlier = co_await read_last_manifest(inventory.manifests);
  std::erase_if(inventory.segments,
                [&](const Stored& each) { return stamp_of(each.id) <= earlier.name; });
  std::vector<Upload> later;
  std::vector<Stored> undescribed;
  co_await for_each_index(inventory.segments.size(), kSegmentsAtOnce, [&](std::size_t i) {
    return describe(inventory.segments[i], later, undescribed);
  });
  std::vector<Upload> listed = co_await listed_uploads(earlier);
  const SegmentChain chain(earlier.start, std::move(listed), std::move(later));

  std::vector<RemoteEpoch> epochs = earlier.epochs;
  ManifestName newest = earlier.name;
  if (const Upload* last = chain.last(); last != nullptr && stamp_of(last->entry.id) > newest) {
    newest = *stamp_of(last->entry.id);
    SegmentDescription description{.entry = last->entry};
    if (!co_await read_indexes(description) || description.entry != last->entry)
      co_return unreadable_object(view_.keys().indexes(last->entry), "a second read has failed");
    epochs = std::move(description.epochs);
  }
  OffsetRange expected = expected_.copied.value_or(OffsetRange());
  if (earlier.cut_ms >= expected_.backup_ms) expected = {};
  // An upload that was not finished looks like a segment that was not copied whole.
  for (const Stored& each : undescribed) {
    const ManifestName stamp = *stamp_of(each.id);
    if (stamp > newest && counts(stamp.generation, INT64_MAX) && each.start.value() < INT64_MAX)
      expected.end = std::max(expected.end, each.start + 1);
  }
  auto planned = co_await plan_of(chain.finish(epochs, expected), epochs);
  // A leader uploads nothing until it has settled a resync.
  if (planned && newest == earlier.name) planned->discarded_from = earlier.discarded_from;
  co_return planned;
}

io::Task<CopyResult<ManifestRebuild::Plan>> ManifestRebuild::plan_of(
    SegmentChain::Result chain, std::vector<RemoteEpoch> epochs) {
  if (view_.folder.failure()) co_return from_store(*view_.folder.failure());
  Plan plan{.start = chain.start, .epochs = std::move(epochs), .holes = std::move(chain.holes)};
  for (const SegmentChain::Link& link : chain.links) {
    CopyResult<RemoteSegment> entry = link.upload.entry;
    if (link.end < entry->end) entry = co_await view_.objects.first_part(*entry, link.end);
    CO_RETURN_IF_ERROR(entry);
    plan.segments.push_back(*entry);
  }

  co_return plan;
}

ManifestRebuild::Inventory ManifestRebuild::take_inventory() const {
  Inventory inventory;
  for (const io::ObjectInfo& object : view_.folder.objects()) {
    const auto key = parse_key(view_.options.prefix, object.key);
    const auto origin = key ? origin_of(*key) : std::nullopt;
    if (!origin || !counts(origin->generation, 0)) continue;
    ManifestName& newest = origin->is_claim() ? inventory.newest_claim : inventory.newest_used;
    newest = std::max(newest, *origin);
    if (key->kind == KeyKind::kManifest) inventory.manifests.push_back(*origin);
    const Stored segment{key->start, key->id};
    const bool is_known = !inventory.segments.empty() && inventory.segments.back() == segment;
    if (key->kind < KeyKind::kPage && !is_known) inventory.segments.push_back(segment);
  }
  return inventory;
}

bool ManifestRebuild::counts(std::int64_t generation, base::WallMs time) const {
  return std::ranges::any_of(expected_.generations, [&](const meta::BucketAncestor& each) {
    return each.generation == generation && (each.until_ms == 0 || time <= each.until_ms);
  });
}

// Returns an empty manifest if none can be read. One that was rebuilt, or has inherited a hole,
// would hide the segments that have arrived since.
io::Task<Manifest> ManifestRebuild::read_last_manifest(std::vector<ManifestName> names) {
  for (const ManifestName& name : names) {
    if (name.sequence >= kRebuiltSequenceMin) continue;
    auto manifest = co_await view_.objects.read_manifest(name);
    if (!manifest || !counts(name.generation, manifest->written_ms)) continue;
    std::vector<Page*> pages;
    pages.reserve(manifest->pages.size());
    for (Page& page : manifest->pages) pages.push_back(&page);
    if (!co_await view_.objects.read_pages(std::move(pages))) continue;
    bool has_hole = false;
    manifest->for_each(manifest->start, [&](const RemoteSegment& entry) {
      has_hole = is_hole(entry);
      return !has_hole;
    });
    if (!has_hole) co_return std::move(*manifest);
  }
  co_return Manifest();
}

io::Task<std::vector<Upload>> ManifestRebuild::listed_uploads(const Manifest& manifest) {
  std::vector<Upload> uploads;
  manifest.for_each(manifest.start, [&](const RemoteSegment& entry) {
    uploads.push_back(
        {.entry = entry, .epochs = epochs_within(manifest.epochs, {entry.start, entry.end})});
    return true;
  });
  for (Upload& upload : uploads) upload.is_whole = !co_await check_presence(view_, upload.entry);
  co_return uploads;
}

io::Task<void> ManifestRebuild::describe(Stored segment, std::vector<Upload>& uploads,
                                         std::vector<Stored>& undescribed) {
  Upload upload;
  if (const auto known = described_.find(segment); known != described_.end()) {
    upload = known->second;
  } else if (auto read = co_await read_description(view_, segment.start, segment.id)) {
    upload.is_whole = co_await read_indexes(*read);
    if (upload.is_whole) co_await correct_end(view_, *read);
    upload.entry = read->entry;
    upload.is_merged = read->is_merged;
    upload.epochs = epochs_within(read->epochs, {read->entry.start, read->entry.end});
    if (upload.is_whole && !view_.folder.failure()) described_.emplace(segment, upload);
  } else {
    undescribed.push_back(segment);
    co_return;
  }
  // A description has no checksum, so a longer object also speaks against it.
  if (co_await check_presence(view_, upload.entry) ||
      co_await view_.folder.size_of(view_.keys().log(upload.entry)) != upload.entry.size)
    upload.is_whole = false;
  if (counts(stamp_of(segment.id)->generation, upload.entry.copied_ms))
    uploads.push_back(std::move(upload));
}

io::Task<bool> ManifestRebuild::read_indexes(SegmentDescription& description) {
  const auto object = co_await view_.get({.key = view_.keys().indexes(description.entry)});
  co_return object.has_value() && add_indexes(description, object->bytes).has_value();
}

Manifest ManifestRebuild::manifest_of(const Plan& plan, const ManifestName& name) const {
  const base::WallMs now = view_.services.clock.wall_ms();
  // As after a cut, the cleanup keeps whatever this leaves out for the backup retention.
  Manifest manifest{.name = name,
                    .topic_id = view_.origin.topic_id,
                    .partition = view_.origin.partition,
                    .written_ms = now,
                    .cut_ms = std::max(now, expected_.backup_ms),
                    .start = plan.start,
                    .end = plan.start,
                    .discarded_from = plan.discarded_from};
  // The cluster may still have brokers of release 7cd35a5.
  if (manifest.discarded_from) manifest.written_ms = manifest.cut_ms;
  const auto next_id = [&] {
    return stamped_id(name, static_cast<std::uint32_t>(view_.services.random.next()));
  };
  std::vector<RemoteSegment> entries = plan.segments;
  entries.reserve(entries.size() + plan.holes.size());
  for (const OffsetRange& hole : plan.holes) {
    // It expires with the segment after it, and belongs to every time that has the one before it.
    const auto next = std::ranges::lower_bound(plan.segments, hole.end, {}, &RemoteSegment::start);
    const bool has_timestamp = next != plan.segments.end() && next->max_timestamp >= 0;
    entries.push_back({.start = hole.start,
                       .end = hole.end,
                       .id = next_id(),
                       .size = record::kHeaderSize,
                       .max_timestamp = has_timestamp ? next->max_timestamp : now,
                       .copied_ms = next == plan.segments.begin() ? 0 : (next - 1)->copied_ms});
  }
  std::ranges::sort(entries, {}, &RemoteSegment::start);
  for (const RemoteSegment& entry : entries) {
    append(manifest, entry, &entry == &entries.back() ? plan.epochs : std::vector<RemoteEpoch>());
    spill(manifest, next_id(), kPageEntries);
  }
  return manifest;
}

}  // namespace broker::tier::audit
