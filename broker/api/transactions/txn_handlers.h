// What the handlers of the transaction APIs share (txn_*.cc).
#pragma once

#include <cstdint>

#include "broker/api/handlers.h"
#include "broker/coordination/txn_coordinators.h"
#include "common/wire/error_code.h"

namespace broker::api {

// Clients that predate KIP-588 expect INVALID_PRODUCER_EPOCH for a fenced producer.
inline wire::ErrorCode fencing_error(wire::ErrorCode error, bool knows_fenced) {
  return error == wire::ErrorCode::kProducerFenced && !knows_fenced
             ? wire::ErrorCode::kInvalidProducerEpoch
             : error;
}

inline txn::Producer producer_of(std::int64_t id, std::int16_t epoch) {
  return {base::ProducerId(id), base::ProducerEpoch(epoch)};
}

}  // namespace broker::api
