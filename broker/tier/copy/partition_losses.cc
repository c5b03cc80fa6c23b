#include "broker/tier/copy/partition_losses.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "common/meta/reportable_text.h"
#include "common/meta/tier/abort_message.h"
#include "common/text/when.h"

namespace broker::tier {

using meta::Loss;
using meta::LossKind;

PartitionLosses::PartitionLosses(LossHost& host, std::string topic, const base::Uuid& topic_id,
                                 std::int32_t partition)
    : host_(host), topic_(std::move(topic)), topic_id_(topic_id), partition_(partition) {}

base::Offset PartitionLosses::given_up_end(base::Offset from) const {
  const std::vector<Loss> losses = host_.losses_of(topic_id_, partition_);
  std::vector<const Loss*> all(losses.size());
  std::ranges::transform(losses, all.begin(), [](const Loss& loss) { return &loss; });
  return meta::given_up_end(std::move(all), from, /*counts_not_restored=*/false);
}

std::optional<base::Offset> PartitionLosses::end_of_gaps(base::Offset from) const {
  base::Offset end = from;
  for (const Loss& loss : host_.losses_of(topic_id_, partition_)) {
    if (loss.kind != LossKind::kGap || loss.end <= from || loss.end == Loss::kUnknownEnd) continue;
    if (!loss.is_acknowledged) return std::nullopt;
    end = std::max(end, loss.end);
  }
  return end;
}

bool PartitionLosses::has_gap_above(base::Offset offset, bool counts_given_up) const {
  return std::ranges::any_of(host_.losses_of(topic_id_, partition_), [&](const Loss& loss) {
    return loss.kind == LossKind::kGap && loss.end > offset && loss.end != Loss::kUnknownEnd &&
           (counts_given_up || !loss.is_acknowledged);
  });
}

void PartitionLosses::add_gap(const OffsetRange& gap, const std::string& why) {
  const Loss reported = gap_of(gap, why);
  if (!host_.record_loss(reported)) return;
  host_.close_gaps(topic_id_, partition_, [&](const Loss& known) {
    return !known.is_acknowledged && known.has_cause_of(reported) && !known.covers(reported);
  });
}

void PartitionLosses::set_gaps(const std::vector<OpenGap>& gaps,
                               const std::function<bool(const Loss&)>& is_listed) {
  std::vector<Loss> open;
  open.reserve(gaps.size());
  for (const OpenGap& gap : gaps) open.push_back(gap_of(gap.offsets, gap.why));
  bool is_recorded = true;
  for (const Loss& gap : open) is_recorded = host_.record_loss(gap) && is_recorded;
  // The others go afterwards, so that the cluster is not healthy in between.
  if (!is_recorded) return;
  host_.close_gaps(topic_id_, partition_, [&](const Loss& known) {
    if (known.is_acknowledged && (!is_listed || !is_listed(known))) return false;
    return std::ranges::none_of(open, [&](const Loss& gap) { return known.covers(gap); });
  });
}

bool PartitionLosses::is_given_up(const OffsetRange& gap, const std::string& why) const {
  const Loss reported = gap_of(gap, why);
  return std::ranges::any_of(host_.losses_of(topic_id_, partition_), [&](const Loss& known) {
    return known.is_acknowledged && known.covers(reported);
  });
}

bool PartitionLosses::record_cut(const Manifest& manifest, base::Offset from) {
  from = std::max(from, manifest.start);
  if (from >= manifest.end) return true;
  return host_.record_loss(loss_of(
      LossKind::kCut, {from, manifest.end},
      "The bucket had records that the leader's log lacks, so new records take their offsets. "
      "Within moldau.s3.backup.retention.ms, `moldau topic restore " +
          topic_ + " --time " + text::format_when(manifest.written_ms) +
          " --as NAME` copies them into another topic."));
}

bool PartitionLosses::record_abort(const OffsetRange& range) {
  return host_.record_loss(loss_of(LossKind::kAborted, range, meta::kOutcomeIsUnknown));
}

void PartitionLosses::record_drop(const OffsetRange& range) {
  host_.record_loss(loss_of(LossKind::kDropped, range,
                            "Neither the bucket nor the leader has these records. The topic has "
                            "moldau.remote.when.full=drop-oldest, so consumers skip them."));
}

void PartitionLosses::record_unclean_election(base::LeaderEpoch epoch, base::Offset from) {
  const Loss loss =
      loss_of(LossKind::kUnclean, {from, Loss::kUnknownEnd},
              "In leader epoch " + std::to_string(epoch.value()) +
                  ", no replica was known to have all records. Any that the new leader lacked and "
                  "that were not uploaded are lost, and new records take their offsets. Move back "
                  "the groups that had read beyond this offset.");
  const auto is_same = [&](const Loss& known) { return known.has_cause_of(loss); };
  if (std::ranges::none_of(host_.losses_of(topic_id_, partition_), is_same))
    host_.record_loss(loss);
}

Loss PartitionLosses::loss_of(LossKind kind, const OffsetRange& range, std::string message) const {
  return {.kind = kind,
          .topic = topic_,
          .topic_id = topic_id_,
          .partition = partition_,
          .start = range.start,
          .end = range.end,
          .message = std::move(message)};
}

Loss PartitionLosses::gap_of(const OffsetRange& range, const std::string& why) const {
  constexpr std::string_view kRemedy =
      " Consumers wait. Put the objects back, see what `moldau bucket verify` can rebuild, or give "
      "the records up with `moldau loss acknowledge ID --give-up`.";
  Loss gap =
      loss_of(LossKind::kGap, range,
              meta::reportable_text(why, meta::kLossTextBytesMax - kRemedy.size()).append(kRemedy));
  for (const Loss& known : host_.losses_of(topic_id_, partition_)) {
    if (known.has_cause_of(gap) && known.end == gap.end &&
        std::max(known.start, range.start) <= log_start_)
      gap.start = known.start;
  }
  return gap;
}

}  // namespace broker::tier
