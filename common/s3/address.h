// Says where the requests for a bucket go, and how keys and queries are spelled in their URLs. It
// is pure.
#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <string>
#include <string_view>

namespace s3 {

// Google's XML API has the requests and documents of S3. Azure has its own.
enum class Provider : std::uint8_t { kS3, kGoogle, kAzure };

using Query = std::map<std::string, std::string>;

// Returns the parameters encoded and sorted, without a question mark.
std::string encode_query(const Query& query);
// Returns Amazon's own endpoint of a service such as "s3" or "sts".
std::string amazon_endpoint(std::string_view service, std::string_view region);

struct BucketOptions {
  std::string bucket;
  std::string endpoint;  // It is a URL, or empty for the provider's own.
  std::string region;
  bool path_style = false;  // The path names the bucket, or on Azure the account.
  Provider provider = Provider::kS3;
  std::string account;  // Only Azure has one.
};

struct BucketAddress {
  std::string bucket;
  std::string region;
  std::string origin;     // as in "https://host:port"
  std::string authority;  // the Host header
  std::string root;       // the path before the keys, without a final slash
  Provider provider = Provider::kS3;

  // The error is a message for the user.
  static std::expected<BucketAddress, std::string> from(const BucketOptions& options);
  // Returns the encoded path of an object, or of the bucket if the key is empty.
  std::string path_of(std::string_view key) const;
  std::string url_of(std::string_view key, const Query& query) const;
  bool is_amazon() const;
};

}  // namespace s3
