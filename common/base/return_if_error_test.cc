#include "common/base/return_if_error.h"

#include <gtest/gtest.h>

#include <string>

namespace base {
namespace {

// Goal: only an error returns, the argument is evaluated once, and a named result keeps its error.
TEST(ReturnIfError, PassesOnlyErrors) {
  std::expected<void, std::string> result;
  int count = 0;
  const auto pass = [&]() -> std::expected<int, std::string> {
    RETURN_IF_ERROR(++count, result);
    return count;
  };
  EXPECT_EQ(pass().value(), 1);
  result = std::unexpected("broken");
  EXPECT_EQ(pass().error(), "broken");
  EXPECT_EQ(result.error(), "broken");
  EXPECT_EQ(count, 2);
}

}  // namespace
}  // namespace base
