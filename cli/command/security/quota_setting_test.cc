#include "cli/command/security/quota_setting.h"

#include <gmock/gmock.h>

#include "cli/test_failure.h"

namespace cli {
namespace {

using testing::HasSubstr;

// Goal: decimal and binary units differ, and only a limit without a unit keeps its fraction.
TEST(QuotaSetting, ReadsUnits) {
  EXPECT_EQ(parse_quota_setting("producer_byte_rate=10MB").key, "producer_byte_rate");
  EXPECT_EQ(parse_quota_setting("producer_byte_rate=10MB").limit, 10'000'000);
  EXPECT_EQ(parse_quota_setting("consumer_byte_rate=1.5MiB").limit, 1'572'864);
  EXPECT_EQ(parse_quota_setting("consumer_byte_rate=0.1KiB").limit, 102);
  EXPECT_EQ(parse_quota_setting("request_percentage=12.5").limit, 12.5);
}

// Goal: a mistyped key or limit is refused instead of being read in part.
TEST(QuotaSetting, RefusesOtherText) {
  for (const std::string rest : {"", "=", "=MB", "=10M", "=10 MB", "=1,5"}) {
    EXPECT_THAT(failure_of([&] { parse_quota_setting("producer_byte_rate" + rest); }),
                HasSubstr("has no valid limit"))
        << rest;
  }
  EXPECT_THAT(failure_of([] { parse_quota_setting("producer_bytes_rate=1"); }),
              HasSubstr("did you mean producer_byte_rate?"));
  EXPECT_THAT(failure_of([] { check_quota_key("speed"); }), HasSubstr("the quotas are"));
}

}  // namespace
}  // namespace cli
