// MoldauDescribeTiers, version 0: both tiers of the partitions that this broker leads, and what
// keeps it from using its bucket.
#include <string>
#include <utility>
#include <vector>

#include "broker/api/handlers.h"
#include "broker/api/lookup.h"
#include "broker/hosting/partition_table.h"
#include "broker/membership/loss_reports.h"
#include "broker/partition/tier_state.h"
#include "broker/tier/backup/backups.h"
#include "broker/tier/tiering.h"
#include "common/base/level.h"
#include "common/wire/msg/moldau_describe_tiers_request.h"
#include "common/wire/msg/moldau_describe_tiers_response.h"
#include "common/wire/tier_state.h"

namespace broker::api {
namespace {

using TiersResponse = wire::MoldauDescribeTiersResponse;

// An upload that has been due for this long is a problem, also if no request has failed.
constexpr std::int64_t kUploadDelayMinutesMax = 5;
// The metadata normally has a loss sooner than this, and the controller then reports it.
constexpr std::int64_t kUnrecordedLossMs = 5000;
constexpr std::int64_t kFailedReadShownMs = 60'000;
// A problem names this many of its partitions, and counts the others.
constexpr std::size_t kProblemPartitionsMax = 100;

void describe_partition_tiers(Tiering* tiering, const base::Uuid& topic_id, Partition& partition,
                              TiersResponse::PartitionResponse& out) {
  const TierState state = partition.tiers.state();
  if (!state.is_tiered || tiering == nullptr) return;
  if (!state.leads || state.is_unavailable) {
    out.error_code = wire::ErrorCode::kNotLeaderOrFollower;
    return;
  }
  out.state = std::to_underlying(wire::TierState::kLoading);
  if (!state.awaits_manifest) out.local_start_offset = state.local_start.value();
  const auto status = tiering->manifests().status(topic_id, out.partition_index);
  if (!status) return;
  if (!status->error.empty()) out.last_error = status->error;
  out.lag_ms = status->lag_ms;
  if (!status->is_loaded) return;
  out.state =
      std::to_underlying(partition.config()->remote_copy_disable ? wire::TierState::kReadOnly
                                                                 : wire::TierState::kCopying);
  if (state.copied) out.copied_offset = state.copied->value();
  out.remote_bytes = static_cast<std::int64_t>(status->remote_bytes);
  out.remote_segments = static_cast<std::int64_t>(status->remote_segments);
  out.uncopied_bytes = static_cast<std::int64_t>(state.uncopied_bytes);
}

void count_in_problem(TiersResponse::Problem& problem, const tier::CopyStatus& status) {
  ++problem.partition_count;
  if (problem.partitions.size() < kProblemPartitionsMax)
    problem.partitions.push_back({status.topic, status.partition});
}

void add_copy_problems(const tier::ManifestTable& manifests, const PartitionTable::Snapshot& table,
                       bool should_upload, std::vector<TiersResponse::Problem>& problems) {
  TiersResponse::Problem failing{.kind = "tier-failing"};
  for (const tier::CopyStatus& status : manifests.failing()) {
    if (!should_upload && status.is_loaded) continue;
    if (failing.message.empty()) {
      failing.message =
          should_upload ? "Segments stay on the disks, because they cannot be copied to the bucket."
                        : "Records in the bucket cannot be read.";
      failing.message += " The last error was: " + status.error;
    }
    count_in_problem(failing, status);
  }
  TiersResponse::Problem behind{
      .kind = "tier-behind",
      .message = "Segments have waited more than " + std::to_string(kUploadDelayMinutesMax) +
                 " minutes for their upload. Look for an open transaction, a low quota for copying "
                 "or a slow bucket."};
  const auto is_behind = [should_upload](const tier::CopyStatus& status) {
    return should_upload && status.lag_ms > kUploadDelayMinutesMax * 60'000;
  };
  for (const tier::CopyStatus& worst : manifests.by_topic()) {
    const TopicPartitions* topic = is_behind(worst) ? table.find(worst.topic_id) : nullptr;
    for (std::int32_t i = 0; topic != nullptr && i < std::ssize(topic->partitions); ++i) {
      const auto status = manifests.status(topic->id, i);
      if (status && status->error.empty() && is_behind(*status)) count_in_problem(behind, *status);
    }
  }
  for (TiersResponse::Problem* each : {&failing, &behind}) {
    if (each->partition_count > 0) problems.push_back(std::move(*each));
  }
}

void add_read_problems(const tier::ManifestTable& manifests, base::WallMs now_ms,
                       std::vector<TiersResponse::Problem>& problems) {
  TiersResponse::Problem unreadable{.kind = "tier-unreadable"};
  for (const tier::CopyStatus& status : manifests.failed_reads(now_ms - kFailedReadShownMs)) {
    if (unreadable.message.empty())
      unreadable.message =
          "Consumers cannot read records in the bucket. The last error was: " + status.error;
    count_in_problem(unreadable, status);
  }
  if (unreadable.partition_count > 0) problems.push_back(std::move(unreadable));
}

void add_backup_problems(const tier::Ownership& ownership, const tier::BackupStatus& status,
                         std::vector<TiersResponse::Problem>& problems) {
  if (const std::string why = ownership.problem(); !why.empty()) {
    const char* kind = status.is_waiting ? "bucket-waiting" : "bucket-not-owned";
    if (ownership.is_read_only() && ownership.may_read())
      kind = status.is_drill ? "bucket-read-only" : "bucket-clone";
    problems.push_back({.kind = kind, .message = "Nothing is uploaded or backed up. " + why});
  } else if (!status.error.empty()) {
    problems.push_back(
        {.kind = "backup-failing",
         .message = "The backup of topics, users and group offsets is not being updated. The last "
                    "error was: " +
                    status.error});
  }
  std::string denied;
  for (std::size_t i = 0; i < status.denials.size(); ++i) {
    if (status.denials[i].empty()) continue;
    denied += std::string(" The broker may not ") + tier::kProbedOperations[i] + " objects (" +
              status.denials[i] + ").";
  }
  if (denied.empty()) return;
  if (!ownership.may_free()) denied += " Local segments are kept meanwhile.";
  problems.push_back({.kind = "bucket-permission", .message = "A permission is missing." + denied});
}

void add_unrecorded_losses(const Node& node, std::vector<TiersResponse::Problem>& problems) {
  if (node.loss_reports == nullptr) return;
  const bool can_be_recorded = node.image()->level() >= base::kLossLevel;
  TiersResponse::Problem lost{.kind = "records-lost"};
  for (const meta::Loss& loss : node.loss_reports->unrecorded()) {
    if (can_be_recorded && node.clock.wall_ms() - loss.time_ms < kUnrecordedLossMs) continue;
    // An unclean election causes other losses, and its message says what to do.
    if (lost.message.empty() || loss.kind == meta::LossKind::kUnclean)
      lost.message =
          (can_be_recorded ? "The controllers have not recorded this loss yet: "
                           : "Finish and finalize the upgrade before you acknowledge this loss: ") +
          loss.subject() + ". " + loss.message;
    if (loss.partition >= 0)
      count_in_problem(lost, {.topic = loss.topic, .partition = loss.partition});
  }
  if (!lost.message.empty()) problems.push_back(std::move(lost));
}

}  // namespace

void moldau_describe_tiers(Context& context, const wire::MoldauDescribeTiersRequest& request,
                           Reply<wire::MoldauDescribeTiersResponse> reply) {
  Tiering* tiering = context.node.tiering;
  const auto table = context.node.partitions->snapshot();
  TiersResponse response{.has_bucket = tiering != nullptr,
                         .keeps_losses = context.node.image()->level() < base::kLossLevel};
  for (const auto& topic : request.topics) {
    auto& out_topic = response.topics.emplace_back();
    out_topic.name = topic.name;
    for (const std::int32_t index : topic.partition_indexes) {
      auto& out = out_topic.partitions.emplace_back();
      out.partition_index = index;
      const auto [partition, error] = find_partition(*table, topic.name, index);
      out.error_code = error;
      if (partition)
        describe_partition_tiers(tiering, table->find(topic.name)->id, *partition, out);
    }
  }
  if (request.include_problems && tiering != nullptr) {
    const tier::Ownership& ownership = tiering->ownership();
    const tier::BackupStatus status = tiering->backups().status();
    add_backup_problems(ownership, status, response.problems);
    add_read_problems(tiering->manifests(), context.node.clock.wall_ms(), response.problems);
    add_copy_problems(tiering->manifests(), *table, !ownership.is_read_only() && !status.is_waiting,
                      response.problems);
  }
  if (request.include_problems) add_unrecorded_losses(context.node, response.problems);
  reply(response);
}

}  // namespace broker::api
