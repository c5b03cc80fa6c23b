#include "cli/text/tail.h"

#include <gmock/gmock.h>

#include <sstream>
#include <string>

namespace cli {
namespace {

std::string tail_of(const std::string& text, std::size_t lines) {
  std::istringstream file(text);
  return text.substr(static_cast<std::size_t>(start_of_tail(file, lines)));
}

// Goal: only complete lines count, and a short file is shown whole.
TEST(Tail, CountsCompleteLines) {
  EXPECT_EQ(tail_of("a\nb\nc\n", 2), "b\nc\n");
  EXPECT_EQ(tail_of("a\nb\nc", 1), "b\nc");
  EXPECT_EQ(tail_of("a\nb\n", 0), "");
  EXPECT_EQ(tail_of("a\nb\n", 5), "a\nb\n");
  EXPECT_EQ(tail_of("", 5), "");
}

// Goal: no line is lost between two blocks. Method: lines that end around the block size.
TEST(Tail, ReadsAcrossBlocks) {
  for (const std::size_t size : {65'534U, 65'535U, 65'536U}) {
    const std::string last = std::string(size, 'x') + "\n";
    EXPECT_EQ(tail_of("a\nb\n" + last, 1).size(), last.size());
    EXPECT_EQ(tail_of("a\nb\n" + last, 2).size(), last.size() + 2);
  }
}

}  // namespace
}  // namespace cli
