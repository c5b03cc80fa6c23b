#include "common/s3/address.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "common/base/encoding/percent.h"
#include "common/base/text.h"
#include "common/io/http_redirect.h"

namespace s3 {
namespace {

bool is_plain_name(std::string_view name) {
  return !name.empty() && base::percent_encode(name) == name;
}

bool is_ip_address(std::string_view host) {
  return host.contains(':') || host.find_first_not_of("0123456789.") == std::string_view::npos;
}

std::string public_endpoint(const BucketOptions& options) {
  switch (options.provider) {
    case Provider::kS3:
      return amazon_endpoint("s3", options.region);
    case Provider::kGoogle:
      return "https://storage.googleapis.com";
    case Provider::kAzure:
      return "https://" + options.account + ".blob.core.windows.net";
  }
  std::unreachable();
}

}  // namespace

// The names of S3's parameters need no encoding, so the map's order is that of the encoded names.
std::string encode_query(const Query& query) {
  std::string text;
  for (const auto& [name, value] : query)
    text.append(text.empty() ? "" : "&")
        .append(name)
        .append("=")
        .append(base::percent_encode(value));
  return text;
}

std::string amazon_endpoint(std::string_view service, std::string_view region) {
  return "https://" + std::string(service) + "." + std::string(region) +
         (region.starts_with("cn-") ? ".amazonaws.com.cn" : ".amazonaws.com");
}

std::expected<BucketAddress, std::string> BucketAddress::from(const BucketOptions& options) {
  if (!is_plain_name(options.bucket))
    return std::unexpected("\"" + options.bucket + "\" is not a valid name for a bucket");
  if (!is_plain_name(options.region))
    return std::unexpected("\"" + options.region + "\" is not a valid name for a region");
  const bool is_public = options.endpoint.empty();
  const std::string endpoint = is_public ? public_endpoint(options) : options.endpoint;
  const io::HttpUrl url = endpoint.contains("://") ? io::HttpUrl::split(endpoint) : io::HttpUrl();
  auto server = endpoint.contains("://") ? url.server() : std::nullopt;
  // The message does not quote the endpoint, because a URL can contain a password.
  if (!server || endpoint.find_first_of("?#@ ") != std::string::npos)
    return std::unexpected("the S3 endpoint must have the form http[s]://HOST[:PORT]");
  std::string root(base::trim_end(url.target, "/"));
  // Amazon's certificates do not cover the host name of a bucket that has a dot in its name, and
  // Google allows names that are no host names.
  const bool needs_path =
      is_public && (options.bucket.contains('.') || options.provider == Provider::kGoogle);
  if (options.provider == Provider::kAzure) {
    root += (options.path_style && !is_public ? "/" + options.account : "") + "/" + options.bucket;
  } else if (options.path_style || needs_path) {
    root += "/" + options.bucket;
  } else if (is_ip_address(server->host)) {
    return std::unexpected("the S3 endpoint " + endpoint +
                           " is an IP address, so the bucket must be addressed in path style");
  } else {
    server->host = options.bucket + "." + server->host;
  }
  return BucketAddress{.bucket = options.bucket,
                       .region = options.region,
                       .origin = server->origin(),
                       .authority = server->authority(),
                       .root = std::move(root),
                       .provider = options.provider};
}

std::string BucketAddress::path_of(std::string_view key) const {
  if (key.empty()) return root.empty() ? "/" : root;
  std::string path = root;
  for (const std::string_view part : base::split(key, '/'))
    path += "/" + base::percent_encode(part);
  return path;
}

std::string BucketAddress::url_of(std::string_view key, const Query& query) const {
  return origin + path_of(key) + (query.empty() ? "" : "?" + encode_query(query));
}

bool BucketAddress::is_amazon() const {
  // Other servers also have names in Amazon's domain, such as those of load balancers.
  const std::string name = "." + authority;
  return (name.ends_with(".amazonaws.com") || name.ends_with(".amazonaws.com.cn")) &&
         (name.contains(".s3.") || name.contains(".s3-")) && !name.contains(".elb.");
}

}  // namespace s3
