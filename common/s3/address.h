// Says where the requests for a bucket go, and how keys and queries are spelled in their URLs. It
// is pure.
#pragma once

#include <expected>
#include <map>
#include <string>
#include <string_view>

namespace s3 {

using Query = std::map<std::string, std::string>;

// Returns the parameters encoded and sorted, without a question mark.
std::string encode_query(const Query& query);
// Returns Amazon's own endpoint of a service such as "s3" or "sts".
std::string amazon_endpoint(std::string_view service, std::string_view region);

struct BucketOptions {
  std::string bucket;
  std::string endpoint;  // It is a URL, or empty for Amazon S3.
  std::string region;
  bool path_style = false;  // The bucket is named in the path, and not in the host name.
};

struct BucketAddress {
  std::string bucket;
  std::string region;
  std::string origin;     // as in "https://host:port"
  std::string authority;  // the Host header
  std::string root;       // the path before the keys, without a final slash

  // The error is a message for the user.
  static std::expected<BucketAddress, std::string> from(const BucketOptions& options);
  // Returns the encoded path of an object, or of the bucket if the key is empty.
  std::string path_of(std::string_view key) const;
};

}  // namespace s3
