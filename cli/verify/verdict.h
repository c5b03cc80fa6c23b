// What the comparison of a partition's replicas has found, and what follows from it. It is pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace cli {

using BrokerIds = std::vector<std::int32_t>;

// Returns a text such as "broker 1" or "brokers 1, 3".
std::string brokers_text(const BrokerIds& brokers);

struct ReplicaDifference {
  enum class Kind : std::uint8_t {
    kStaleValue,
    kAbortedRecord,
    kOpenTransaction,
    kMissingRecord,
    kDamaged,
    kConflict,  // This is the only kind that does not show which side is wrong.
  };
  Kind kind = Kind::kConflict;
  BrokerIds brokers;
  std::int64_t offset = 0;  // It is the lowest one.
  std::int64_t count = 1;
  std::vector<std::string> keys;  // They are examples, and may be cut short.
  std::string detail;             // It is the message of kDamaged and kConflict.

  std::string_view kind_name() const;
  std::string message() const;
};

struct PartitionVerdict {
  std::string topic;
  std::int32_t partition = 0;
  BrokerIds replicas;
  std::vector<ReplicaDifference> differences;
  std::vector<std::string> gaps;  // They say why the comparison is incomplete.
  std::int64_t compared_offsets = 0;
  std::int64_t retired_offsets = 0;   // Retention or tiering has removed them from some replica.
  std::int64_t unstable_offsets = 0;  // They are at or behind an open transaction.

  std::string name() const { return topic + "-" + std::to_string(partition); }
  // Merges the difference with one of the same kind and brokers, so that their number is bounded.
  void add(ReplicaDifference difference);
  BrokerIds wrong_replicas() const;
  // Returns the commands that replace the wrong replicas with copies of the others. There are none
  // unless some replica was compared completely and nothing speaks against it.
  std::vector<std::string> rebuild_commands(std::string_view options) const;
};

}  // namespace cli
