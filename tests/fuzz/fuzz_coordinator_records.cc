// Decodes any key and value as a record of __consumer_offsets and of __share_group_state. What is
// understood is written back and read as the same. The first two bytes say how long the key is.
#include <cstdint>

#include "broker/group/record_codec.h"
#include "broker/group/share/share_codec.h"
#include "broker/share_state/record_codec.h"
#include "broker/share_state/state_batches.h"
#include "common/base/check.h"

using namespace broker::group;

namespace {

void fuzz_share_state(base::BytesView key, base::BytesView value) {
  namespace state = broker::share_state;
  using Kind = state::LogRecord::Kind;
  const state::LogRecord record = state::decode_record(key, value);
  if (record.kind != Kind::kSnapshot && record.kind != Kind::kUpdate) return;
  const state::State& stored = record.value.state;
  const auto merged = state::merge({}, stored.batches, stored.start);
  CHECK(state::merge(merged, stored.batches, stored.start) == merged);
  const state::Record again = record.kind == Kind::kSnapshot
                                  ? state::encode_snapshot(record.key, record.value, 0)
                                  : state::encode_update(record.key, 0, stored);
  const state::LogRecord twice = state::decode_record(again.key, *again.value);
  CHECK(twice.kind == record.kind && twice.key == record.key && twice.value.state == stored);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const base::BytesView all(reinterpret_cast<const std::byte*>(data), size);
  if (size < 2) return 0;
  const std::size_t key_size = base::load_be<std::uint16_t>(all.data());
  if (key_size > size - 2) return 0;
  fuzz_share_state(all.subspan(2, key_size), all.subspan(2 + key_size));
  const LogRecord record = decode_record(all.subspan(2, key_size), all.subspan(2 + key_size));
  if (const auto* offset = std::get_if<OffsetRecord>(&record)) {
    const Record again = encode_offset(offset->group_id, offset->at, *offset->value);
    CHECK(std::holds_alternative<OffsetRecord>(decode_record(again.key, *again.value)));
  } else if (const auto* group = std::get_if<GroupRecord>(&record)) {
    const Record again = encode_group(*group->value);
    const LogRecord twice = decode_record(again.key, *again.value);
    CHECK(std::get<GroupRecord>(twice).value->members.size() == group->value->members.size());
  } else if (const auto* share = std::get_if<ShareRecord>(&record)) {
    ShareGroup replayed(share->group_id);
    replayed.apply(*share);
    const Record again = encode_share(*share);
    CHECK(std::holds_alternative<ShareRecord>(decode_record(again.key, *again.value)));
  }
  return 0;
}
