#include "broker/tier/cleanup/orphan_sweep.h"

#include <algorithm>
#include <charconv>
#include <iterator>
#include <memory>
#include <utility>

#include "broker/tier/backup/prefix_history.h"
#include "broker/tier/cleanup/limits.h"
#include "broker/tier/core/orphans.h"
#include "common/io/task_scope.h"
#include "common/meta/tier/bucket.h"

namespace broker::tier {

io::Task<Swept<>> OrphanSweep::run() {
  for (bool has_more = true; has_more;) {
    const auto listing = co_await context_.list(
        {.prefix = context_.config.prefix, .delimiter = "/", .start_after = start_after_});
    if (!listing) co_return std::unexpected(listing.error());
    for (const std::string& folder : listing->folders) {
      if (const auto done = co_await visit(folder); is_interrupted(done)) co_return done;
      start_after_ = io::after_folder(folder);
    }
    has_more = listing->next.has_value();
    if (has_more) start_after_ = *listing->next;
  }
  if (const auto done = co_await delete_suspects(0); !done) co_return done;
  start_after_.clear();
  folder_.clear();
  co_return Swept<>();
}

io::Task<Swept<>> OrphanSweep::visit(std::string folder) {
  const config::TierConfig& config = context_.config;
  const auto name = parse_topic_folder(config.prefix, folder);
  const meta::TopicPtr topic = name ? context_.image()->topic_ptr(name->topic_id) : nullptr;
  if (topic == nullptr) co_return Swept<>();
  if (std::exchange(folder_, folder) != folder) next_partition_ = 0;
  for (; std::cmp_less(next_partition_, topic->partitions.size()); ++next_partition_) {
    if (const auto done = co_await delete_suspects(kWaitingOrphansMax); !done) co_return done;
    const PartitionKeys partition(config.prefix, name->topic, topic->id, next_partition_);
    auto keys = co_await find_orphans(partition);
    if (!keys && keys.error() == SweepFailure::kInterrupted) {
      co_return std::unexpected(keys.error());
    }
    if (!keys || keys->empty()) continue;
    suspect_count_ += keys->size();
    const base::Instant due = context_.executor.now() + span_of(config.delete_grace_ms);
    suspects_.push_back({partition, std::move(*keys), due});
  }
  if (const auto done = co_await delete_unrestored(folder, topic); is_interrupted(done))
    co_return done;
  co_return co_await context_.abort_uploads(folder, config.orphan_grace_ms);
}

// The backup may be older than some partitions, or than the topic's tiering.
io::Task<Swept<>> OrphanSweep::delete_unrestored(std::string folder, meta::TopicPtr topic) {
  const meta::ImagePtr image = context_.image();
  if (image->bucket()->ancestors.empty() || context_.generation_min() > 0) co_return Swept<>();
  // A cluster that has taken its prefix back has earlier generations of its own.
  const std::int64_t generation = generations_of(*image->bucket(), false).back().generation;
  if (topic->tier.restored_epoch == base::LeaderEpoch(0)) {
    co_return co_await delete_earlier_generations(folder, generation);
  }
  for (std::optional<std::string> after = ""; after;) {
    const auto listing =
        co_await context_.list({.prefix = folder, .delimiter = "/", .start_after = *after});
    if (!listing) co_return std::unexpected(listing.error());
    const meta::TopicPtr now = context_.image()->topic_ptr(topic->id);
    for (const std::string& partition : listing->folders) {
      std::size_t index = 0;
      std::from_chars(partition.data() + folder.size(), partition.data() + partition.size(), index);
      if (now == nullptr || index < now->partitions.size()) continue;
      const auto done = co_await delete_earlier_generations(partition, generation);
      if (!done) co_return done;
    }
    after = listing->next;
  }
  co_return Swept<>();
}

io::Task<Swept<>> OrphanSweep::delete_earlier_generations(std::string folder,
                                                          std::int64_t generation) {
  std::size_t count = 0;
  for (std::optional<std::string> after = ""; after;) {
    const auto listing = co_await context_.list({.prefix = folder, .start_after = *after});
    if (!listing) co_return std::unexpected(listing.error());
    std::vector<std::string> keys;
    for (const io::ObjectInfo& object : listing->objects) {
      const auto key = parse_key(context_.config.prefix, object.key);
      const auto origin = key ? origin_of(*key) : std::nullopt;
      if (!origin || origin->generation >= generation) continue;
      if (keys.empty() && !context_.may_delete_unknown(key->topic, key->topic_id))
        co_return Swept<>();
      keys.push_back(object.key);
    }
    count += keys.size();
    if (const auto removed = co_await context_.remove(std::move(keys)); !removed) co_return removed;
    after = listing->next;
  }
  if (count > 0) {
    context_.diag.warn("tier", "Objects that the last restore did not bring back were deleted.",
                       {{"folder", folder}, {"objects", std::to_string(count)}});
  }
  co_return Swept<>();
}

io::Task<Swept<>> OrphanSweep::delete_suspects(std::size_t count_max) {
  while (!suspects_.empty()) {
    const Suspects& first = suspects_.front();
    if (first.due > context_.executor.now()) {
      if (suspect_count_ <= count_max) break;
      co_await io::pause_until(context_.executor, first.due);
    }
    const auto again = co_await find_orphans(first.partition);
    if (!again && again.error() == SweepFailure::kInterrupted) {
      co_return std::unexpected(again.error());
    }
    std::vector<std::string> keys;
    if (again) std::ranges::set_intersection(first.keys, *again, std::back_inserter(keys));
    const auto removed = co_await context_.remove(std::move(keys));
    if (is_interrupted(removed)) co_return removed;
    suspect_count_ -= first.keys.size();
    suspects_.pop_front();
  }
  co_return Swept<>();
}

io::Task<Swept<std::vector<std::string>>> OrphanSweep::find_orphans(PartitionKeys partition) {
  const config::TierConfig& config = context_.config;
  std::vector<std::string> orphans;
  const auto top = co_await context_.list({.prefix = partition.manifests_folder(), .limit = 1});
  if (!top) co_return std::unexpected(top.error());
  if (top->objects.empty()) co_return orphans;
  // Below a claim, it is not known yet which manifest the new leader builds on.
  const auto newest = parse_key(config.prefix, top->objects.front().key);
  const meta::ImagePtr image = context_.image();
  const meta::Bucket& bucket = *image->bucket();
  if (!newest || newest->kind != KeyKind::kManifest ||
      newest->name.generation != bucket.generation) {
    co_return orphans;
  }
  const auto manifest = co_await read_manifest(partition, newest->name);
  if (!manifest) co_return std::unexpected(manifest.error());
  if (manifest->cut_ms != 0 &&
      !has_passed(config.backup_retention_ms, manifest->cut_ms, context_.bucket_time_ms()))
    co_return orphans;
  std::vector<OrphanRule> rules = {OrphanRule(*manifest, context_.generation_min())};
  if (config.deleted_retention_ms > config.delete_grace_ms) {
    const auto oldest = co_await oldest_kept(partition, bucket.generation);
    if (!oldest) co_return std::unexpected(oldest.error());
    if (oldest->empty()) co_return orphans;
    for (const ManifestName& name : *oldest) {
      if (name == newest->name) continue;
      const auto earlier = co_await read_manifest(partition, name);
      if (!earlier) co_return std::unexpected(earlier.error());
      rules.emplace_back(*earlier, context_.generation_min());
    }
  }
  for (std::optional<std::string> after = ""; after && orphans.size() < kWaitingOrphansMax;) {
    const auto listing =
        co_await context_.list({.prefix = partition.folder(), .start_after = *after});
    if (!listing) co_return std::unexpected(listing.error());
    for (const io::ObjectInfo& object : listing->objects) {
      const auto key = parse_key(config.prefix, object.key);
      const auto is_orphan = [&](const OrphanRule& rule) { return rule.is_orphan(*key); };
      if (key && std::ranges::all_of(rules, is_orphan) &&
          has_passed(config.orphan_grace_ms, object.modified_ms, context_.bucket_time_ms())) {
        orphans.push_back(object.key);
      }
    }
    after = listing->next;
  }
  std::ranges::sort(orphans);
  co_return orphans;
}

io::Task<Swept<std::vector<ManifestName>>> OrphanSweep::oldest_kept(PartitionKeys partition,
                                                                    std::int64_t generation) {
  std::vector<ManifestName> names;
  for (std::optional<std::string> after = ""; after;) {
    const auto listing = co_await context_.list(
        {.prefix = partition.generation_prefix(generation), .start_after = *after});
    if (!listing) co_return std::unexpected(listing.error());
    for (const io::ObjectInfo& object : listing->objects) {
      const auto key = parse_key(context_.config.prefix, object.key);
      if (!key || key->kind != KeyKind::kManifest) continue;
      if (names.size() == 2) names.erase(names.begin());
      names.push_back(key->name);
      if (has_passed(context_.config.deleted_retention_ms, object.modified_ms,
                     context_.bucket_time_ms()))
        co_return names;
    }
    after = listing->next;
  }
  co_return std::vector<ManifestName>();
}

io::Task<Swept<Manifest>> OrphanSweep::read_manifest(PartitionKeys partition, ManifestName name) {
  const auto unreadable = [this](const std::string& key, const std::string& why) {
    return context_.skip("The object " + key + " cannot be read because " + why);
  };
  const std::string key = partition.manifest(name);
  const auto bytes = co_await context_.get(key, kManifestBytesMax);
  if (!bytes) co_return std::unexpected(bytes.error());
  auto manifest = decode_manifest(*bytes);
  if (!manifest) co_return unreadable(key, manifest.error());
  if (manifest->name != name) co_return unreadable(key, "it has the name of another manifest.");
  for (Page& page : manifest->pages) {
    const std::string page_key = partition.object(KeyKind::kPage, page.start, page.id);
    const auto page_bytes = co_await context_.get(page_key, kManifestBytesMax);
    if (!page_bytes) co_return std::unexpected(page_bytes.error());
    auto segments = decode_page(*page_bytes, page);
    if (!segments) co_return unreadable(page_key, segments.error());
    page.segments = std::make_shared<const std::vector<RemoteSegment>>(std::move(*segments));
  }
  co_return std::move(*manifest);
}

}  // namespace broker::tier
