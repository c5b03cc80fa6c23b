// Kafka's record format of __share_group_state. A snapshot has the whole state of a share
// partition, an update has a change of it, and a snapshot without a value deletes it.
#pragma once

#include <cstdint>
#include <optional>

#include "broker/share_state/requests.h"
#include "common/base/bytes.h"

namespace broker::share_state {

struct Record {
  base::Bytes key;
  std::optional<base::Bytes> value;
};

struct Snapshot {
  State state;
  std::int32_t epoch = 0;  // Each snapshot of a share partition has the next one.
  base::WallMs created_ms = 0;
  bool is_unread = false;  // No leader has read the state since its initialization.
};

// The group's ID must fit a string of the protocol.
Record encode_snapshot(const Key& key, const Snapshot& snapshot, base::WallMs now);
Record encode_update(const Key& key, std::int32_t snapshot_epoch, const State& change);
Record encode_tombstone(const Key& key);

struct LogRecord {
  enum class Kind : std::uint8_t { kSnapshot, kUpdate, kTombstone, kMalformed, kOfLaterRelease };
  Kind kind = Kind::kMalformed;
  Key key;
  Snapshot value;  // An update has only a state, without the state epoch. The batches are valid.
};
LogRecord decode_record(base::BytesView key, std::optional<base::BytesView> value);

}  // namespace broker::share_state
