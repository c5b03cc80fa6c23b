// The inputs of a replica's decisions: the role that the metadata gives it, and facts about its
// log.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

#include "broker/replica/divergence.h"
#include "broker/replica/leadership.h"
#include "common/base/ids.h"

namespace broker {

// What the metadata makes of this replica.
struct PartitionRole {
  base::BrokerId leader{-1};  // -1: the partition has none
  ReplicaSet set;
  std::shared_ptr<const LiveBrokers> live;
  // Committed records of this leader epoch or a later one are never truncated. Unset while the
  // metadata does not record unclean elections.
  std::optional<base::LeaderEpoch> protected_from;
  // The leader stores the batches of a cluster link's source, and takes no others.
  bool is_mirror = false;
  // The mirror may yet drop records in this leader epoch. Consumers check their positions only when
  // the epoch changes, so they must wait until that is done.
  bool is_resyncing = false;
  // The topic was a mirror before this leader epoch. Earlier transactions have no coordinator here.
  std::optional<base::LeaderEpoch> promoted_epoch;
  // Both this cluster and the source may have handed out the producer IDs below this one.
  base::ProducerId shared_ids_end{0};
  // The topic was restored from the bucket with this leader epoch, which has the same effect on
  // earlier transactions.
  std::optional<base::LeaderEpoch> restored_epoch;
  // The metadata records that tiering was turned off for this topic at least once.
  bool has_left_tiering = false;
  bool has_bucket = false;  // The broker has one.
  // The metadata has this process's registration, so its ISR does not mean an earlier process.
  bool is_current = true;
};

// Describes a log and its topic's configs. The functions are valid under the partition's lock.
struct LogFacts {
  base::Offset start{0};
  base::Offset local_start{0};
  base::Offset end{0};
  bool is_empty = true;  // It has no local batch.
  bool is_compacted = false;
  bool is_tiered = false;
  std::optional<std::int32_t> min_in_sync;
  std::function<std::optional<base::LeaderEpoch>(base::Offset)> epoch_at;
  std::function<std::optional<EpochEnd>(base::LeaderEpoch)> end_of_epoch;
  // Returns the offset, or the start of the gap that holds the offset before it. Unset means that
  // the log has no gap.
  std::function<base::Offset(base::Offset)> end_of_records;
};

}  // namespace broker
