// tests/tiered/test_s3_client.py compares signatures with botocore's.
#include "common/s3/signature.h"

#include <gtest/gtest.h>

#include <set>

#include "common/s3/times.h"

namespace s3 {
namespace {

constexpr base::WallMs kFirstOfMarch = 1'772'366'405'000;  // 2026-03-01T12:00:05Z

// Goal: each addressing style leads to its URL, and mistakes are named. Method: a table.
TEST(S3Address, BuildsUrlsAndRefusesBadOptions) {
  const std::vector<std::pair<BucketOptions, std::string>> cases = {
      {{"b", "", "eu-west-1", false}, "https://b.s3.eu-west-1.amazonaws.com/a%20b/c"},
      {{"b", "", "cn-north-1", true}, "https://s3.cn-north-1.amazonaws.com.cn/b/a%20b/c"},
      {{"b.c", "", "us-east-1", false}, "https://s3.us-east-1.amazonaws.com/b.c/a%20b/c"},
      {{"b", "http://[::1]:9000/", "r", true}, "http://[::1]:9000/b/a%20b/c"},
      {{"b", "https://Store.test:443/s3", "r", false}, "https://b.store.test/s3/a%20b/c"},
      {{"b", "http://127.0.0.1", "r", false}, "must be addressed in path style"},
      {{"b", "store.test:9000", "r", true}, "must have the form"},
      {{"b", "https://user:password@store.test", "r", true}, "must have the form"},
      {{"b/c", "", "r", true}, "not a valid name for a bucket"},
      {{"b", "", "r/x", true}, "not a valid name for a region"}};
  for (const auto& [options, expected] : cases) {
    const auto address = BucketAddress::from(options);
    const std::string got = address ? address->origin + address->path_of("a b/c") : address.error();
    EXPECT_TRUE(got.contains(expected) && !got.contains("password")) << got;
  }
}

// Goal: the signature covers every part of a request. Method: change one part at a time.
TEST(S3Signature, ChangesWithEveryPart) {
  const BucketAddress address = BucketAddress::from({"b", "http://s3.test", "r", true}).value();
  const Credentials keys{"id", "secret"};
  const auto signature = [&](const Request& request, const Credentials& with, base::WallMs now) {
    const std::string header =
        io::HttpResponse{.headers = sign(request, address, with, now).headers}.header(
            "authorization");
    EXPECT_TRUE(header.starts_with("AWS4-HMAC-SHA256 Credential=id/20260301/r/s3/aws4_request, "));
    return header.substr(header.rfind('='));
  };
  std::set<std::string> seen = {signature({}, {"id", "other"}, kFirstOfMarch),
                                signature({}, {"id", "secret", "token"}, kFirstOfMarch),
                                signature({}, keys, kFirstOfMarch + 1000)};
  for (const Request& each : std::vector<Request>{{},
                                                  {.method = "PUT"},
                                                  {.key = "k"},
                                                  {.query = {{"uploads", ""}}},
                                                  {.headers = {{"range", "bytes=1-"}}},
                                                  {.body = "x"},
                                                  {.pieces = {"x"}}})
    seen.insert(signature(each, keys, kFirstOfMarch));
  EXPECT_EQ(seen.size(), 10U);
}

// Goal: times and checksums have the forms of the headers. Method: known values.
TEST(S3Signature, FormatsTimesAndChecksums) {
  EXPECT_EQ(format_signing_time(kFirstOfMarch + 999), "20260301T120005Z");
  EXPECT_EQ(parse_header_time("Sun, 01 Mar 2026 12:00:05 GMT"), kFirstOfMarch);
  for (const char* bad : {"", "Sun, 01 arA 2026 12:00:05 GMT", "Sun, 32 Dec 2026 12:00:05 GMT"})
    EXPECT_FALSE(parse_header_time(bad)) << bad;
  EXPECT_EQ(format_checksum(0xe3069283), "4waSgw==");
}

// Goal: each provider has its public endpoint, and only Amazon's counts as Amazon S3. Method:
// examples. No request is sent.
TEST(BucketAddress, FollowsTheProvider) {
  const auto address = [](Provider provider, const std::string& endpoint) {
    return BucketAddress::from({"b", endpoint, "r", !endpoint.empty(), provider, "a"}).value();
  };
  EXPECT_EQ(address(Provider::kGoogle, "").url_of("k", {}), "https://storage.googleapis.com/b/k");
  EXPECT_EQ(address(Provider::kAzure, "").url_of("k", {}), "https://a.blob.core.windows.net/b/k");
  EXPECT_EQ(address(Provider::kAzure, "http://e.test").url_of("k", {}), "http://e.test/a/b/k");
  EXPECT_TRUE(address(Provider::kS3, "").is_amazon());
  EXPECT_FALSE(address(Provider::kS3, "https://s3-1.r.elb.amazonaws.com").is_amazon());
}

}  // namespace
}  // namespace s3
