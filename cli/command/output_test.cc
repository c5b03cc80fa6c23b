#include "cli/command/output.h"

#include <gtest/gtest.h>

#include "common/cli/table.h"

namespace cli {
namespace {

// Goal: a name cannot steer a terminal, and our own bold text survives. Method: each kind of
// control.
TEST(Output, EscapesAllButBold) {
  EXPECT_EQ(escape_except_bold(bold("A", true) + "\x1b[2J\x1b]0;x\a\r\u009b\x9b é\n\x1b"),
            bold("A", true) + R"(\x1b[2J\x1b]0;x\x07\x0d\u009b\x9b é)" + "\n\\x1b");
  EXPECT_EQ(escape_control("a\n\t\x7f\u0085\xfc\u011b"), R"(a\n\t\x7f\u0085\xfcě)");
}

}  // namespace
}  // namespace cli
