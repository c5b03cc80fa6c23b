#include "gateway/schema/avro/model.h"

#include <array>
#include <utility>

namespace schema::avro {
namespace {

constexpr std::array<std::string_view, 14> kKeywords = {
    "null",   "boolean", "int", "long",  "float",  "double", "bytes",
    "string", "array",   "map", "union", "record", "enum",   "fixed"};

}  // namespace

std::string_view keyword_of(Kind kind) { return kKeywords[std::to_underlying(kind)]; }

std::optional<Kind> kind_of(std::string_view keyword) {
  for (std::size_t index = 0; index < kKeywords.size(); ++index) {
    if (kKeywords[index] == keyword) return static_cast<Kind>(index);
  }
  return std::nullopt;
}

Name Name::of(std::string_view text, std::string_view enclosing_space) {
  const std::size_t dot = text.rfind('.');
  if (dot == std::string_view::npos) return {enclosing_space, text};
  return {text.substr(0, dot), text.substr(dot + 1)};
}

std::string Name::full() const {
  return std::string(space).append(space.empty() ? "" : ".").append(simple);
}

std::optional<std::size_t> Node::find(std::string_view field_or_symbol) const {
  const auto found = index_of.find({{}, field_or_symbol});
  if (found == index_of.end()) return std::nullopt;
  return found->second;
}

}  // namespace schema::avro
