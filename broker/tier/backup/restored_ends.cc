#include "broker/tier/backup/restored_ends.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "broker/membership/loss_reports.h"
#include "broker/tier/core/keys.h"
#include "broker/tier/core/manifest.h"
#include "common/admin/requests.h"
#include "common/base/mutant.h"
#include "common/base/return_if_error.h"
#include "common/meta/apply.h"

namespace broker::tier {
namespace {

constexpr std::size_t kFoldersListedAtOnce = 32;
// The metadata has room for so many gaps beside the report.
constexpr std::size_t kHeldPartitionsMax = 1000;
// Only the claims of leaders that wrote nothing come before the newest manifest.
constexpr std::size_t kNamesBeforeManifestMax = 100;

// Returns whether the newest manifest is missing, or older than the one that the backup knew. The
// leader reports a damaged one.
io::Task<Try<bool>> lacks_manifest(BucketCalls* calls, const meta::Bucket* bucket, meta::Loss gap) {
  const PartitionKeys keys(bucket->prefix, gap.topic, gap.topic_id, gap.partition);
  const BackupName backup =
      parse_backup_key(bucket->prefix, bucket->restore_backup).value_or(BackupName());
  for (const meta::BucketAncestor& ancestor : bucket->ancestors) {
    const auto listing =
        co_await calls->list(keys.generation_prefix(ancestor.generation), kNamesBeforeManifestMax);
    CO_RETURN_IF_ERROR(listing);
    for (const io::ObjectInfo& object : listing->objects) {
      const auto key = parse_key(bucket->prefix, object.key);
      if (!key || key->kind != KeyKind::kManifest) continue;
      if (object.size > kManifestBytesMax) co_return false;
      const auto bytes = co_await calls->get(object.key);
      CO_RETURN_IF_ERROR(bytes);
      const auto manifest = decode_manifest(*bytes);
      co_return manifest && manifest->end < gap.end && manifest->cut_ms < backup.time_ms;
    }
  }
  co_return true;
}

}  // namespace

RestoredEnds::RestoredEnds(BucketCalls& calls, const proto::Backup& backup)
    : calls_(calls), backup_(backup), progress_(progress_by_partition(backup)), patience_(calls) {
  for (const proto::BackupGroup& group : backup.groups()) {
    for (const auto& topic : group.topics()) {
      for (const auto& saved : topic.partitions()) {
        std::int64_t& highest =
            highest_commits_[{meta::from_proto(topic.topic_id()), saved.index()}];
        highest = std::max(highest, saved.offset());
      }
    }
  }
}

io::Task<Try<void>> RestoredEnds::hold_incomplete_folders(meta::Bucket bucket) {
  if (MUTANT("tier-restore-ignores-missing-folder")) co_return Try<void>();
  const meta::ImagePtr image = calls_.node().image();
  std::vector<meta::Loss> unlisted;
  for (const auto& topic : backup_.metadata().topics()) {
    const base::Uuid id = meta::from_proto(topic.topic_id());
    if (image->topic(id) != nullptr) continue;
    for (auto each = progress_.lower_bound({id, 0});
         each != progress_.end() && each->first.first == id; ++each) {
      if (each->second.copied() > each->second.start() && !listed_.contains(each->first))
        unlisted.push_back(gap_of(topic.name(), each->first));
    }
  }
  const std::size_t wanted_count = listed_.size() + unlisted.size();
  while (!unlisted.empty()) {
    std::vector<io::Task<void>> tasks;
    for (; !unlisted.empty() && tasks.size() < kFoldersListedAtOnce; unlisted.pop_back())
      tasks.push_back(look_for_manifest(&bucket, std::move(unlisted.back())));
    co_await admin::run_all(std::move(tasks));
  }
  // Their leaders cannot read these folders either, so find() holds them.
  if (listed_.size() < wanted_count && !co_await patience_.has_ended(bucket)) {
    co_return try_later("The folders of " + std::to_string(wanted_count - listed_.size()) +
                        " partitions cannot be read.");
  }
  if (incomplete_folders_.size() > kHeldPartitionsMax) {
    if (!calls_.config().restore_incomplete) {
      co_return give_up(
          "The bucket lacks the manifests of " + std::to_string(incomplete_folders_.size()) +
          " partitions, such as " + incomplete_folders_.front().subject() +
          ". Complete the copy, or run `moldau bucket verify --rebuild`. In a restore with "
          "moldau.s3.restore.incomplete=true, all but " +
          std::to_string(kHeldPartitionsMax) + " of them go on without the missing records.");
    }
    incomplete_folders_.resize(kHeldPartitionsMax);
  }
  CO_RETURN_IF_ERROR(record_losses(calls_.node(), incomplete_folders_));
  patience_.on_progress();
  co_return Try<void>();
}

io::Task<void> RestoredEnds::look_for_manifest(const meta::Bucket* bucket, meta::Loss gap) {
  const auto is_lacking = co_await lacks_manifest(&calls_, bucket, gap);
  if (!is_lacking) co_return;
  patience_.on_progress();
  listed_.emplace(gap.topic_id, gap.partition);
  if (*is_lacking) incomplete_folders_.push_back(std::move(gap));
}

meta::Loss RestoredEnds::gap_of(const std::string& topic, const BackupPartition& where) {
  const auto& progress = progress_[where];
  return {.kind = meta::LossKind::kGap,
          .topic = topic,
          .topic_id = where.first,
          .partition = where.second,
          .start = base::Offset(progress.start()),
          .end = base::Offset(progress.has_copied() ? progress.copied() : highest_commits_[where]),
          .message =
              "The backup knows these records, but the restore has found no usable manifest that "
              "lists them all. The partition is unavailable until you bring back its folder in the "
              "bucket, or give up what is missing."};
}

io::Task<Try<RestoredRanges>> RestoredEnds::find(meta::Bucket bucket) {
  const meta::ImagePtr image = calls_.node().image();
  BackupPartitions unknown;
  for (const auto& [name, topic] : image->topics()) {
    if (topic->is_tiered()) add_partitions(*topic, unknown);
  }
  const auto is_known = [this](const BackupPartition& where) { return ranges_.contains(where); };
  std::erase_if(unknown, is_known);
  ranges_.merge(co_await read_restored_ranges(calls_.client(), image, unknown));
  if (std::erase_if(unknown, is_known) > 0) patience_.on_progress();
  BackupPartitions awaited = unknown;
  for (const auto& [id, loss] : image->losses()) {
    if (loss->kind == meta::LossKind::kGap) awaited.erase({loss->topic_id, loss->partition});
  }
  if (!awaited.empty() && !co_await patience_.has_ended(bucket)) {
    const auto& [id, index] = *awaited.begin();
    co_return try_later("The restore waits for the manifests of " + std::to_string(awaited.size()) +
                        " partitions, such as " +
                        client::partition_name(image->topic(id)->name, index) + ".");
  }
  if (!unknown.empty() && calls_.node().image()->last_loss_id() != image->last_loss_id())
    co_return try_later("The leaders are still reporting gaps.");
  co_return hold(unknown, *image);
}

// While this fails, the leaders are asked again, because one may open before it sees its gap.
Try<RestoredRanges> RestoredEnds::hold(const BackupPartitions& partitions,
                                       const meta::Image& image) {
  RestoredRanges ranges = ranges_;
  std::vector<meta::Loss> gaps;
  for (const BackupPartition& where : partitions) {
    ranges[where] = {.is_held = true};
    meta::Loss gap = gap_of(image.topic(where.first)->name, where);
    if (gap.start >= gap.end || gaps.size() == kHeldPartitionsMax) continue;
    if (meta::find_loss(image, gap) != nullptr)
      ranges[where] = {.start = gap.start.value(), .end = gap.end.value(), .is_held = true};
    gaps.push_back(std::move(gap));
  }
  RETURN_IF_ERROR(record_losses(calls_.node(), gaps));
  return ranges;
}

Try<void> record_losses(Node& node, const std::vector<meta::Loss>& losses) {
  bool are_recorded = true;
  for (const meta::Loss& loss : losses)
    are_recorded = node.loss_reports->record(loss) && are_recorded;
  if (are_recorded || node.image()->losses().size() >= meta::kLossesMax) return {};
  return try_later("The restore waits for the controller to record what is missing.");
}

}  // namespace broker::tier
