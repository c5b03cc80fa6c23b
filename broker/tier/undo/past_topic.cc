#include "broker/tier/undo/past_topic.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <utility>

#include "broker/tier/core/backup_defaults.h"
#include "common/base/return_if_error.h"
#include "common/meta/apply.h"
#include "common/text/when.h"

namespace broker::tier {
namespace {

// Returns a topic without an ID if the backup has no tiered one with that name.
PastTopic tiered_topic_in(const proto::Backup& backup, const std::string& name, const Node& node) {
  PastTopic found;
  for (const auto& topic : backup.metadata().topics()) {
    if (topic.name() != name) continue;
    meta::Configs configs;
    for (const auto& entry : topic.configs()) configs[entry.key()] = entry.value();
    if (!meta::enables_tiering(configs)) continue;
    found.topic = topic;
    keep_inherited_configs(backup, topic_defaults(*node.image(), node.broker_id, node.config.given),
                           found.topic);
  }
  for (const proto::BackupProgress& each : backup.progress()) {
    if (meta::from_proto(each.topic_id()) == found.id()) found.before = each;
  }
  return found;
}

class TopicSearch {
 public:
  TopicSearch(UndoContext& context, BucketCalls& calls, std::string name, base::WallMs time_ms)
      : context_(context), calls_(calls), name_(std::move(name)), time_ms_(time_ms) {}

  io::Task<CopyResult<PastTopic>> run() {
    const auto names = co_await calls_.list_backups(undo_limits::kBackupsMax);
    if (!names) co_return passing_undo_error(names.error().what);
    const std::vector<BackupName> earlier = backups_to_restore(*names, time_ms_);
    if (earlier.empty()) {
      co_return copy_error("The bucket has no backup from before that time." +
                           (names->empty() ? ""
                                           : " The oldest is from " +
                                                 text::format_when(names->back().time_ms) + "."));
    }
    auto before = co_await read_first_intact(earlier);
    CO_RETURN_IF_ERROR(before);
    if (before->generations.empty())
      co_return copy_error("The backups of that time cannot be read.");
    std::vector<BackupName> later;
    for (const BackupName& name : *names) {
      if (name.generation == earlier.front().generation && name.time_ms > time_ms_)
        later.push_back(name);
    }
    std::ranges::reverse(later);
    auto after = co_await read_first_intact(later);
    CO_RETURN_IF_ERROR(after);
    after->after.Swap(&after->before);
    auto chosen = co_await choose(std::move(*before), *after);
    CO_RETURN_IF_ERROR(chosen);
    if (after->previous_valid_ms > time_ms_ && after->backup_mark == chosen->backup_mark + 1) {
      chosen->after = chosen->before;
      co_return chosen;
    }
    // The first later backup may have asked for the ends before the time.
    std::erase_if(later, [&](const BackupName& name) { return name.time_ms <= after->backup_ms; });
    const auto second = co_await read_first_intact(later);
    CO_RETURN_IF_ERROR(second);
    chosen->after = second->id() == chosen->id() ? second->before : proto::BackupProgress();
    co_return chosen;
  }

 private:
  // The result has no generations if none of them can be read.
  io::Task<CopyResult<PastTopic>> read_first_intact(std::vector<BackupName> names) {
    for (const BackupName& name : names) {
      const auto read = co_await calls_.read_backup(backup_key(context_.prefix, name));
      if (!read) co_return passing_undo_error(read.error().what);
      if (!*read) continue;
      PastTopic found = tiered_topic_in(**read, name_, calls_.node());
      found.backup_ms = name.time_ms;
      found.backup_mark = (*read)->mark();
      found.previous_valid_ms = (*read)->previous_valid_ms();
      for (const auto& each : ancestors_after_restore(**read, name, time_ms_))
        found.generations.push_back({.generation = each.generation(), .until_ms = each.until_ms()});
      co_return found;
    }
    co_return PastTopic();
  }

