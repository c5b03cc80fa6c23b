// The producer snapshot that a log stores.
#pragma once

#include "broker/producer/producer_states.h"
#include "common/base/bytes.h"

namespace broker {

// A producer may retry any of its last five batches, and encode_snapshot() has only the last one.
// Other logs find the earlier ones in their segments, which a tiered log may have freed. Its
// snapshot therefore has an entry for each of them, before the producer's last entry. Apache Kafka
// reads such a snapshot and keeps the last entry. Feature versions before 9 do not read it.
base::Bytes encode_log_snapshot(const ProducerStates& producers, bool is_tiered);

}  // namespace broker
