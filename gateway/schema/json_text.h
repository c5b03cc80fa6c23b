// Prints JSON exactly as Jackson does. Java's clients and registries print schemas with it, and a
// schema is identified by its text. Pure.
#pragma once

#include <string>
#include <string_view>

#include "gateway/json/json.h"

namespace schema {

using gateway::Json;

// Appends a JSON string. The text must be UTF-8.
void append_quoted(std::string& to, std::string_view text);

// These append the shortest digits that identify the number, laid out as by Java's `toString`.
// NaN, Infinity and -Infinity become strings.
void append_number(std::string& to, double number);
void append_number(std::string& to, float number);

enum class KeyOrder : bool { kAsWritten, kSorted };

void append_json(std::string& to, const Json& value, KeyOrder order);

// Returns a valid document without white space. Its numbers keep all of their digits.
std::string compact_exactly(std::string_view document, KeyOrder order);

// Replaces the comments of C++ with spaces, so that errors still name the right line and column.
std::string without_comments(std::string_view document);

// Returns the member even if it is null, which `gateway::member` does not.
const Json* find_member(const Json& object, std::string_view name);

inline std::string_view text_of(const Json& string) { return string.get_ref<const std::string&>(); }
inline const Json::object_t& members_of(const Json& object) {
  return object.get_ref<const Json::object_t&>();
}

// These prepare what users wrote for an error message, and cut it if it is long.
std::string shortened(std::string_view text);
std::string in_quotes(std::string_view text);
std::string described(const Json& value);

}  // namespace schema
