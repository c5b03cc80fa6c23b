// Encodes and decodes the records of the groups that derive from EpochGroup. Every key has a group
// ID and at most one more name.
//
// `TypedRecord` has the fields `group_id` and `name`, and a variant `value` of optional values.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "broker/group/requests.h"
#include "common/base/bytes.h"
#include "common/base/check.h"
#include "common/wire/coordinator_record.h"

namespace broker::group {

// Returns the field of the key that holds the record's name, or null if it has none.
template <class Key>
std::string* name_in_key(Key& key) {
  if constexpr (requires { key.member_id; }) return &key.member_id;
  if constexpr (requires { key.regular_expression; }) return &key.regular_expression;
  return nullptr;
}

template <class Key, class TypedRecord, class Value>
Record encode_epoch_record(const TypedRecord& record, const std::optional<Value>& value,
                           std::int16_t version) {
  Key key;
  key.group_id = record.group_id;
  if (std::string* name = name_in_key(key)) *name = record.name;
  Record out;
  // Every string came through the wire or is bounded by us.
  auto key_bytes = wire::encode_coordinator_key(key);
  CHECK(key_bytes.has_value());
  out.key = std::move(*key_bytes);
  if (!value) return out;
  auto value_bytes = wire::encode_coordinator_value(*value, version);
  CHECK(value_bytes.has_value());
  out.value = std::move(*value_bytes);
  return out;
}

// Returns nothing for a value of a later version, and also sets `malformed` for damage.
template <class TypedRecord, class Key, class OptionalValue>
std::optional<TypedRecord> decode_epoch_record(base::BytesView key,
                                               std::optional<base::BytesView> value,
                                               bool& malformed) {
  Key named;
  if (!wire::decode_coordinator_key(key, named)) return malformed = true, std::nullopt;
  TypedRecord record;
  if (std::string* name = name_in_key(named)) record.name = std::move(*name);
  record.group_id = std::move(named.group_id);
  OptionalValue decoded;
  if (value) {
    const auto version = wire::coordinator_prefix(*value);
    if (version && *version > OptionalValue::value_type::kVersionMax) return std::nullopt;
    if (!wire::decode_coordinator_value(*value, decoded.emplace())) {
      return malformed = true, std::nullopt;
    }
  }
  record.value = std::move(decoded);
  return record;
}

}  // namespace broker::group
