#include "broker/tier/backup/newer_backups.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include "broker/membership/loss_reports.h"
#include "broker/tier/backup/prefix_history.h"
#include "broker/tier/core/backup_comparison.h"
#include "common/base/return_if_error.h"
#include "common/io/task_scope.h"
#include "common/text/when.h"

namespace broker::tier {
namespace {

constexpr std::chrono::milliseconds kRecordedLossPause{20};

// A repeated attempt has the same `cause`, but may have other details.
io::Task<Try<void>> record_once(BucketCalls& calls, std::string cause, std::string details) {
  LossReports& reports = *calls.node().loss_reports;
  meta::Loss loss = holding_loss(cause + details);
  for (const meta::Loss& waiting : reports.unrecorded()) {
    if (waiting.message.starts_with(cause)) loss = waiting;
  }
  const meta::ImagePtr image = calls.node().image();
  for (const auto& [id, known] : image->losses()) {
    if (known->message.starts_with(cause)) co_return Try<void>();
  }
  for (const base::Instant until = calls.client().deadline(); !reports.record(loss);) {
    if (calls.client().now() >= until) co_return try_later("A loss is not recorded yet.");
    co_await io::pause_for(calls.home(), kRecordedLossPause);
  }
  co_return Try<void>();
}

// `names` are a generation's newest backups, and a restore to `end_ms` gets all of its records.
io::Task<Try<void>> report_generation(BucketCalls& calls, meta::Bucket bucket,
                                      std::vector<BackupName> names, base::WallMs end_ms) {
  proto::Backup backup;
  for (const BackupName& name : names) {
    auto read = co_await calls.read_backup(backup_key(bucket.prefix, name));
    CO_RETURN_IF_ERROR(read);
    if (!*read) continue;
    backup = std::move(**read);
    break;
  }
  const BackupName newest = names.front();
  const bool is_left = newest.generation > bucket.generation ||
                       (has_left_generation(bucket) && bucket.ancestors.front().until_ms != 0);
  if (!is_left && backup.mark() <= bucket.backup_mark) co_return Try<void>();
  // This fails if another broker of this cluster has raised the mark meanwhile.
  CO_RETURN_IF_ERROR(co_await calls.alter(bucket, {}));
  const std::string time = text::format_when(newest.time_ms);
  std::string cause =
      is_left ? "This cluster has taken the prefix from another one, whose last backup is of " +
                    time + ". That one's records, schemas and offsets can be missing here."
              : "This cluster's state is older than its backup of " + time +
                    ". Later schemas, offsets, commits of transactions and records can be missing.";
  std::string details;
  if (backup.has_metadata())
    details = describe_differences(backup.metadata(), backup_of(*calls.node().image()).metadata());
  details += " To get what the bucket has, restore a new cluster with moldau.s3.restore=" +
             text::format_when(std::max(end_ms, newest.time_ms)) +
             ", or give that time to `moldau topic restore`.";
  co_return co_await record_once(calls, std::move(cause), std::move(details));
}

}  // namespace

io::Task<Try<void>> report_newer_backups(BucketCalls& calls, meta::Bucket bucket,
                                         std::int64_t last_generation) {
  base::WallMs end_ms = calls.node().clock.wall_ms();
  auto names = co_await calls.list_backups(kListedBackupsMax);
  CO_RETURN_IF_ERROR(names);
  while (!names->empty() && names->front().generation >= bucket.generation) {
    const std::int64_t generation = names->front().generation;
    if (generation <= last_generation) {
      CO_RETURN_IF_ERROR(
          co_await report_generation(calls, bucket, backups_to_restore(*names, {}), end_ms));
    }
    const auto earlier = std::ranges::find_if(
        *names, [&](const BackupName& name) { return name.generation != generation; });
    end_ms = (earlier - 1)->time_ms - 1;
    names->erase(names->begin(), earlier);
  }
  co_return Try<void>();
}

}  // namespace broker::tier
