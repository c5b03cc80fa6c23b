// The keys of a compacted partition whose newest record is not on every replica. It is pure.
//
// That alone is no difference, because replicas remove tombstones at different times and compact
// while they are read. But compaction removes a key's older records first. So the replicas differ
// if one of them still has a value for such a key when it is read a second time.
#pragma once

#include <bitset>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "cli/verify/limits.h"
#include "cli/verify/verdict.h"

namespace cli {

// A bit stands for the broker with that index in the list of compared replicas.
using ReplicaMask = std::bitset<kVerifiedReplicasMax>;
BrokerIds brokers_of(ReplicaMask mask, const BrokerIds& brokers);

struct CommittedRecord {
  std::int64_t offset = 0;
  std::uint64_t key_hash = 0;
  bool has_key = false;
  bool has_value = false;
  bool is_transactional = false;
  std::int32_t leader_epoch = 0;
};

class SuspectKeys {
 public:
  SuspectKeys(BrokerIds brokers, std::size_t count_max);

  bool empty() const { return suspects_.empty(); }
  // These two take the records of the first and the second reading, in the order of their offsets.
  void collect(const CommittedRecord& record, ReplicaMask holders);
  void confirm(const CommittedRecord& record, ReplicaMask holders);
  // The key has been written again, which replaces whatever the replicas had.
  void forget(std::uint64_t key_hash) { suspects_.erase(key_hash); }
  // Keeps the key for the report, if it is one of the first suspects.
  void remember_name(std::uint64_t key_hash, std::string_view key);

  // Adds the confirmed differences from offset `start` on. Returns false if there was room for only
  // a range of the hashes, so that both readings must be repeated for the next range.
  bool conclude(std::int64_t start, PartitionVerdict& verdict);

 private:
  struct Suspect {
    std::int64_t offset = 0;  // This and the next three describe the newest record.
    std::int32_t leader_epoch = 0;
    bool is_transactional = false;
    ReplicaMask holders;
    ReplicaMask with_value;
  };
  ReplicaDifference blame(const Suspect& suspect) const;

  const BrokerIds brokers_;
  const std::size_t count_max_;
  std::uint64_t hash_min_ = 0;
  std::uint64_t hash_max_ = UINT64_MAX;
  std::map<std::uint64_t, Suspect> suspects_;
  std::map<std::uint64_t, std::string> names_;
  // For each leader epoch, this is the offset of the last record that all replicas have.
  std::map<std::int32_t, std::int64_t> last_shared_;
};

}  // namespace cli
