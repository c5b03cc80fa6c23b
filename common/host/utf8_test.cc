#include "common/host/utf8.h"

#include <gtest/gtest.h>

namespace host {
namespace {

// Goal: valid text is unchanged, and each other byte is replaced. Method: the edges of UTF-8.
TEST(Utf8, ReplacesEachInvalidByte) {
  for (const char* text : {"", "a\u00e4\u0800", "\ud7ff\ue000", "\U00010000\U0010FFFF"})
    EXPECT_EQ(as_valid_utf8(text), text);
  EXPECT_EQ(as_valid_utf8("a\xe2\x82"), "a\ufffd\ufffd");
  EXPECT_EQ(as_valid_utf8("\xc3z"), "\ufffdz");
  for (const char* text :
       {"\xc1\xbf", "\xe0\x9f\xbf", "\xed\xa0\x80", "\xf0\x8f\xbf\xbf", "\xf4\x90\x80\x80"}) {
    EXPECT_EQ(utf8_sequence(text), 0U);
  }
}

// Goal: everything that can start a terminal's escape sequence is found. Method: the edges.
TEST(Utf8, FindsControlCharacters) {
  EXPECT_EQ(control_at("\x1b["), 0x1b);
  EXPECT_EQ(control_at("\x7f"), 0x7f);
  EXPECT_EQ(control_at("\xc2\x9b"), 0x9b);
  for (const char* text : {" ", "\xc2", "\xc2\xa0"}) EXPECT_FALSE(control_at(text));
}

}  // namespace
}  // namespace host
