// The loss with which a leader reports that it has aborted transactions whose markers are missing.
#pragma once

#include "broker/partition/partition.h"
#include "common/meta/tier/loss.h"

namespace broker {

inline meta::Loss undecided_loss(const Partition& partition, base::Offset start, base::Offset end) {
  return {.kind = meta::LossKind::kAborted,
          .topic = partition.topic(),
          .topic_id = partition.topic_id(),
          .partition = partition.index(),
          .start = start,
          .end = end,
          .message =
              "Transactions among these records may have lost their markers in an unclean election "
              "or a return to snapshots. Their outcome is unknown, so they are aborted."};
}

}  // namespace broker
