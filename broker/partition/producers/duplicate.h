// Checks a batch that the producer state takes for a duplicate against the batch in the log.
#pragma once

#include "broker/log/log.h"
#include "broker/partition/append_and_read.h"
#include "common/record/batch_view.h"

namespace broker {

// Returns the first batch that ends above `offset`, or no bytes if the log has none.
io::IoResult<base::Bytes> read_batch(Log& log, base::Offset offset);

// Sets the result of `append`: the offsets of `known` if the batch is a retry of it, and an error
// otherwise. The caller holds the partition's lock. This reads one recent batch, which is almost
// always in the page cache.
void answer_duplicate(Log& log, const ProducerBatch& known, record::TimestampType timestamp_type,
                      BatchAppend& append);

}  // namespace broker
