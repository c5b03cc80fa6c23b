#include "cli/text/line_format.h"

#include <fmt/format.h>

#include <nlohmann/json.hpp>

#include "cli/text/json_members.h"
#include "cli/text/shared.h"
#include "cli/text/table.h"
#include "common/base/base64.h"

namespace cli {
namespace {

using Json = nlohmann::ordered_json;
using MaybeBytes = std::optional<std::string>;

MaybeBytes bytes_of(const Json& json) {
  if (json.is_null()) return std::nullopt;
  if (json.is_string()) return json.get<std::string>();
  return json.dump();
}

std::expected<MaybeBytes, std::string> decoded(const std::string& name, const Json& json) {
  if (json.is_null()) return MaybeBytes();
  auto bytes =
      json.is_string() ? base::from_base64(json.get_ref<const std::string&>()) : std::nullopt;
  if (!bytes) return std::unexpected(fmt::format("\"{}\" is not base64", name));
  return MaybeBytes(std::move(*bytes));
}

// One element of "headers" as consume prints them.
std::expected<void, std::string> add_header(const Json& json, Outgoing& record) {
  if (!json.is_object()) return std::unexpected("a header is not an object");
  std::string key;
  MaybeBytes value;
  for (const auto& [name, field] : json.items()) {
    if (name == "key" && field.is_string()) {
      key = field.get<std::string>();
    } else if (name == "value") {
      value = bytes_of(field);
    } else if (name == "key_base64" || name == "value_base64") {
      auto bytes = decoded(name, field);
      if (!bytes) return std::unexpected(bytes.error());
      if (name == "key_base64") key = bytes->value_or("");
      if (name == "value_base64") value = std::move(*bytes);
    } else {
      return std::unexpected(fmt::format("a header has the unknown field \"{}\"", name));
    }
  }
  record.headers.emplace_back(std::move(key), std::move(value));
  return {};
}

std::expected<void, std::string> add_headers(const Json& json, const MaybeBytes& typed,
                                             Outgoing& record) {
  if (json.is_null()) return {};
  if (json.is_object()) {
    for (auto& each : json_members(typed.value_or("")).value_or(JsonMembers()))
      record.headers.push_back(std::move(each));
    return {};
  }
  if (!json.is_array()) return std::unexpected("\"headers\" is neither an array nor an object");
  for (const Json& header : json) {
    if (auto added = add_header(header, record); !added) return added;
  }
  return {};
}

std::expected<void, std::string> add_field(const std::string& name, const Json& json,
                                           const MaybeBytes& typed, Outgoing& record) {
  if (name == "key") {
    record.key = typed;
  } else if (name == "value") {
    record.value = typed;
  } else if (name == "key_base64" || name == "value_base64") {
    auto bytes = decoded(name, json);
    if (!bytes) return std::unexpected(bytes.error());
    (name == "key_base64" ? record.key : record.value) = std::move(*bytes);
  } else if (name == "headers") {
    return add_headers(json, typed, record);
  } else if (name == "partition" || name == "timestamp") {
    if (!json.is_number_integer()) {
      return std::unexpected(fmt::format("\"{}\" is not an integer", name));
    }
    auto number = json.get<std::int64_t>();
    if (name == "timestamp") {
      if (number >= 0) record.timestamp = number;
    } else if (number < 0 || number > INT32_MAX) {
      return std::unexpected(fmt::format("{} is not a partition number", number));
    } else {
      record.partition = static_cast<std::int32_t>(number);
    }
  } else if (name != "topic" && name != "offset" && name != "timestamp_type") {
    return std::unexpected(
        fmt::format("the field \"{}\" is unknown; to send each line as the value, omit --format "
                    "and take the key with --key-field",
                    name));
  }
  return {};
}

std::expected<Outgoing, std::string> parse_json(std::string_view line, const LineFormat& format) {
  Json json = Json::parse(line, nullptr, /*allow_exceptions=*/false);
  const auto members = json_members(line);
  if (json.is_discarded() || !members) return std::unexpected(why_no_json_object(line));
  Outgoing record = format.defaults;
  for (const auto& [name, field] : json.items()) {
    if (auto added = add_field(name, field, *member_called(*members, name), record); !added)
      return std::unexpected(added.error());
  }
  // What consume printed has a timestamp_type, and is always in milliseconds.
  const auto time = json.find("timestamp");
  if (time != json.end() && time->get<std::int64_t>() >= 0 && !format.raw_timestamps &&
      !json.contains("timestamp_type")) {
    record.timestamp = epoch_number_as_ms(time->get<std::int64_t>());
  }
  return record;
}

}  // namespace

std::expected<Outgoing, std::string> parse_line(std::string_view line, const LineFormat& format) {
  if (format.json) return parse_json(line, format);
  Outgoing record = format.defaults;
  if (!format.key_field.empty()) {
    const auto members = json_members(line);
    if (!members) return std::unexpected(why_no_json_object(line));
    const auto key = member_at(*members, format.key_field);
    if (!key) {
      std::vector<std::string> names;
      for (const auto& each : *members) names.push_back(each.first);
      return std::unexpected(fmt::format("the object has no field \"{}\"; its fields are {}",
                                         format.key_field, quoted_names(names)));
    }
    record.key = *key;
  }
  std::size_t split =
      format.key_delimiter.empty() ? std::string_view::npos : line.find(format.key_delimiter);
  if (split != std::string_view::npos) {
    record.key = std::string(line.substr(0, split));
    line.remove_prefix(split + format.key_delimiter.size());
  }
  record.value = std::string(line);
  if (format.empty_is_null) {
    if (record.key && record.key->empty()) record.key.reset();
    if (record.value->empty()) record.value.reset();
  }
  return record;
}

}  // namespace cli
