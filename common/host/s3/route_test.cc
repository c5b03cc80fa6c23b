#include "common/host/s3/route.h"

#include <gtest/gtest.h>

#include "tests/sim/sim_http.h"

namespace host {
namespace {

// Sends a request for each pair of statuses, of which the first is the answer through the proxy.
// Returns the attempts, with a P for the proxy and a D for a direct one.
std::string attempts_of(const std::string& configured,
                        const std::vector<std::pair<int, int>>& statuses) {
  std::string attempts;
  std::pair<int, int> current;
  S3Options store{.proxy = configured};
  store.environment = [](std::string_view name) {
    return name == "HTTPS_PROXY" ? "proxy.test" : "";
  };
  store.make_client = [&](const HttpClientOptions& options) {
    auto client = std::make_unique<sim::SimHttpClient>(base::Random(1));
    client->serve("https://s3.test",
                  [&, is_proxied = options.proxy.has_value()](const io::HttpRequest& /*request*/) {
                    attempts += is_proxied ? 'P' : 'D';
                    return sim::SimHttpClient::Reply{{is_proxied ? current.first : current.second}};
                  });
    return client;
  };
  base::SilentDiag diag;
  Route route(store, "https://s3.test", {}, diag);
  for (const auto& each : statuses) {
    current = each;
    EXPECT_TRUE(route.make_client()->send({.url = "https://s3.test/"}));
  }
  return attempts;
}

// Goal: only a proxy of the environment that has never worked is left. Method: sequences of
// answers.
TEST(Route, KeepsTheFirstWayThatWorks) {
  EXPECT_EQ(attempts_of("", {{200, 200}, {403, 200}}), "PP");
  EXPECT_EQ(attempts_of("", {{403, 200}, {200, 200}}), "PDD");
  EXPECT_EQ(attempts_of("", {{403, 403}, {200, 200}}), "PDP");
  EXPECT_EQ(attempts_of("http://proxy.test", {{403, 200}}), "P");
  EXPECT_EQ(attempts_of("none", {{403, 403}}), "D");
}

}  // namespace
}  // namespace host
