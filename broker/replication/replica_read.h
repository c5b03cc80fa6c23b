// Reads committed records from another broker's replica, leader or follower, as a consumer does:
// such a fetch says nothing about this broker's own progress, and every release answers it.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "broker/node/node.h"
#include "broker/partition/partition.h"
#include "broker/replication/damaged_copy.h"
#include "common/base/bytes.h"

namespace broker {

struct ReplicaRead {
  enum class Kind : std::uint8_t {
    kRecords,   // the last batch may be cut short
    kAtEnd,     // its high watermark is not above the offset
    kRefused,   // it answers with an error
    kNoAnswer,  // it does not answer
  };
  Kind kind = Kind::kNoAnswer;
  bool cannot_read = false;  // it refuses because of its storage
  base::Bytes records;
  base::Offset log_start{-1};
  base::Offset high_watermark{-1};
  std::vector<AbortedStart> aborted;  // is set by read_replica_committed()
  // read_replica_for_gap() sets the following. Without records, the replica has none below
  // `next_offset`. An earlier release sets none of them, and gives only committed records.
  base::Offset next_offset{-1};
  std::vector<AbortedStart> open;  // These transactions are open at `next_offset`.
  CompactionMarks marks;
  std::optional<base::Offset> copied;  // The bucket has the records below it.
  std::string why;                     // tells operators why there are no records

  // Returns whether a replica that gave no committed records may have them all the same.
  bool may_have_records(bool is_in_sync) const {
    return kind == Kind::kNoAnswer || (is_in_sync && !cannot_read);
  }
};

// This must be called on the home executor, where `done` is called too.
void read_replica(Node& node, base::BrokerId broker, const Partition& partition, base::Offset from,
                  std::move_only_function<void(ReplicaRead)> done);
// This reads with read_committed, so it returns only records below the last stable offset.
void read_replica_committed(Node& node, base::BrokerId broker, const Partition& partition,
                            base::Offset from, std::move_only_function<void(ReplicaRead)> done);
// This reads up to the replica's log end offset, because its high watermark may be out of date.
void read_replica_for_gap(Node& node, base::BrokerId broker, const Partition& partition,
                          base::Offset from, std::move_only_function<void(ReplicaRead)> done);

// Returns nothing while the log is being truncated.
std::optional<Gap> next_gap_of(Partition& partition, base::Offset from = base::Offset(0));

// Returns null if the topic was deleted.
const meta::Partition* state_of(const Partition& partition, const meta::Image& image);

// Returns the other brokers that are alive and have a replica of the partition.
std::vector<base::BrokerId> other_replicas(const Node& node, const Partition& partition);

}  // namespace broker
