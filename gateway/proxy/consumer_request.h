// Parses the bodies of requests to consumer instances. Malformed JSON gets 400, and a wrong value
// gets 422, or 42204 in an instance's configuration. Pure.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "common/client/group_offsets.h"
#include "gateway/api/call.h"
#include "gateway/proxy/format.h"

namespace gateway::proxy {

// Where a partition is read from if its group has no valid offset.
enum class OffsetReset : std::uint8_t { kEarliest, kLatest, kNone };

struct ConsumerConfig {
  std::string name;  // It is empty if the gateway is to choose one.
  Format format = Format::kBinary;
  OffsetReset reset = OffsetReset::kLatest;
  bool commits_automatically = true;
  bool reads_committed = false;
  std::optional<std::chrono::milliseconds> poll_timeout;
};
// An empty body gives the defaults.
Try<ConsumerConfig> parse_consumer_config(std::string_view body);

struct Subscription {
  std::vector<std::string> topics;  // They are sorted and distinct.
  // If this is set, it selects the topics instead.
  std::function<bool(const std::string&)> pattern;
  std::optional<std::string> pattern_text;
};
Try<Subscription> parse_subscription(std::string_view body);

using Partitions = std::set<client::TopicPartition>;
// Reads {"partitions":[{"topic":"orders","partition":0}]}.
Try<Partitions> parse_partitions(std::string_view body);

// Reads {"offsets":[...]}, whose offsets are those of the last records processed, and returns the
// offsets after them. A body without offsets asks to commit the instance's positions.
Try<std::optional<client::CommittedOffsets>> parse_commit(std::string_view body);

struct Seek {
  client::Positions offsets;
  // These are milliseconds since 1970, client::kEarliest or client::kLatest.
  client::Positions times;
};
// Reads {"offsets":[...],"timestamps":[...]}.
Try<Seek> parse_seek(std::string_view body);

}  // namespace gateway::proxy
