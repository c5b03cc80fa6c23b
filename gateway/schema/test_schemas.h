// Lets tests write schemas and values briefly: a single quote in their text stands for a double
// one.
#pragma once

#include <algorithm>
#include <memory>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "common/base/text.h"
#include "gateway/schema/schema.h"

namespace schema::test {

using Parsed = std::shared_ptr<const Schema>;

inline std::string json(std::string text) {
  std::ranges::replace(text, '\'', '"');
  return text;
}

inline Parsed parsed(Type type, const std::string& text, std::vector<Dependency> dependencies = {},
                     bool is_new = true) {
  const auto schema = parse({type, json(text), std::move(dependencies), is_new});
  if (!schema) throw std::runtime_error(schema.error() + " " + text.substr(0, 1000));
  return *schema;
}

template <class T>
std::string error_of(const Try<T>& result) {
  return result ? "no error" : result.error();
}

inline std::string text_or_error(const Try<std::string>& result) {
  return result ? *result : result.error();
}

// Returns the kind and the path of each reason, or the error.
inline std::string reasons(const Parsed& reader, const Parsed& writer, Comparison comparison = {}) {
  const auto found = reader->check_reading(*writer, comparison);
  if (!found) return found.error();
  std::vector<std::string> parts;
  for (const Incompatibility& reason : *found) parts.push_back(reason.kind + " " + reason.path);
  return base::join(parts, ", ");
}

// Joins `count` copies of the pattern with commas. In them, @ is the index and ^ the next one.
inline std::string repeated(const std::string& pattern, int count) {
  std::string text;
  for (int index = 0; index < count; ++index) {
    if (index > 0) text += ',';
    for (const char letter : pattern) {
      text += letter == '@'   ? std::to_string(index)
              : letter == '^' ? std::to_string(index + 1)
                              : std::string(1, letter);
    }
  }
  return text;
}

}  // namespace schema::test
