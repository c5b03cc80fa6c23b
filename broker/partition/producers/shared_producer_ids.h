// A producer that is older than this cluster's first mirror may have the same ID as a producer of
// the source. These checks keep the source's epochs and sequences from fencing or deduplicating it
// in a promoted topic. For all other producers they equal those of ProducerStates.
#pragma once

#include <cstdint>

#include "broker/producer/producer_states.h"

namespace broker {

class LockedPartition;

// Returns whether the partition's entry for this ID may describe the source's producer.
bool may_be_source_producer(const LockedPartition& locked, base::ProducerId id);

ProducerVerdict check_producer_batch(const LockedPartition& locked, const record::BatchView& batch,
                                     AppendOrigin origin);
ProducerVerdict check_producer_marker(const LockedPartition& locked, base::ProducerId id,
                                      base::ProducerEpoch epoch, const record::EndTxnMarker& marker,
                                      int transaction_version);

}  // namespace broker
