// Authorizes requests with AWS Signature Version 4, Azure's Shared Key or a bearer token. It is
// pure.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "common/io/http.h"
#include "common/s3/address.h"
#include "common/s3/credentials.h"

namespace s3 {

struct Request {
  std::string method = "GET";
  std::string key;  // It is empty for a request to the bucket itself.
  Query query;
  // The names are in lower case, and the values have no spaces at their ends or in a row.
  std::map<std::string, std::string> headers;
  std::string body;  // The signature covers it.
  // The signature does not cover these, which would cost more than sending them. A signed checksum
  // header takes its place. A request has either these or a body.
  std::vector<io::HttpBodyPiece> pieces;
};

// Returns the request with its URL, its body and all its headers.
io::HttpRequest sign(const Request& request, const BucketAddress& address,
                     const Credentials& credentials, base::WallMs now);

// Returns the message of the SASL mechanism AWS_MSK_IAM: the parts of a presigned URL, as JSON. It
// is valid for 15 minutes, and only at `host`.
std::string sign_for_msk(const std::string& host, const std::string& region,
                         const Credentials& credentials, base::WallMs now);

// Returns the value of the header x-amz-checksum-crc32c.
std::string format_checksum(std::uint32_t crc32c);

}  // namespace s3
