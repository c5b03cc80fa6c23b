#include "gateway/proxy/produce_request.h"

#include <set>

#include "common/base/text.h"
#include "gateway/proxy/limits.h"
#include "gateway/proxy/members.h"

namespace gateway::proxy {
namespace {

constexpr std::size_t kBatchIdBytesMax = 80;  // This is the limit of Confluent's proxy.

std::optional<std::int32_t> int32_in(const Members& object, std::string_view name,
                                     std::int64_t min) {
  const auto number = object.integer(name, min, kInt32Max);
  return number ? std::optional(static_cast<std::int32_t>(*number)) : std::nullopt;
}

// The versions have different names for a record's partition and for a header's name.
client::OutgoingRecord record_in(const Members& object, std::string_view partition,
                                 std::string_view header_name) {
  client::OutgoingRecord record{.partition = int32_in(object, partition, 0),
                                .timestamp = object.timestamp("timestamp")};
  for (const Members& header : object.objects("headers", kHeadersPerRecordMax)) {
    header.require(header_name);
    if (header.is_refused()) break;
    const auto json = header.raw("value");
    auto bytes = json ? encode_plain(Format::kBinary, *json) : std::nullopt;
    if (json && !bytes) header.refuse("value", "must be a string in base64");
    record.headers.emplace_back(header.text(header_name).value_or(""), std::move(bytes));
  }
  return record;
}

// A schema is a string, but users of Avro and JSON Schema often write the object itself.
std::optional<std::string> schema_text_in(const Members& object, std::string_view name) {
  const auto json = object.raw(name);
  return json ? encode_plain(Format::kText, *json) : std::nullopt;
}

Encoding v2_encoding_in(const Members& body, const std::string& part, Format format) {
  Encoding encoding{.format = format};
  if (!schema_type_of(format)) return encoding;
  encoding.schema_id = int32_in(body, part + "_schema_id", 0);
  if (!encoding.schema_id) encoding.schema_text = schema_text_in(body, part + "_schema");
  return encoding;
}

SubjectStrategy strategy_in(const Members& data) {
  const std::string name =
      base::to_upper(data.text("subject_name_strategy").value_or("TOPIC_NAME"));
  if (name == "RECORD_NAME") return SubjectStrategy::kRecordName;
  if (name == "TOPIC_RECORD_NAME") return SubjectStrategy::kTopicRecordName;
  if (name != "TOPIC_NAME")
    data.refuse("subject_name_strategy", "must be TOPIC_NAME, RECORD_NAME or TOPIC_RECORD_NAME");
  return SubjectStrategy::kTopicName;
}

Encoding v3_encoding_in(const Members& data) {
  data.allow_only({"type", "data", "subject", "subject_name_strategy", "schema_id",
                   "schema_version", "schema"});
  const auto type = data.text("type");
  Encoding encoding{.format = type ? parse_format(*type) : std::nullopt,
                    .subject = data.text("subject"),
                    .strategy = strategy_in(data),
                    .schema_id = int32_in(data, "schema_id", 0),
                    .schema_version = int32_in(data, "schema_version", 1),
                    .schema_text = schema_text_in(data, "schema")};
  if (type && !encoding.format)
    data.refuse("type", "must be BINARY, JSON, STRING, AVRO, JSONSCHEMA or PROTOBUF");
  if (encoding.subject && data.raw("subject_name_strategy"))
    data.refuse("subject", "cannot be combined with subject_name_strategy");
  if (encoding.schema_id && (encoding.schema_version || encoding.schema_text))
    data.refuse("schema_id", "cannot be combined with schema_version or schema");
  if (encoding.schema_version && encoding.schema_text)
    data.refuse("schema_version", "cannot be combined with schema");
  if (encoding.schema_text && !type) data.refuse("schema", "needs a type");
  const bool is_plain = encoding.format && !schema_type_of(*encoding.format);
  if (is_plain && (encoding.names_schema() || encoding.subject))
    data.refuse("type", "is " + *type + ", which has neither a schema nor a subject");
  return encoding;
}

V3Record v3_record_in(const Members& object) {
  V3Record parsed{.data = {.record = record_in(object, "partition_id", "name")}};
  if (const auto key = object.object("key")) {
    parsed.key = v3_encoding_in(*key);
    parsed.data.key = key->raw("data");
  }
  if (const auto value = object.object("value")) {
    parsed.value = v3_encoding_in(*value);
    parsed.data.value = value->raw("data");
  }
  return parsed;
}

}  // namespace

Try<V2Request> parse_v2_request(std::string_view text, Format format) {
  Verdict verdict(422);
  const Members body = Members::of_body(text, verdict);
  V2Request request{.key = v2_encoding_in(body, "key", format),
                    .value = v2_encoding_in(body, "value", format)};
  body.require("records");
  const bool needs_schemas = schema_type_of(format).has_value();
  for (const Members& entry : body.objects("records", kRecordsPerRequestMax)) {
    entry.allow_only({"key", "value", "partition", "headers", "timestamp"});
    const RecordToEncode& record = request.records.emplace_back(
        record_in(entry, "partition", "key"), entry.raw("key"), entry.raw("value"));
    if (needs_schemas && record.key && !request.key.names_schema())
      verdict.refuse(42201, "The request has keys, but neither key_schema nor key_schema_id.");
    if (needs_schemas && record.value && !request.value.names_schema())
      verdict.refuse(42202,
                     "The request has values, but neither value_schema nor value_schema_id.");
  }
  if (request.records.empty()) body.refuse("records", "is empty");
  return verdict.on(std::move(request));
}

Try<V3Record> parse_v3_record(std::string_view text) {
  Verdict verdict(400);
  const Members body = Members::of_body(text, verdict);
  body.allow_only({"partition_id", "headers", "key", "value", "timestamp"});
  return verdict.on(v3_record_in(body));
}

Try<V3Batch> parse_v3_batch(std::string_view text) {
  Verdict verdict(400);
  const Members body = Members::of_body(text, verdict);
  body.require("entries");
  V3Batch batch;
  std::set<std::string> seen;
  for (const Members& entry : body.objects("entries", kRecordsPerRequestMax)) {
    const std::string& id = batch.ids.emplace_back(entry.text("id").value_or(""));
    if (id.empty() || id.size() > kBatchIdBytesMax)
      entry.refuse("id", "must have 1 to " + std::to_string(kBatchIdBytesMax) + " bytes");
    if (!seen.insert(id).second) entry.refuse("id", "is also the ID of an earlier entry");
    // A wrong entry fails alone.
    Verdict own(400);
    const Members alone = entry.judged_by(own);
    alone.allow_only({"id", "partition_id", "headers", "key", "value", "timestamp"});
    batch.records.push_back(own.on(v3_record_in(alone)));
  }
  if (batch.ids.empty()) body.refuse("entries", "is empty");
  return verdict.on(std::move(batch));
}

}  // namespace gateway::proxy
