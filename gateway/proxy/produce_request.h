// Parses the bodies of produce requests. The results point into the body. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/client/record.h"
#include "gateway/api/call.h"
#include "gateway/proxy/format.h"

namespace gateway::proxy {

enum class SubjectStrategy : std::uint8_t { kTopicName, kRecordName, kTopicRecordName };

// How a key or a value is to be encoded. Without a format, its schema decides. Without an ID, a
// version or a text, the schema is the subject's latest.
struct Encoding {
  std::optional<Format> format;
  std::optional<std::string> subject;
  SubjectStrategy strategy = SubjectStrategy::kTopicName;
  std::optional<std::int32_t> schema_id;
  std::optional<std::int32_t> schema_version;
  std::optional<std::string> schema_text;

  bool names_schema() const { return schema_id || schema_version || schema_text; }
  friend bool operator==(const Encoding&, const Encoding&) = default;
};

struct RecordToEncode {
  client::OutgoingRecord record;  // It lacks the key and the value.
  // These are JSON values other than null.
  std::optional<std::string_view> key;
  std::optional<std::string_view> value;
};

struct V2Request {
  Encoding key;
  Encoding value;
  std::vector<RecordToEncode> records;
};
// A wrong value gets 422, and a missing schema of keys or values gets 42201 or 42202.
Try<V2Request> parse_v2_request(std::string_view body, Format format);

struct V3Record {
  std::optional<Encoding> key;
  std::optional<Encoding> value;
  RecordToEncode data;
};
// Every failure is 400.
Try<V3Record> parse_v3_record(std::string_view body);

struct V3Batch {
  std::vector<std::string> ids;
  std::vector<Try<V3Record>> records;  // There is one for each ID.
};
Try<V3Batch> parse_v3_batch(std::string_view body);

}  // namespace gateway::proxy
