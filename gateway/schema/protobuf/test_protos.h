// Short ways to parse Protobuf schemas in tests.
#pragma once

#include <memory>
#include <stdexcept>
#include <string>
#include <vector>

#include "gateway/schema/schema.h"

namespace schema::protobuf {

using Parsed = std::shared_ptr<const Schema>;

inline std::string proto3(const std::string& body) { return "syntax = \"proto3\";\n" + body; }

inline Try<Parsed> try_proto(const std::string& text, std::vector<Dependency> dependencies = {},
                             bool is_new = true) {
  return schema::parse({Type::kProtobuf, text, std::move(dependencies), is_new});
}

inline Parsed proto(const std::string& text, std::vector<Dependency> dependencies = {}) {
  auto parsed = try_proto(text, std::move(dependencies));
  if (!parsed) throw std::runtime_error(parsed.error() + " in:\n" + text);
  return *parsed;
}

inline std::string repeated_text(const std::string& text, int count) {
  std::string all;
  for (int i = 0; i < count; ++i) {
    for (const char c : text) all += c == '#' ? std::to_string(i + 1) : std::string{c};
  }
  return all;
}

}  // namespace schema::protobuf
