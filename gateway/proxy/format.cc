#include "gateway/proxy/format.h"

#include <array>
#include <utility>

#include "common/base/base64.h"
#include "common/base/text.h"
#include "common/text/json_slices.h"

namespace gateway::proxy {
namespace {

struct FormatRow {
  Format format;
  std::string_view v2_name;
  std::string_view v3_name;
  std::optional<schema::Type> type;
};
// The rows have the order of the enum.
constexpr std::array<FormatRow, 6> kFormats{{
    {Format::kBinary, "binary", "BINARY", std::nullopt},
    {Format::kJson, "json", "JSON", std::nullopt},
    {Format::kText, "text", "STRING", std::nullopt},
    {Format::kAvro, "avro", "AVRO", schema::Type::kAvro},
    {Format::kJsonSchema, "jsonschema", "JSONSCHEMA", schema::Type::kJson},
    {Format::kProtobuf, "protobuf", "PROTOBUF", schema::Type::kProtobuf},
}};

const FormatRow& row_of(Format format) { return kFormats[std::to_underlying(format)]; }

}  // namespace

std::optional<Format> parse_format(std::string_view name) {
  for (const FormatRow& row : kFormats) {
    if (base::equals_ignoring_case(name, row.v2_name) ||
        base::equals_ignoring_case(name, row.v3_name)) {
      return row.format;
    }
  }
  return std::nullopt;
}

std::string_view v2_name_of(Format format) { return row_of(format).v2_name; }
std::string_view v3_name_of(Format format) { return row_of(format).v3_name; }

std::string media_type_of(Format format) {
  return "application/vnd.kafka." + std::string(v2_name_of(format)) + ".v2+json";
}

std::optional<Format> format_of_media_type(std::string_view media_type) {
  for (const FormatRow& row : kFormats) {
    if (base::equals_ignoring_case(media_type, media_type_of(row.format))) return row.format;
  }
  return std::nullopt;
}

bool accepts(std::string_view header, Format format) {
  for (const std::string_view range : base::split(header, ',')) {
    const auto named = format_of_media_type(base::trim(range.substr(0, range.find(';'))));
    if (named.value_or(format) == format) return true;
  }
  return false;
}

std::optional<schema::Type> schema_type_of(Format format) { return row_of(format).type; }

Format format_of(schema::Type type) {
  return std::ranges::find(kFormats, std::optional(type), &FormatRow::type)->format;
}

std::optional<std::string> encode_plain(Format format, std::string_view json) {
  const bool is_string = json.starts_with('"');
  if (format == Format::kJson) return text::compact_json(json);
  std::optional<std::string> content = text::json_content(json);
  if (format != Format::kBinary) return content;
  if (!is_string || !content) return std::nullopt;
  auto bytes = base::from_base64(*content);
  return bytes ? bytes : base::from_any_base64(*content);
}

}  // namespace gateway::proxy
