#include "cli/command/records/topic_selection.h"

#include <algorithm>
#include <regex>
#include <set>

namespace cli {
namespace {

constexpr std::chrono::milliseconds kSearchEvery{5000};

std::vector<std::regex> compiled(const std::vector<std::string>& patterns) {
  std::vector<std::regex> all;
  for (const std::string& each : patterns) {
    try {
      all.emplace_back(each);
    } catch (const std::regex_error& error) {
      throw usage_failure("--regex: " + each + " is not a regular expression: " + error.what());
    }
  }
  return all;
}

}  // namespace

TopicSelection::TopicSelection(Context& context, const std::vector<std::string>& words,
                               bool are_regexes)
    : context_(context), are_regexes_(are_regexes) {
  for (const std::string& each : words) {
    // No topic name contains one of these characters.
    const bool is_pattern = are_regexes || each.find_first_of("*?[") != std::string::npos;
    if (is_pattern) {
      patterns_.push_back(each);
    } else {
      topics_.push_back(each);
    }
  }
  find_new();
  if (!topics_.empty()) return;
  throw Failure("no topic matches " + joined(patterns_),
                !are_regexes && joined(patterns_).contains(".*")
                    ? "add --regex for a regular expression"
                    : "`moldau topic list` shows the topics");
}

std::vector<std::string> TopicSelection::find_new() {
  if (patterns_.empty() || !next_search_.passed()) return {};
  next_search_ = Deadline::in(kSearchEvery);
  const auto regexes = are_regexes_ ? compiled(patterns_) : std::vector<std::regex>();
  const std::set<std::string> known(topics_.begin(), topics_.end());
  std::vector<std::string> found = topic_names(context_);
  std::erase_if(found, [&](const std::string& name) {
    const auto fits = [&](const std::regex& each) { return std::regex_match(name, each); };
    return known.contains(name) ||
           !(are_regexes_ ? std::ranges::any_of(regexes, fits) : matches_any(patterns_, name));
  });
  std::ranges::sort(found);
  topics_.insert(topics_.end(), found.begin(), found.end());
  return found;
}

}  // namespace cli
