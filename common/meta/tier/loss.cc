// Applies LossRecord, writes it to snapshots, and finds the losses of a partition.
#include "common/meta/tier/loss.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "common/meta/records.h"

namespace meta {

std::string_view name_of(LossKind kind) {
  switch (kind) {
    case LossKind::kGap:
      return "gap";
    case LossKind::kDropped:
      return "dropped";
    case LossKind::kCut:
      return "cut";
    case LossKind::kNotRestored:
      return "not-restored";
    case LossKind::kApplication:
      return "application";
    case LossKind::kSkipped:
      return "skipped";
    case LossKind::kAborted:
      return "aborted";
    case LossKind::kHanging:
      return "hanging";
    case LossKind::kUnclean:
      return "unclean";
    case LossKind::kNotMirrored:
      return "not-mirrored";
    case LossKind::kUnverified:
      return "unverified";
    case LossKind::kRepeated:
      return "repeated";
  }
  return "other";
}

bool Loss::has_cause_of(const Loss& other) const {
  return kind == other.kind && topic_id == other.topic_id && partition == other.partition &&
         application == other.application && message == other.message;
}

bool Loss::covers(const Loss& other) const {
  // Whoever gives up a gap must see exactly which records are missing. Among the records
  // of an acknowledged abort, another transaction may be aborted later.
  const bool is_exact = kind == LossKind::kGap || (kind == LossKind::kAborted && is_acknowledged);
  if (is_exact && (start != other.start || end != other.end)) return false;
  return start <= other.start && other.end <= end && has_cause_of(other);
}

bool Loss::continues_with(const Loss& other) const {
  return kind != LossKind::kGap && !is_acknowledged && start <= other.start && other.start <= end &&
         end < other.end && has_cause_of(other);
}

bool Loss::stops_mirror() const {
  return kind == LossKind::kNotMirrored && end == kUnknownEnd &&
         !message.ends_with(kResyncedSentence);
}

std::string Loss::subject() const {
  if (!application.empty() && kind != LossKind::kRepeated) return "application " + application;
  if (topic.empty()) return "the cluster";
  if (partition < 0) return "topic " + topic;
  const std::string first = std::to_string(start.value());
  return (application.empty() ? "" : "application " + application + " in ") + topic + "-" +
         std::to_string(partition) + ", offsets " +
         (end == kUnknownEnd ? "from " + first : first + " to " + std::to_string(end.value() - 1));
}

std::vector<const Loss*> losses_of(const Image& image, const base::Uuid& topic_id,
                                   std::int32_t partition) {
  std::vector<const Loss*> found;
  for (const auto& [id, loss] : image.losses()) {
    if (loss->topic_id == topic_id && loss->partition == partition) found.push_back(loss.get());
  }
  return found;
}

const Loss* find_loss(const Image& image, const Loss& loss) {
  for (const auto& [id, known] : image.losses()) {
    if (known->covers(loss)) return known.get();
  }
  return nullptr;
}

base::Offset given_up_end(std::vector<const Loss*> losses, base::Offset from,
                          bool counts_not_restored) {
  std::ranges::sort(losses, {}, &Loss::start);
  for (const Loss* loss : losses) {
    const bool is_given_up = loss->kind == LossKind::kDropped || loss->kind == LossKind::kSkipped ||
                             (loss->kind == LossKind::kNotRestored && counts_not_restored) ||
                             (loss->kind == LossKind::kGap && loss->is_acknowledged);
    // A loss without an end was at the end of the log, whose offsets have been used again.
    if (is_given_up && loss->start <= from && loss->end != Loss::kUnknownEnd)
      from = std::max(from, loss->end);
  }
  return from;
}

proto::LossRecord record_of(const Loss& loss) {
  proto::LossRecord record;
  record.set_id(loss.id);
  record.set_kind(std::to_underlying(loss.kind));
  record.set_topic(loss.topic);
  to_proto(loss.topic_id, record.mutable_topic_id());
  record.set_partition(loss.partition);
  record.set_start(loss.start.value());
  record.set_end(loss.end.value());
  record.set_application(loss.application);
  record.set_message(loss.message);
  record.set_time_ms(loss.time_ms);
  record.set_acknowledged(loss.is_acknowledged);
  return record;
}

Loss loss_of(const proto::LossRecord& record) {
  return {.id = record.id(),
          .kind = static_cast<LossKind>(record.kind()),
          .topic = record.topic(),
          .topic_id = from_proto(record.topic_id()),
          .partition = record.partition(),
          .start = base::Offset(record.start()),
          .end = base::Offset(record.end()),
          .application = record.application(),
          .message = record.message(),
          .time_ms = record.time_ms(),
          .is_acknowledged = record.acknowledged()};
}

void put_losses(const Image& image, proto::Snapshot& out) {
  for (const auto& [id, loss] : image.losses())
    *out.add_records()->mutable_loss() = record_of(*loss);
  if (image.last_loss_id() == 0 || image.losses().find(image.last_loss_id()) != nullptr) return;
  proto::LossRecord* last = out.add_records()->mutable_loss();
  last->set_id(image.last_loss_id());
  last->set_removed(true);
}

void Builder::apply_loss(const proto::LossRecord& record) {
  next_->last_loss_id_ = std::max(next_->last_loss_id_, record.id());
  if (record.removed()) {
    next_->losses_.erase(record.id());
  } else {
    next_->losses_.set(record.id(), std::make_shared<const Loss>(loss_of(record)));
  }
}

}  // namespace meta
