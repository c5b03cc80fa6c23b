// The configs in force of a share group on one broker: the group's own, then the broker's, within
// the bounds group.share.min/max.*. These are values, and any thread may use them.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>

#include "common/config/broker_config.h"
#include "common/config/def.h"

namespace config {

inline constexpr const char* kDeadLetterTopicKey = "errors.deadletterqueue.topic.name";
inline constexpr const char* kDeadLetterCopyKey = "errors.deadletterqueue.copy.record.enable";
// Only brokers and super users choose the values of the following configs.
inline constexpr const char* kDeadLetterPrincipalKey = "moldau.share.dead.letter.principal";
inline constexpr const char* kCopyPrincipalKey = "moldau.share.dead.letter.copy.principal";
inline constexpr const char* kCopiedConfigsKey = "moldau.link.copied.configs";

// This principal stands for a super user.
inline constexpr const char* kUnrestrictedPrincipal = "unrestricted";

// The value of share.auto.offset.reset.
struct ShareOffsetReset {
  enum class Kind : std::uint8_t { kLatest, kEarliest, kByDuration };
  Kind kind = Kind::kLatest;
  std::int64_t duration_ms = 0;  // With kByDuration, the group starts this long ago.
  friend bool operator==(const ShareOffsetReset&, const ShareOffsetReset&) = default;

  static std::optional<ShareOffsetReset> parse(std::string_view text);
};

struct ShareGroupConfig {
  std::int32_t session_timeout_ms = 0;
  std::int32_t heartbeat_interval_ms = 0;
  std::int32_t assignment_interval_ms = 0;

  std::int32_t record_lock_duration_ms = 0;
  std::int32_t delivery_count_limit = 0;
  std::int32_t record_locks_max = 0;
  bool read_committed = false;
  bool renew_enabled = false;
  ShareOffsetReset offset_reset;

  std::int32_t redelivery_delay_ms = 0;
  double redelivery_multiplier = 1;
  std::int32_t redelivery_delay_max_ms = 0;
  std::int32_t delivery_delay_max_ms = 0;  // With 0, the records' headers are not read.
  // The feature version allows storing locks. resolve() does not know it, and leaves this unset.
  bool stores_locks = false;

  std::string dead_letter_topic;  // It is empty if the group has none.
  bool dead_letter_copies_record = false;
  std::string dead_letter_topic_prefix;
  bool dead_letter_auto_create = false;

  friend bool operator==(const ShareGroupConfig&, const ShareGroupConfig&) = default;

  // `group` has the group's own configs. A value that is outside the bounds becomes the nearest one
  // within them. This looks up dozens of keys, so keep the result while the metadata is the same.
  static ShareGroupConfig resolve(const Overrides& group, const BrokerLayers& layers);

  // Returns the delay in milliseconds of a record whose delivery number `count` has failed.
  std::int32_t redelivery_delay_after(std::int32_t count) const;
};

// Checks a group's own configs against the broker's bounds. The error names key, value and bound.
std::expected<void, Error> check_share_group(const Overrides& group, const BrokerLayers& layers);
// Checks the broker's defaults against its bounds, and the bounds against each other.
std::expected<void, Error> check_share_groups(const BrokerLayers& layers);

}  // namespace config
