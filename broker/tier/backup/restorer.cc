#include "broker/tier/backup/restorer.h"

#include <algorithm>
#include <limits>
#include <utility>
#include <vector>

#include "broker/tier/core/backup_defaults.h"
#include "broker/tier/core/keys.h"
#include "common/base/mutant.h"
#include "common/base/return_if_error.h"
#include "common/meta/apply.h"
#include "common/text/when.h"

namespace broker::tier {

using meta::RestoreStage;

io::Task<Try<void>> Restorer::step(meta::Bucket bucket) {
  if (bucket.superseded) {
    co_return give_up("Another cluster has taken over " + calls_.location() +
                      " during the restore.");
  }
  if (bucket.restore_stage == RestoreStage::kRequested) co_return co_await take_over(bucket);
  if (meta::backup_broker(*calls_.node().image()) != calls_.node().broker_id) {
    ends_.reset();
    offsets_.reset();
    co_return Try<void>();
  }
  const auto is_loaded = co_await load(bucket.restore_backup);
  if (!is_loaded) co_return std::unexpected(is_loaded.error());
  if (!*is_loaded) co_return give_up("The backup " + bucket.restore_backup + " is damaged.");
  if (ends_ == nullptr) ends_ = std::make_unique<RestoredEnds>(calls_, backup_);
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
  // A drill claims nothing. It ends at the present, because the owner may go on writing.
  Try<std::int64_t> generation = kGenerationMax;
  std::optional<base::WallMs> until_ms = config.restore->time_ms;
  const bool is_drill = bucket.access == meta::BucketAccess::kReadOnly;
  if (!is_drill)
    generation =
        co_await claim_.take(bucket.owner_id, config.restore_force ? kFromAnyone : kIfStopped);
  if (!generation) co_return std::unexpected(generation.error());
  const auto name = co_await choose_backup(*generation);
  if (!name) co_return std::unexpected(name.error());

  next.generation = *generation;
  next.restore_stage = RestoreStage::kMetadata;
  next.restore_backup = backup_key_;
  next.restored_ms = calls_.node().clock.wall_ms();
  if (is_drill) until_ms = std::min(until_ms.value_or(next.restored_ms), next.restored_ms);
  proto::AlterBucketRequest request;
  *request.mutable_next() = meta::record_of(next);
  for (auto& ancestor : ancestors_after_restore(backup_, *name, until_ms))
    *request.mutable_next()->add_ancestors() = std::move(ancestor);
  request.set_former_producer_id_range(backup_.producer_id_range());
  auto good = co_await calls_.alter(bucket, std::move(request));
  if (!good) co_return good;
  if (config.restore->time_ms > next.restored_ms) {
    calls_.node().diag.warn(
        "restore",
        "the time of moldau.s3.restore is in the future, so the latest state is restored",
        {{"now", text::format_when(next.restored_ms)},
         {"hint", "a time without a zone is in UTC"}});
  }
  calls_.node().diag.info(
      "restore", is_drill ? "the drill reads the prefix" : "the cluster has taken over the prefix",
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
  auto names = co_await calls_.list_backups(kListedBackupsMax);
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
  CO_RETURN_IF_ERROR(co_await ends_->hold_incomplete_folders(bucket));
  // The restored configs of the cluster are among the defaults that the topics will have.
  proto::BackupMetadata topics = backup_.metadata();
  proto::BackupMetadata records;
  records.mutable_records()->Swap(topics.mutable_records());
  for (proto::BackupMetadata& part : split_backup_metadata(records))
    CO_RETURN_IF_ERROR(co_await restore_part(bucket, std::move(part)));
  Node& node = calls_.node();
  const meta::Configs defaults = topic_defaults(*node.image(), node.broker_id, node.config.given);
  std::size_t kept_count = 0;
  for (auto& topic : *topics.mutable_topics())
    kept_count += keep_inherited_configs(backup_, defaults, topic);
  for (proto::BackupMetadata& part : split_backup_metadata(topics))
    CO_RETURN_IF_ERROR(co_await restore_part(bucket, std::move(part)));
  if (kept_count > 0) {
    node.diag.warn(
        "restore", "topics have got configs that keep the old brokers' defaults",
        {{"configs", std::to_string(kept_count)}, {"hint", "`moldau topic describe` shows them"}});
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

// A topic that the controller refuses is left out. An ACL is not, because it may deny access.
io::Task<Try<void>> Restorer::restore_part(meta::Bucket bucket, proto::BackupMetadata part) {
  proto::AlterBucketRequest request;
  *request.mutable_restored() = part;
  Try<void> good = co_await calls_.alter(bucket, request);
  if (good || good.error().retriable || part.topics().empty()) co_return good;
  for (const auto& topic : part.topics()) {
    request.clear_restored();
    *request.mutable_restored()->add_topics() = topic;
    good = co_await calls_.alter(bucket, request);
    if (good) continue;
    if (good.error().retriable) co_return good;
    calls_.node().diag.error("restore", "a topic cannot be restored",
                             {{"topic", topic.name()}, {"why", good.error().what}});
  }
  co_return Try<void>();
}

io::Task<Try<void>> Restorer::restore_offsets(meta::Bucket bucket) {
  if (offsets_ == nullptr) {
    auto ranges = co_await ends_->find(bucket);
    CO_RETURN_IF_ERROR(ranges);
    const BackupName name = parse_backup_key(bucket.prefix, backup_key_).value_or(BackupName());
    offsets_ = std::make_unique<OffsetRestorer>(calls_, name, backup_, std::move(*ranges));
  }
  CO_RETURN_IF_ERROR(co_await offsets_->run(bucket));
  // A later restore finds this generation's records only through a backup of this generation.
  if (bucket.access == meta::BucketAccess::kOwner) {
    writer_.continue_from(offsets_->rewind());
    CO_RETURN_IF_ERROR(co_await writer_.back_up(bucket));
  }
  meta::Bucket next = bucket;
  next.restore_stage = RestoreStage::kDone;
  CO_RETURN_IF_ERROR(co_await calls_.replace(bucket, std::move(next)));
  ends_.reset();
  offsets_.reset();
  backup_ = {};
  backup_key_.clear();
  co_return Try<void>();
}

}  // namespace broker::tier
