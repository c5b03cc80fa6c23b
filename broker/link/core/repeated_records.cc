#include "broker/link/core/repeated_records.h"

#include <algorithm>
#include <chrono>
#include <cstddef>

#include "common/base/mutant.h"
#include "common/meta/reportable_text.h"

namespace broker {
namespace {

std::chrono::sys_days utc_day_of(base::WallMs time) {
  return std::chrono::sys_days(
      std::chrono::floor<std::chrono::days>(std::chrono::milliseconds(time)));
}

std::chrono::sys_days last_day_of_notice(base::WallMs time) {
  return utc_day_of(time) + std::chrono::days(1);
}

std::string iso_date_of(std::chrono::year_month_day date) {
  const auto field = [](unsigned value) {
    return (value < 10 ? "-0" : "-") + std::to_string(value);
  };
  return std::to_string(int{date.year()}) + field(unsigned{date.month()}) +
         field(unsigned{date.day()});
}

// This bounds a topic's notices of each form in a day, and its unacknowledged losses.
constexpr std::ptrdiff_t kRepeatsPerTopicMax = 16;

bool is_in_effect(const meta::Loss& notice, base::WallMs now) {
  return utc_day_of(now) <= last_day_of_notice(notice.time_ms);
}

// A notice's message is stored, and its beginning and its end tell to whom it applies.
constexpr std::string_view kForAllConsumers = " This applies to all consumers of the topic.";

std::string about_group(std::string_view group) {
  constexpr std::size_t kGroupBytesMax = 150;
  if (group.empty()) return "A group";
  return "The group \"" + meta::reportable_text(group, kGroupBytesMax) + "\"";
}

std::string for_client(std::string_view id) {
  return " This applies to the client ID \"" + meta::reportable_text(id) + "\".";
}

}  // namespace

meta::Loss repeat_notice(const meta::Topic& topic, const RepeatingReader& reader,
                         std::span<const meta::Loss> losses, base::WallMs now) {
  const std::string rule =
      " may repeat records, because a link has given it an earlier offset than it had at the "
      "source. Until the end of " +
      iso_date_of(last_day_of_notice(now)) +
      " (UTC), a consumer that retention passes goes on at the first record that is left.";
  const std::string rule_for_all = rule + std::string(kForAllConsumers);
  meta::Loss notice{
      .kind = meta::LossKind::kRepeated,
      .topic = topic.name,
      .topic_id = topic.id,
      .message = about_group(reader.group) +
                 (reader.has_members ? rule_for_all : rule + for_client(reader.client_id)),
      .time_ms = now,
      .is_acknowledged = true};
  // Ever wider notices stand for further readers, so that those cannot fill the metadata.
  const auto count = std::ranges::count_if(
      losses, [&](const meta::Loss& each) { return each.message.contains(rule); });
  const auto is_new = [&] {
    return std::ranges::count(losses, notice.message, &meta::Loss::message) == 0;
  };
  if (count >= kRepeatsPerTopicMax && is_new())
    notice.message.replace(0, about_group(reader.group).size(), "A group");
  if (count >= 2 * kRepeatsPerTopicMax && is_new()) notice.message = "A group" + rule_for_all;
  return notice;
}

std::optional<base::WallMs> notice_time_of_group(std::string_view group,
                                                 std::span<const meta::Loss> losses,
                                                 base::WallMs now) {
  std::optional<base::WallMs> latest;
  for (const meta::Loss& each : losses) {
    if (is_in_effect(each, now) && each.message.starts_with(about_group(group)))
      latest = std::max(latest.value_or(0), each.time_ms);
  }
  return latest;
}

bool keeps_client(std::string_view client_id, std::span<const meta::Loss> losses,
                  base::WallMs now) {
  return !std::ranges::all_of(losses, &meta::Loss::is_acknowledged) ||
         std::ranges::any_of(losses, [&](const meta::Loss& each) {
           return is_in_effect(each, now) && (each.message.ends_with(kForAllConsumers) ||
                                              each.message.ends_with(for_client(client_id)));
         });
}

meta::Loss loss_by_unstored_notice(const meta::Topic& topic, const std::string& group) {
  return {.kind = meta::LossKind::kApplication,
          .application = group,
          .message = "The group repeats records of " + topic.name +
                     ", because it started before the link had copied its offset. Below feature "
                     "version 11, auto.offset.reset=latest can skip unread records if retention "
                     "passes it. Check its output."};
}

std::int64_t first_copied_offset(const meta::Topic& topic, std::int32_t partition) {
  const auto index = static_cast<std::size_t>(partition);
  if (!topic.mirror || topic.mirror->taken_over_ms()) return 0;
  return index < topic.mirror->first_offsets.size() ? topic.mirror->first_offsets[index] : 0;
}

bool PassedFetch::continues_at_log_start(base::WallMs now) const {
  // A group that had lost its place before the copy began behaves as it did at the source. The
  // link's own offset in a mirror that is still empty is 0.
  if (from.value() != 0 && from.value() < first_copied_offset(topic, partition)) return false;
  if (MUTANT("link-resets-repeating-consumers")) return false;
  return keeps_client(client_id, losses, now);
}

// Retention may pass a slow consumer again and again, which must not fill the metadata.
bool PassedFetch::needs_loss() const {
  const auto reports_reader = [this](const meta::Loss& each) {
    return !each.is_acknowledged && (group.empty() || each.application == group);
  };
  return log_start.value() > first_copied_offset(topic, partition) &&
         std::ranges::none_of(losses, reports_reader) &&
         std::ranges::count(losses, false, &meta::Loss::is_acknowledged) < kRepeatsPerTopicMax;
}

meta::Loss PassedFetch::loss() const {
  return {.kind = meta::LossKind::kRepeated,
          .topic = topic.name,
          .topic_id = topic.id,
          .partition = partition,
          .start = std::max(from, base::Offset(first_copied_offset(topic, partition))),
          .end = log_start,
          .application = std::string(group),
          .message =
              "These records, and perhaps others of the topic, were deleted before a consumer had "
              "committed them. It goes on at the first record that is left, because a link may "
              "have set its group back. Check that the groups have processed them, here or at the "
              "source, and acknowledge this when they have caught up."};
}

}  // namespace broker
