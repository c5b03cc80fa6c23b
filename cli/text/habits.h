// Command lines of Kafka's tools, kcat and rpk, in our words. Pure.
#pragma once

#include <string>
#include <vector>

namespace cli {

// Words that it knows nothing of stay.
std::vector<std::string> in_our_words(std::vector<std::string> words);
// In quotes, if a shell needs them.
std::string shell_word(const std::string& word);

}  // namespace cli
