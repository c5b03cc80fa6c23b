#include "controller/cluster/links/mirror_states.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "common/base/level.h"
#include "common/base/mutant.h"
#include "common/meta/tier/loss.h"
#include "controller/cluster/brokers/producer_id_allocator.h"
#include "controller/cluster/links/limits.h"
#include "controller/cluster/links/link_rules.h"

namespace controller::cluster {
namespace {

using meta::MirrorState;
using PartitionStatus = proto::MirrorPartitionStatus;

bool has_finished(const PartitionReport* report, const meta::Topic& topic) {
  return report != nullptr && report->status.finished_attempt() == topic.mirror->attempt;
}

// Until its manifest is cut, a new leader would take the truncated records back from the bucket.
bool may_await_bucket(const meta::Topic& topic, const MirrorReports& known) {
  if (!topic.is_tiered() && topic.tier.epoch == 0) return false;
  for (std::size_t index = 0; index < topic.partitions.size(); ++index) {
    const PartitionReport* report = known.current(topic, index);
    if (report == nullptr || report->status.problem() == PartitionStatus::STORAGE) return true;
  }
  return false;
}

std::string why_unfinished(const PartitionReport* report, std::size_t index) {
  const std::string partition = "partition " + std::to_string(index);
  if (report == nullptr) return "No leader of " + partition + " has reported.";
  if (report->status.problem() != PartitionStatus::NONE) return describe_problem(report->status);
  return "The leader of " + partition + " has not finished.";
}

std::string in_seconds(base::Duration span) {
  return std::to_string(std::chrono::duration_cast<std::chrono::seconds>(span).count()) +
         " seconds";
}

}  // namespace

std::string describe_problem(const PartitionStatus& status) {
  const std::string& name = PartitionStatus::Problem_Name(status.problem());
  return "Partition " + std::to_string(status.partition()) + " has the problem " +
         (name.empty() ? std::to_string(status.problem()) : name) + "." +
         (status.message().empty() ? "" : " " + status.message());
}

bool is_beyond_resync(const PartitionStatus& status) {
  return status.problem() == PartitionStatus::DELETED ||
         status.problem() == PartitionStatus::RECREATED;
}

std::optional<std::string> why_not_promotable(const PartitionStatus& status) {
  if (status.problem() != PartitionStatus::NONE &&
      status.problem() != PartitionStatus::UNAVAILABLE) {
    return describe_problem(status);
  }
  if (status.saw_direct_write() && status.quiet_ms() < kPromotionQuietMs) {
    return "A producer still writes to partition " + std::to_string(status.partition()) +
           " at the source. Stop it, or point it at this cluster.";
  }
  return std::nullopt;
}

std::int32_t MirrorStates::largest_known_epoch(const meta::Topic& topic) const {
  std::int32_t largest = largest_leader_epoch(topic);
  for (const auto& [index, report] : reports_.of_topic(topic.id).partitions) {
    largest = std::max(largest, report.status.source_leader_epoch());
  }
  return largest;
}

bool MirrorStates::has_epochs_left(const meta::Topic& topic) const {
  return largest_known_epoch(topic) <= kRaisedEpochMax - meta::kPromotionEpochMargin;
}

std::optional<std::string> MirrorStates::why_unverified(const meta::Topic& topic) const {
  for (const auto& [id, loss] : image_.losses()) {
    if (loss->topic_id != topic.id || loss->kind != meta::LossKind::kUnverified ||
        loss->is_acknowledged)
      continue;
    return "A batch of partition " + std::to_string(loss->partition) +
           " could not be compared with the source's, because a bucket is down, the source's "
           "quota is used up or the batch was deleted since. If the source's disks were not "
           "restored, run `moldau loss acknowledge " +
           std::to_string(id) + "`.";
  }
  return std::nullopt;
}

void MirrorStates::begin(const meta::Topic& topic, MirrorState state) {
  meta::Mirror mirror = *topic.mirror;
  mirror.state = state;
  ++mirror.attempt;
  records_.push_back(mirror_record(topic, mirror));
  MirrorReports& known = reports_.change_topic(topic.id);
  known.attempt = {.number = mirror.attempt, .since = now_, .is_requested = true};
  known.failure.reset();
}

void MirrorStates::begin_promotion(const meta::Topic& topic) {
  begin(topic, MirrorState::kPromoting);
}

void MirrorStates::begin_resync(const meta::Topic& topic) {
  for (std::size_t index = 0; index < topic.partitions.size(); ++index) {
    const std::int32_t epoch = topic.partitions[index].leader_epoch.value() + 1;
    records_.push_back(raised_epoch_record(topic, index, epoch, /*may_truncate=*/true));
  }
  begin(topic, MirrorState::kResyncing);
}

void MirrorStates::make_writable(const meta::Topic& topic, MirrorState state) {
  meta::Mirror mirror = *topic.mirror;
  mirror.state = state;
  mirror.promotion_offsets.clear();
  if (state == MirrorState::kPromoted && image_.level() >= base::kLossLevel) {
    const MirrorReports& known = reports_.of_topic(topic.id);
    for (std::size_t index = 0; index < topic.partitions.size(); ++index)
      mirror.promotion_offsets.push_back(known.current(topic, index)->status.end_offset());
  }
  if (MUTANT("link-keeps-epoch")) {
    mirror.promoted_epoch = base::LeaderEpoch(largest_leader_epoch(topic));
  } else {
    const std::int32_t epoch = largest_known_epoch(topic) + meta::kPromotionEpochMargin;
    mirror.promoted_epoch = base::LeaderEpoch(epoch);
    for (std::size_t index = 0; index < topic.partitions.size(); ++index) {
      records_.push_back(raised_epoch_record(topic, index, epoch, /*may_truncate=*/false));
    }
  }
  records_.push_back(mirror_record(topic, mirror));
  const std::int64_t own_range = meta::producer_id_range(image_.next_producer_id());
  for (const auto& [index, report] : reports_.of_topic(topic.id).partitions) {
    const std::int64_t id = report.status.producer_id();
    if (meta::producer_id_range(id) != own_range) continue;
    largest_producer_id_ = std::max(largest_producer_id_, id);
  }
}

void MirrorStates::advance(const meta::Topic& topic) {
  if (topic.mirror->state == MirrorState::kPromoting && advance_promotion(topic)) return;
  // After a raise, the leader has to report again in its new epoch.
  const bool has_raised = raise_epochs(topic);
  if (topic.mirror->state == MirrorState::kResyncing && !has_raised) advance_resync(topic);
}

// An attempt that another controller began gets its full time again.
MirrorReports::Attempt MirrorStates::attempt_of(const meta::Topic& topic) {
  auto& attempt = reports_.change_topic(topic.id).attempt;
  if (!attempt || attempt->number != topic.mirror->attempt) {
    attempt = {.number = topic.mirror->attempt, .since = now_};
  }
  return *attempt;
}

bool MirrorStates::advance_promotion(const meta::Topic& topic) {
  const MirrorReports::Attempt attempt = attempt_of(topic);
  const MirrorReports& known = reports_.of_topic(topic.id);
  const meta::Link* link = image_.link(topic.mirror->link);
  std::optional<std::string> obstacle = why_unverified(topic);
  if (link == nullptr || link->paused) obstacle = "The link was paused.";
  if (!has_epochs_left(topic)) obstacle = kNoEpochsLeft;
  std::optional<std::size_t> unfinished;
  for (std::size_t index = 0; index < topic.partitions.size() && !obstacle; ++index) {
    const PartitionReport* report = known.current(topic, index);
    if (report != nullptr) obstacle = why_not_promotable(report->status);
    if (!unfinished && !has_finished(report, topic)) unfinished = index;
  }
  if (obstacle) {
    return_to_mirroring(topic, "The promotion was cancelled. " + *obstacle);
  } else if (!unfinished) {
    make_writable(topic, MirrorState::kPromoted);
    return true;
  } else if (now_ - attempt.since >= kPromotionTimeMax) {
    return_to_mirroring(topic, "The promotion was cancelled after " +
                                   in_seconds(kPromotionTimeMax) + ". " +
                                   why_unfinished(known.current(topic, *unfinished), *unfinished));
  }
  return false;
}

void MirrorStates::advance_resync(const meta::Topic& topic) {
  const MirrorReports::Attempt attempt = attempt_of(topic);
  const MirrorReports& known = reports_.of_topic(topic.id);
  std::optional<std::size_t> unfinished;
  bool can_progress = false;
  for (std::size_t index = 0; index < topic.partitions.size() && !can_progress; ++index) {
    const PartitionReport* report = known.current(topic, index);
    if (has_finished(report, topic)) continue;
    unfinished = index;
    can_progress = report == nullptr || !is_beyond_resync(report->status);
  }
  if (!unfinished) return return_to_mirroring(topic, std::nullopt);
  if (may_await_bucket(topic, known)) {
    reports_.change_topic(topic.id).attempt->since = now_;
    return;
  }
  // The metadata does not say who began a resync. On a reverse link, one that this controller did
  // not begin for a caller counts as a takeover.
  const meta::Link* link = image_.link(topic.mirror->link);
  const bool is_take_over = link != nullptr && link->reverse && !attempt.is_requested;
  const base::Duration limit = is_take_over ? kTakeOverTimeMax : kResyncTimeMax;
  if ((can_progress || is_take_over) && now_ - attempt.since < limit) return;
  return_to_mirroring(topic, "The resync could not be completed. " +
                                 why_unfinished(known.current(topic, *unfinished), *unfinished));
}

bool MirrorStates::raise_epochs(const meta::Topic& topic) {
  const MirrorReports& known = reports_.of_topic(topic.id);
  const bool may_truncate = topic.mirror->state == MirrorState::kResyncing;
  const std::size_t before = records_.size();
  for (const auto& [number, report] : known.partitions) {
    const auto index = static_cast<std::size_t>(number);
    const std::int32_t source_epoch = report.status.source_leader_epoch();
    if (source_epoch < topic.partitions[index].leader_epoch.value()) continue;
    records_.push_back(
        raised_epoch_record(topic, index, source_epoch + meta::kMirrorEpochMargin, may_truncate));
  }
  return records_.size() > before;
}

void MirrorStates::return_to_mirroring(const meta::Topic& topic,
                                       std::optional<std::string> failure) {
  meta::Mirror mirror = *topic.mirror;
  mirror.state = MirrorState::kMirroring;
  records_.push_back(mirror_record(topic, mirror));
  if (topic.mirror->state == MirrorState::kResyncing) resolve_truncations(topic);
  if (!failure) return;
  reports_.change_topic(topic.id).failure = {topic.mirror->state, now_, std::move(*failure)};
}

// Otherwise a log that ends at the same offset again would count as truncated.
void MirrorStates::resolve_truncations(const meta::Topic& topic) {
  const MirrorReports& known = reports_.of_topic(topic.id);
  for (const auto& [id, loss] : image_.losses()) {
    const auto index = static_cast<std::size_t>(loss->partition);
    if (loss->topic_id != topic.id || !loss->stops_mirror() || index >= topic.partitions.size() ||
        !has_finished(known.current(topic, index), topic))
      continue;
    meta::Loss resolved = *loss;
    resolved.message += meta::kResyncedSentence;
    *records_.emplace_back().mutable_loss() = meta::record_of(resolved);
  }
}

std::vector<proto::Record> MirrorStates::take_records() {
  if (!MUTANT("link-keeps-producer-ids")) {
    if (auto lifted = lift_producer_ids(largest_producer_id_, image_)) {
      records_.push_back(std::move(*lifted));
    }
  }
  return std::move(records_);
}

}  // namespace controller::cluster
