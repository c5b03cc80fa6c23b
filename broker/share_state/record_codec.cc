#include "broker/share_state/record_codec.h"

#include <algorithm>
#include <utility>

#include "broker/share_state/state_batches.h"
#include "common/base/check.h"
#include "common/wire/coordinator_record.h"
#include "common/wire/msg/share_snapshot_key.h"
#include "common/wire/msg/share_snapshot_value.h"
#include "common/wire/msg/share_update_key.h"
#include "common/wire/msg/share_update_value.h"

namespace broker::share_state {
namespace {

constexpr std::int16_t kValueVersion = 0;  // level 8

template <class WireKey>
base::Bytes encode_key(const Key& key) {
  auto bytes = wire::encode_coordinator_key(
      WireKey{.group_id = key.group, .topic_id = key.topic_id, .partition = key.partition});
  CHECK(bytes.has_value());
  return std::move(*bytes);
}

template <class WireKey, class WireValue>
Record encode_state(const Key& key, const State& state, WireValue value) {
  value.leader_epoch = state.leader_epoch.value();
  value.start_offset = start_to_wire(state.start);
  value.delivery_complete_count = state.complete_count;
  value.last_record_epoch = state.last_record_epoch.value();
  value.removed_count = state.removed_count;
  batches_to_wire(state.batches, value.state_batches);
  Record record{.key = encode_key<WireKey>(key),
                .value = wire::encode_coordinator_value(value, kValueVersion)};
  CHECK(record.value.has_value());
  return record;
}

template <class WireKey, class WireValue>
LogRecord decode_state(base::BytesView key, std::optional<base::BytesView> bytes,
                       LogRecord::Kind kind) {
  WireKey named;
  if (!wire::decode_coordinator_key(key, named)) return {};
  LogRecord record{.kind = bytes ? kind : LogRecord::Kind::kTombstone,
                   .key = {std::move(named.group_id), named.topic_id, named.partition}};
  if (!bytes) return kind == LogRecord::Kind::kSnapshot ? record : LogRecord{};
  if (wire::coordinator_prefix(*bytes) > WireValue::kVersionMax) {
    return {.kind = LogRecord::Kind::kOfLaterRelease};
  }
  WireValue value;
  if (!wire::decode_coordinator_value(*bytes, value)) return {};
  State& state = record.value.state;
  state.leader_epoch = base::LeaderEpoch(value.leader_epoch);
  state.start = start_from_wire(value.start_offset);
  state.complete_count = value.delivery_complete_count;
  state.last_record_epoch = base::LeaderEpoch(value.last_record_epoch);
  state.removed_count = value.removed_count;
  state.batches = batches_from_wire(value.state_batches);
  // Kafka stores batches without checking them.
  std::erase_if(state.batches, [](const StateBatch& batch) { return !is_valid(batch); });
  if constexpr (requires { value.state_epoch; }) {
    state.state_epoch = value.state_epoch;
    record.value.epoch = value.snapshot_epoch;
    record.value.created_ms = value.create_timestamp;
    record.value.is_unread = value.unread;
    state.is_followed = value.is_followed;
  }
  return record;
}

}  // namespace

Record encode_snapshot(const Key& key, const Snapshot& snapshot, base::WallMs now) {
  return encode_state<wire::ShareSnapshotKey>(
      key, snapshot.state,
      wire::ShareSnapshotValue{.snapshot_epoch = snapshot.epoch,
                               .state_epoch = snapshot.state.state_epoch,
                               .create_timestamp = snapshot.created_ms,
                               .write_timestamp = now,
                               .unread = snapshot.is_unread,
                               .is_followed = snapshot.state.is_followed});
}

Record encode_update(const Key& key, std::int32_t snapshot_epoch, const State& change) {
  return encode_state<wire::ShareUpdateKey>(
      key, change, wire::ShareUpdateValue{.snapshot_epoch = snapshot_epoch});
}

Record encode_tombstone(const Key& key) {
  return {.key = encode_key<wire::ShareSnapshotKey>(key), .value = std::nullopt};
}

LogRecord decode_record(base::BytesView key, std::optional<base::BytesView> value) {
  const std::int16_t type = wire::coordinator_prefix(key).value_or(-1);
  if (type == wire::ShareSnapshotKey::kRecordType) {
    return decode_state<wire::ShareSnapshotKey, wire::ShareSnapshotValue>(
        key, value, LogRecord::Kind::kSnapshot);
  }
  if (type == wire::ShareUpdateKey::kRecordType) {
    return decode_state<wire::ShareUpdateKey, wire::ShareUpdateValue>(key, value,
                                                                      LogRecord::Kind::kUpdate);
  }
  return {.kind = type < 0 ? LogRecord::Kind::kMalformed : LogRecord::Kind::kOfLaterRelease};
}

}  // namespace broker::share_state
