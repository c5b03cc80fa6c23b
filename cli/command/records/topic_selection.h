// Selects the topics that `moldau consume` reads, by names, patterns with * and ?, or regular
// expressions.
#pragma once

#include <string>
#include <vector>

#include "cli/client/deadline.h"
#include "cli/command/context.h"

namespace cli {

// All methods throw Failure.
class TopicSelection {
 public:
  // A regular expression must match the whole name, as in Kafka. Patterns match no internal topic.
  TopicSelection(Context& context, const std::vector<std::string>& words, bool are_regexes);

  const std::vector<std::string>& topics() const { return topics_; }
  // Adds and returns the topics that have begun to match. Asks the cluster only every few seconds.
  std::vector<std::string> find_new();

 private:
  Context& context_;
  std::vector<std::string> patterns_;
  bool are_regexes_;
  std::vector<std::string> topics_;
  Deadline next_search_ = Deadline::in({});
};

}  // namespace cli
