#include "broker/tier/backup/restorer.h"

#include <algorithm>
#include <limits>
#include <utility>
#include <vector>

#include "common/admin/partitions.h"
#include "common/admin/share_groups.h"
#include "common/base/mutant.h"
#include "common/client/group_offsets.h"
#include "common/meta/apply.h"
#include "common/text/when.h"

namespace broker::tier {
namespace {

using meta::RestoreStage;

constexpr std::size_t kRestorableBackupsMax = 100'000;
constexpr std::size_t kGroupsRestoredAtOnce = 64;
// A partition with a damaged manifest must not keep clients from all others. Once no further end
// has been learned for this long, the remaining offsets are committed as they are.
constexpr std::chrono::minutes kRestoredEndsPatience{5};

// Returns null if the topic has been deleted, or lacks the partition.
const meta::Topic* restored_topic_of(const proto::BackupGroup::Topic& topic, std::int32_t index,
                                     const meta::Image& image) {
  const meta::Topic* found = image.topic(meta::from_proto(topic.topic_id()));
  return found != nullptr && image.partition(found->name, index) != nullptr ? found : nullptr;
}

bool is_refused_for_good(const client::Error& error) {
  using enum wire::ErrorCode;
  return error.code == kOffsetMetadataTooLarge || error.code == kInvalidCommitOffsetSize ||
         error.code == kInvalidGroupId || error.code == kGroupIdNotFound ||
         error.code == kGroupMaxSizeReached || error.code == kUnsupportedVersion ||
         error.kind == client::Error::Kind::kUnsupported;
}

}  // namespace

io::Task<Try<void>> Restorer::step(meta::Bucket bucket) {
  if (bucket.superseded) {
    co_return give_up("Another cluster has taken over " + calls_.location() +
                      " during the restore.");
  }
  if (bucket.restore_stage == RestoreStage::kRequested) co_return co_await take_over(bucket);
  if (meta::backup_broker(*calls_.node().image()) != calls_.node().broker_id) co_return Try<void>();
  const auto is_loaded = co_await load(bucket.restore_backup);
  if (!is_loaded) co_return std::unexpected(is_loaded.error());
  if (!*is_loaded) co_return give_up("The backup " + bucket.restore_backup + " is damaged.");
  if (bucket.restore_stage == RestoreStage::kMetadata) co_return co_await restore_metadata(bucket);
  Try<void> good = co_await restore_offsets(bucket);
  // What brokers refuse now, they may accept after an election.
  if (!good) good.error().retriable = true;
  co_return good;
}

io::Task<Try<void>> Restorer::take_over(meta::Bucket bucket) {
  const config::TierConfig& config = calls_.config();
  meta::Bucket next = bucket;
  if (!config.restore) {
    if (!calls_.node().config.controller_quorum_voters.empty()) {
      co_return try_later(
          "The cluster was started with moldau.s3.restore, and waits for a broker that has it. To "
          "do without the restore, choose another moldau.s3.prefix.");
    }
    next.restore_stage = RestoreStage::kNone;
    co_return co_await calls_.replace(bucket, std::move(next));
  }
  // The old cluster keeps the prefix unless there is something to restore.
  if (backup_key_.empty()) {
    const auto chosen = co_await choose_backup(std::numeric_limits<std::int64_t>::max());
    if (!chosen) co_return std::unexpected(chosen.error());
  }
  using enum PrefixClaim::Mode;
  const auto generation =
      co_await claim_.take(bucket.owner_id, config.restore_force ? kFromAnyone : kIfStopped);
  if (!generation) co_return std::unexpected(generation.error());
  const auto name = co_await choose_backup(*generation);
  if (!name) co_return std::unexpected(name.error());

  next.generation = *generation;
  next.restore_stage = RestoreStage::kMetadata;
  next.restore_backup = backup_key_;
  next.restored_ms = calls_.node().clock.wall_ms();
  proto::AlterBucketRequest request;
  *request.mutable_next() = meta::record_of(next);
  for (auto& ancestor : ancestors_after_restore(backup_, *name, config.restore->time_ms))
    *request.mutable_next()->add_ancestors() = std::move(ancestor);
  request.set_former_producer_id_range(backup_.producer_id_range());
  auto good = co_await calls_.alter(bucket, std::move(request));
  if (!good) co_return good;
  calls_.node().diag.info("restore", "the cluster has taken over the prefix",
                          {{"location", calls_.location()},
                           {"generation", std::to_string(*generation)},
                           {"backup_time", text::format_when(name->time_ms)},
                           {"old_cluster", meta::from_proto(backup_.cluster_id()).to_string()},
                           {"topics", std::to_string(backup_.metadata().topics_size())},
                           {"groups", std::to_string(backup_.groups_size())}});
  co_return good;
}

// Loads the best backup of a generation below `generation_end`.
io::Task<Try<BackupName>> Restorer::choose_backup(std::int64_t generation_end) {
  const auto time_ms = calls_.config().restore->time_ms;
  auto names = co_await calls_.list_backups(kRestorableBackupsMax);
  if (!names) co_return std::unexpected(names.error());
  std::erase_if(*names, [&](const BackupName& name) { return name.generation >= generation_end; });
  if (names->empty()) {
    co_return give_up(calls_.location() +
                      " has no backup. Check moldau.s3.bucket and moldau.s3.prefix.");
  }
  const std::vector<BackupName> candidates = backups_to_restore(*names, time_ms);
  if (candidates.empty()) {
    co_return give_up(calls_.location() + " has no backup from before " +
                      text::format_when(time_ms.value_or(0)) + ". The oldest is from " +
                      text::format_when(names->back().time_ms) + ".");
  }
  for (const BackupName& name : candidates) {
    const auto is_loaded = co_await load(backup_key(calls_.config().prefix, name));
    if (!is_loaded) co_return std::unexpected(is_loaded.error());
    if (*is_loaded) co_return name;
  }
  co_return give_up("The backups in " + calls_.location() + " from " +
                    text::format_when(candidates.back().time_ms) + " to " +
                    text::format_when(candidates.front().time_ms) + " are damaged.");
}

// Returns false if the backup is damaged.
io::Task<Try<bool>> Restorer::load(std::string key) {
  if (key == backup_key_) co_return true;
  auto read = co_await calls_.read_backup(key);
  if (!read) co_return std::unexpected(read.error());
  if (!*read && read->error().kind == BackupError::Kind::kOfLaterRelease)
    co_return give_up("The backup " + key + " cannot be used: " + read->error().message + ".");
  if (!*read) {
    calls_.node().diag.error("restore", "a backup is damaged",
                             {{"key", key}, {"why", read->error().message}});
    co_return false;
  }
  backup_ = std::move(**read);
  backup_key_ = std::move(key);
  co_return true;
}

// Replicas are placed once, so brokers that join later would get none.
Try<void> Restorer::check_brokers_have_joined() {
  const Node& node = calls_.node();
  if (node.config.controller_quorum_voters.empty()) return {};
  const auto image = node.image();
  std::size_t live = 0;
  for (const auto& [id, broker] : image->brokers()) live += broker->live() ? 1U : 0U;
  const base::Instant now = calls_.client().now();
  if (std::exchange(broker_count_, live) != live) broker_joined_at_ = now;
  const std::int32_t configured = calls_.config().restore_brokers;
  const std::int32_t wanted = configured > 0 ? configured : backup_.broker_count();
  // Topics that exist already show that the waiting is over.
  if (std::cmp_greater_equal(live, wanted) || !image->topics().empty() ||
      (configured == 0 && now - broker_joined_at_ >= calls_.owner_timeout())) {
    return {};
  }
  return try_later("The restore waits for " + std::to_string(wanted) + " brokers, of which " +
                   std::to_string(live) + " have joined.");
}

io::Task<Try<void>> Restorer::restore_metadata(meta::Bucket bucket) {
  if (auto joined = check_brokers_have_joined(); !joined) co_return joined;
  for (proto::BackupMetadata& part : split_backup_metadata(backup_.metadata())) {
    proto::AlterBucketRequest request;
    *request.mutable_restored() = std::move(part);
    if (auto good = co_await calls_.alter(bucket, std::move(request)); !good) co_return good;
  }
  const auto image = calls_.node().image();
  const auto reduced = std::ranges::count_if(backup_.metadata().topics(), [&](const auto& topic) {
    const meta::Partition* first = image->partition(topic.name(), 0);
    return first != nullptr && std::cmp_less(first->replicas.size(), topic.replication_factor());
  });
  if (reduced > 0) {
    calls_.node().diag.warn("restore", "topics have fewer replicas, because there are few brokers",
                            {{"topics", std::to_string(reduced)}});
  }
  meta::Bucket next = bucket;
  next.restore_stage =
      MUTANT("tier-restore-serves-early") ? RestoreStage::kDone : RestoreStage::kOffsets;
  co_return co_await calls_.replace(bucket, std::move(next));
}

io::Task<Try<void>> Restorer::restore_offsets(meta::Bucket bucket) {
  if (!has_written_tables_) {
    for (const proto::BackupTable& table : backup_.tables()) {
      const auto topic = calls_.node().image()->topic_ptr(meta::from_proto(table.topic_id()));
      if (topic == nullptr) continue;
      if (auto good = co_await write_table(calls_, bucket, topic, &table); !good) co_return good;
    }
    has_written_tables_ = true;
  }
  if (auto good = co_await find_ends(); !good) co_return good;
  if (auto good = co_await commit_groups(bucket); !good) co_return good;
  // A later restore finds this generation's records only through a backup of this generation.
  const auto outcome = co_await writer_.back_up(bucket);
  if (!outcome) co_return std::unexpected(outcome.error());
  meta::Bucket next = bucket;
  next.restore_stage = RestoreStage::kDone;
  auto good = co_await calls_.replace(bucket, std::move(next));
  if (good) {
    backup_ = {};
    backup_key_.clear();
    ends_.clear();
    committed_groups_.clear();
  }
  co_return good;
}

// A leader that is asked for its end loads that partition's manifest before the others.
io::Task<Try<void>> Restorer::find_ends() {
  const auto image = calls_.node().image();
  std::set<client::TopicPartition> unknown;
  for (const proto::BackupGroup& group : backup_.groups()) {
    for (const auto& saved : group.topics()) {
      for (const auto& partition : saved.partitions()) {
        const meta::Topic* topic = restored_topic_of(saved, partition.index(), *image);
        if (topic == nullptr) continue;
        client::TopicPartition where{topic->name, partition.index()};
        if (!ends_.contains(where)) unknown.insert(std::move(where));
      }
    }
  }
  const auto found = co_await admin::fetch_ends(calls_.client(), unknown);
  ends_.insert(found.offsets.begin(), found.offsets.end());
  std::erase_if(unknown, [&](const auto& where) { return ends_.contains(where); });
  if (unknown.empty()) co_return Try<void>();
  const base::Instant now = calls_.client().now();
  if (!ends_awaited_until_ || !found.offsets.empty() || !writer_.may_write())
    ends_awaited_until_ = now + kRestoredEndsPatience;
  const std::string example =
      client::partition_name(unknown.begin()->first, unknown.begin()->second);
  if (now < *ends_awaited_until_) {
    co_return try_later("The restore waits for the manifests of " + std::to_string(unknown.size()) +
                        " partitions, such as " + example + ".");
  }
  calls_.node().diag.error("restore", "group offsets may lie beyond the end of their partition",
                           {{"partitions", std::to_string(unknown.size())}, {"example", example}});
  co_return Try<void>();
}

io::Task<Try<void>> Restorer::commit_groups(meta::Bucket bucket) {
  std::vector<const proto::BackupGroup*> left;
  for (const proto::BackupGroup& group : backup_.groups()) {
    if (!committed_groups_.contains(group.name())) left.push_back(&group);
  }
  for (std::size_t first = 0; first < left.size(); first += kGroupsRestoredAtOnce) {
    // A broker that has missed the end of the restore would undo the commits of clients.
    if (auto good = co_await calls_.confirm_backup_broker(bucket); !good) co_return good;
    std::vector<Try<void>> results(std::min(kGroupsRestoredAtOnce, left.size() - first));
    std::vector<io::Task<void>> tasks;
    tasks.reserve(results.size());
    for (std::size_t i = 0; i < results.size(); ++i)
      tasks.push_back(admin::store(commit_group(left[first + i]), &results[i]));
    co_await admin::run_all(std::move(tasks));
    const auto failed = std::ranges::find(results, false, &Try<void>::has_value);
    if (failed != results.end()) co_return *failed;
  }
  co_return Try<void>();
}

io::Task<Try<void>> Restorer::commit_group(const proto::BackupGroup* group) {
  const auto image = calls_.node().image();
  client::CommittedOffsets offsets;
  client::Positions positions;
  for (const auto& saved : group->topics()) {
    for (const auto& partition : saved.partitions()) {
      const meta::Topic* topic = restored_topic_of(saved, partition.index(), *image);
      if (topic == nullptr) continue;
      const client::TopicPartition where{topic->name, partition.index()};
      const auto end = ends_.find(where);
      const auto offset =
          end == ends_.end() ? partition : clamp_restored_offset(partition, end->second);
      offsets[where] = {offset.offset(), offset.leader_epoch(), offset.metadata()};
      positions[where] = offset.offset();
    }
  }
  client::Client& client = calls_.client();
  Try<void> good;
  if (!group->is_share()) {
    good = co_await client::try_commit_with_metadata(client, {.group = group->name()},
                                                     std::move(offsets), client.deadline());
  } else if (!positions.empty()) {
    good = co_await admin::alter_start_offsets(client, group->name(), std::move(positions));
  }
  // The new cluster's configs may refuse a group for good, for example for its size.
  if (!good && is_refused_for_good(good.error())) {
    calls_.node().diag.error("restore", "the offsets of a group cannot be restored",
                             {{"group", group->name()}, {"why", good.error().what}});
    good = {};
  }
  if (good) committed_groups_.insert(group->name());
  co_return good;
}

}  // namespace broker::tier
