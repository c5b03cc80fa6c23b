// The central check of the workloads with a bucket: every acknowledged record is readable, was
// deleted by the user's retention or command, or is named in a loss (common/meta/tier/loss.h).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "common/meta/image.h"

namespace sim {

struct RecordAccount {
  using Values = std::map<std::int64_t, std::uint64_t>;  // by offset
  std::string topic;
  std::int32_t partition = 0;
  Values acknowledged;
  Values readable;  // A new consumer has read these.
  // The user has given up the records below it. Never take this from the log start offset alone.
  std::int64_t expired_below = 0;
};

// Describes the first record that has vanished or changed without a loss in `image`.
std::optional<std::string> find_silent_loss(const RecordAccount& account, const meta::Image& image);

// Returns the first offset at or after `from` that no loss of the partition or its topic names.
std::int64_t end_of_losses(const meta::Image& image, const std::string& topic,
                           std::int32_t partition, std::int64_t from);

}  // namespace sim
