#include "gateway/proxy/consumed_record.h"

#include "common/base/base64.h"
#include "common/text/json_slices.h"

namespace gateway::proxy {
namespace {

std::optional<std::string> copy_of(std::optional<std::string_view> bytes) {
  return bytes ? std::optional<std::string>(*bytes) : std::nullopt;
}

std::string base64_json(const std::optional<std::string>& bytes) {
  return bytes ? '"' + base::to_base64(*bytes) + '"' : "null";
}

// Returns the JSON of a part that is not null. The failure's message is the reason alone.
io::Task<Try<std::string>> decode_part(const ConsumedRecord& record, Part part,
                                       SchemaDecoder& decoder) {
  client::FetchedRecord view{.topic = record.where.first,
                             .partition = record.where.second,
                             .offset = record.offset,
                             .key = record.key,
                             .value = record.value};
  view.headers.assign(record.headers.begin(), record.headers.end());
  auto decoded = co_await decoder.decode(view, part);
  if (!decoded) co_return std::unexpected(decoded.error());
  if (!*decoded) co_return fail(422, "It does not begin with the ID of a schema.");
  co_return std::move((*decoded)->json);
}

io::Task<Try<std::string>> print_part(const ConsumedRecord& record, Part part, Format format,
                                      SchemaDecoder& decoder) {
  const std::optional<std::string>& bytes = part == Part::kKey ? record.key : record.value;
  if (!bytes || format == Format::kBinary) co_return base64_json(bytes);
  if (format == Format::kText) co_return to_text(*bytes);
  if (format == Format::kJson && text::is_json(*bytes)) co_return *bytes;
  Try<std::string> json = fail(422, "It is not JSON.");
  if (format != Format::kJson) json = co_await decode_part(record, part, decoder);
  if (json) co_return json;
  const int status = json.error().status();
  // The other failures, such as a missing permission, are not the record's fault.
  if (status != 422 && status != 404) co_return json;
  if (part == Part::kKey && !bytes->starts_with('\0')) co_return to_text(*bytes);
  co_return fail(
      42203, "The " + std::string(name_of(part)) + " at offset " + std::to_string(record.offset) +
                 " of " + client::partition_name(record.where.first, record.where.second) +
                 " cannot be read in the format " + std::string(v2_name_of(format)) + ". " +
                 json.error().message + " Set the position to the next offset to skip the record.");
}

}  // namespace

ConsumedRecord::ConsumedRecord(const client::FetchedRecord& fetched)
    : where(fetched.topic, fetched.partition),
      offset(fetched.offset),
      leader_epoch(fetched.leader_epoch),
      timestamp(fetched.timestamp),
      key(copy_of(fetched.key)),
      value(copy_of(fetched.value)) {
  headers.reserve(fetched.headers.size());
  for (const auto& [name, bytes] : fetched.headers) headers.emplace_back(name, copy_of(bytes));
}

std::size_t ConsumedRecord::data_size() const {
  return (key ? key->size() : 0) + (value ? value->size() : 0);
}

std::size_t ConsumedRecord::memory_size() const {
  std::size_t size = sizeof(ConsumedRecord) + where.first.size() + data_size();
  for (const auto& header : headers)
    size += sizeof(header) + header.first.size() + (header.second ? header.second->size() : 0);
  return size;
}

io::Task<Try<std::string>> print_record(const ConsumedRecord& record, Format format,
                                        bool includes_headers, SchemaDecoder& decoder) {
  std::string json = "{\"topic\":";
  text::append_json_string(record.where.first, json);
  for (const Part part : {Part::kKey, Part::kValue}) {
    const auto printed = co_await print_part(record, part, format, decoder);
    if (!printed) co_return printed;
    json.append(",\"").append(name_of(part)).append("\":").append(*printed);
  }
  json.append(",\"partition\":").append(std::to_string(record.where.second));
  json.append(",\"offset\":").append(std::to_string(record.offset));
  if (includes_headers) {
    json.append(",\"timestamp\":").append(std::to_string(record.timestamp));
    json.append(",\"headers\":[");
    for (const auto& [name, bytes] : record.headers) {
      json.append(json.ends_with('[') ? "" : ",").append("{\"key\":").append(to_text(name));
      json.append(",\"value\":").append(base64_json(bytes)).append("}");
    }
    json.append("]");
  }
  co_return json + "}";
}

}  // namespace gateway::proxy
