#include "broker/tier/backup/backup_writer.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "broker/tier/backup/leader_offsets.h"
#include "broker/tier/backup/prefix_history.h"
#include "broker/tier/core/backup_comparison.h"
#include "broker/tier/core/backup_defaults.h"
#include "broker/tier/core/connect_tables.h"
#include "common/admin/groups.h"
#include "common/admin/share_groups.h"
#include "common/base/level.h"
#include "common/base/return_if_error.h"
#include "common/io/task_scope.h"
#include "common/meta/apply.h"

namespace broker::tier {
namespace {

// The older backups are thinned out once in this many intervals.
constexpr int kBackupIntervalsPerThinning = 10;
// This many records tell whether a topic is one of Kafka Connect.
constexpr std::size_t kConnectSampleCount = 200;
// A topic whose records have told nothing is examined again after this many intervals.
constexpr int kBackupIntervalsPerSample = 5;

// Offsets name their topic by its ID, so that a topic that is created again does not inherit them.
// `before` and `after` are the images from before and after the offsets were read.
void add_group_offsets(const admin::ListedGroup& group, const client::CommittedOffsets& offsets,
                       const meta::Image& before, const meta::Image& after, proto::Backup& backup) {
  proto::BackupGroup out;
  const meta::Topic* last = nullptr;
  for (const auto& [partition, committed] : offsets) {
    const meta::Topic* topic = before.topic(partition.first);
    if (topic == nullptr || topic->is_internal || after.topic(topic->id) == nullptr) continue;
    if (std::exchange(last, topic) != topic)
      meta::to_proto(topic->id, out.add_topics()->mutable_topic_id());
    auto* saved = out.mutable_topics()->rbegin()->add_partitions();
    saved->set_index(partition.second);
    saved->set_offset(committed.offset);
    saved->set_leader_epoch(committed.leader_epoch);
    saved->set_metadata(committed.metadata);
    saved->set_repeat_end(committed.repeat_end);
  }
  if (last == nullptr) return;
  out.set_name(group.name);
  out.set_is_share(group.type == admin::kShareGroupType);
  *backup.add_groups() = std::move(out);
}

Try<client::CommittedOffsets> start_offsets_as_committed(const Try<admin::GroupOffsets>& starts) {
  if (!starts) return std::unexpected(starts.error());
  if (auto whole = admin::check_start_offsets(*starts); !whole)
    return std::unexpected(whole.error());
  client::CommittedOffsets offsets;
  for (const auto& [partition, start] : *starts) {
    if (start.committed) offsets[partition].offset = *start.committed;
  }
  return offsets;
}

// A broker lists no error for a partition of the offsets topic that it does not lead.
Try<void> check_coordinators_are_stable(const meta::Image& before, const meta::Image& after) {
  const meta::Topic* was = before.topic(meta::kCoordinatorTopics[0]);
  const meta::Topic* is = after.topic(meta::kCoordinatorTopics[0]);
  if (was == nullptr) return {};
  for (std::size_t i = 0; i < was->partitions.size(); ++i) {
    if (is == nullptr || i >= is->partitions.size() ||
        is->partitions[i].leader == meta::kNoBroker ||
        is->partitions[i].leader_epoch != was->partitions[i].leader_epoch) {
      return try_later("A partition of " + was->name + " has no leader, or has just got one.");
    }
  }
  return {};
}

ProgressByPartition valid_progress(const proto::Backup& previous, const meta::Image& image) {
  proto::Backup part;
  *part.mutable_metadata()->mutable_topics() = previous.metadata().topics();
  *part.mutable_progress() = previous.progress();
  forget_resynced_copies(image, part);
  return progress_by_partition(part);
}

void add_settings(const Node& node, const meta::Image& image, const meta::Bucket& bucket,
                  proto::Backup& backup) {
  for (const auto& [key, value] : topic_defaults(image, node.broker_id, node.config.given)) {
    auto* entry = backup.add_topic_defaults();
    entry->set_key(key);
    entry->set_value(value);
  }
  backup.set_ends_restore(bucket.is_restoring());
  backup.set_mark(bucket.backup_mark);
  backup.set_first_generation(generations_of(bucket, false).back().generation);
  backup.set_backup_retention_ms(node.config.tier->backup_retention_ms);
  backup.set_deleted_retention_ms(node.config.tier->deleted_retention_ms);
}

}  // namespace

void BackupWriter::forget() {
  previous_ = nullptr;
  is_previous_newest_ = false;
  has_listed_ = false;
  previous_valid_ms_ = 0;
}

void BackupWriter::continue_from(const Rewind& restore) {
  forget();
  proto::Backup restored = restore.backup();
  restored.clear_progress();
  for (const auto& [where, range] : restore.ranges()) {
    if (where.second == 0) meta::to_proto(where.first, restored.add_progress()->mutable_topic_id());
    auto* progress = restored.mutable_progress()->rbegin()->add_partitions();
    progress->set_start(range.start);
    progress->set_copied(range.end);
  }
  previous_ = std::make_shared<const proto::Backup>(std::move(restored));
}

io::Task<Try<BackupWriter::Outcome>> BackupWriter::back_up(meta::Bucket bucket) {
  if (!ownership_.may_write()) co_return try_later(ownership_.problem());
  if (!has_listed_) CO_RETURN_IF_ERROR(co_await load_previous(bucket));
  // A broker that is cut off from the controllers would make old metadata the newest backup.
  CO_RETURN_IF_ERROR(co_await calls_.confirm_backup_broker(bucket));

  const Node& node = calls_.node();
  const auto backup = std::make_shared<proto::Backup>();
  const auto previous = previous_;
  Outcome outcome;
  // A restore relies on this order: what was written before a commit lies below the ends.
  outcome.completeness = co_await add_groups(node.image(), backup.get());
  const bool lacks_groups = !outcome.completeness;
  if (auto added = co_await add_tables(node.image(), backup.get()); !added)
    outcome.completeness = added;
  const meta::ImagePtr image = node.image();
  const base::WallMs asked_ms = node.clock.wall_ms();
  co_await add_progress(calls_.client(), image, valid_progress(*previous, *image), backup.get());
  const base::WallMs time_ms = node.clock.wall_ms();
  // A resync may have begun during the reads.
  if (!image->links()->empty()) CO_RETURN_IF_ERROR(co_await calls_.confirm_backup_broker(bucket));
  add_settings(node, *image, bucket, *backup);
  meta::Bucket next = bucket;
  // After a return to snapshots, the bucket has higher marks than the metadata.
  if (!bucket.is_restoring() && image->level() >= base::kLossLevel)
    next.backup_mark = std::max(bucket.backup_mark, previous->mark()) + 1;
  backup->set_previous_valid_ms(previous->previous_valid_ms());

  auto encode = [=, latest = node.image(), must_write = !is_previous_newest_,
                 valid_ms = previous_valid_ms_]() -> Try<std::string> {
    backup->MergeFrom(backup_of(*image));
    for (const auto& each : {image, latest}) forget_resynced_copies(*each, *backup);
    keep_earlier_groups(lacks_groups ? *previous : proto::Backup::default_instance(), *backup);
    if (const auto why = why_too_large(*backup)) return try_later(*why);
    const bool has_changed = backup->SerializeAsString() != previous->SerializeAsString();
    if (has_changed) {
      backup->set_mark(next.backup_mark);
      backup->set_previous_valid_ms(valid_ms);
    }
    return must_write || has_changed ? encode_backup(backup->SerializeAsString()) : "";
  };
  auto bytes = co_await io::run_blocking(calls_.home(), std::move(encode));
  if (!bytes) co_return std::unexpected(bytes.error());
  if (!bytes->empty()) {
    outcome.written_size = bytes->size();
    // The name has the time at which the reads ended, and the role may have moved during them.
    proto::AlterBucketRequest request;
    request.set_as_backup_broker(true);
    if (backup->mark() != bucket.backup_mark) *request.mutable_next() = meta::record_of(next);
    CO_RETURN_IF_ERROR(co_await calls_.alter(bucket, std::move(request)));
    CO_RETURN_IF_ERROR(co_await write(bucket.generation, time_ms, std::move(*bytes)));
  }
  previous_ = backup;
  previous_valid_ms_ = asked_ms;
  if (const auto thinned = co_await thin_out(); !thinned) {
    calls_.node().diag.warn("backup", "old backups cannot be deleted",
                            {{"why", thinned.error().what}});
  }
  co_return outcome;
}

// The previous backup supplies the groups and topics that cannot be read.
io::Task<Try<void>> BackupWriter::load_previous(meta::Bucket bucket) {
  const auto names = co_await calls_.list_backups(io::ListObjects::kLimitMax);
  if (!names) co_return std::unexpected(names.error());
  const auto previous = std::make_shared<proto::Backup>();
  if (!names->empty() && names->front().generation == bucket.generation) {
    newest_ms_ = std::max(newest_ms_, names->front().time_ms);
    auto read = co_await calls_.read_backup(backup_key(bucket.prefix, names->front()));
    if (!read) co_return std::unexpected(read.error());
    if (*read) *previous = std::move(**read);
  }
  if (previous_ == nullptr) previous_ = previous;
  for (const proto::BackupTable& table : previous_->tables()) {
    if (calls_.config().backup_connect && is_of_connect(table))
      connect_topics_.insert(meta::from_proto(table.topic_id()));
  }
  has_listed_ = true;
  co_return Try<void>();
}

io::Task<Try<void>> BackupWriter::add_groups(meta::ImagePtr image, proto::Backup* backup) {
  if (image->topic(meta::kCoordinatorTopics[0]) == nullptr) co_return Try<void>();
  client::Client& client = calls_.client();
  const auto listing = co_await admin::list_all_groups(client);
  if (!listing) co_return std::unexpected(listing.error());
  client::FirstError errors;
  for (const client::Error& error : listing->errors) errors.add(error);
  std::vector<admin::ListedGroup> sharing;
  std::vector<admin::ListedGroup> committing;
  for (const admin::ListedGroup& group : listing->groups)
    (group.type == admin::kShareGroupType ? sharing : committing).push_back(group);
  auto offsets = co_await admin::fetch_committed_of(client, committing);
  const auto starts =
      co_await admin::fetch_start_offsets_of(client, sharing, admin::kBrokerTimeout);
  for (const auto& each : starts) offsets.push_back(start_offsets_as_committed(each));
  const meta::ImagePtr after = calls_.node().image();
  for (std::size_t i = 0; i < offsets.size(); ++i) {
    const auto& group = i < committing.size() ? committing[i] : sharing[i - committing.size()];
    if (offsets[i]) {
      add_group_offsets(group, *offsets[i], *image, *after, *backup);
    } else {
      errors.add(offsets[i].error());
    }
  }
  if (auto stable = check_coordinators_are_stable(*image, *after); !stable)
    errors.add(stable.error());
  co_return errors.result();
}

io::Task<Try<void>> BackupWriter::add_tables(meta::ImagePtr image, proto::Backup* backup) {
  client::FirstError errors;
  std::vector<std::string> names = calls_.config().backup_topics;
  // A restored cluster goes on with the old cluster's topics until it has a list of its own.
  if (image->bucket()->restore_stage != meta::RestoreStage::kNone &&
      !calls_.node().config.given.contains("moldau.s3.backup.topics")) {
    for (const proto::BackupTable& table : previous_->tables()) {
      const meta::Topic* topic = image->topic(meta::from_proto(table.topic_id()));
      if (topic != nullptr && std::ranges::count(names, topic->name) == 0 &&
          !connect_topics_.contains(topic->id) && !is_of_connect(table))
        names.push_back(topic->name);
    }
  }
  for (const std::string& name : names) {
    const meta::TopicPtr topic = image->topic_ptr(name);
    if (topic == nullptr || topic->is_internal || topic->is_tiered()) continue;
    if (auto added = co_await add_table(topic, backup); !added) errors.add(added.error());
  }
  if (calls_.config().backup_connect) co_await find_connect_topics(image);
  // Any producer can write such records, and must not be able to make the backup too large.
  std::size_t size = 0;
  for (const base::Uuid& id : connect_topics_) {
    const meta::TopicPtr topic = image->topic_ptr(id);
    if (topic->is_tiered() || std::ranges::count(names, topic->name) > 0) continue;
    if (auto added = co_await add_table(topic, backup); !added) errors.add(added.error());
    const proto::BackupTable* table = find_table(*backup, id);
    if (table == nullptr) continue;
    if (size + table->ByteSizeLong() <= kTableBytesMax) {
      size += table->ByteSizeLong();
      continue;
    }
    backup->mutable_tables()->RemoveLast();
    errors.add({.what = "The topics of Kafka Connect exceed " +
                        std::to_string(kTableBytesMax >> 20U) + " MiB together, so " + topic->name +
                        " is left out. Add it to moldau.s3.backup.topics."});
  }
  co_return errors.result();
}

// Each compacted topic is examined once, as soon as it has records.
io::Task<void> BackupWriter::find_connect_topics(meta::ImagePtr image) {
  client::Client& client = calls_.client();
  const Node& node = calls_.node();
  std::erase_if(connect_topics_, [&](const base::Uuid& id) { return image->topic(id) == nullptr; });
  std::erase_if(sampled_until_, [&](const auto& each) {
    return image->topic(each.first) == nullptr || each.second <= client.now();
  });
  const std::string inherited =
      topic_defaults(*image, node.broker_id, node.config.given)["cleanup.policy"];
  BackupPartitions candidates;
  for (const auto& [name, topic] : image->topics()) {
    const auto own = topic->configs.find("cleanup.policy");
    if ((own == topic->configs.end() ? inherited : own->second) == "compact" &&
        !topic->is_internal && !topic->is_tiered() && !connect_topics_.contains(topic->id) &&
        !sampled_until_.contains(topic->id))
      add_partitions(*topic, candidates);
  }
  std::map<base::Uuid, TableEnds> ends_by_topic;
  const LeaderOffsets stable = co_await read_stable_offsets(client, image, std::move(candidates));
  for (const auto& [where, end] : stable) ends_by_topic[where.first].push_back(end);
  const base::Instant until = client.deadline();
  for (const auto& [id, ends] : ends_by_topic) {
    if (client.now() >= until) break;  // The next backup goes on with the others.
    const meta::TopicPtr topic = image->topic_ptr(id);
    if (ends.size() != topic->partitions.size() || std::ranges::max(ends) == 0) continue;
    const auto sample = co_await read_table(client, topic, ends, kConnectSampleCount);
    if (!sample || std::ranges::none_of(sample->rows(), &proto::BackupTable::Row::has_value)) {
      sampled_until_[id] =
          client.now() +
          kBackupIntervalsPerSample * std::chrono::milliseconds(calls_.config().backup_interval_ms);
    } else if (is_of_connect(*sample)) {
      connect_topics_.insert(id);
      node.diag.info("backup", "the backup includes a topic of Kafka Connect",
                     {{"topic", topic->name}});
    } else {
      sampled_until_[id] = base::Instant::max();
    }
  }
}

io::Task<Try<void>> BackupWriter::add_table(meta::TopicPtr topic, proto::Backup* backup) {
  const auto previous = previous_;
  const proto::BackupTable* earlier = find_table(*previous, topic->id);
  const bool has_earlier = earlier != nullptr;
  const auto ends = co_await read_table_ends(calls_.client(), topic);
  Try<proto::BackupTable> table;
  if (!ends) {
    table = std::unexpected(ends.error());
  } else if (has_earlier && std::ranges::equal(earlier->ends(), *ends)) {
    table = *earlier;
  } else {
    table = co_await read_table(calls_.client(), topic, *ends);
  }
  if (!table) {
    if (has_earlier) *backup->add_tables() = *earlier;
    co_return std::unexpected(table.error());
  }
  *backup->add_tables() = std::move(*table);
  co_return Try<void>();
}

io::Task<Try<void>> BackupWriter::write(std::int64_t generation, base::WallMs time_ms,
                                        std::string bytes) {
  if (!ownership_.may_write()) co_return try_later(ownership_.problem());
  // The names rise even if the clock is set back. A write that fails may still take effect.
  newest_ms_ = std::max(time_ms, newest_ms_ + 1);
  is_previous_newest_ = false;
  auto written = co_await calls_.put(backup_key(calls_.config().prefix, {generation, newest_ms_}),
                                     std::move(bytes));
  is_previous_newest_ = written.has_value();
  co_return written;
}

io::Task<Try<void>> BackupWriter::thin_out() {
  const config::TierConfig& config = calls_.config();
  const base::Instant now = calls_.client().now();
  if (thin_out_at_ && now < *thin_out_at_) co_return Try<void>();
  thin_out_at_ =
      now + kBackupIntervalsPerThinning * std::chrono::milliseconds(config.backup_interval_ms);
  const auto names = co_await calls_.list_backups(kListedBackupsMax);
  if (!names) co_return std::unexpected(names.error());
  std::vector<std::string> keys;
  const base::WallMs now_ms = calls_.node().clock.wall_ms();
  for (const BackupName& name : backups_to_delete(*names, now_ms, config.backup_retention_ms))
    keys.push_back(backup_key(config.prefix, name));
  if (keys.empty() || !ownership_.may_write() || ownership_.holds_deletions())
    co_return Try<void>();
  co_return co_await calls_.remove(std::move(keys));
}

}  // namespace broker::tier
