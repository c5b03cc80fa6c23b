#include "broker/shell/security/key_set_download.h"

#include <gtest/gtest.h>

#include "common/host/system_clock.h"
#include "tests/sim/sim_http.h"

namespace broker::shell {
namespace {

// Returns the key set or the error, when the server gives this reply to a request with the token.
std::string download_from(const sim::SimHttpClient::Reply& reply) {
  sim::SimHttpClient client(base::Random(1));
  client.serve("https://idp.test", [&](const io::HttpRequest& request) {
    EXPECT_EQ(request.headers, (io::HttpHeaders{{"Authorization", "Bearer secret"}}));
    return reply;
  });
  const auto keys =
      download_key_set(client, host::SystemClock(), "https://idp.test/keys", "secret");
  return keys ? *keys : keys.error();
}

// Goal: only a complete response with status 200 is a key set. Method: a table of replies.
TEST(KeySetDownload, NamesEachFailure) {
  const io::HttpResponse keys{.status = 200, .body = "{}"};
  const std::string failed = "the request to https://idp.test failed: ";
  EXPECT_EQ(download_from({.response = keys}), "{}");
  EXPECT_EQ(download_from({.response = {.status = 304, .body = "{}"}}),
            "the server answered with HTTP status 304");
  EXPECT_EQ(download_from({.response = keys, .closes_after = 1}),
            failed + "the connection closed before the response was complete");
  EXPECT_EQ(download_from({.response = keys, .delay = std::chrono::seconds(4)}),
            failed + "the request timed out");
  EXPECT_EQ(download_from({.response = {.status = 200, .body = std::string((1U << 20U) + 1, ' ')}}),
            failed + "the response exceeds the size limit: the limit is 1048576 bytes");
}

// Goal: a failure after a redirect names the server that caused it. Method: it does not exist.
TEST(KeySetDownload, NamesTheServerOfARedirect) {
  EXPECT_EQ(
      download_from({.response = {.status = 307, .headers = {{"Location", "https://cdn.test/k"}}}}),
      "the request to https://cdn.test failed: cannot connect");
}

}  // namespace
}  // namespace broker::shell
