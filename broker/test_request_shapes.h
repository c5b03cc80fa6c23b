// Writes requests from their schemas that are meant to cost much: one array has many entries, and
// the names around it are long, or name something that exists, again and again.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/check.h"
#include "common/base/random.h"
#include "common/record/builder.h"
#include "common/wire/frame.h"
#include "common/wire/schema_oracle.h"
#include "common/wire/writer.h"

namespace broker::test {

struct Shape {
  // The array with `entry_count` entries. The arrays that lead to it have one; arrays inside it
  // have none or one.
  const wire::OracleField* wide = nullptr;
  std::size_t entry_count = 0;
  std::string outer_name;     // every string outside the wide array
  std::string inner_name;     // every string inside it
  bool are_distinct = false;  // each entry has its own partition number, and appends it to names
};

// The arrays that a message has in a version, at any depth.
inline std::vector<const wire::OracleField*> arrays_of(const wire::OracleMessage& message,
                                                       const std::vector<wire::OracleField>& fields,
                                                       int version) {
  std::vector<const wire::OracleField*> arrays;
  for (const wire::OracleField& field : fields) {
    if (!field.versions.has(version) || field.tag) continue;
    if (field.is_array) arrays.push_back(&field);
    if (!message.structs.contains(field.type)) continue;
    const auto inner = arrays_of(message, message.structs.at(field.type), version);
    arrays.insert(arrays.end(), inner.begin(), inner.end());
  }
  return arrays;
}

// Writes one request.
class ShapedRequest {
 public:
  // `topic_ids` are by name. Other names get an unknown ID.
  ShapedRequest(const wire::OracleMessage& message, std::int16_t api_key, std::int16_t version,
                const Shape& shape, const std::map<std::string, base::Uuid>& topic_ids,
                base::Random random)
      : message_(message),
        version_(version),
        is_flexible_(message.flexible.has(version)),
        shape_(shape),
        topic_ids_(topic_ids),
        random_(random) {
    const auto frame = wire::begin_frame(out_);
    wire::encode_request_header(out_, {.api_key = api_key,
                                       .api_version = version,
                                       .correlation_id = 1,
                                       .client_id = shape.outer_name});
    put_struct(message.fields);
    CHECK(wire::end_frame(out_, frame));
  }

  base::Bytes take_frame() { return out_.take(); }
  std::size_t entry_count() const { return entry_count_; }

 private:
  void put_struct(const std::vector<wire::OracleField>& fields) {
    for (const wire::OracleField& field : fields) {
      if (!field.versions.has(version_) || field.tag) continue;
      if (field.is_array) {
        put_array(field);
        continue;
      }
      if (field.nullable.has(version_) && message_.structs.contains(field.type))
        out_.write_presence(true);
      put_value(field);
    }
    if (is_flexible_) out_.write_unsigned_varint(0);
  }

  void put_array(const wire::OracleField& field) {
    const bool is_wide = &field == shape_.wide;
    const std::size_t count = is_wide ? shape_.entry_count : is_inside_ ? draw(field, 2) : 1;
    entry_count_ += count;
    out_.write_array_count("", count, is_flexible_);
    if (is_wide) is_inside_ = true;
    for (std::size_t i = 0; i < count; ++i) {
      if (is_wide && shape_.are_distinct) index_ = static_cast<std::int64_t>(i);
      put_value(field);
    }
    if (is_wide) is_inside_ = false;
  }

  void put_value(const wire::OracleField& field) {
    const std::string& type = field.type;
    if (type == "int32") return out_.write_number(static_cast<std::int32_t>(number(field)));
    if (type == "int64") return out_.write_number(number(field));
    if (type == "int16" || type == "uint16")
      return out_.write_number(static_cast<std::int16_t>(number(field)));
    if (type == "int8" || type == "bool")
      return out_.write_number(static_cast<std::int8_t>(number(field)));
    if (type == "float64") return out_.write_number(1e9);
    if (type == "string") return out_.write_string("", text(field), is_flexible_);
    if (type == "bytes") return out_.write_bytes("", base::as_bytes(name()), is_flexible_);
    if (type == "records")
      return out_.write_bytes("", draw(field, 2) == 0 ? base::Bytes() : batch(), is_flexible_);
    if (type != "uuid") return put_struct(message_.structs.at(type));
    const auto known = topic_ids_.find(name());
    out_.write_uuid(known != topic_ids_.end() ? known->second
                                              : base::Uuid{1, static_cast<std::uint64_t>(index_)});
  }

  static base::Bytes batch() {
    record::BatchBuilder builder;
    builder.add(1, std::nullopt, std::nullopt);
    return builder.build();
  }

  std::string name() const {
    if (!is_inside_) return shape_.outer_name;
    return shape_.are_distinct ? shape_.inner_name + std::to_string(index_) : shape_.inner_name;
  }

  // The ACLs that are created concern another user and other resources.
  std::string text(const wire::OracleField& field) const {
    if (field.name == "Principal") return "User:" + name();
    const bool is_acl = field.name == "ResourceName" && message_.name == "CreateAclsRequest";
    return is_acl ? "other-" + name() : name();
  }

  // Values that get a request past its first checks, and that leave the node usable.
  std::int64_t number(const wire::OracleField& field) {
    const std::string_view key = field.name;
    if (key == "NumPartitions" || key == "ReplicationFactor" || key == "Count" ||
        key == "validateOnly")
      return 1;
    if (key == "BrokerId" || key == "VoterId") return 7;
    if (key == "ResourceType") return std::int64_t{2} << (draw(field, 2) * 4);  // topic or group
    if (key == "Operation" || key == "PermissionType" || key == "ResourcePatternType") return 3;
    if (key == "SessionTimeoutMs") return 10'000;
    if (key.ends_with("Ms")) return 100;
    if (key.ends_with("MaxBytes")) return 1 << 20;
    if (key == "Acks") return draw(field, 2) == 0 ? -1 : 1;
    if (key == "SessionEpoch") return -static_cast<std::int64_t>(draw(field, 2));
    if (key.contains("Epoch") || key == "GenerationId" || key == "ReplicaId") return -1;
    if (key.contains("Partition") || key == "Index") return is_inside_ ? index_ : 0;
    return static_cast<std::int64_t>(draw(field, 2));
  }

  // A field has the same value throughout a request, so that all entries take the same path.
  std::size_t draw(const wire::OracleField& field, std::size_t bound) {
    const auto [drawn, is_new] = drawn_.try_emplace(&field);
    if (is_new) drawn->second = random_.below(bound);
    return drawn->second;
  }

  const wire::OracleMessage& message_;
  const std::int16_t version_;
  const bool is_flexible_;
  const Shape& shape_;
  const std::map<std::string, base::Uuid>& topic_ids_;
  base::Random random_;
  std::map<const wire::OracleField*, std::size_t> drawn_;
  wire::Writer out_;
  std::size_t entry_count_ = 0;
  bool is_inside_ = false;
  std::int64_t index_ = 0;
};

}  // namespace broker::test
