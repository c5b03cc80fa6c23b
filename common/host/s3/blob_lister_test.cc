// Azure's markers name the next blob, unlike those of Azurite, so these tests have their own
// server.
#include <gtest/gtest.h>

#include <set>

#include "common/host/s3/s3_store.h"
#include "common/host/s3/test_waiting.h"
#include "common/host/system_clock.h"
#include "tests/sim/sim_http.h"

namespace host {
namespace {

class BlobListerTest : public testing::Test {
 protected:
  BlobListerTest() {
    for (int i = 10'000; i < 20'000; ++i) names.insert(std::to_string(i));
  }
  ~BlobListerTest() override { store->stop(); }

  std::unique_ptr<S3Store> make() {
    const auto make_client = [this](const HttpClientOptions& /*options*/) {
      auto client = std::make_unique<sim::SimHttpClient>(base::Random(1));
      client->serve("http://blob.test", [this](const io::HttpRequest& request) {
        return sim::SimHttpClient::Reply{answer(request.url)};
      });
      return client;
    };
    const auto environment = [](std::string_view name) {
      return name.contains("KEY") ? "a2V5" : "";
    };
    return make_s3_store({.bucket = {"b", "http://blob.test", "", true, s3::Provider::kAzure, "a"},
                          .environment = environment,
                          .make_client = make_client},
                         clock, diag)
        .value();
  }
  io::HttpResponse answer(const std::string& url) {
    const auto parameter = [&](const std::string& name) {
      const std::string rest = url.contains(name) ? url.substr(url.find(name) + name.size()) : "";
      return rest.substr(0, rest.find('&'));
    };
    ++request_count;
    const std::string marker = parameter("marker=");
    if (!marker.empty() && marker[0] != marker_version)
      return {400, {{"x-ms-error-code", "OutOfRangeInput"}}};
    auto next = marker.empty() ? names.begin() : names.lower_bound(marker.substr(1));
    std::string xml = "<EnumerationResults><Blobs>";
    for (int left = std::min(page_max, std::stoi(parameter("maxresults=")));
         left > 0 && next != names.end(); --left) {
      xml += "<Blob><Name>" + *next++ + "</Name><Properties>" + property +
             "<Content-Length>1</Content-Length><Last-Modified>Thu, 01 Jan 1970 00:00:01 "
             "GMT</Last-Modified></Properties></Blob>";
    }
    xml += "</Blobs><NextMarker>" + (next == names.end() ? "" : marker_version + *next);
    return {200,
            {{"Date", "Thu, 01 Jan 1970 00:00:02 GMT"}},
            xml + "</NextMarker></EnumerationResults>"};
  }

  std::set<std::string> names;
  int page_max = 5000;
  char marker_version = 'a';  // Markers that begin with another letter have expired.
  std::string property;
  int request_count = 0;
  SystemClock clock;
  base::SilentDiag diag;
  std::unique_ptr<S3Store> store = make();
  WaitingStore waiting{*store};
};

// Goal: paging takes a linear number of requests and misses no write. Method: after each page, add
// a blob directly behind it.
TEST_F(BlobListerTest, PagesWithoutStartingOver) {
  std::vector<std::string> found;
  for (std::optional<std::string> next = ""; next;) {
    const io::ObjectListing listing = waiting.list({.start_after = *next}).value();
    EXPECT_EQ(listing.store_time_ms, 2000);
    for (const io::ObjectInfo& object : listing.objects) found.push_back(object.key);
    next = listing.next;
    if (next) names.insert(*next + "x");
  }
  EXPECT_EQ(found, std::vector(names.begin(), names.end()));
  EXPECT_LE(request_count, 2 * 11);
}

// Goal: a listing can start anywhere. Method: compare random ones with the set, while pages are
// short and markers expire.
TEST_F(BlobListerTest, StartsAfterAnyKey) {
  base::Random random(1);
  page_max = 700;
  for (int round = 0; round < 20; ++round) {
    if (round % 8 == 0) ++marker_version;
    const io::ListObjects request{.start_after = std::to_string(1000 + (random.next() % 1100)),
                                  .limit = 1 + (random.next() % 1000)};
    const io::ObjectListing listing = waiting.list(request).value();
    std::vector expected(names.upper_bound(request.start_after), names.end());
    EXPECT_EQ(listing.next.has_value(), expected.size() > request.limit);
    expected.resize(std::min(expected.size(), request.limit));
    EXPECT_TRUE(std::ranges::equal(listing.objects, expected, {}, &io::ObjectInfo::key)) << round;
  }
}

// Goal: a listing that cannot be trusted is an error. Method: a marker that does not advance, and a
// hierarchical namespace.
TEST_F(BlobListerTest, RefusesUnusableListings) {
  page_max = 0;
  EXPECT_TRUE(waiting.list({}).error().message.contains("does not end"));
  page_max = 1;
  property = "<ResourceType>file</ResourceType>";
  EXPECT_TRUE(store->check("").error().message.contains("hierarchical namespace"));
}

}  // namespace
}  // namespace host
