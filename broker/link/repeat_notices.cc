#include "broker/link/repeat_notices.h"

#include <optional>
#include <string>

#include "common/base/level.h"

namespace broker {

const std::vector<meta::Loss>& RepeatNotices::losses_in(const meta::Topic& topic) {
  const auto [entry, is_new] = losses_.try_emplace(topic.id);
  std::vector<meta::Loss>& found = entry->second;
  if (!is_new) return found;
  const auto take = [&](const meta::Loss& loss) {
    if (loss.kind == meta::LossKind::kRepeated && loss.topic_id == topic.id) found.push_back(loss);
  };
  for (const auto& [id, loss] : image_->losses()) take(*loss);
  for (const meta::Loss& loss : reports_.unrecorded()) take(loss);
  return found;
}

bool RepeatNotices::applies_to(const meta::Topic& topic) {
  const std::vector<meta::Loss>& losses = losses_in(topic);
  return notice_time_of_group(reader_.group, losses, now_) ||
         (reader_.has_members && keeps_client(reader_.client_id, losses, now_));
}

bool RepeatNotices::store(const meta::Topic& topic, bool is_set_back) {
  const std::vector<meta::Loss>& losses = losses_in(topic);
  const auto time = is_set_back ? now_ : notice_time_of_group(reader_.group, losses, now_);
  if (!time || (!is_set_back && keeps_client(reader_.client_id, losses, now_))) return true;
  // The group's notice may be a monitor's, which must not spread to all consumers.
  RepeatingReader reader{reader_.group, is_set_back && reader_.has_members, reader_.client_id};
  // A monitor of many groups and topics must not displace the notices that are in effect.
  if (!reader.has_members && image_->losses().size() >= meta::kLossesMax / 4) reader.group = "";
  if (reader.has_members && image_->level() < base::kLossLevel)
    reports_.record(loss_by_unstored_notice(topic, std::string(reader_.group)));
  // Full metadata may never have room, which must not stop the group.
  return reports_.record(repeat_notice(topic, reader, losses, *time)) ||
         image_->losses().size() >= meta::kLossesMax;
}

bool RepeatNotices::passes(const meta::Topic& topic, std::int32_t partition, base::Offset from,
                           base::Offset log_start) {
  if (from >= log_start) return false;
  losses_.erase(topic.id);  // store() may have added one.
  const PassedFetch passed{
      topic, partition, from, log_start, losses_in(topic), reader_.client_id, reader_.group};
  if (!passed.continues_at_log_start(now_)) return false;
  if (passed.needs_loss()) reports_.record(passed.loss());
  return true;
}

}  // namespace broker
