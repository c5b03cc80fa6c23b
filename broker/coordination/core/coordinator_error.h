// Translates the error of a failed append into the error that a coordinator's clients get. The
// cores of all coordinators use it.
#pragma once

#include <cstdint>

#include "common/wire/error_code.h"

namespace broker {

// Coordinators differ in what they report for an append error that has no translation.
enum class OtherErrors : std::uint8_t { kUnchanged, kUnknownServerError };

constexpr wire::ErrorCode coordinator_error(wire::ErrorCode append_error, OtherErrors others) {
  using wire::ErrorCode;
  switch (append_error) {
    case ErrorCode::kUnknownTopicOrPartition:
    case ErrorCode::kNotEnoughReplicas:
    case ErrorCode::kNotEnoughReplicasAfterAppend:
    case ErrorCode::kRequestTimedOut:
      return ErrorCode::kCoordinatorNotAvailable;
    case ErrorCode::kNotLeaderOrFollower:
    case ErrorCode::kFencedLeaderEpoch:
    case ErrorCode::kKafkaStorageError:
      return ErrorCode::kNotCoordinator;
    case ErrorCode::kMessageTooLarge:
    case ErrorCode::kRecordListTooLarge:
    case ErrorCode::kInvalidFetchSize:
      return ErrorCode::kUnknownServerError;
    default:  // The error codes are an open set.
      return others == OtherErrors::kUnchanged ? append_error : ErrorCode::kUnknownServerError;
  }
}

}  // namespace broker
