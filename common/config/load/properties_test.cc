#include "common/config/load/properties.h"

#include <gtest/gtest.h>

#include <string>

namespace config {
namespace {

// Returns each property as "line section/key=value;", or the error.
std::string described_properties(std::string_view text) {
  const auto properties = read_properties(text);
  if (!properties) return properties.error();
  std::string all;
  for (const Property& each : *properties)
    all += std::to_string(each.line) + " " + each.section + "/" + each.key + "=" + each.value + ";";
  return all;
}

// Goal: comments, separators, sections and continued lines are read. Method: a table.
TEST(Properties, ReadsJavasSyntax) {
  EXPECT_EQ(described_properties("# a=1\n! b=2\n c : d=e \r\n[ s ]\nf="), "3 /c=d=e;4 s/=;5 s/f=;");
  EXPECT_EQ(described_properties("a=1,\\\n   2\nb=3"), "1 /a=1,2;3 /b=3;");
  EXPECT_EQ(described_properties("a=C:\\\\\nb=\\u00e4\\t\\:"), "1 /a=C:\\;2 /b=\u00e4\t:;");
}

// Goal: librdkafka's credentials keep their backslashes. Method: one at the end of a line.
TEST(Properties, DoesNotUnescapeLibrdkafkasPassword) {
  EXPECT_EQ(described_properties("sasl.password=a\\n\\\nb=1"), "1 /sasl.password=a\\n\\;2 /b=1;");
}

// Goal: an error never repeats a line, which may be a password. Method: a line without a key.
TEST(Properties, ErrorsNameOnlyTheLine) {
  EXPECT_EQ(described_properties("a=1\nhunter2"), "line 2 is not key=value");
  EXPECT_EQ(described_properties("=hunter2"), "line 1 is not key=value");
}

}  // namespace
}  // namespace config
