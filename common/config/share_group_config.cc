#include "common/config/share_group_config.h"

#include <algorithm>
#include <charconv>
#include <cmath>

#include "common/base/text.h"
#include "common/config/defs/tables.h"
#include "common/config/group_bounds.h"
#include "common/config/number.h"

namespace config {
namespace {

constexpr BoundedKey kShareSession = {"share.session.timeout.ms",
                                      "group.share.min.session.timeout.ms",
                                      "group.share.max.session.timeout.ms"};
constexpr BoundedKey kShareHeartbeat = {"share.heartbeat.interval.ms",
                                        "group.share.min.heartbeat.interval.ms",
                                        "group.share.max.heartbeat.interval.ms"};
constexpr BoundedKey kShareAssignment = {"share.assignment.interval.ms",
                                         "group.share.min.assignment.interval.ms",
                                         "group.share.max.assignment.interval.ms"};
constexpr BoundedKey kShareLock = {"share.record.lock.duration.ms",
                                   "group.share.min.record.lock.duration.ms",
                                   "group.share.max.record.lock.duration.ms"};
constexpr BoundedKey kShareDeliveries = {"share.delivery.count.limit",
                                         "group.share.min.delivery.count.limit",
                                         "group.share.max.delivery.count.limit"};
constexpr BoundedKey kShareWindow = {"share.partition.max.record.locks",
                                     "group.share.min.partition.max.record.locks",
                                     "group.share.max.partition.max.record.locks"};
constexpr BoundedKey kShareKeys[] = {kShareSession, kShareHeartbeat,  kShareAssignment,
                                     kShareLock,    kShareDeliveries, kShareWindow};

// Removes a number and its `unit` from the front of `text`, and returns the number. Returns 0 and
// removes nothing if the text begins otherwise. Only seconds may have a fraction.
double take_duration_part(std::string_view& text, char unit) {
  const std::size_t end = text.find_first_not_of(unit == 's' ? "0123456789." : "0123456789");
  if (end == std::string_view::npos || text[end] != unit || text.front() == '.') return 0;
  double value = 0;
  const auto read = std::from_chars(text.data(), text.data() + end, value);
  if (read.ec != std::errc() || read.ptr != text.data() + end) return 0;
  text.remove_prefix(end + 1);
  return value;
}

// Parses PnDTnHnMn.nS of ISO 8601, in which every part but one may be missing.
std::optional<std::int64_t> parse_iso_duration_ms(std::string_view written) {
  const std::string lower = base::to_lower(std::string(written));
  std::string_view text = lower;
  if (!text.starts_with('p') || text.size() == 1 || text.ends_with('t')) return std::nullopt;
  text.remove_prefix(1);
  double seconds = take_duration_part(text, 'd') * 86'400;
  if (text.starts_with('t')) {
    text.remove_prefix(1);
    seconds += take_duration_part(text, 'h') * 3'600;
    seconds += take_duration_part(text, 'm') * 60;
    seconds += take_duration_part(text, 's');
  }
  // A longer duration could overflow when it is subtracted from a time.
  if (!text.empty() || seconds > 1e15) return std::nullopt;
  return std::llround(seconds * 1'000);
}

}  // namespace

std::optional<ShareOffsetReset> ShareOffsetReset::parse(std::string_view text) {
  if (text == "latest") return ShareOffsetReset{Kind::kLatest};
  if (text == "earliest") return ShareOffsetReset{Kind::kEarliest};
  constexpr std::string_view kByDuration = "by_duration:";
  if (!text.starts_with(kByDuration)) return std::nullopt;
  const auto duration_ms = parse_iso_duration_ms(text.substr(kByDuration.size()));
  if (!duration_ms) return std::nullopt;
  return ShareOffsetReset{Kind::kByDuration, *duration_ms};
}

std::optional<std::string> check_offset_reset(std::string_view text) {
  if (ShareOffsetReset::parse(text)) return std::nullopt;
  return "The value must be latest, earliest or by_duration:PnDTnHnMn.nS, as in by_duration:PT1H";
}

std::optional<std::string> check_dead_letter_topic(std::string_view text) {
  if (text.starts_with("__")) return "The name of a dead-letter topic must not begin with __";
  return std::nullopt;
}

ShareGroupConfig ShareGroupConfig::resolve(const Overrides& group, const BrokerLayers& layers) {
  const auto text = [&](std::string_view key) { return group_text(key, group, layers); };
  return {
      .session_timeout_ms = bounded_value(kShareSession, group, layers),
      .heartbeat_interval_ms = bounded_value(kShareHeartbeat, group, layers),
      .assignment_interval_ms = bounded_value(kShareAssignment, group, layers),
      .record_lock_duration_ms = bounded_value(kShareLock, group, layers),
      .delivery_count_limit = bounded_value(kShareDeliveries, group, layers),
      .record_locks_max = bounded_value(kShareWindow, group, layers),
      .read_committed = text("share.isolation.level") == "read_committed",
      .renew_enabled = text("share.renew.acknowledge.enable") == "true",
      .offset_reset =
          ShareOffsetReset::parse(text("share.auto.offset.reset")).value_or(ShareOffsetReset{}),
      .redelivery_delay_ms = number<std::int32_t>(text("moldau.share.redelivery.delay.ms")),
      .redelivery_multiplier = number<double>(text("moldau.share.redelivery.delay.multiplier")),
      .redelivery_delay_max_ms = number<std::int32_t>(text("moldau.share.redelivery.delay.max.ms")),
      .delivery_delay_max_ms = number<std::int32_t>(text("moldau.share.delivery.delay.max.ms")),
      .dead_letter_topic = text(kDeadLetterTopicKey),
      .dead_letter_copies_record = text(kDeadLetterCopyKey) == "true",
      .dead_letter_topic_prefix = broker_text("errors.deadletterqueue.topic.name.prefix", layers),
      .dead_letter_auto_create =
          broker_text("errors.deadletterqueue.auto.create.topics.enable", layers) == "true"};
}

std::int32_t ShareGroupConfig::redelivery_delay_after(std::int32_t count) const {
  if (redelivery_delay_ms == 0) return 0;
  const double delay =
      redelivery_delay_ms * std::pow(redelivery_multiplier, std::max(count, 1) - 1);
  return static_cast<std::int32_t>(std::min<double>(delay, redelivery_delay_max_ms));
}

std::expected<void, Error> check_share_group(const Overrides& group, const BrokerLayers& layers) {
  return check_group_bounds(kShareKeys, group, layers);
}

std::expected<void, Error> check_share_groups(const BrokerLayers& layers) {
  return check_broker_bounds(kShareKeys, layers);
}

}  // namespace config
