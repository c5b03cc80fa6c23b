#include "gateway/proxy/members.h"

#include <algorithm>
#include <charconv>

#include "common/base/text.h"
#include "common/text/json_slices.h"
#include "common/text/when.h"
#include "gateway/proxy/limits.h"

namespace gateway::proxy {

std::optional<std::int64_t> parse_integer(std::string_view text, std::int64_t min,
                                          std::int64_t max) {
  std::int64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return number >= min && number <= max ? std::optional(number) : std::nullopt;
}

bool is_topic_name(std::string_view name) {
  constexpr std::string_view kAllowed =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
  return !name.empty() && name.size() <= 249 && name != "." && name != ".." &&
         name.find_first_not_of(kAllowed) == std::string_view::npos;
}

Members Members::of_body(std::string_view body, Verdict& verdict) {
  if (body.starts_with("\xEF\xBB\xBF")) body.remove_prefix(3);
  if (text::is_json(body)) return Members(base::trim(body), "", verdict);
  if (base::trim(body).empty()) {
    verdict.refuse("The request needs a JSON object as its body.");
  } else {
    const auto parsed = parse_json(body);
    verdict.refuse(400, "The body is not valid JSON" + (parsed ? "" : ": " + parsed.error()) + ".");
  }
  return Members("{}", "", verdict);
}

Members::Members(std::string_view json, std::string path, Verdict& verdict)
    : path_(std::move(path)), verdict_(&verdict) {
  auto members = text::json_object_slices(json, kMembersMax + 1);
  if (members && members->size() <= kMembersMax) {
    members_ = std::move(*members);
    return;
  }
  verdict.refuse((path_.empty() ? "The body" : "The member " + path_) +
                 (members ? " has more than " + std::to_string(kMembersMax) + " members."
                          : " must be a JSON object."));
}

std::optional<std::string_view> Members::raw(std::string_view name) const {
  for (auto at = members_.rbegin(); at != members_.rend(); ++at) {
    if (at->first == name) return at->second == "null" ? std::nullopt : std::optional(at->second);
  }
  return std::nullopt;
}

std::optional<std::string> Members::text(std::string_view name) const {
  const auto value = raw(name);
  if (!value) return std::nullopt;
  if (value->starts_with('"')) return text::json_content(*value);
  refuse(name, "must be a string");
  return std::nullopt;
}

std::optional<std::int64_t> Members::integer(std::string_view name, std::int64_t min,
                                             std::int64_t max) const {
  const auto value = raw(name);
  if (!value) return std::nullopt;
  const auto number = parse_integer(text::json_content(*value).value_or(""), min, max);
  if (!number)
    refuse(name, "must be an integer from " + std::to_string(min) + " to " + std::to_string(max));
  return number;
}

std::optional<bool> Members::boolean(std::string_view name) const {
  const auto value = raw(name);
  if (!value) return std::nullopt;
  const std::string word = base::to_lower(text::json_content(*value).value_or(""));
  if (word == "true" || word == "false") return word == "true";
  refuse(name, "must be true or false");
  return std::nullopt;
}

std::optional<base::WallMs> Members::timestamp(std::string_view name) const {
  const auto value = raw(name);
  if (!value) return std::nullopt;
  // With 0 as the present, a relative time such as 15m is not positive.
  const std::string typed = text::json_content(*value).value_or("");
  const auto time = typed == "now" ? std::nullopt : text::parse_when(typed, 0);
  if (time && *time >= 0) return time;
  refuse(name, "must be a time such as 2026-01-01T12:30:00Z, or milliseconds since 1970");
  return std::nullopt;
}

std::optional<Members> Members::object(std::string_view name) const {
  const auto value = raw(name);
  if (!value) return std::nullopt;
  return Members(*value, path_of(name), *verdict_);
}

std::vector<std::string_view> Members::list(std::string_view name, std::size_t count_max) const {
  const auto value = raw(name);
  if (!value) return {};
  auto elements = text::json_array_slices(*value, count_max + 1);
  if (elements && elements->size() <= count_max) return std::move(*elements);
  refuse(name, elements ? "has more than " + std::to_string(count_max) + " elements"
                        : "must be an array");
  return {};
}

std::vector<Members> Members::objects(std::string_view name, std::size_t count_max) const {
  std::vector<Members> found;
  for (const std::string_view element : list(name, count_max)) {
    if (is_refused()) break;
    found.emplace_back(element, path_of(name) + "[" + std::to_string(found.size()) + "]",
                       *verdict_);
  }
  return found;
}

Members Members::judged_by(Verdict& verdict) const {
  Members copy = *this;
  copy.verdict_ = &verdict;
  return copy;
}

void Members::allow_only(std::initializer_list<std::string_view> names) const {
  for (const auto& [name, value] : members_) {
    if (value == "null" || std::ranges::find(names, name) != names.end()) continue;
    return refuse(name.substr(0, kNameBytesMax),
                  "is unknown. The members are " + base::join(names, ", "));
  }
}

void Members::require(std::string_view name) const {
  if (!raw(name)) refuse(name, "is missing");
}

void Members::refuse(std::string_view name, std::string_view problem) const {
  verdict_->refuse("The member " + path_of(name) + " " + std::string(problem) + ".");
}

std::string Members::path_of(std::string_view name) const {
  return (path_.empty() ? "" : path_ + ".") + std::string(name);
}

}  // namespace gateway::proxy
