// Keeps the consumers that a link has set back from skipping records. It is pure.
//
// Such a consumer starts near the log's start, where retention may pass it. With
// auto.offset.reset=latest, it would then skip all that its group has never read. So the group's
// coordinator first stores a notice for the topic, which is an acknowledged loss. While that is in
// effect, a Fetch below the log's start continues at the start. A Fetch does not name its group, so
// this applies to all consumers of the topic, or to those with one client ID.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "common/meta/image.h"
#include "common/meta/tier/loss.h"

namespace broker {

// Client IDs are cut to this size before they are passed here.
inline constexpr std::size_t kNoticeClientIdBytesMax = 128;

// Somebody has asked for a group's offset that a link has set back.
struct RepeatingReader {
  std::string_view group;
  // Without members, the client is a consumer that assigns partitions to itself, or only a monitor.
  // The notice then leaves the other clients alone.
  bool has_members = false;
  std::string_view client_id;
};

// In all of these, `losses` are the topic's of the kind kRepeated, among which are its notices.
// A reader's notices of one day are equal, and are in effect until the end of the next.
meta::Loss repeat_notice(const meta::Topic& topic, const RepeatingReader& reader,
                         std::span<const meta::Loss> losses, base::WallMs now);
// Returns the time of the latest notice that names the group and is in effect.
std::optional<base::WallMs> notice_time_of_group(std::string_view group,
                                                 std::span<const meta::Loss> losses,
                                                 base::WallMs now);
// Returns whether a notice for the client is in effect, or a loss of the topic is
// unacknowledged.
bool keeps_client(std::string_view client_id, std::span<const meta::Loss> losses, base::WallMs now);
// Below base::kLossLevel, the other brokers learn nothing of a notice. This loss says so.
meta::Loss loss_by_unstored_notice(const meta::Topic& topic, const std::string& group);

// A consumer has asked for `from`, which lies below the log's start.
struct PassedFetch {
  const meta::Topic& topic;  // It is or was a mirror.
  std::int32_t partition = 0;
  base::Offset from;
  base::Offset log_start;
  std::span<const meta::Loss> losses;
  std::string_view client_id;
  std::string_view group;  // Only OffsetFetch tells it.

  bool continues_at_log_start(base::WallMs now) const;
  // The consumer does not notice the deleted records, so they are reported instead.
  bool needs_loss() const;
  meta::Loss loss() const;
};

// Returns where the copy of the partition began, or 0 if it was added after the promotion.
std::int64_t first_copied_offset(const meta::Topic& topic, std::int32_t partition);

}  // namespace broker
