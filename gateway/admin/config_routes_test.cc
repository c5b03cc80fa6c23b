// Checks which value is shown as the default of an overridden config.
#include "gateway/admin/config_routes.h"

#include <gtest/gtest.h>

namespace gateway::console_api {
namespace {

TEST(ConfigRoutes, DefaultIsNextSynonymInUnitOfConfig) {
  constexpr std::int8_t kTopic = 1;
  constexpr std::int8_t kFile = 4;
  const std::tuple<const char*, const char*, const char*> cases[] = {
      {"log.retention.ms", "9", "\"9\""},
      {"log.retention.minutes", "2", "\"120000\""},
      {"log.retention.hours", "-1", "\"-1\""},
      {"log.retention.hours", "9223372036854775807", "null"}};
  for (const auto& [name, value, expected] : cases) {
    const admin::Config config{.name = "retention.ms",
                               .value = "5",
                               .config_source = kTopic,
                               .synonyms = {{"retention.ms", "5", kTopic}, {name, value, kFile}}};
    EXPECT_EQ(to_text(config_json({}, config).at("default")), expected) << name;
  }
}

}  // namespace
}  // namespace gateway::console_api
