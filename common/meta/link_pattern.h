// Matches the names of topics and groups against the patterns of a cluster link. It is pure.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>

#include "common/meta/link.h"

namespace meta {

// In the pattern, `*` stands for any characters. The work is at most the product of the lengths.
constexpr bool matches_pattern(std::string_view pattern, std::string_view name) {
  std::size_t star = std::string_view::npos;
  std::size_t resume = 0;
  std::size_t at = 0;
  for (std::size_t next = 0; next < name.size();) {
    if (at < pattern.size() && pattern[at] == '*') {
      star = at++;
      resume = next;
    } else if (at < pattern.size() && pattern[at] == name[next]) {
      ++at;
      ++next;
    } else if (star != std::string_view::npos) {
      at = star + 1;
      next = ++resume;
    } else {
      return false;
    }
  }
  return pattern.find_first_not_of('*', at) == std::string_view::npos;
}

template <class Patterns>
bool matches_any(const Patterns& patterns, std::string_view name) {
  return std::ranges::any_of(
      patterns, [name](const std::string& pattern) { return matches_pattern(pattern, name); });
}

// Names that begin with two underscores belong to brokers, and are never mirrored.
inline bool follows_topic(const Link& link, std::string_view topic) {
  return !topic.starts_with("__") && matches_any(link.topics, topic) &&
         !matches_any(link.excluded_topics, topic);
}

inline bool follows_group(const Link& link, std::string_view group) {
  return matches_any(link.groups, group) && !matches_any(link.excluded_groups, group);
}

}  // namespace meta
