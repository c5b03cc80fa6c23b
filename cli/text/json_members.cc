#include "cli/text/json_members.h"

#include "common/text/json_slices.h"

namespace cli {

std::optional<JsonMembers> json_members(std::string_view text) {
  auto slices = text::json_object_slices(text);
  if (!slices) return std::nullopt;
  JsonMembers members;
  for (auto& [name, slice] : *slices)
    members.emplace_back(std::move(name), text::json_content(text::compact_json(slice)));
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
