// Tells a producer's retry from another batch that happens to have the same producer ID, epoch and
// sequences. That happens when restored controllers hand out a producer ID for the second time.
// Pure.
#pragma once

#include "broker/producer/producer_states.h"
#include "common/record/batch_view.h"

namespace broker {

// Returns whether `sent` has the keys, values and headers of `stored`, the batch in the log.
// Timestamps and the codec are ignored, because some clients encode a batch again for each attempt.
// Records that compaction removed from `stored` are ignored too.
bool repeats_batch(const record::BatchView& sent, const record::BatchView& stored);

// Returns whether `sent` can be the retry of `known`, a batch that has been deleted from the log.
// Only its largest timestamp is left to compare, and only if the producer chose that timestamp.
bool may_repeat_deleted_batch(const record::BatchView& sent, const ProducerBatch& known,
                              record::TimestampType timestamp_type);

}  // namespace broker
