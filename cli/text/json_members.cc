#include "cli/text/json_members.h"

#include <nlohmann/json.hpp>

namespace cli {
namespace {

std::optional<std::string> content_of(const std::string& typed) {
  if (typed == "null") return std::nullopt;
  return typed.starts_with('"') ? nlohmann::json::parse(typed).get<std::string>() : typed;
}

}  // namespace

std::optional<JsonMembers> json_members(std::string_view text) {
  const std::size_t start = text.find_first_not_of(" \t\r\n");
  if (start == std::string_view::npos || text[start] != '{' || text.contains('\0') ||
      !nlohmann::json::accept(text))
    return std::nullopt;
  JsonMembers members;
  std::string typed;
  int depth = 0;
  bool is_quoted = false;
  for (std::size_t at = start + 1; at < text.size(); ++at) {
    const char c = text[at];
    if (is_quoted || c == '"') {
      typed += c;
      if (c == '\\') typed += text[++at];
      is_quoted = is_quoted != (c == '"');
    } else if (depth == 0 && c == ':') {
      members.emplace_back(content_of(std::exchange(typed, "")).value_or(""), std::nullopt);
    } else if (depth == 0 && (c == ',' || c == '}')) {
      if (!members.empty()) members.back().second = content_of(std::exchange(typed, ""));
    } else if (c > ' ') {
      typed += c;
      if (c == '{' || c == '[') ++depth;
      if (c == '}' || c == ']') --depth;
    }
  }
  return members;
}

const std::optional<std::string>* member_called(const JsonMembers& members, std::string_view name) {
  const std::optional<std::string>* last = nullptr;
  for (const auto& each : members) {
    if (each.first == name) last = &each.second;
  }
  return last;
}

std::optional<std::optional<std::string>> member_at(const JsonMembers& members,
                                                    std::string_view path) {
  if (const auto* whole = member_called(members, path)) return std::make_optional(*whole);
  for (std::size_t dot = path.find('.'); dot != std::string_view::npos;
       dot = path.find('.', dot + 1)) {
    const auto* outer = member_called(members, path.substr(0, dot));
    const auto inner = outer != nullptr && *outer ? json_members(**outer) : std::nullopt;
    if (auto found = inner ? member_at(*inner, path.substr(dot + 1)) : std::nullopt) return found;
  }
  return std::nullopt;
}

}  // namespace cli
