// Applies options to a link's settings, and checks the results and the refusals.
#include "cli/command/links/link_settings.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/admin/test_links.h"
#include "common/cli/failure.h"

namespace cli {
namespace {

TEST(LinkSettings, OptionsReplaceOnlyTheirOwnSettings) {
  proto::LinkRecord before = admin::test_link().link();
  before.set_acls(true);
  before.set_credentials("east");
  const proto::LinkRecord after =
      with_options(before, {.source = "a:1,b:2", .groups = LinkPatterns(), .forward_writes = true});
  EXPECT_THAT(after.source(), testing::ElementsAre("a:1", "b:2"));
  EXPECT_THAT(after.topics(), testing::ElementsAre("*"));
  EXPECT_TRUE(after.groups().empty());
  EXPECT_TRUE(after.acls() && after.forward_writes());
  EXPECT_EQ(after.credentials(), "east");
}

TEST(LinkSettings, ThrottleTakesUnits) {
  const std::pair<const char*, std::int64_t> cases[] = {
      {"none", 0}, {"1000", 1000}, {"50MB", 50'000'000}, {"1.5KiB", 1536}, {"2MiB/s", 2 << 20}};
  for (const auto& [text, rate] : cases)
    EXPECT_EQ(with_options(admin::test_link().link(), {.throttle = text}).bytes_per_second(), rate);
}

TEST(LinkSettings, InvalidOptionsAreRefused) {
  const LinkSettingOptions cases[] = {
      {.source = "a:b"},          {.source = ""},      {.credentials = "/etc/east"},
      {.topics = LinkPatterns()}, {.throttle = "0"},   {.throttle = "-5MB"},
      {.throttle = "fast"},       {.throttle = "nan"}, {.throttle = "1e30"}};
  for (const LinkSettingOptions& options : cases)
    EXPECT_THROW(with_options(admin::test_link().link(), options), Failure) << &options - cases;
}

TEST(LinkSettings, PatternsAreSplitAtCommas) {
  LinkPatterns patterns;
  for (const char* text : {"a, b*", "", ",my group,"}) append_patterns(text, patterns);
  EXPECT_THAT(patterns, testing::ElementsAre("a", "b*", "my group"));
}

}  // namespace
}  // namespace cli
