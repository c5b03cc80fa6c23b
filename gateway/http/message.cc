#include "gateway/http/message.h"

#include <utility>

#include "common/base/text.h"

namespace http {
namespace {

std::optional<std::string_view> first_value(const Fields& fields, std::string_view name) {
  for (const auto& [key, value] : fields) {
    if (key == name) return value;
  }
  return std::nullopt;
}

std::optional<std::string> percent_decode(std::string_view text, bool is_query) {
  auto decoded = base::percent_decode(text, is_query);
  return decoded.is_valid ? std::optional(std::move(decoded.text)) : std::nullopt;
}

}  // namespace

std::optional<std::string_view> Request::header(std::string_view name) const {
  return first_value(headers, name);
}

std::optional<std::string_view> Request::parameter(std::string_view name) const {
  return first_value(query, name);
}

bool Request::flag(std::string_view name) const {
  return base::equals_ignoring_case(parameter(name).value_or(""), "true");
}

std::string Request::media_type() const {
  const std::string_view type = header("content-type").value_or("");
  return base::to_lower(std::string(base::trim(type.substr(0, type.find(';')))));
}

bool parse_target(std::string_view target, Request& request) {
  if (!target.starts_with('/')) return false;
  const std::size_t question = target.find('?');
  // A client whose base URL ends with a slash sends two at the start.
  if (const std::string_view path = base::trim(target.substr(0, question), "/"); !path.empty()) {
    for (const std::string_view part : base::split(path, '/')) {
      auto segment = percent_decode(part, false);
      if (!segment) return false;
      request.segments.push_back(std::move(*segment));
    }
  }
  if (question == std::string_view::npos) return true;
  for (const std::string_view part : base::split(target.substr(question + 1), '&')) {
    if (part.empty()) continue;
    const std::size_t equals = std::min(part.find('='), part.size());
    auto name = percent_decode(part.substr(0, equals), true);
    auto value = percent_decode(part.substr(std::min(equals + 1, part.size())), true);
    if (!name || !value) return false;
    request.query.emplace_back(std::move(*name), std::move(*value));
  }
  return true;
}

}  // namespace http
