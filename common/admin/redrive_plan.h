// Finds out which dead letters of a share group are left to redrive. It changes nothing.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/admin/limits.h"
#include "common/admin/requests.h"
#include "common/text/offset_spec.h"

namespace admin {

inline constexpr std::string_view kDeadLetterTopicConfig = "errors.deadletterqueue.topic.name";

// The name starts with the share group's, so that ACLs for a prefix cover both.
inline std::string redrive_group(const std::string& group) { return group + ".redrive"; }

// Returns nothing if the group's configs name no dead-letter topic.
io::Task<Try<std::optional<std::string>>> fetch_dead_letter_topic(Client& client,
                                                                  std::string group);

struct DeadLetterSummary {
  std::string topic;
  std::optional<std::int64_t> remaining;  // It is what RedrivePlan::remaining() would be.
  std::optional<bool> has_progress;
};
// Suits descriptions, because it leaves out what the caller may not see or a leader does not say.
io::Task<std::optional<DeadLetterSummary>> summarize_dead_letters(
    Client& client, std::string group, base::Duration timeout = kBrokerTimeout);

// The part of a dead-letter topic that a redrive reads. Its end is fixed, so that a record that
// fails again meanwhile is not sent a second time.
struct RedrivePlan {
  struct Range {
    std::int64_t next = 0;
    std::int64_t end = 0;
    std::optional<std::int64_t> committed;  // It is the progress when the plan was made.
    std::int64_t first_unsent = 0;          // No earlier redrive has passed this offset.
  };
  std::string group;
  client::TopicInfo topic;
  std::vector<Range> partitions;  // The index is the partition's number.

  // Counts offsets. If groups share the topic, that includes the dead letters of the others.
  std::int64_t remaining() const;
  // Counts those of them that no earlier redrive has passed, which the next one would read.
  std::int64_t unsent() const;
  // Counts the offsets before the plan's start that no redrive has read. They will count as done.
  std::int64_t passed_over() const;
  bool has_progress() const;
};

// Changes nothing. With `from`, the plan starts there instead of where the last redrive ended.
// Without it, progress beyond the end of a partition is an error.
io::Task<Try<RedrivePlan>> plan_redrive(Client& client, std::string group, std::string topic,
                                        std::optional<text::OffsetSpec> from = std::nullopt);
// Returns whether a plan has failed because the progress is beyond the end of a partition.
bool is_progress_beyond_end(const Error& error);

}  // namespace admin
