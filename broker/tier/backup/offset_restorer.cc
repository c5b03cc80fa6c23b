#include "broker/tier/backup/offset_restorer.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <utility>
#include <vector>

#include "broker/tier/backup/restored_ends.h"
#include "broker/tier/backup/tables.h"
#include "broker/tier/core/backup_comparison.h"
#include "common/admin/share_groups.h"
#include "common/base/return_if_error.h"
#include "common/config/security_config.h"
#include "common/io/task_scope.h"
#include "common/meta/apply.h"
#include "common/text/when.h"

namespace broker::tier {
namespace {

constexpr std::size_t kGroupsRestoredAtOnce = 64;
// So many fit into one batch of the offsets topic, also with the longest metadata.
constexpr std::size_t kOffsetsPerCommit = 200;
// A group without offsets is worse than a late restore, so a broker gets the time to start again.
constexpr std::chrono::minutes kCoordinatorPatience{2};

// The new cluster's configs may refuse a group, for example for its size.
bool is_refused_for_good(const client::Error& error) {
  using enum wire::ErrorCode;
  return error.code == kOffsetMetadataTooLarge || error.code == kInvalidCommitOffsetSize ||
         error.code == kInvalidGroupId || error.code == kGroupIdNotFound ||
         error.code == kGroupMaxSizeReached || error.code == kUnsupportedVersion ||
         error.kind == client::Error::Kind::kUnsupported;
}

// Leaves out the partitions that have been deleted.
std::vector<client::CommittedOffsets> commits_of(const proto::BackupGroup& group,
                                                 const meta::Image& image) {
  std::vector<client::CommittedOffsets> commits;
  for (const auto& saved : group.topics()) {
    const meta::Topic* topic = image.topic(meta::from_proto(saved.topic_id()));
    for (const auto& each : saved.partitions()) {
      if (topic == nullptr || image.partition(topic->name, each.index()) == nullptr) continue;
      if (commits.empty() || commits.back().size() == kOffsetsPerCommit) commits.emplace_back();
      commits.back()[{topic->name, each.index()}] = {.offset = each.offset(),
                                                     .leader_epoch = each.leader_epoch(),
                                                     .metadata = each.metadata(),
                                                     .repeat_end = each.repeat_end()};
    }
  }
  return commits;
}

std::string offsets_are_missing(const client::Error& error) {
  return "The group's offsets could not all be restored. Set them with `moldau group seek` before "
         "you start its consumers. The error was: " +
         error.what;
}

}  // namespace

OffsetRestorer::OffsetRestorer(BucketCalls& calls, const BackupName& name, proto::Backup backup,
                               RestoredRanges ranges)
    : calls_(calls),
      patience_(calls),
      rewind_(std::make_shared<Rewind>(std::move(backup), std::move(ranges), name.time_ms)),
      reached_(name),
      facts_{.backup_time = text::format_when(name.time_ms),
             .offsets_time = text::format_when(name.time_ms)} {
  facts_.failures = report_settings(rewind_->backup(), calls_.config(),
                                    calls_.node().config.security->has_authorizer);
  const meta::ImagePtr image = calls_.node().image();
  for (const auto& topic : rewind_->backup().metadata().topics()) {
    const base::Uuid id = meta::from_proto(topic.topic_id());
    if (image->topic(id) != nullptr) continue;
    finished_tables_.insert(id);
    facts_.failures.push_back(
        {.kind = meta::LossKind::kNotRestored,
         .topic = topic.name(),
         .topic_id = id,
         .message = "The controller has refused the topic. The log of the restore says why."});
  }
}

io::Task<Try<void>> OffsetRestorer::run(meta::Bucket bucket) {
  const base::WallMs until_ms = bucket.ancestors.empty() ? 0 : bucket.ancestors.front().until_ms;
  facts_.restore_time = text::format_when(until_ms == 0 ? bucket.restored_ms
                                                        : std::min(until_ms, bucket.restored_ms));
  CO_RETURN_IF_ERROR(co_await go_back(bucket));
  CO_RETURN_IF_ERROR(co_await write_tables(bucket));
  CO_RETURN_IF_ERROR(co_await commit_groups(bucket));
  co_return report();
}

// The offsets of another cluster belong to other records. A backup that cannot be read is
// skipped, which only makes consumers repeat more.
io::Task<Try<void>> OffsetRestorer::go_back(meta::Bucket bucket) {
  if (!rewind_->wants_earlier() || !calls_.config().restore_rewind) co_return Try<void>();
  const auto names = co_await calls_.list_backups(kListedBackupsMax);
  CO_RETURN_IF_ERROR(names);
  for (const BackupName& name : *names) {
    if (name >= reached_ || (name.generation != reached_.generation &&
                             !continues_generation(rewind_->backup(), name.generation)))
      continue;
    auto read = co_await calls_.read_backup(backup_key(bucket.prefix, name));
    if (!read && !co_await patience_.has_ended(bucket)) co_return std::unexpected(read.error());
    reached_ = name;
    if (!read || !*read) continue;
    patience_.on_progress();
    facts_.offsets_time = text::format_when(name.time_ms);
    auto step = [rewind = rewind_, earlier = std::move(**read), name] {
      rewind->go_back_to(earlier, name.time_ms);
      return rewind->wants_earlier();
    };
    if (!co_await io::run_blocking(calls_.home(), std::move(step))) co_return Try<void>();
  }
  patience_.on_progress();
  facts_.offsets_time.clear();
  rewind_->go_back_to_start();
  co_return Try<void>();
}

io::Task<Try<void>> OffsetRestorer::write_tables(meta::Bucket bucket) {
  if (are_offsets_placed_) co_return Try<void>();
  client::FirstError errors;
  for (const proto::BackupTable& table : rewind_->backup().tables()) {
    const base::Uuid id = meta::from_proto(table.topic_id());
    if (finished_tables_.contains(id)) continue;
    if (const auto good = co_await restore_table(bucket, &table)) {
      finished_tables_.insert(id);
    } else {
      errors.add(good.error());
    }
  }
  CO_RETURN_IF_ERROR(errors.result());
  patience_.on_progress();
  rewind_->place_offsets(std::exchange(written_, {}));
  are_offsets_placed_ = true;
  co_return Try<void>();
}

io::Task<Try<void>> OffsetRestorer::restore_table(meta::Bucket bucket,
                                                  const proto::BackupTable* table) {
  const auto topic = calls_.node().image()->topic_ptr(meta::from_proto(table->topic_id()));
  if (topic == nullptr) co_return Try<void>();
  meta::Loss loss{
      .kind = meta::LossKind::kNotRestored, .topic = topic->name, .topic_id = topic->id};
  const std::string advice =
      " Correct the cause, and restore again to " + facts_.restore_time + ".";
  auto written = co_await write_table(calls_, bucket, topic, table, -1);
  if (written) {
    patience_.on_progress();
    *written_.add_tables() = std::move(written->table);
    if (written->refused_count == 0) co_return Try<void>();
    loss.message = std::to_string(written->refused_count) +
                   " records of the backup are missing, because they are larger than the topic's "
                   "segment.bytes.";
  } else {
    if (!co_await patience_.has_ended(bucket)) co_return std::unexpected(written.error());
    // A leader takes these records also while its ISR is below the minimum.
    const bool is_at_leaders = (co_await write_table(calls_, bucket, topic, table, 1)).has_value();
    loss.message = is_at_leaders ? "Too few replicas have the topic's restored records. They can "
                                   "be read once enough are in sync."
                                 : "The topic's records could not all be written." + advice;
    loss.message += " The error was: " + written.error().what;
  }
  facts_.failures.push_back(std::move(loss));
  co_return Try<void>();
}

io::Task<Try<void>> OffsetRestorer::commit_groups(meta::Bucket bucket) {
  std::vector<const proto::BackupGroup*> left;
  for (const proto::BackupGroup& group : rewind_->backup().groups()) {
    if (!finished_groups_.contains(group.name())) left.push_back(&group);
  }
  std::vector<Try<void>> results(left.size());
  for (std::size_t next = 0; next < left.size();) {
    // A broker that has missed the end of the restore would undo the commits of clients.
    CO_RETURN_IF_ERROR(co_await calls_.confirm_backup_broker(bucket));
    std::vector<io::Task<void>> tasks;
    for (; next < left.size() && tasks.size() < kGroupsRestoredAtOnce; ++next)
      tasks.push_back(admin::store(commit_group(left[next]), &results[next]));
    co_await admin::run_all(std::move(tasks));
  }
  const auto failed = std::ranges::find(results, false, &Try<void>::has_value);
  if (failed != results.end() && !co_await patience_.has_ended(bucket, kCoordinatorPatience))
    co_return *failed;
  for (std::size_t i = 0; i < left.size(); ++i) {
    if (!results[i]) add_group_failure(left[i]->name(), offsets_are_missing(results[i].error()));
  }
  co_return Try<void>();
}

io::Task<Try<void>> OffsetRestorer::commit_group(const proto::BackupGroup* group) {
  std::string failure;
  std::vector<client::CommittedOffsets> commits = commits_of(*group, *calls_.node().image());
  for (client::CommittedOffsets& offsets : commits) {
    Try<void> good = co_await commit(group, offsets);
    if (!good && is_refused_for_good(good.error()) && !group->is_share()) {
      if (failure.empty())
        failure = "The group's offsets are restored without their metadata. The error was: " +
                  good.error().what;
      for (auto& [where, offset] : offsets) offset.metadata.clear();
      good = co_await commit(group, offsets);
    }
    if (!good && !is_refused_for_good(good.error())) co_return good;
    if (!good) failure = offsets_are_missing(good.error());
  }
  if (!failure.empty()) add_group_failure(group->name(), std::move(failure));
  finished_groups_.insert(group->name());
  patience_.on_progress();
  co_return Try<void>();
}

io::Task<Try<void>> OffsetRestorer::commit(const proto::BackupGroup* group,
                                           client::CommittedOffsets offsets) {
  client::Client& client = calls_.client();
  if (!group->is_share())
    return client::try_commit_with_metadata(client, {.group = group->name()}, std::move(offsets),
                                            client.deadline());
  client::Positions positions;
  for (const auto& [where, committed] : offsets) positions[where] = committed.offset;
  return admin::alter_start_offsets(client, group->name(), std::move(positions));
}

void OffsetRestorer::add_group_failure(const std::string& group, std::string message) {
  finished_groups_.insert(group);
  facts_.failures.push_back(
      {.kind = meta::LossKind::kApplication, .application = group, .message = std::move(message)});
}

Try<void> OffsetRestorer::report() {
  Node& node = calls_.node();
  const RestoreReport report = report_restore(*rewind_, facts_);
  if (!std::exchange(is_report_logged_, true)) {
    node.diag.warn("restore", "the report of the restore follows",
                   {{"losses", std::to_string(report.losses.size())},
                    {"hint", "read `moldau loss list` before you start the applications"}});
    for (const meta::Loss& loss : report.only_logged)
      node.diag.warn("restore", loss.message, {{"of", loss.subject()}});
  }
  return record_losses(node, report.losses);
}

}  // namespace broker::tier
