// The formats in which keys and values are embedded in the JSON of requests and responses. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "gateway/schema/schema.h"

namespace gateway::proxy {

enum class Format : std::uint8_t { kBinary, kJson, kText, kAvro, kJsonSchema, kProtobuf };

inline constexpr std::string_view kV2MediaType = "application/vnd.kafka.v2+json";
inline constexpr std::string_view kFormatNames = "binary, json, text, avro, jsonschema or protobuf";

// Accepts the names of both versions in any case. Strimzi's "text" is v3's STRING.
std::optional<Format> parse_format(std::string_view name);
std::string_view v2_name_of(Format format);
std::string_view v3_name_of(Format format);

// The media types have the form application/vnd.kafka.json.v2+json.
std::string media_type_of(Format format);
std::optional<Format> format_of_media_type(std::string_view media_type);
// Returns false if the Accept header names other formats, and nothing that includes this one.
bool accepts(std::string_view header, Format format);

// Returns nothing for a format without schemas.
std::optional<schema::Type> schema_type_of(Format format);
Format format_of(schema::Type type);

// Returns the bytes for a JSON value other than null in a format without schemas, or nothing if a
// binary value is not a string in base64.
std::optional<std::string> encode_plain(Format format, std::string_view json);

}  // namespace gateway::proxy
