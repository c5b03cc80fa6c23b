#include "common/config/load/text_file.h"

#include <gtest/gtest.h>

#include <string>

namespace config {
namespace {

// Goal: the result does not depend on where reads end, even inside a byte order mark or a surrogate
// pair. Method: split the same text at every position, in each encoding.
TEST(TextDecoder, DecodesAcrossAnySplit) {
  const std::string text = "a\u00e4\U0001F600\n";
  for (const std::string& bytes :
       {text, "\xEF\xBB\xBF" + text, std::string("\xFF\xFE\x61\0\xE4\0\x3D\xD8\0\xDE\n\0", 12),
        std::string("\xFE\xFF\0\x61\0\xE4\xD8\x3D\xDE\0\0\n", 12)}) {
    for (std::size_t at = 0; at <= bytes.size(); ++at) {
      TextDecoder decoder;
      std::string decoded;
      decoder.add(bytes.substr(0, at), false, decoded);
      decoder.add(bytes.substr(at), true, decoded);
      EXPECT_EQ(decoded, text) << at;
    }
  }
}

// Goal: a short line from a terminal is passed on at once. Method: it is shorter than any mark.
TEST(TextDecoder, DoesNotHoldBackAShortLine) {
  std::string decoded;
  TextDecoder().add("a\n", false, decoded);
  EXPECT_EQ(decoded, "a\n");
}

}  // namespace
}  // namespace config