  io::Task<CopyResult<PastTopic>> choose(PastTopic before, PastTopic after) {
    if (after.id() == before.id()) {
      before.after = after.after;
    } else if (!after.id().is_zero()) {
      // Old timestamps in a later topic of the same name must not hide the earlier topic.
      const auto existed = co_await had_records(&after, 0, !before.id().is_zero());
      CO_RETURN_IF_ERROR(existed);
      if (*existed) co_return after;
    }
    if (before.id().is_zero()) {
      co_return copy_error(
          "No tiered topic had the name " + name_ + " at that time, according to the backup of " +
          text::format_when(before.backup_ms) + ". Choose a time before the accident.");
    }
    const auto count = co_await count_partitions(before.id());
    CO_RETURN_IF_ERROR(count);
    const std::int32_t known = before.topic.partitions();
    before.topic.set_partitions(std::max(*count, before.after.partitions_size()));
    const auto had_grown = co_await had_records(&before, known, false);
    CO_RETURN_IF_ERROR(had_grown);
    if (!*had_grown) before.topic.set_partitions(known);
    co_return before;
  }

  // Returns whether a partition from `first` on had records at the time, or may have had some.
  io::Task<CopyResult<bool>> had_records(const PastTopic* topic, std::int32_t first,
                                         bool needs_upload) {
    for (std::int32_t index = first; index < topic->topic.partitions(); ++index) {
      PastQuery query = topic->query(index);
      query.end_max = PastQuery().end_max;  // It is still that of the first later backup.
      const auto past = co_await find_past_partition(&context_, std::move(query));
      CO_RETURN_IF_ERROR(past);
      const Manifest& manifest = past->manifest;
      if (manifest.name.sequence > 0 && manifest.written_ms <= time_ms_) co_return true;
      if (needs_upload) continue;
      const bool was_written =
          index < topic->after.partitions_size() && topic->after.partitions(index).end() > 0;
      if (manifest.end > base::Offset(0) || !past->missing.empty() ||
          (was_written && past->end != PastPartition::End::kExact))
        co_return true;
    }
    co_return false;
  }

  // Counts the partitions up to the last one that has a folder.
  io::Task<CopyResult<std::int32_t>> count_partitions(base::Uuid id) {
    const std::string folder = topic_folder(context_.prefix, name_, id);
    std::int32_t count = 0;
    for (std::optional<std::string> next = ""; next;) {
      const auto listed =
          co_await io::list_objects(context_.services.store, context_.services.home,
                                    {.prefix = folder, .delimiter = "/", .start_after = *next});
      if (!listed) co_return from_store(listed.error());
      for (const std::string& each : listed->folders) {
        std::int32_t index = -1;
        std::from_chars(each.data() + folder.size(), each.data() + each.size(), index);
        if (index < undo_limits::kPartitionsMax) count = std::max(count, index + 1);
      }
      next = listed->next;
    }
    co_return count;
  }

  UndoContext& context_;
  BucketCalls& calls_;
  const std::string name_;
  const base::WallMs time_ms_;
};

}  // namespace

base::Uuid PastTopic::id() const { return meta::from_proto(topic.topic_id()); }

PastQuery PastTopic::query(std::int32_t partition) const {
  PastQuery query{.origin = {.topic = topic.name(), .topic_id = id(), .partition = partition},
                  .generations = generations};
  if (partition < before.partitions_size()) {
    query.start_min = base::Offset(before.partitions(partition).start());
    query.end_min = base::Offset(before.partitions(partition).end());
  }
  if (partition < after.partitions_size() && after.partitions(partition).has_end())
    query.end_max = base::Offset(after.partitions(partition).end());
  return query;
}

io::Task<CopyResult<PastTopic>> find_past_topic(UndoContext* context, BucketCalls* calls,
                                                std::string name, base::WallMs time_ms) {
  TopicSearch search(*context, *calls, std::move(name), time_ms);
  co_return co_await context->insist([&] { return search.run(); });
}

}  // namespace broker::tier
