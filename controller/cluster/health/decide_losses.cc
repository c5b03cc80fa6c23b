#include "controller/cluster/health/decide_losses.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/base/level.h"
#include "common/meta/reportable_text.h"
#include "common/meta/tier/loss.h"
#include "controller/cluster/brokers/broker_epoch.h"

namespace controller::cluster {
namespace {

using meta::Loss;
using meta::LossKind;

constexpr std::size_t kLossPartitionsNamedMax = 100;

// Follows the losses while one request changes them.
class LossChanges {
 public:
  LossChanges(const meta::Image& image, std::vector<proto::Record>& out)
      : last_id_(image.last_loss_id()), out_(out) {
    for (const auto& [id, loss] : image.losses()) all_.push_back(*loss);
  }

  void close_gap(std::int64_t id) {
    const auto gap = std::ranges::find(all_, id, &Loss::id);
    if (gap != all_.end() && (gap->kind == LossKind::kGap || gap->kind == LossKind::kUnverified))
      remove(gap);
  }

  void add(Loss loss) {
    for (std::string* text : {&loss.topic, &loss.application, &loss.message})
      *text = meta::reportable_text(*text, meta::kLossTextBytesMax);
    if (std::ranges::any_of(all_, [&](const Loss& each) { return each.covers(loss); })) return;
    for (Loss& each : all_) {
      if (!each.continues_with(loss)) continue;
      each.end = loss.end;
      return write(each);
    }
    if (all_.size() >= meta::kLossesMax) {
      const auto oldest = std::ranges::find(all_, true, &Loss::is_acknowledged);
      if (oldest == all_.end()) return;
      remove(oldest);
    }
    loss.id = ++last_id_;
    loss.is_acknowledged = false;
    write(all_.emplace_back(std::move(loss)));
  }

 private:
  void write(const Loss& loss) { *out_.emplace_back().mutable_loss() = meta::record_of(loss); }
  void remove(std::vector<Loss>::iterator loss) {
    proto::LossRecord* record = out_.emplace_back().mutable_loss();
    record->set_id(loss->id);
    record->set_removed(true);
    all_.erase(loss);
  }

  std::vector<Loss> all_;
  std::int64_t last_id_;
  std::vector<proto::Record>& out_;
};

Decision<proto::AlterLossesReply> refuse_losses(const Verdict<void>& verdict) {
  Decision<proto::AlterLossesReply> out;
  set_error(out.reply.mutable_error(), verdict.error());
  return out;
}

}  // namespace

Decision<proto::AlterLossesReply> report_losses(const proto::ReportLossesRequest& request,
                                                const meta::Image& image) {
  if (image.level() < base::kLossLevel) {
    return refuse_losses(
        refuse(wire::ErrorCode::kUnsupportedVersion,
               "Recording losses needs feature version " + std::to_string(base::kLossLevel) + "."));
  }
  if (auto good = check_broker_epoch(request.broker_id(), request.broker_epoch(), image); !good)
    return refuse_losses(good);
  Decision<proto::AlterLossesReply> out;
  LossChanges changes(image, out.records);
  for (const std::int64_t id : request.closed_gaps()) changes.close_gap(id);
  for (const proto::LossRecord& loss : request.losses()) changes.add(meta::loss_of(loss));
  for (int i = 0; i < std::min(request.losses_as_leader_size(), request.leader_epochs_size());
       ++i) {
    const proto::LossRecord& record = request.losses_as_leader(i);
    const meta::Partition* partition = image.partition(record.topic(), record.partition());
    if (partition != nullptr && partition->leader.value() == request.broker_id() &&
        partition->leader_epoch.value() == request.leader_epochs(i))
      changes.add(meta::loss_of(record));
  }
  return out;
}

Decision<proto::AlterLossesReply> acknowledge_losses(const proto::AcknowledgeLossesRequest& request,
                                                     const meta::Image& image) {
  Decision<proto::AlterLossesReply> out;
  for (const std::int64_t id : std::set(request.ids().begin(), request.ids().end())) {
    const auto* found = image.losses().find(id);
    if (found == nullptr) {
      return refuse_losses(refuse(wire::ErrorCode::kResourceNotFound,
                                  "No loss has the ID " + std::to_string(id) + "."));
    }
    Loss loss = **found;
    if (std::exchange(loss.is_acknowledged, true)) continue;
    if (loss.kind == LossKind::kGap && !request.give_up_gaps()) {
      return refuse_losses(
          refuse(wire::ErrorCode::kInvalidRequest,
                 "Loss " + std::to_string(id) + " is a gap (" + loss.subject() +
                     ") whose records can still come back. Put the objects back, or add --give-up "
                     "to make consumers skip these records for good. Nothing was acknowledged."));
    }
    *out.records.emplace_back().mutable_loss() = meta::record_of(loss);
  }
  return out;
}

Decision<proto::ListLossesReply> list_losses(const meta::Image& image) {
  Decision<proto::ListLossesReply> out;
  for (const auto& [id, loss] : image.losses()) *out.reply.add_losses() = meta::record_of(*loss);
  return out;
}

void add_losses(proto::ClusterHealthReply& health, const meta::Image& image) {
  std::set<std::pair<std::string, std::int32_t>> partitions;
  const Loss* newest = nullptr;
  int count = 0;
  for (const auto& [id, loss] : image.losses()) {
    if (loss->is_acknowledged) continue;
    newest = loss.get();
    ++count;
    if (loss->partition >= 0 && partitions.size() < kLossPartitionsNamedMax)
      partitions.emplace(loss->topic, loss->partition);
  }
  if (newest == nullptr) return;
  proto::ClusterHealthReply::Finding& finding = *health.add_notices();
  finding.set_kind(proto::FINDING_KIND_RECORDS_LOST);
  finding.set_count(count);
  finding.set_broker_id(-1);
  finding.set_message(
      (count == 1
           ? "A loss has not been acknowledged. It concerns "
           : std::to_string(count) + " losses have not been acknowledged. The newest concerns ") +
      newest->subject() + ". " + newest->message);
  for (const auto& [topic, index] : partitions) {
    auto* partition = finding.add_partitions();
    partition->set_topic(topic);
    partition->set_partition(index);
  }
}

}  // namespace controller::cluster
