// Records as the client's callers see them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/time.h"

namespace client {

// A record that was read from a partition. Whoever fills it says how long its views are valid.
struct FetchedRecord {
  std::string_view topic;
  std::int32_t partition = 0;
  std::int64_t offset = 0;
  base::WallMs timestamp = -1;
  bool log_append_time = false;
  std::int32_t leader_epoch = -1;
  std::optional<std::string_view> key;
  std::optional<std::string_view> value;
  std::vector<std::pair<std::string_view, std::optional<std::string_view>>> headers;
  bool is_transactional = false;
};

// A record that is to be produced.
struct OutgoingRecord {
  std::optional<std::int32_t> partition;
  std::optional<base::WallMs> timestamp;
  std::optional<std::string> key;
  std::optional<std::string> value;
  std::vector<std::pair<std::string, std::optional<std::string>>> headers;
};

using TopicPartition = std::pair<std::string, std::int32_t>;

}  // namespace client
