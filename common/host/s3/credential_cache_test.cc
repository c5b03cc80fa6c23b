#include "common/host/s3/credential_cache.h"

#include <gtest/gtest.h>

#include "common/host/secret_file.h"
#include "common/host/test_directory.h"
#include "tests/sim/sim_http.h"

namespace host {
namespace {

class CredentialCacheTest : public testing::Test, public io::Clock {
 protected:
  base::Instant now() const override { return base::Instant(std::chrono::minutes(minutes)); }
  base::WallMs wall_ms() const override { return base::WallMs{minutes} * 60'000; }

  // The agent issues a new key for each request. All of them expire at minute 60.
  CredentialCache make(s3::CredentialSource source) {
    auto client = std::make_unique<sim::SimHttpClient>(base::Random(1));
    client->serve("http://agent.test", [this](const io::HttpRequest& /*request*/) {
      return sim::SimHttpClient::Reply{
          {.status = status,
           .body = R"({"SecretAccessKey": "s", "Expiration": "1970-01-01T01:00:00Z", )"
                   R"("AccessKeyId": ")" +
                   std::to_string(++requests) + "\"}"}};
    });
    return {std::move(source), std::move(client), *this, diag};
  }

  int minutes = 0;
  int status = 200;
  int requests = 0;
  base::SilentDiag diag;
};

// Goal: credentials are renewed halfway, and outlast a failing source until they expire. Method: a
// clock that the test moves.
TEST_F(CredentialCacheTest, RenewsEarlyAndKeepsValidCredentialsThroughAnOutage) {
  auto cache = make({.kind = s3::CredentialSource::Kind::kContainer, .url = "http://agent.test/"});
  const std::vector<std::tuple<int, int, std::string>> steps = {
      {0, 200, "1"}, {29, 200, "1"}, {30, 200, "2"}, {50, 503, "2"}, {59, 403, "2"}};
  for (const auto& [minute, answer, key] : steps) {
    std::tie(minutes, status) = std::pair(minute, answer);
    EXPECT_EQ(cache.get().value().access_key, key) << minute;
  }
  minutes = 60;
  EXPECT_EQ(cache.get().error().kind, io::ObjectError::Kind::kNoCredentials);
  EXPECT_EQ(cache.get().error().cause,
            "cannot get credentials from the container credentials endpoint http://agent.test: it "
            "answered with the HTTP status 403");
  EXPECT_EQ(requests, 5);
  std::tie(minutes, status) = std::pair(61, 503);
  EXPECT_TRUE(cache.get().error().is_retriable());
}

// Goal: a refusal by the bucket renews early, but not in a loop. Method: count the requests.
TEST_F(CredentialCacheTest, RenewsRefusedCredentialsOnce) {
  auto cache = make({.kind = s3::CredentialSource::Kind::kContainer, .url = "http://agent.test/"});
  const s3::Credentials first = cache.get().value();
  EXPECT_FALSE(cache.replace(first));
  minutes = 1;
  EXPECT_TRUE(cache.replace(first) && cache.replace(first));
  EXPECT_EQ(requests, 2);
}

// Goal: the second address is asked if the first cannot be reached. Method: only the second has a
// server.
TEST_F(CredentialCacheTest, FallsBackToTheSecondAddress) {
  auto cache = make({.kind = s3::CredentialSource::Kind::kContainer,
                     .url = "http://down.test/",
                     .fallback_url = "http://agent.test/"});
  EXPECT_EQ(cache.get().value().access_key, "1");
}

// Goal: key files can be rotated. Method: write them late, and then replace one.
TEST_F(CredentialCacheTest, ReadsKeyFilesAgain) {
  const TestDirectory folder;
  const std::string file = folder.path() + "/key";
  auto cache =
      make({.kind = s3::CredentialSource::Kind::kKeyFiles, .file = file, .secret_key_file = file});
  EXPECT_TRUE(cache.get().error().cause.contains(file));
  for (const std::string key : {"old", "new"}) {
    ASSERT_TRUE(write_secret(file, key + "\n"));
    ++minutes;
    EXPECT_EQ(cache.get().value().secret_key, key);
  }
}

}  // namespace
}  // namespace host
