// What a schema ID stands for: a text with its type, references, metadata and rules. Requests,
// replies and the topic's records all spell it with the same JSON members. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/json/json.h"
#include "gateway/registry/failure.h"
#include "gateway/registry/md5.h"

namespace registry {

using gateway::Json;

struct Reference {
  std::string name;
  std::string subject;  // Without a context, it is in the context of the schema that refers to it.
  std::int32_t version = 0;

  friend bool operator==(const Reference&, const Reference&) = default;
};

struct Content {
  std::string type = "AVRO";  // Another registry may have stored a type that we cannot parse.
  std::string text;
  std::vector<Reference> references;
  // These are JSON objects in the form that read_metadata() and read_rules() give, or empty.
  std::string metadata;
  std::string rules;

  friend bool operator==(const Content&, const Content&) = default;
};

// Reads the members schema, schemaType, references, metadata and ruleSet. All are optional.
Try<Content> read_content(const Json& object);
// Adds those members, and leaves out what is empty or AVRO, because old clients reject it.
void append_content(Json& object, const Content& content);

// These check the shape, drop unknown members and sort what has no order, so that equal values have
// equal text. The result is empty if `value` is null or holds nothing.
Try<std::string> read_metadata(const Json* value);
Try<std::string> read_rules(const Json* value);
// These merge two such texts. Where both have a name, `upper` wins.
std::string merged_metadata(const std::string& lower, const std::string& upper);
std::string merged_rules(const std::string& lower, const std::string& upper);

// Fails if the content exceeds kSchemaBytesMax or has too many references.
Try<void> check_size(const Content& content);

std::optional<std::string> property_of(const Content& content, std::string_view name);

// Returns the MD5 that is the schema's GUID.
Digest digest_of(const Content& content);
std::string to_guid(const Digest& digest);
std::optional<Digest> parse_guid(std::string_view text);

// Returns an integer member that fits into 32 bits.
std::optional<std::int32_t> int32_member(const Json& object, std::string_view name);
// Parses JSON that the registry has printed itself. The empty text gives null.
Json parse_printed(const std::string& text);

}  // namespace registry
