// Checks when `moldau dev` starts a gateway and with which settings, on values alone.
#include "cli/dev/dev_gateway.h"

#include <gmock/gmock.h>

namespace cli {
namespace {

using testing::Contains;
using testing::HasSubstr;

DevBrokers brokers_with(const std::string& key, const std::string& value) {
  return {
      .data_dir = "/nonexistent", .addresses = "127.0.0.1:1", .given = {{key, {value, "test"}}}};
}

TEST(DevGateway, StartsOnlyWhereItCanConnectWithoutHarm) {
  const DevOptions plain;
  EXPECT_EQ(why_no_gateway(plain, brokers_with("num.partitions", "3")), "");
  EXPECT_EQ(why_no_gateway(plain, brokers_with("listeners", "PLAINTEXT://:1,SSL://:2")), "");
  const DevBrokers with_sasl = brokers_with("listeners", "SASL_SSL://:1,PLAINTEXT://:2");
  EXPECT_THAT(why_no_gateway(plain, with_sasl), HasSubstr("SASL_SSL"));
  EXPECT_EQ(why_no_gateway({.gateway = {.sets = {"security.protocol=SASL_SSL"}}}, with_sasl), "");
  const DevBrokers limited = brokers_with("max.connections.per.ip", "1");
  EXPECT_THAT(why_no_gateway(plain, limited), HasSubstr("--gateway-port"));
  EXPECT_EQ(why_no_gateway({.gateway = {.port = 0}}, limited), "");
}

TEST(DevGateway, ListensOnLoopbackUnlessASettingSaysOtherwise) {
  const auto arguments = gateway_arguments({.gateway = {.sets = {"http.listen=0.0.0.0:80"}}},
                                           brokers_with("num.partitions", "3"), 7);
  EXPECT_THAT(arguments, Contains("bootstrap.servers=127.0.0.1:1"));
  EXPECT_THAT(arguments, Contains("http.listen=127.0.0.1:7"));
  EXPECT_EQ(arguments.back(), "http.listen=0.0.0.0:80");
}

}  // namespace
}  // namespace cli
