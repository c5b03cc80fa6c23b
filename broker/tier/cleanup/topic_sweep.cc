#include "broker/tier/cleanup/topic_sweep.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "broker/tier/cleanup/limits.h"
#include "broker/tier/core/orphans.h"
#include "common/base/mutant.h"
#include "common/meta/tier/bucket.h"

namespace broker::tier {

io::Task<Swept<>> TopicSweep::run() {
  const std::string& prefix = context_.config.prefix;
  pass_ = {.generation = context_.image()->bucket()->generation};
  if (const auto read = co_await read_markers(); !read) co_return read;
  if (context_.generation_min() == 0) spared_folders_.clear();
  for (std::optional<std::string> after = ""; after;) {
    const auto listing =
        co_await context_.list({.prefix = prefix, .delimiter = "/", .start_after = *after});
    if (!listing) co_return std::unexpected(listing.error());
    for (const std::string& folder : listing->folders) {
      const auto topic = parse_topic_folder(prefix, folder);
      if (!topic) continue;
      if (const auto done = co_await visit(folder, *topic); is_interrupted(done)) co_return done;
    }
    after = listing->next;
  }
  context_.stats.deleted_topics = pass_.deleted_count;
  context_.stats.unknown_topics = pass_.unknown_count;
  // The topics of the remaining markers are gone from the bucket, or back in the metadata.
  std::vector<std::string> unused;
  unused.reserve(pass_.markers.size());
  for (const auto& [key, time] : std::exchange(pass_.markers, {})) unused.push_back(key);
  co_return co_await context_.remove(std::move(unused));
}

io::Task<Swept<>> TopicSweep::read_markers() {
  const std::string& prefix = context_.config.prefix;
  for (std::optional<std::string> after = ""; after;) {
    const auto listing =
        co_await context_.list({.prefix = AbsenceMarker::folder(prefix), .start_after = *after});
    if (!listing) co_return std::unexpected(listing.error());
    for (const io::ObjectInfo& object : listing->objects) {
      const auto marker = AbsenceMarker::parse(prefix, object.key);
      if (marker && marker->generation <= pass_.generation) {
        pass_.markers.emplace(object.key, object.modified_ms);
        if (marker->is_deleted) pass_.deleted.insert(marker->topic_id);
      }
    }
    after = listing->next;
  }
  co_return Swept<>();
}

io::Task<Swept<>> TopicSweep::visit(std::string folder, TopicFolder topic) {
  const config::TierConfig& config = context_.config;
  const meta::ImagePtr image = context_.image();
  if (image->topic(topic.topic_id) != nullptr) {
    foreign_folders_.erase(folder);
    spared_folders_.erase(folder);
    co_return Swept<>();
  }
  // A topic's restore fills its folder before the topic exists, and leaves it behind if it fails.
  const auto& restores = image->bucket()->topic_restores;
  const auto restore = std::ranges::find(restores, topic.topic_id, &meta::TopicRestore::topic_id);
  if (restore != restores.end() && restore->is_under_way()) co_return Swept<>();
  // The metadata forgets old deletions, but their markers stay.
  AbsenceMarker marker{pass_.generation, topic.topic_id, true};
  marker.is_deleted = image->deleted_tiered_topics().find(topic.topic_id) != nullptr ||
                      pass_.deleted.contains(topic.topic_id) || restore != restores.end() ||
                      MUTANT("tier-cleanup-trusts-old-metadata");
  const std::int64_t wait_ms =
      marker.is_deleted ? config.delete_delay_ms : config.backup_retention_ms;
  std::uint64_t& waiting_count = marker.is_deleted ? pass_.deleted_count : pass_.unknown_count;
  const base::Diag::Details details = {{"topic", topic.topic}, {"folder", folder}};

  if (auto found = pass_.markers.extract(marker.key(config.prefix))) {
    ++waiting_count;
    // At the first pass, this broker may not have heard of a new topic yet.
    if (!marker.is_deleted && !context_.may_delete_unknown(topic.topic, topic.topic_id))
      co_return Swept<>();
    if (!has_passed(wait_ms, found.mapped(), context_.bucket_time_ms())) co_return Swept<>();
    if (spared_folders_.contains(folder)) co_return Swept<>();
    const auto purged = co_await purge(folder, topic.topic_id);
    if (!purged) spared_folders_.erase(folder);
    if (!purged || spared_folders_.contains(folder)) co_return purged;
    context_.diag.info("tier", "The objects of a topic that no longer exists were deleted.",
                       details);
    --waiting_count;
    pass_.markers.insert(std::move(found));
    co_return Swept<>();
  }
  const auto is_ours = co_await has_our_objects(folder);
  if (!is_ours) co_return std::unexpected(is_ours.error());
  if (!*is_ours) co_return Swept<>();
  ++waiting_count;
  co_return co_await context_.put_empty(marker.key(config.prefix));
}

io::Task<Swept<bool>> TopicSweep::has_our_objects(std::string folder) {
  if (foreign_folders_.contains(folder)) co_return false;
  bool is_empty = true;
  for (std::optional<std::string> after = ""; after;) {
    const auto listing = co_await context_.list({.prefix = folder, .start_after = *after});
    if (!listing) co_return std::unexpected(listing.error());
    for (const io::ObjectInfo& object : listing->objects) {
      const auto key = parse_key(context_.config.prefix, object.key);
      if (key && origin_of(*key)) co_return true;
      is_empty = false;
    }
    after = listing->next;
  }
  if (!is_empty && foreign_folders_.size() < kForeignFoldersMax) foreign_folders_.insert(folder);
  co_return false;
}

// The manifests go first, so that an interrupted purge leaves none that names missing segments. A
// mirror or a restore can bring the topic's ID back.
io::Task<Swept<>> TopicSweep::purge(std::string folder, base::Uuid topic_id) {
  const auto aborted = co_await context_.abort_uploads(folder, context_.config.delete_delay_ms);
  if (is_interrupted(aborted)) co_return aborted;
  if (const auto done = co_await remove_objects(folder, topic_id, true); !done) co_return done;
  co_return co_await remove_objects(folder, topic_id, false);
}

io::Task<Swept<>> TopicSweep::remove_objects(std::string folder, base::Uuid topic_id,
                                             bool only_manifests) {
  for (std::optional<std::string> after = ""; after;) {
    const auto listing = co_await context_.list({.prefix = folder, .start_after = *after});
    if (!listing) co_return std::unexpected(listing.error());
    if (context_.image()->topic(topic_id) != nullptr) {
      co_return std::unexpected(SweepFailure::kInterrupted);
    }
    const std::int64_t generation_min = context_.generation_min();
    std::vector<std::string> keys;
    for (const io::ObjectInfo& object : listing->objects) {
      const auto key = parse_key(context_.config.prefix, object.key);
      if (!key || (only_manifests && key->kind != KeyKind::kManifest)) continue;
      const auto origin = origin_of(*key);
      if (!origin || origin->generation > pass_.generation) continue;
      if (origin->generation < generation_min) {
        spared_folders_.insert(folder);
      } else {
        keys.push_back(object.key);
      }
    }
    if (const auto removed = co_await context_.remove(std::move(keys)); !removed) co_return removed;
    after = listing->next;
  }
  co_return Swept<>();
}

}  // namespace broker::tier
