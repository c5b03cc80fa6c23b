#include "common/config/client_subscription.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>

namespace config {
namespace {

// Goal: a client matches if all selectors match their whole attribute. Method: a table of values.
TEST(ClientMatch, NeedsEverySelectorToMatch) {
  const ClientAttributes client{"id", "orders-1", "librdkafka", "2.8.0", "10.0.0.1", "4711"};
  const std::pair<const char*, bool> cases[] = {
      {"", true},
      {"client_id=orders-.*", true},
      {"client_id=orders", false},
      {" client_software_name = librdkafka , client_software_version=2\\..*", true},
      {"client_software_name=librdkafka,client_source_port=1", false},
      {"client_instance_id=id,client_source_address=10.0.0.1,client_source_port=4711", true},
      {"client_id=other,client_id=orders-1", true}};
  for (const auto& [text, expected] : cases)
    EXPECT_EQ(ClientMatch::parse(text).value().matches(client), expected) << text;
}

// Goal: invalid and oversized values are refused. Method: validate one key at a time.
TEST(ClientSubscription, RefusesInvalidConfigs) {
  const std::pair<std::string, std::string> cases[] = {
      {"match", "client_id"},   {"match", "client_id="},
      {"match", "user=alice"},  {"match", "client_id=a=b"},
      {"match", "client_id=("}, {"match", "client_id=" + std::string(3'000, 'a')},
      {"interval.ms", "99"},    {"interval.ms", "3600001"},
      {"metric", "*"},          {"metrics", std::string(20'000, 'a')}};
  for (const auto& [key, value] : cases)
    EXPECT_FALSE(validate(Resource::kClientMetrics, {{key, value}})) << key << "=" << value;
}

// Goal: missing configs have defaults, but a selector of a later release does not match everybody.
TEST(ClientSubscription, ReadsStoredConfigs) {
  const auto read = ClientSubscription::from({{"metrics", "a., b."}}).value();
  EXPECT_EQ(read.metric_prefixes, (std::vector<std::string>{"a.", "b."}));
  EXPECT_EQ(read.interval_ms, 300'000);
  EXPECT_FALSE(ClientSubscription::from({{"metrics", "*"}, {"match", "client_rack=a"}}));
}

}  // namespace
}  // namespace config
